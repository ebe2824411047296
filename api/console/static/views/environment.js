import { h } from '../dom.js';
import { planningText, transferText } from '../dataprogress.js';
import { call } from '../api.js';
import { servedKey } from '../current.js';
import { live, may } from '../live.js';
import { action, badge, commit, deploymentLink, facts, failed, healthBadge, paused, riskBadge, section, stateBadge, table, title, waits, when } from '../parts.js';
import { entry, scheduled, stopped } from '../scheduled.js';
import { final, ofNewest, onItsWay, outageNotice, standing, whyHeld } from '../standing.js';
import { count, moment, number, riskOf, short, span, stateOf, word } from '../text.js';
import { awaitingCaptures, capturedTables, capturesNotice } from './captures.js';
import { approvers, deploymentTable, pager } from './deployments.js';
import { layerLink } from './layercard.js';
import { catalog, portalLink } from './layers.js';
import { policySection } from './policy.js';
import { republishButton } from './withheld.js';
import { showRollbackPlan, undone } from './rollback.js';
import { rowsNotice } from './rows.js';
import { syncBadge, syncButton } from './sync.js';

export function page([name], redraw) {
  const history = pager('EnvironmentService', 'ListActivations', { environment: name }, 'activations', redraw);
  const deployments = pager('DeploymentService', 'ListDeployments', { environment: name, pageSize: 20 }, 'deployments', redraw);
  const layers = catalog(name, redraw);
  const served = new Served(history, redraw);
  const tables = capturedTables(redraw);
  let seen;
  let drift;
  return {
    title: name,
    draw() {
      const e = live.environments.get(name);
      if (!live.ready || !history.read || !deployments.read || !layers.read) return [h('div.heading', h('h1', name)), h('p.soft', 'Reading …')];
      if (!e) return failed({ message: `There is no environment ${name}, or you may not see it.`, status: 404 });
      const now = `${servedKey(e)} ${e.currentDeployment?.id}`;
      if (seen !== undefined && seen !== now) [history, deployments, layers].forEach((list) => list.again());
      seen = now;
      const open = onItsWay(name);
      const known = new Map([...deployments.rows, ...live.deployments.values()].map((d) => [d.id, d]));
      return [
        h('div.top', { 'data-key': 'top' },
          h('div.heading', h('h1', name), healthBadge(e), syncBadge(e), layers.total > 0 && portalLink(name)),
          standing(e, history.rows[0]),
          buttons(e, history.rows, known)),
        notices(e),
        open.some((d) => scheduled(d) && !stopped(d)) && section('Starts automatically', open.filter((d) => scheduled(d) && !stopped(d)).map(entry)),
        open.some(stopped) && section('Stopped at the gate', open.filter(stopped).map(entry)),
        open.length > 1 && !open.every(scheduled) && section('On its way', open.filter((d) => !scheduled(d)).map((d) => h('div.next', { 'data-key': d.id }, stateBadge(d), h('p', deploymentLink(d)), h('p.soft', waits(d))))),
        section('Served', served.draw(e, known), history.button()),
        section('Not served', deploymentTable(deployments.rows.filter((d) => !wasServed(known.get(d.id))), 'All recent deployments were served.'), deployments.button()),
        tables(e),
        section('Layers', layers.total ? h('details.diff', { open: layers.total <= 12 }, h('summary', `${count(layers.total, 'layer')} ${layers.total === 1 ? 'is' : 'are'} served`),
          h('ul.links', layers.layers.map((l) => h('li', { 'data-key': l.id }, h('a', { href: layerLink(l) }, l.title || l.id)))), layers.button()) : h('p.soft', 'None is served.')),
        policySection(e.policy),
        section('Drift', h('p.soft', 'Every node compares what it serves, and its files, with what is deployed.'),
          h('button', { type: 'button', onclick: async () => { drift = { busy: true }; redraw(); drift = await call('EnvironmentService', 'CheckDrift', { environment: name }).catch((error) => ({ error })); redraw(); }, disabled: drift?.busy }, 'Check now'),
          drift?.error && failed(drift.error),
          drift?.nodes && table(['Node', 'What differs'], drift.nodes.map((n) => [h('strong', n.nodeId), n.error || (n.findings || []).map((f) => `${f.object}: ${f.message}`).join('; ') || 'nothing']), '')),
        section('Details', facts([
          ['Branch', e.branch], ['In Git', commit(e.latestCommit)], ['Last look at Git', when(e.lastUpdated)], ['Sync status', h('code', word(e.syncStatus, 'SYNC_STATUS'))], ['Activation', number(e.activationIndex)],
        ])),
      ];
    },
  };
}

const wasServed = (d) => ['Completed', 'RolledBack'].includes(stateOf(d));

