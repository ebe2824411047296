// Answers the question of every incident: what is served since when, and why is there nothing newer?

import { h } from './dom.js';
import { call } from './api.js';
import { planningText, transferText } from './dataprogress.js';
import { changed, live } from './live.js';
import { cause, commit, deploymentLink, plainly, stamp, title, waits, when } from './parts.js';
import { count, healthOf, short, shownStateOf, stateOf } from './text.js';

const holds = {
  rolled_back: 'was rolled back', rejected: 'was rejected', cancelled: 'was cancelled', staging_rejected: 'was refused by a node',
};

export const whyHeld = (reason) => holds[reason] || 'was refused';

// needsCommit reports whether a refused content can only be replaced by a new commit. Its checks failed, so that it was
// never ready to be deployed.
export const needsCommit = (d) => Boolean(d) && !(d.stateHistory || []).some((t) => t.to === 'DEPLOYMENT_STATE_PENDING');

// final is the same for a held content, whose deployment may not be known any more.
export const final = (hold) => { const d = live.deployments.get(hold.deploymentId); return d ? needsCommit(d) : !holds[hold.reason]; };

// gated reports whether the rollback away from a deployment waits for approval.
export const gated = (d) => (d.approvalReasons || []).includes('rollback');

export const given = (d) => `${(d.approvals || []).length} of ${d.requiredApprovers || 1}`;

// found is the time at which a deployment was recorded.
export const found = (d) => d.stateHistory?.[0]?.at || d.startedAt;

// onItsWay lists the deployments of an environment that wait or are being applied.
export const onItsWay = (name) => [...live.deployments.values()].filter((d) => d.environment === name && ['AwaitingApproval', 'Pending', 'Applying'].includes(stateOf(d)));

// ofNewest reports whether a hold concerns the newest commit. A later one has corrected the others.
export const ofNewest = (e, hold) => Boolean(hold.digest) && hold.digest === e.latestDigest || hold.commit === e.latestCommit;

// refused returns what became of the newest commit, if it is not deployed: { commit, what, since, why, deployment }.
export function refused(e) {
  const hold = (e.holds || []).find((one) => ofNewest(e, one));
  const d = known(hold?.deploymentId) || (stateOf(e.currentDeployment) === 'Failed' ? e.currentDeployment : null);
  if (!hold && (!d || d.commit === e.deployedCommit)) return null;
  return { commit: hold?.commit || d.commit, what: hold ? whyHeld(hold.reason) : 'was refused', since: hold?.since || d.updatedAt, why: d?.errorMessage, deployment: d, final: needsCommit(d) };
}

// nothingNewer says why an environment serves nothing newer.
export function nothingNewer(e, waiting = onItsWay(e.name)) {
  const next = waiting.find((d) => stateOf(d) === 'Applying') || waiting.at(-1);
  const held = refused(e);
  if (next) return [deploymentLink(next), ` ${waits(next)}.`];
  if (e.transfer) return [transferText(e.transfer)];
  if (e.planning) return [planningText(e.planning)];
  if (e.pause) return [`${e.name} is paused by ${e.pause.actor}: ${e.pause.reason}.`, e.pause.until && [' The pause expires ', when(e.pause.until), '.']];
  if (e.pollError) return [`Git cannot be read: ${e.pollError}`, e.lastUpdated && [' The last time was ', when(e.lastUpdated), '.']];
  if (held) {
    const name = held.deployment ? h('a', { href: `/ui/deployments/${encodeURIComponent(held.deployment.id)}` }, short(held.commit)) : short(held.commit);
    const decided = ['Rejected', 'Cancelled'].includes(shownStateOf(held.deployment)); // its message says who did that, and why
    if (decided) return ['The newer commit ', name, ` was ${held.why} (`, when(held.since), ').'];
    return ['The newer commit ', name, ` ${held.what} `, when(held.since),
      held.final && ', and needs a new commit', held.why ? [': ', cause(held.why)] : '.'];
  }
  if (!e.latestCommit) return ['Git was not read yet.'];
  if (!e.deployedCommit) return [`The branch ${e.branch} has no files for it: commit `, h('code', `environments/${e.name}/metadata.json`), '.'];
  if (e.syncStatus === 'SYNC_STATUS_OUT_OF_SYNC') return [`Out of sync: the newest commit, ${short(e.latestCommit)}, is not deployed yet.`];
  return ['Nothing newer is in Git', e.lastUpdated && [', which was read ', when(e.lastUpdated)], '.'];
}

// activeOf returns the deployment that an environment serves, as soon as it is known.
export const activeOf = (e) => (e.currentDeployment?.id === e.activeDeploymentId ? e.currentDeployment : known(e.activeDeploymentId));

// known returns a deployment. An old one may not be among the loaded deployments, and is then requested.
const asked = new Map();
function known(id) {
  if (!id || live.deployments.has(id)) return live.deployments.get(id);
  if (!asked.has(id)) {
    asked.set(id, null);
    call('DeploymentService', 'GetDeployment', { id })
      .then(({ deployment }) => { asked.set(id, deployment); changed(); }, () => asked.delete(id));
  }
  return asked.get(id);
}

// standing is the sentence on top of the pages of environments and layers. active is the newest activation.
export function standing(e, active) {
  const d = activeOf(e);
  return h('p.standing', { 'data-key': 'standing' },
    e.deployedCommit ? [`${e.name} ${active?.at ? 'has served' : 'serves'} `, commit(e.deployedCommit), d && [' ', h('a', { href: `/ui/deployments/${encodeURIComponent(d.id)}` }, title(d))], active?.at && [' since ', stamp(active.at)], '. '] : `${e.name} serves nothing yet. `,
    nothingNewer(e));
}

// outages returns what is wrong with the served data, by cause. Other trouble, such as a node that lags, has only a message.
export function outages(e) {
  const faults = (e.faults || []).map((f) => ({
    why: plainly(f.source ? `data source "${f.source}": ${f.message}` : f.message).replace(`data source "${f.source}": `, ''),
    layers: f.layers || [], nodes: f.nodes || [], more: Boolean(f.truncated),
  }));
  return faults.length > 0 || !e.healthMessage ? faults : [{ why: e.healthMessage, layers: [], nodes: [], more: false }];
}

// outageText writes one cause in a sentence.
export function outageText({ why, layers, nodes, more }) {
  const voters = (live.status?.servers || []).filter((n) => n.voter).length;
  const where = nodes.length && (nodes.length >= voters ? (voters > 1 ? ' on all nodes' : '') : ` on ${nodes.join(', ')}`);
  const which = layers.length > 3 ? `${more ? 'over ' : ''}${count(layers.length, 'layer')}` : layers.join(', ');
  return `${which ? `${which}${where || ''}: ` : nodes.length ? `${nodes.join(', ')}: ` : ''}${why}`;
}

// outageNotice shows what is wrong with the data of an environment, or of one of its layers.
export function outageNotice(e, layer) {
  const found = outages(e).filter((c) => !layer || !c.layers.length || c.layers.includes(layer) || c.more);
  if (!found.length || !['Unhealthy', 'Degraded'].includes(healthOf(e))) return null;
  return h('div.notice.tone-warn', { 'data-key': 'outage', role: 'status' }, found.map((c) => h('p', cause(outageText(c)))),
    h('p', 'Clients get the last data that could be read, where there are any.'));
}
