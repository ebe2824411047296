import { h } from '../dom.js';
import { call } from '../api.js';
import { changed, live, may } from '../live.js';
import { badge, causeText, commit, deploymentLink, healthBadge, learn, productionFirst, riskBadge, stateBadge, title, waits, when } from '../parts.js';
import { newsButton } from '../news.js';
import { activeOf, gated, given, nothingNewer, outageText, outages } from '../standing.js';
import { attentionEntries, attentionItem, describe } from './attention.js';
import { awaitingCaptures, captureItem } from './captures.js';
import { pipelines } from './pipeline.js';
import { summary } from './plan.js';
import { recentDeployments } from './recent.js';
import { syncBadge, syncButton } from './sync.js';
import { isSerious, mainReason } from './verdict.js';
import { count, healthOf, number, riskOf, short, shownStateOf, stateOf } from '../text.js';

const shownAtFirst = 60;
const mostItems = 8; // things that need attention and are shown at once
const mostPlans = 12; // plans of a commit that are read for them

export function page(_, redraw) {
  let wanted = '';
  let most = shownAtFirst;
  const recent = recentDeployments(redraw);
  return {
    title: 'Overview',
    draw() {
      if (!live.ready) return [h('h1', 'Overview'), h('p.soft', { role: 'status' }, 'Reading …')];
      const waiting = byEnvironment();
      const urgent = new Map([...live.environments.values()].map((e) => [e, urgency(e, waiting(e))]));
      const all = [...urgent.keys()].sort((a, b) => urgent.get(b) - urgent.get(a) || productionFirst(a.name, b.name));
      const found = all.filter((e) => e.name.toLowerCase().includes(wanted));
      const risky = all.flatMap(waiting).filter((d) => stateOf(d) === 'Pending' && isSerious(d.risk)).slice(0, mostItems);
      return [
        h('div.heading', { 'data-key': 'heading' }, h('h1', 'Overview'),
          all.length > 12 && h('input', { type: 'search', placeholder: 'Find an environment', 'aria-label': 'Find an environment', oninput: (event) => { wanted = event.target.value.toLowerCase(); redraw(); } }),
          newsButton(redraw)),
        attention(),
        information(),
        pipelines(found.slice(0, most), (e) => card(e, waiting(e), risky)),
        !all.length && h('div.empty', { 'data-key': 'none' }, h('p', 'No environment is configured yet.'), h('p.soft', 'Name one in ', h('code', 'GitOps.Environments'), ' of the nodes, and commit its files to the repository.')),
        all.length > 0 && !found.length && h('p.empty', { 'data-key': 'unknown' }, 'No environment has that name.'),
        found.length > most && h('button', { type: 'button', 'data-key': 'more', onclick: () => { most += 200; redraw(); } }, `Show ${count(found.length - most, 'more environment')}`),
        recent(),
        nodes(),
      ];
    },
  };
}

// byEnvironment groups the deployments that wait or are being applied by environment, in one pass.
function byEnvironment() {
  const found = new Map();
  for (const d of live.deployments.values()) {
    if (!['AwaitingApproval', 'Pending', 'Applying'].includes(stateOf(d))) continue;
    if (!found.has(d.environment)) found.set(d.environment, []);
    found.get(d.environment).push(d);
  }
  return (e) => found.get(e.name) || [];
}

export const broken = (e) => ['Unhealthy', 'Degraded'].includes(healthOf(e));

function urgency(e, waiting) {
  const states = waiting.map(stateOf);
  if (broken(e)) return 4;
  if (shownStateOf(e.currentDeployment) === 'Failed') return 3;
  if (states.includes('AwaitingApproval') || awaitingCaptures([e]).length) return 2;
  return states.length || e.pause ? 1 : 0;
}

