import { h } from '../dom.js';
import { progressText } from '../dataprogress.js';
import { call } from '../api.js';
import { live } from '../live.js';
import { action, badge, cause, commit, facts, failed, learn, loaded, newest, paused, perNode, productionFirst, riskBadge, section, stamp, stateBadge, table, title, waits, when } from '../parts.js';
import { begins, cancel, earlier, entry, scheduled, stopped } from '../scheduled.js';
import { found, gated, given, needsCommit } from '../standing.js';
import { told } from './audit.js';
import { acceptance, confirmApproval, explicitReasons } from './confirmation.js';
import { decisionBar } from './decision.js';
import { rollBack } from './environment.js';
import { beforeApproval, planKey } from './gate.js';
import { Maps } from './maps.js';
import { nextDecision } from './overview.js';
import { warningsOf, whatChanges } from './plan.js';
import { confirmRollback, rollbackKnown } from './rollback.js';
import { isSerious, riskReasons, seriousReasons } from './verdict.js';
import { by, duration, phaseOf, riskOf, short, shownStateOf, stateOf } from '../text.js';

// Why an approval is needed, for a rollback, and for a deployment from before format 14. Later ones have their own sentences.
const reasons = {
  requires_approval: 'The policy of this environment asks for an approval.',
  risk: 'The policy asks for an approval of such a risk.',
  force_push: 'The history of the branch was rewritten, and the deployed commit is not part of it any more: this needs an approval.',
  after_rollback: 'The environment was rolled back before: this needs an approval.',
  corrected: 'A newer commit changes the same layers, hides their data, or is invalid. Better approve a newer commit.',
  held: 'It changes a layer whose change was rejected, cancelled or rolled back.',
  after_replaced: 'The environment that it waited for changed the same layers again during the trial. Better wait for the newer commit.',
  new_reading: 'This release reads unchanged files differently than they are served. Check the differences in the plan.',
  rollback: 'The policy of this environment asks for an approval of rollbacks.',
};

export function page([id], redraw) {
  const read = loaded();
  const readAudit = loaded();
  const readActivations = loaded();
  const maps = new Maps(redraw);
  let deciding = false; // a decision follows its evidence, and keeps its place afterwards; an earlier outcome comes first
  let news = 0; // how many events this deployment had since the page was opened
  const heard = ({ detail }) => { if (detail.deployment?.id === id) news++; };
  addEventListener('deployment', heard);
  // The record of a deployment is kept, but its content may be deleted, and then there is no plan any more.
  const planned = () => call('DeploymentService', 'PlanDeployment', { id, includeFiles: true }).then(learn)
    .catch((error) => (error.status < 500 ? call('DeploymentService', 'GetDeployment', { id }) : Promise.reject(error)));
  return {
    get title() { return title(live.deployments.get(id) || { id }); },
    close() {
      removeEventListener('deployment', heard);
      maps.close();
    },
    draw() {
      const d = live.deployments.get(id) || this.known;
      const first = read(`${id} ${d?.attempts || 0} ${d?.commit || ''} ${planKey(d)}`, planned, redraw);
      const now = d || first.value?.deployment;
      this.known = now;
      if (first.error && !now) return failed(first.error);
      if (!now || !first.value && !first.error || !live.ready) return [h('div.heading', h('h1', now ? title(now) : id)), h('p.soft', 'Reading …')];
      const audit = readAudit(`${now.updatedAt} ${news}`, () => call('AuditService', 'ListAuditRecords', { environment: now.environment, pageSize: 200 }), redraw);
      const records = (audit.value?.records || []).filter((r) => r.object === id);
      const active = live.environments.get(now.environment);
      const before = earlier(now);
      const map = maps.draw(now, first.value);
      const served = active?.activeDeploymentId === id && stateOf(now) === 'Completed' && !gated(now);
      const activations = served && readActivations(active.activationIndex, () => call('EnvironmentService', 'ListActivations', { environment: now.environment, pageSize: 50 }), redraw);
      const undo = served && !activations.loading && rollBack(active, activations.value?.activations || [], live.deployments, { label: 'Roll back' });
      const plan = now.risk && first.value?.plan;
      const decision = progress({ ...now, planId: first.value?.deployment?.planId, review: first.value?.deployment?.review, notices: first.value?.deployment?.notices, unopened: () => maps.unopened(id, first.value) }, plan, undo); // an approval names the plan that is shown
      const warnings = warningsOf([first.value]);
      deciding ||= ['AwaitingApproval', 'Pending'].includes(stateOf(now));
      return [
        head(now, first.value),
        (!plan || !deciding) && decision,
        plan ? whatChanges(first.value, {
          active: active && first.value.replaces?.digest === active.activeDigest, map, decision: deciding && decision, warnings, others: promotions(now),
          reasons: riskReasons(plan, maps.shown && !maps.held ? maps.showRows.bind(maps) : undefined),
        }) : [warnings, map],
        before.length > 0 && section(before.some(stopped) ? 'Pending before this one' : 'Starts automatically before this one', before.map(entry)),
        nodes(now),
        details(now),
        section('Audit', table(['Time', 'Who', 'What', 'Reason'], records.map((r) => [stamp(r.at), by(r.actor), h('code', r.action), told(r)]),
          audit.value ? 'The audit records of this period are no longer retained.' : 'Reading …', { kind: 'log' })),
      ];
    },
  };
}

