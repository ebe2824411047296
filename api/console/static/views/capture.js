// @ts-check
// The review of one capture: the rows that change, and the decision.

import { h } from '../dom.js';
import { call } from '../api.js';
import { riskBadge } from '../badges.js';
import { live } from '../live.js';
import { action, facts, failed, loaded, section, stamp, when } from '../parts.js';
import { count, riskOf } from '../text.js';
import { captureBadge, capturePath, captureState, captureTitle, revisionOf, stillServed } from './captures.js';
import { confirmApproval } from './confirmation.js';
import { decisionBar } from './decision.js';
import { copyComment, remarked, remarks } from './deployment.js';
import { Maps } from './maps.js';
import { changesOf, line, warningsOf } from './plan.js';
import { review } from './review.js';
import { expectedChangesHint, isSerious, riskReasons } from './verdict.js';

/**
 * @typedef {import('./captures.js').Capture} Capture
 * @typedef {import('./verdict.js').Plan} Plan
 */

/** @type {Record<string, string>} */
const approvalReasons = {
  risk: 'A change of this risk needs approval.',
  approval_always: 'The data source asks for approval of every change.',
  after_rollback: 'The table was rolled back, so its next capture needs approval.',
  after_rejection: 'An earlier capture was rejected, so this one needs approval.',
  after_removal: 'It may have the rows of a removed capture, which an earlier release took.',
  rollback: 'The policy of this environment asks for approval of rollbacks.',
};

/**
 * @param {string[]} parameters
 * @param {() => void} redraw
 */
export function page([id], redraw) {
  /** @type {import('./captures.js').Loader} */
  const read = loaded();
  const maps = new Maps(redraw);
  let environment = '';
  return {
    title: id,
    close: () => maps.close(),
    draw() {
      const answer = read(revisionOf(live.environments.get(environment)), () => call('CaptureService', 'GetCapture', { id }), redraw);
      if (answer.error && !answer.value) return failed(answer.error);
      if (!answer.value || !live.ready) return [h('div.heading', h('h1', id)), h('p.soft', 'Reading …')];
      /** @type {{capture: Capture, plan?: Plan}} */
      const { capture, plan } = answer.value;
      environment = capture.environment;
      const map = capture.retained && drawMap(maps, capture, plan);
      const showRows = maps.shown && !maps.held ? maps.showRows.bind(maps) : undefined;
      return [
        heading(capture),
        review({ reasons: riskReasons(plan, showRows), map, summary: summary(capture, plan), decision: decision(capture, plan) }),
        details(capture),
      ];
    },
  };
}

/**
 * Previews take the id of a capture like that of a deployment. One that waits is compared with what is served, and any
 * other with its predecessor.
 * @param {Maps} maps
 * @param {Capture} capture
 * @param {Plan} [plan]
 */
function drawMap(maps, capture, plan) {
  const state = capture.state.replace('CAPTURE_', 'DEPLOYMENT_');
  const replaces = { deploymentId: capture.baseId, digest: capture.revision };
  return maps.draw({ id: capture.id, environment: capture.environment, state }, { plan, replaces }, undefined);
}

/** @param {Capture} capture */
function heading(capture) {
  const requesters = capture.requestedBy?.join(', ');
  return h('div.top', { 'data-key': 'head' },
    h('p.crumbs', h('a', { href: `/ui/environments/${encodeURIComponent(capture.environment)}` }, capture.environment)),
    h('div.heading', h('h1', captureTitle(capture)), captureBadge(capture), riskBadge(riskOf(capture.risk))),
    h('p.soft', count(capture.rows ?? 0, 'row'), ', read ', when(capture.takenAt), requesters && `, requested by ${requesters}`, '.'));
}

/**
 * @param {Capture} capture
 * @param {Plan} [plan]
 */
function summary(capture, plan) {
  const changes = changesOf({ plan });
  return section('Changes',
    changes.length > 0 ? h('ul.changes', changes.map(line)) : h('p.soft', capture.summary || 'No feature changes.'),
    plan && expectedChangesHint(plan),
    warningsOf([{ plan }]));
}

/** @param {Capture} capture */
function outcome(capture) {
  const unchanged = 'Readers still get the published capture.';
  switch (captureState(capture)) {
    case 'AwaitingApproval': return `This capture awaits approval: ${capture.approvals?.length ?? 0} of ${capture.requiredApprovers} given. ${unchanged}`;
    case 'Pending': return `This capture is not published yet: ${capture.waitingFor}.`;
    case 'Published': return capture.live ? `This is what ${capture.environment} serves.` : 'This was served, and another capture took its place.';
    case 'RolledBack': return 'This was served, and was rolled back.';
    case 'Rejected': return 'This capture was rejected. Nothing of it is served.';
    case 'Superseded': return 'This capture was superseded before it was published.';
    default: return 'This capture failed. Nothing of it is served.';
  }
}