// decisions lists what waits for approval: one entry for each commit, with its deployment in each environment, and one
// for each rollback. The riskiest come first.
export function decisions() {
  const commits = new Map();
  const rollbacks = [];
  for (const d of live.deployments.values()) {
    if (gated(d)) rollbacks.push({ rollback: true, list: [d] });
    if (stateOf(d) !== 'AwaitingApproval') continue;
    if (!commits.has(d.commit)) commits.set(d.commit, { commit: d.commit, list: [] });
    commits.get(d.commit).list.push(d);
  }
  for (const { list } of commits.values()) list.sort((a, b) => risks.indexOf(b.risk) - risks.indexOf(a.risk) || a.environment.localeCompare(b.environment));
  return [...commits.values(), ...rollbacks].sort((a, b) => risks.indexOf(b.list[0].risk) - risks.indexOf(a.list[0].risk));
}

// risks are the levels of risk, the lowest first.
export const risks = [undefined, 'RISK_LEVEL_LOW', 'RISK_LEVEL_MEDIUM', 'RISK_LEVEL_HIGH', 'RISK_LEVEL_CRITICAL'];

// waitingDecisions counts the decisions that this person may make.
export const waitingDecisions = () => decisions().filter(({ list }) => list.some((d) => may('approver', d.environment))).length
  + awaitingCaptures().filter((capture) => may('approver', capture.environment)).length;

// nextDecision returns another deployment that waits for this person, or undefined.
export const nextDecision = (but) => decisions().flatMap(({ list }) => list).find((d) => d.id !== but && may('approver', d.environment));

// readOnce loads a plan once, and returns null until it has arrived.
const plans = new Map();
function readOnce(key, read) {
  if (!plans.has(key)) {
    plans.set(key, null);
    read().then((answer) => { plans.set(key, answer); changed(); }, () => setTimeout(() => plans.delete(key), 5000));
  }
  return plans.get(key);
}

// planOf says what a deployment does, and which commits it brings.
const planOf = (d) => readOnce(`${d.id} ${d.digest} ${d.planId}`, () => call('DeploymentService', 'PlanDeployment', { id: d.id }).then(learn));

const planOfCapture = ({ id, revision }) => readOnce(`capture ${id} ${revision}`, () => call('CaptureService', 'GetCapture', { id }))?.plan;

// decision is the entry of one commit. It says what the commit does only if planned is set, because that needs its plan.
function decision({ list, rollback }, planned) {
  const [first] = list;
  const answer = !rollback && planned && list.slice(0, mostPlans).map(planOf)[0];
  const earlier = (answer?.commits || []).slice(1);
  const inAll = list.length > 1;
  return [badge('AwaitingApproval'),
    rollback ? ['The rollback of ', deploymentLink(first), ` in ${first.environment}`]
      : [inAll ? h('a', { href: `/ui/commits/${first.commit}` }, title(first)) : deploymentLink(first), inAll ? ` in ${count(list.length, 'environment')}` : ` for ${first.environment}`, ' ', riskBadge(riskOf(first.risk)),
        answer && mainReason(answer.plan),
        earlier.length > 0 && h('small', `with ${count(earlier.length, 'earlier commit')}: ${earlier.slice(0, 3).map((c) => c.message).join(', ')}${earlier.length > 3 ? ' …' : ''}`),
        answer && h('small', summary(answer) && `It ${summary(answer)}.`),
        inAll && h('small', list.map((d, i) => [i ? ', ' : '', h('a', { href: `/ui/deployments/${encodeURIComponent(d.id)}` }, d.environment)]))]];
}

// attention lists everything in all environments that a person has to decide or look at: problems first,
// then what waits for approval.
function attention() {
  const items = [...attentionEntries().filter((entry) => !entry.informational).map(attentionItem), ...decisions().map((one, i) => decision(one, i < mostItems)),
    ...awaitingCaptures().map((capture, i) => captureItem(capture, i < mostItems ? planOfCapture(capture) : undefined))];
  if (!items.length) return null;
  const entries = (list) => h('ul', list.map((item) => h('li', item[0], h('span', item.slice(1)))));
  return h('section.attention', { 'data-key': 'attention', 'aria-label': 'Needs attention' }, h('h2', 'Needs attention'),
    entries(items.slice(0, mostItems)),
    items.length > mostItems && h('details', { 'data-key': 'rest' }, h('summary', `and ${count(items.length - mostItems, 'more thing')}`), entries(items.slice(mostItems))));
}