function head(d, answer) {
  const others = (answer?.commits || []).length - 1;
  return h('div.top', { 'data-key': 'head' },
    h('p.crumbs', h('a', { href: `/ui/environments/${encodeURIComponent(d.environment)}` }, d.environment)),
    h('div.heading', h('h1', title(d), others > 0 && h('span.soft', ` and ${others} earlier commit${others > 1 ? 's' : ''}`)), stateBadge(d), riskBadge(riskOf(d.risk))),
    h('p.soft', commit(newest(d).commit), newest(d).author && ` by ${newest(d).author}`, found(d) && [', found ', when(found(d))], '.'));
}

// details has the facts that no decision needs.
function details(d) {
  const link = (to) => h('a', { href: `/ui/deployments/${encodeURIComponent(to)}` }, to);
  const last = (state, phase) => d.stateHistory?.findLast((t) => t.to === `DEPLOYMENT_STATE_${state}` && (!phase || t.phase === phase))?.at;
  const begun = d.stateHistory?.findLast((t) => t.to === 'DEPLOYMENT_STATE_APPLYING' && t.from !== t.to)?.at;
  const completed = d.stateHistory?.findLast((t) => t.to === 'DEPLOYMENT_STATE_COMPLETED' && t.from !== t.to)?.at;
  return section('Details', facts([
    ['State in the API', h('code', stateOf(d))], ['Commit', commit(d.commit)], ['Tag', d.tag], ['Started', begun && stamp(begun)], ['Deployed in', completed && begun <= completed && duration(begun, completed)],
    ['Served for', completed && last('ROLLED_BACK') > completed && duration(completed, last('ROLLED_BACK'))],
    ['Found by', by(d.initiatedBy)], ['Id', h('code', d.id)], ['Superseded by', d.supersededBy && link(d.supersededBy)], ['Rolled back to', d.rolledBackTo && link(d.rolledBackTo)],
  ]));
}

const tones = { AwaitingApproval: 'wait', Pending: 'wait', Applying: 'busy', Completed: 'good', Failed: 'bad', RolledBack: 'warn' };

// sentence describes the state of a deployment.
function sentence(d) {
  if (gated(d)) return `The rollback of this deployment waits for approval: ${given(d)} given.`;
  if (d.waitingFor && stateOf(d) !== 'Pending') return `The rollback of this deployment waits: ${d.waitingFor}.`;
  switch (shownStateOf(d)) {
    case 'Completed': {
      const active = live.environments.get(d.environment)?.activeDeploymentId === d.id;
      return active ? `This is what ${d.environment} serves.` : 'This was served, and another deployment took its place.';
    }
    case 'Failed': return 'This deployment failed. Nothing of it is served.';
    case 'Rejected': return 'This deployment was rejected. Nothing of it is served.';
    case 'Cancelled': return 'This deployment was cancelled. Nothing of it is served.';
    case 'RolledBack': return 'This was served, and was rolled back.';
    case 'Superseded': return 'A newer deployment superseded this one before it started.';
    default: return `This deployment ${waits(d)}.`;
  }
}

// whyAsked says why an approval is needed.
function whyAsked(d, codes) {
  const shown = (code) => code !== 'risk' || !codes.includes('requires_approval');
  if (gated(d) || !d.review) return codes.filter(shown).map((code) => reasons[code] || code).join(' ');
  return `It needs approval: ${d.review.filter(({ code }) => shown(code)).map(({ message }) => message).join('; ')}.`;
}