// layerHolds lists the layers whose change was refused, and which the newest commit still changes.
function layerHolds(e) {
  const holds = (e.layerHolds || []).filter((hold) => !hold.dormant);
  const item = (hold) => h('li',
    h('strong', hold.layer), ': ',
    h('a', { href: `/ui/deployments/${encodeURIComponent(hold.deploymentId)}` }, 'a change'),
    ` was ${hold.reason.replace('_', ' ')} ${hold.actor ? `by ${hold.actor}` : 'automatically'} `, when(hold.since),
    hold.message && `: ${hold.message}`);
  return holds.length > 0 && h('details.notice.tone-wait', { 'data-key': 'layer-holds', open: holds.length < 4 },
    h('summary', 'Layers on hold:'),
    h('ul', holds.map(item)),
    h('p', 'Revert the change in Git to let other layers deploy. A hold ends when an approved change of its layer is deployed.'));
}

function notices(e) {
  const named = (hold) => e.layerHolds?.some((one) => !one.dormant && one.deploymentId === hold.deploymentId); // one banner for a refusal
  const held = (e.holds || []).filter((hold) => !named(hold));
  const [corrected, retried] = [held.filter((one) => final(one) && ofNewest(e, one)), held.filter((one) => !final(one))];
  const list = (key, heading, holds) => holds.length > 0 && h('details.notice.tone-wait', { 'data-key': key, open: holds.length < 4 }, h('summary', heading),
    h('ul', holds.map((hold) => h('li', hold.deploymentId ? h('a', { href: `/ui/deployments/${encodeURIComponent(hold.deploymentId)}` }, short(hold.commit)) : short(hold.commit), ` ${whyHeld(hold.reason)} `, when(hold.since)))));
  const all = [
    outageNotice(e),
    rowsNotice(e),
    capturesNotice(awaitingCaptures([e])),
    e.pause && h('p.notice.tone-wait', { 'data-key': 'pause' }, paused(e)),
    e.pollError && h('p.notice.tone-bad', { 'data-key': 'poll' }, e.pollError),
    e.transfer && h('p.notice.tone-wait', { 'data-key': 'transfer' }, transferText(e.transfer)),
    e.planning && !e.transfer && h('p.notice.tone-wait', { 'data-key': 'planning' }, planningText(e.planning)),
    e.dataWarnings?.length > 0 && h('div.notice.tone-wait', { 'data-key': 'data' }, e.dataWarnings.map((text) => h('p', text))),
    e.feedsNotice && h('p.notice.tone-wait', { 'data-key': 'feeds' }, e.feedsNotice),
    layerHolds(e),
    list('corrected', 'Needs a new commit:', corrected),
    list('holds', 'Set aside until somebody retries it:', retried),
  ].filter(Boolean);
  return all.length > 0 && h('div.notices', { 'data-key': 'notices' }, all);
}

// rollBack returns a button for a rollback. to is the deployment that it proposes.
export function rollBack(e, activations, known, { label, name, kind, to }) {
  const current = activations[0];
  const targets = [...new Map(activations.filter((a) => a.deploymentId && a.digest !== current?.digest).map((a) => [a.deploymentId, a])).values()];
  const rolledBack = undone(activations);
  const preferred = targets.find((a) => a.deploymentId === e.rollbackTargetId);
  rolledBack.delete(preferred?.digest); // taking back a rollback condemns nothing
  const proposed = to || preferred?.deploymentId || targets.find((a) => !rolledBack.has(a.digest) && !e.holds?.some((hold) => hold.digest === a.digest))?.deploymentId;
  const none = proposed ? [] : [{ value: '', label: 'Choose a version' }];
  const what = (a, d = known.get(a.deploymentId)) => [rolledBack.has(a.digest) && 'was rolled back', short(a.commit), d && title(d).slice(0, 60), `served since ${moment(a.at)}`].filter(Boolean).join(', ');
  // The page knows only recent deployments. The list can be used while the messages of the others are loading.
  const addMessage = async (option) => {
    const target = targets.find((a) => a.deploymentId === option.value);
    if (!target || known.has(option.value)) return;
    const { deployment } = await call('DeploymentService', 'GetDeployment', { id: option.value }).catch(() => ({}));
    option.text = what(target, deployment);
  };
  return targets.length > 0 && action({
    label, name, kind, title: `Roll back ${e.name}`, submit: 'Roll back', environment: e.name, service: 'DeploymentService', role: 'approver', reason: 'required', method: 'RollbackDeployment',
    fields: () => [{ name: 'to', label: 'To what was served', value: proposed, options: [...none, ...targets.map((a) => ({ value: a.deploymentId, label: what(a) }))] }],
    confirm: `This undoes ${short(e.deployedCommit)} (${title(known.get(e.activeDeploymentId) || { id: e.activeDeploymentId })}).`,
    opened: async (form) => {
      showRollbackPlan(e.name, form);
      for (const option of form.querySelectorAll('option')) await addMessage(option);
    },
    request: ({ reason, to: toId }) => ({ environment: e.name, expectedActiveId: e.activeDeploymentId, toId, reason }), done: 'The rollback has started.',
  });
}