/**
 * @param {Capture} capture
 * @param {Plan} [plan]
 */
function decision(capture, plan) {
  const awaiting = captureState(capture) === 'AwaitingApproval';
  const reasons = (capture.approvalReasons ?? []).map((code) => approvalReasons[code] ?? code);
  const approvals = (capture.approvals ?? []).map((a) => (a.comment ? `${a.approver} (${a.comment})` : a.approver));
  const problems = capture.problems ?? [];
  const buttons = (awaiting ? [approve(capture, plan), reject(capture)] : [capture.live && rollBack(capture)]).filter(Boolean);
  return h('section.gates', { 'data-key': 'progress', class: awaiting ? 'tone-wait' : 'tone-none', 'aria-label': 'Progress', tabindex: '-1' },
    h('p.gate-title', { role: 'status' }, outcome(capture)),
    awaiting && h('p.soft', { 'data-key': 'reasons' }, reasons.join(' '), ' ', stillServed(capture)),
    approvals.length > 0 && h('p.soft', { 'data-key': 'approvals' }, `Approved by ${approvals.join(', ')}.`),
    capture.message && !problems.length && h('p.soft', { 'data-key': 'message' }, `${awaiting && !capture.rollbackTo ? 'Note' : 'Reason'}: ${capture.message}`),
    problems.length > 0 && h('div.notice.tone-bad', { 'data-key': 'problems' }, problems.map((problem) => h('p', problem))),
    buttons.length > 0 && (awaiting ? decisionBar(capture.risk, remarks(), buttons) : h('div.buttons', { 'data-key': 'buttons' }, buttons)));
}

/**
 * @param {Capture} capture
 * @param {object} options those of action
 */
const button = (capture, options) => action(/** @type {any} */ ({ environment: capture.environment, service: 'CaptureService', role: 'approver', ...options }));

/**
 * @param {Capture} capture
 * @param {Plan} [plan]
 */
function approve(capture, plan) {
  return button(capture, {
    label: 'Approve', kind: isSerious(capture.risk) ? '' : 'primary', method: 'ApproveCapture',
    confirmed: () => confirmApproval([{ name: capture.environment, plan: { ...plan, risk: capture.risk } }]),
    request: () => ({ id: capture.id, expectedRevision: capture.revision, ...remarked() }),
    done: (/** @type {{capture: Capture}} */ answer) => (captureState(answer.capture) === 'AwaitingApproval'
      ? 'Your approval counts. Somebody else has to approve, too.' : `Approved for ${capture.environment}.`),
  });
}

/** @param {Capture} capture */
function reject(capture) {
  return button(capture, {
    label: 'Reject', title: `Reject for ${capture.environment}`, submit: 'Reject', reason: 'required', opened: copyComment, method: 'RejectCapture',
    confirm: 'Readers keep getting the published capture. The same rows are proposed again only by honua capture take.',
    request: (/** @type {{reason: string}} */ { reason }) => ({ id: capture.id, reason }),
    done: 'Rejected. Everything stays as it is.',
  });
}

/** @param {Capture} capture */
function rollBack(capture) {
  return Boolean(capture.baseId) && button(capture, {
    label: 'Roll back', title: `Roll back ${capture.table}`, submit: 'Roll back', reason: 'required', method: 'RollbackCapture',
    confirm: 'Readers get the previous capture again. Later captures of this table need approval until one is approved.',
    request: (/** @type {{reason: string}} */ { reason }) => ({ environment: capture.environment, layer: capture.table, fromId: capture.id, reason }),
    done: (/** @type {{capture: Capture}} */ answer) => (captureState(answer.capture) === 'AwaitingApproval'
      ? 'The rollback awaits approval.' : 'The rollback has started.'),
  });
}

/** @param {Capture} capture */
function details(capture) {
  const link = (/** @type {string | undefined} */ id) => id && h('a', { href: capturePath(id) }, id);
  const deployment = capture.deploymentId && h('a', { href: `/ui/deployments/${encodeURIComponent(capture.deploymentId)}` }, capture.deploymentId);
  return section('Details', facts([
    ['Id', h('code', capture.id)], ['Taken', stamp(capture.takenAt)], ['Published', stamp(capture.publishedAt)],
    ['Compared with', link(capture.baseId)], ['Rolls back to', link(capture.rollbackTo)], ['Deployment', deployment],
    ['Rows', !capture.retained && 'no longer retained'],
  ]));
}