// progress is the same box in all states, so that buttons do not move while somebody wants to press them.
function progress(d, plan, undo) {
  const approvals = d.approvals || [];
  const asked = stateOf(d) === 'AwaitingApproval' || gated(d);
  const why = asked ? d.approvalReasons || [] : [];
  return h('section.gates', { 'data-key': 'progress', class: `tone-${tones[shownStateOf(d)] || 'none'}`, 'aria-label': 'Progress', tabindex: '-1' },
    h('p.gate-title', { role: 'status' }, sentence(d)),
    why.length > 0 && h('p.soft', { 'data-key': 'reasons' }, whyAsked(d, why),
      stateOf(d) === 'AwaitingApproval' && d.approvalExpiresAt && [' Without it, the deployment fails ', when(d.approvalExpiresAt), '.']),
    live.environments.get(d.environment)?.pause && stateOf(d) === 'Pending' && h('p.soft', { 'data-key': 'pause' }, paused(live.environments.get(d.environment))),
    approvals.length > 0 && h('p.soft', { 'data-key': 'approvals' }, 'Approved by ', approvals.map((a, i) => [i ? ', ' : '', h('strong', a.approver), a.comment && ` (${a.comment})`]), '. ',
      asked && 'Somebody else has to approve, too.'),
    scheduled(d) && h('p.soft', { 'data-key': 'begins' }, begins(d)),
    beforeApproval(d),
    buttons(d, asked && (!gated(d) || rollbackKnown(d)), plan, undo),
    problems(d));
}

// promotions links to the comparisons with the other environments of the branch at this commit.
function promotions(d) {
  const others = [...live.environments.values()].filter((e) => e.name !== d.environment && e.branch === d.branch).sort((a, b) => productionFirst(a.name, b.name));
  if (!others.length || !['AwaitingApproval', 'Pending'].includes(stateOf(d))) return null;
  const links = others.map((e) => h('li', h('a', { href: `/ui/environments/${encodeURIComponent(d.environment)}/compare?${new URLSearchParams({ id: d.id, with: e.name })}` }, `Compare with ${e.name}`)));
  return links.length < 3 ? h('ul.links', { 'data-key': 'promotions' }, links) : h('details.diff', { 'data-key': 'promotions' }, h('summary', 'Compare with another environment'), h('ul.links', links));
}

// seen names what the person saw, so that nothing else is approved. Such an approval would not count for a rollback.
export const seen = (d) => (gated(d) ? { id: d.id } : { id: d.id, expectedCommit: d.commit, expectedDigest: d.digest, expectedPolicyDigest: d.policyDigest, expectedPlanId: d.planId, acceptedKeys: explicitReasons(d.review).map(({ key }) => key) });

// approved says what came of an approval: others may have to approve too, and the same person does not count twice.
export function approved(before, after) {
  const enough = !gated(after) && stateOf(after) !== 'AwaitingApproval';
  if (enough) return `Approved ${short(after.commit)} for ${after.environment}.`;
  const again = (after.approvals || []).length === (before.approvals || []).length;
  return `${again ? 'You have approved this already' : 'Your approval counts'}: ${given(after)} given for ${after.environment}. Somebody else has to approve, too.`;
}

// rejection says what a rejection does.
export const rejection = (environments) => `Nothing changes in ${environments}. The layers that this changes are put on hold: their next change needs approval.`;

// remarks are the fields beside the button Approve.
export function remarks() {
  const named = live.session?.named || localStorage.getItem('actor');
  return h('div.remarks', { 'data-key': 'remarks' },
    h('label', 'Comment', h('input', { id: 'comment', maxlength: 1000, placeholder: 'optional', autocomplete: 'off' })),
    !named && h('label', { 'data-key': 'name' }, 'Your name', h('input', { id: 'approver', maxlength: 64, placeholder: 'anonymous', autocomplete: 'off' })));
}

// copyComment proposes the typed comment as the reason in a dialog.
export function copyComment(form) {
  form.elements.reason.value = remarked().comment;
}

// remarked returns the comment, and remembers the name.
export function remarked() {
  const name = document.getElementById('approver')?.value.trim();
  if (name) localStorage.setItem('actor', name);
  return { comment: document.getElementById('comment')?.value.trim() || '' };
}

// successor returns the deployment that took the place of another one, and that no other replaced, or undefined.
function successor(d) {
  let next = d;
  for (let i = 0; i < live.deployments.size && next && stateOf(next) === 'Superseded'; i++) next = live.deployments.get(next.supersededBy);
  return next;
}