// ends are the proposed ends of a pause.
function ends() {
  const at = (days, hour) => { const t = new Date(); t.setDate(t.getDate() + days); t.setHours(hour, 0, 0, 0); return t; };
  const now = new Date();
  const times = [['in 1 hour', new Date(now.getTime() + 3600000)], ['tonight, 22:00', at(0, 22)], ['tomorrow, 8:00', at(1, 8)], ['in 1 week', new Date(now.getTime() + 7 * 86400000)]];
  return [{ value: '', label: 'when somebody resumes' }, ...times.filter(([, t]) => t > now).map(([label, t]) => ({ value: t.toISOString(), label }))];
}

/**
 * Says whose pauses a resume has ended, and whose stay.
 * @param {{endedPausesOf?: string[], environment: {pause?: {actor: string, others?: {actor: string}[]}}}} response
 */
function resumed({ endedPausesOf = [], environment: { pause } }) {
  const ended = endedPausesOf.map((owner) => `Ended the pause of ${owner}. `).join('');
  return ended + (pause ? `Still paused by ${[pause, ...pause.others || []].map((p) => p.actor).join(', ')}.` : 'New commits are deployed again.');
}

function buttons(e, activations, known) {
  const common = { environment: e.name, service: 'EnvironmentService' };
  const all = [
    syncButton(e),
    e.pause
      ? action({ ...common, label: 'Resume', role: 'deployer', method: 'ResumeEnvironment', request: () => ({ environment: e.name }), done: resumed })
      : action({
        ...common, label: 'Pause', title: `Pause ${e.name}`, submit: 'Pause', role: 'deployer', reason: 'required', method: 'PauseEnvironment', fields: () => [{ name: 'until', label: 'Until', options: ends() }],
        request: ({ reason, until }) => ({ environment: e.name, reason, ...(until && { until }) }), done: 'Nothing new is deployed until the environment is resumed.',
      }),
    e.pause && action({ ...common, label: 'End all pauses', role: 'deployer', method: 'ResumeEnvironment', confirm: 'This also ends the pauses of other people.', request: () => ({ environment: e.name, force: true }), done: resumed }),
    rollBack(e, activations, known, { label: 'Roll back' }),
    republishButton(e),
    activations.length > 1 && h('a.button', { href: `/ui/environments/${encodeURIComponent(e.name)}/compare` }, 'Compare'),
  ].filter(Boolean);
  return all.length > 0 && h('div.buttons', { 'data-key': 'buttons' }, all);
}

// Served lists what was served during which time, and finds what was served at a given time.
class Served {
  constructor(history, redraw) {
    Object.assign(this, { history, redraw, at: null });
  }

  // look loads older activations until the one of the given time is found.
  async look(text) {
    this.at = text ? new Date(text) : null;
    const mine = this.at;
    while (mine && mine === this.at && this.history.next && !this.history.error && new Date(this.history.rows.at(-1).at) > mine) await this.history.more();
    this.redraw();
  }

  draw(e, known) {
    const rows = this.history.rows;
    if (!rows.length) return h('p.empty', 'Nothing was served yet.');
    const found = this.at && rows.findIndex((a) => new Date(a.at) <= this.at);
    const what = (a) => [h('strong', short(a.commit)), known.has(a.deploymentId) && ` ${title(known.get(a.deploymentId))}`];
    const differs = (a, i) => i > 0 && a.deploymentId && a.digest !== rows[0].digest;
    const rolledBack = undone(rows);
    const verdict = (a) => (rolledBack.has(a.digest) ? badge('RolledBack') : a.kind === 'deploy' && riskBadge(riskOf(known.get(a.deploymentId)?.risk)));
    const compared = (a) => `/ui/environments/${encodeURIComponent(e.name)}/compare?${new URLSearchParams({ from: a.deploymentId, to: rows[0].deploymentId })}`;
    return [
      h('p.lookup', { 'data-key': 'lookup' }, h('label', 'What was served at ', h('input', { type: 'datetime-local', onchange: (event) => this.look(event.target.value) })),
        h('span', { role: 'status' }, this.at && (found < 0 ? 'Nothing was served then.' : what(rows[found])))),
      h('ol.timeline', { 'data-key': 'timeline' }, rows.map((a, i) => h('li', { 'data-key': a.index, class: [a.index === e.activationIndex && 'now', i === found && 'found'].filter(Boolean).join(' ') },
        h('p', a.deploymentId ? h('a', { href: `/ui/deployments/${encodeURIComponent(a.deploymentId)}` }, what(a)) : what(a),
          a.index === e.activationIndex && [' ', badge('Live', 'busy')], [' ', verdict(a)]),
        h('p.soft', span(a.at, i ? rows[i - 1].at : null), a.kind === 'deploy' && approvers(known.get(a.deploymentId)) && `, approved by ${approvers(known.get(a.deploymentId))}`, a.kind !== 'deploy' && `, a ${a.kind} by ${a.actor}${a.reason && `: ${a.reason}`}`),
        differs(a, i) && h('p.buttons', may('approver', e.name) && rollBack(e, rows, known, { label: 'Serve again', name: `Serve ${short(a.commit)} again`, kind: 'small', to: a.deploymentId }),
          rows[0].deploymentId && h('a.button.small', { href: compared(a) }, 'Compare with now'))))),
    ];
  }
}