// information lists the entries that need no action.
function information() {
  const entries = attentionEntries().filter((entry) => entry.informational);
  return entries.length > 0 && h('section.notices', { 'data-key': 'information', 'aria-label': 'Information' },
    entries.map((entry) => h('p.notice.tone-busy', describe(entry))));
}

const link = (e) => h('a', { href: `/ui/environments/${encodeURIComponent(e.name)}` }, e.name);

const behind = (e, waiting) => !waiting.length && !e.pause && (e.syncStatus === 'SYNC_STATUS_OUT_OF_SYNC' || Boolean(e.pollError));

// card draws an environment. risky has the deployments whose risk it explains, because they start without a decision.
function card(e, waiting, risky) {
  const active = activeOf(e);
  return h('article.card', { 'data-key': e.name },
    h('header', h('h2', link(e)), h('span', healthBadge(e), ' ', syncBadge(e))),
    e.deployedCommit
      ? h('p.deployed', commit(e.deployedCommit), ' ', active ? h('span', title(active)) : null,
        h('small', [active?.author, active && when(active.completedAt || active.updatedAt)].filter(Boolean).map((part, i) => [i ? ' · ' : '', part])))
      : h('p.deployed.soft', 'Nothing is deployed yet.'),
    broken(e) && h('div.next', { 'data-key': 'outage' }, outages(e).slice(0, 2).map((c) => h('p', causeText(outageText(c))))),
    waiting.map((d) => h('div.next', { 'data-key': d.id }, stateBadge(d), h('p', commit(d.commit), ' ', deploymentLink(d)),
      risky.includes(d) && h('p', riskBadge(riskOf(d.risk)), mainReason(planOf(d)?.plan)),
      h('p.soft', stateOf(d) === 'AwaitingApproval' ? `${given(d)} approvals given` : d.waitingCode?.startsWith('gate') ? 'at the gate' : waits(d)))),
    e.pause && h('div.next', { 'data-key': 'pause' }, badge('Paused', 'wait'), h('p', `by ${e.pause.actor}: ${e.pause.reason}`)),
    behind(e, waiting) && h('div.next', { 'data-key': 'behind' }, h('p', nothingNewer(e, waiting))),
    syncButton(e, 'small'));
}

function nodes() {
  const status = live.status;
  if (!status) return null;
  return h('section.nodes', { 'data-key': 'nodes', 'aria-label': 'Nodes' }, h('h2', h('a', { href: '/ui/cluster' }, 'Nodes')),
    h('ul', (status.servers || []).map((node) => h('li', { 'data-key': node.id, class: `tone-${{ Healthy: 'good', Degraded: 'warn', Unknown: 'none' }[stateOfNode(node)] || 'bad'}` },
      h('strong', node.id), live.connected && node.leader && h('small', 'leader'),
      h('span.soft', { Healthy: served(node.id), Degraded: 'cannot read all data', Unknown: 'state unknown' }[stateOfNode(node)] || 'has problems')))));
}

// stateOfNode tells a node that works, but cannot read the data of some layers, from one that has problems of its own.
export function stateOfNode(node) {
  if (!live.connected) return 'Unknown';
  const own = attentionEntries().filter((entry) => !entry.informational && entry.nodes?.includes(node.id));
  return node.healthy ? 'Healthy' : own.length && own.every((entry) => entry.code === 'degraded') ? 'Degraded' : 'Unhealthy';
}

// served describes what a node serves.
export function served(node) {
  if (live.status?.servers?.find((s) => s.id === node)?.condition === 'cut_off') return '–';
  const behind = [];
  let all = 0;
  let only;
  for (const e of live.environments.values()) {
    if (!e.activeDigest) continue;
    all++;
    const here = e.servedBy?.find((s) => s.nodeId === node);
    only = here?.commit;
    if (here?.digest !== e.activeDigest) behind.push(e.name);
  }
  if (!all) return 'nothing to serve yet';
  if (all === 1) return only ? `serves ${short(only)}` : 'serves nothing yet';
  if (!behind.length) return all === 2 ? 'serves both environments' : `serves all ${number(all)} environments`;
  return `behind in ${behind.length > 3 ? count(behind.length, 'environment') : behind.join(', ')}`;
}