function buttons(d, asked, plan, undo) {
  const state = stateOf(d);
  const newer = state === 'Superseded' && successor(d);
  const common = { environment: d.environment, service: 'DeploymentService' };
  const next = nextDecision(d.id);
  const shown = { ...plan, risk: isSerious(d.risk) && !isSerious(plan?.risk) ? d.risk : plan?.risk || d.risk }; // the plan may be missing, or out of date
  const approve = asked && action({
    confirmed: () => (gated(d) ? confirmRollback(live.environments.get(d.environment)) : confirmApproval([{ name: d.environment, plan: shown, unopened: d.unopened(), notices: d.notices, review: d.review }])),
    ...common, label: 'Approve', role: 'approver', kind: isSerious(shown.risk) ? '' : 'primary', method: 'ApproveDeployment', request: () => ({ ...seen(d), ...remarked() }),
    done: (answer) => approved(d, answer.deployment),
  });
  const all = [
    approve,
    asked && action({ ...common, label: 'Reject', title: `Reject for ${d.environment}`, submit: 'Reject', confirm: gated(d) ? `The rollback does not take place, and ${d.environment} keeps serving its current version.` : rejection(d.environment), opened: copyComment, role: 'approver', reason: 'required', method: 'RejectDeployment', request: ({ reason }) => ({ id: d.id, reason }), done: gated(d) ? 'Rejected. Everything stays as it is.' : 'Rejected. Its layers are on hold.' }),
    ['Failed', 'RolledBack'].includes(state) && !d.imported && !needsCommit(d) && action({ ...common, label: 'Retry', role: 'deployer', method: 'RetryDeployment', request: () => ({ id: d.id }), done: 'The deployment is retried.' }),
    state === 'Pending' && d.waitingCode && d.waitingCode !== 'turn' && action({
      ...common, label: 'Start now', role: 'admin', reason: 'required', method: 'ApproveDeployment', confirm: 'This overrides missing approvals, a gate, the deployment window and a pause. The audit log records your name and the reason.',
      evidence: [acceptance(d.review), isSerious(shown.risk) && seriousReasons(shown)], request: ({ reason }) => ({ ...seen(d), override: true, reason }), done: 'The deployment starts now.',
    }),
    newer && h('a.button.primary', { href: `/ui/deployments/${encodeURIComponent(newer.id)}` }, 'Open the newer one'),
    undo,
    state === 'Completed' && h('a.button', { href: `/ui/environments/${encodeURIComponent(d.environment)}` }, `Go to ${d.environment}`),
    !asked && next && next !== newer && h('a.button', { href: `/ui/deployments/${encodeURIComponent(next.id)}` }, 'Next decision'),
    // This button stands apart, so that it never appears where another one was just pressed. Approvers have Reject, which does the same.
    ['AwaitingApproval', 'Pending', 'Applying'].includes(state) && !approve && cancel(d, { kind: 'apart' }),
  ].filter(Boolean);
  if (approve) return decisionBar(gated(d) ? undefined : shown.risk, remarks(), all); // a rollback has another risk than the plan on this page
  return all.length > 0 && h('div.buttons', { 'data-key': 'buttons' }, all);
}

function problems(d) {
  const list = perNode(d.problems || []);
  const covered = (d.problems || []).includes(d.errorMessage);
  if (['RolledBack', 'Rejected', 'Cancelled'].includes(shownStateOf(d)) && d.errorMessage && !list.length) return h('p', { 'data-key': 'problems' }, `Reason: ${d.errorMessage}`);
  return [
    (d.errorMessage || list.length > 0) && h('div.notice.tone-bad', { 'data-key': 'problems' }, !covered && h('p', cause(d.errorMessage)), list.length === 1 ? h('p', cause(list[0])) : list.length > 0 && h('ul', list.map((p) => h('li', cause(p)))),
      needsCommit(d) && h('p', 'A new commit has to correct it.')),
  ];
}

// nodes shows the progress of each node that takes part.
function nodes(d) {
  const list = (d.nodes || []).filter((n) => n.participant || n.staged || n.rejected);
  if (!list.length) return null;
  const mark = (done) => (done ? badge('yes', 'good') : h('span.soft', '–'));
  const active = (n) => Number(d.activationIndex) > 0 && Number(n.servedIndex) >= Number(d.activationIndex);
  return section('Nodes', table(['Node', 'Staged', 'Activated', 'Verified', 'Notes'], list.map((n) => [
    h('strong', n.nodeId), n.rejected ? badge('rejected', 'bad') : mark(n.staged), mark(active(n)), mark(n.verified),
    n.unavailable ? 'not available' : n.lagging && !active(n) ? 'skipped, catching up' : n.rejected ? '' : n.data ? progressText(n.data) : (n.problems || []).join('; ') || (stateOf(d) === 'Applying' && !n.verified ? phaseOf(d).toLowerCase() : '')]), '', { kind: 'even' }));
}
