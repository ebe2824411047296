// @ts-check
// Draws the way of a change: from a branch of the repository, through environments and their gates.

import { h } from '../dom.js';
import { live } from '../live.js';
import { badge, commit, title, when } from '../parts.js';
import { durationText } from '../text.js';
import { newestResults, testList } from './tests.js';

/** @typedef {{id: string, commit: string, waitingCode?: string, gate?: GateStatus}} Deployment */
/** @typedef {import('./tests.js').Test} Test */
/** @typedef {{environment: string, waitingFor?: string, waitingCode?: string, trialSeconds?: string, trialEndsAt?: string, replaced?: string[], tests?: Test[]}} GateStatus */
/** @typedef {{environment: string, healthyFor?: string, tests?: any[]}} Gate */
/**
 * @typedef {object} Environment
 * @property {string} name
 * @property {string} branch
 * @property {string} [latestCommit]
 * @property {string} [lastUpdated]
 * @property {string} [pollError]
 * @property {Deployment[]} [waiting]
 * @property {{policyJson?: string}} [policy]
 */
/** @typedef {{environment: Environment, gate?: Gate, next: Stage[]}} Stage */
/** @typedef {(e: Environment) => Element} Card */

const mostArrows = 3;

/**
 * Draws a pipeline for each branch that the environments follow.
 * @param {Environment[]} environments the most urgent first
 * @param {Card} card draws one environment
 */
export function pipelines(environments, card) {
  return [...arrange(environments)].map(([branch, stages]) => {
    const attributes = { 'data-key': `pipeline ${branch}`, 'aria-label': `Pipeline of ${branch}`, 'data-length': length(stages) };
    return h('section.pipeline', attributes, flow('repository', repository(branch), paths(stages, card)));
  });
}

/**
 * Counts the environments on the longest path. The style sheet decides by it whether a pipeline fits in a row.
 * @param {Stage[]} stages
 * @returns {number}
 */
function length(stages) {
  return Math.max(0, ...stages.map(({ next }) => 1 + length(next)));
}

/**
 * Puts each environment behind the source of its gate, and returns the first stages of each branch. A source is included
 * even if a search left it out. If the user may not see it, the gate follows the repository.
 * @param {Environment[]} environments
 */
function arrange(environments) {
  /** @type {Map<string, Stage[]>} */
  const branches = new Map();
  /** @type {Map<string, Stage | undefined>} */
  const placed = new Map();
  /** @param {Environment} environment */
  const place = (environment) => {
    if (placed.has(environment.name)) return;
    placed.set(environment.name, undefined); // until its source is placed, which breaks a cycle of gates
    /** @type {Gate | undefined} */
    const gate = JSON.parse(environment.policy?.policyJson || '{}').after || environment.waiting?.at(-1)?.gate;
    const source = live.environments.get(gate?.environment);
    const follows = source?.branch === environment.branch;
    if (follows) place(source);
    const first = branches.get(environment.branch) ?? [];
    branches.set(environment.branch, first);
    const previous = follows ? placed.get(source.name) : undefined;
    const stage = { environment, gate, next: [] };
    (previous?.next ?? first).push(stage);
    placed.set(environment.name, stage);
  };
  environments.forEach(place);
  return branches;
}

/**
 * Draws a step with an arrow to each of the paths that follow it.
 * @param {string} key
 * @param {Element} step
 * @param {Element[]} following
 */
function flow(key, step, following) {
  if (!following.length) return step;
  const items = following.map((path) => h('li', { 'data-key': path.getAttribute('data-key') }, path));
  return h('div.flow', { 'data-key': key }, h('div', step, h('ul.paths', items)));
}

/**
 * Draws stages that follow the same step. If there are many, those that have no part in a promotion share one arrow.
 * @param {Stage[]} stages
 * @param {Card} card
 * @returns {Element[]}
 */
function paths(stages, card) {
  const drawn = [];
  const independent = h('div.cards', { 'data-key': 'independent environments' });
  for (const { environment, gate, next } of stages) {
    const stage = h('div.stage', { 'data-key': environment.name }, gate && gateStep(environment, gate), card(environment));
    const onward = flow(environment.name, stage, paths(next, card));
    if (gate || next.length || stages.length <= mostArrows) {
      drawn.push(onward);
    } else {
      independent.append(onward);
    }
  }
  return independent.hasChildNodes() ? [...drawn, independent] : drawn;
}

/**
 * Draws the head of a branch. Polls are recorded for each environment, so it takes the newest one.
 * @param {string} branch
 */
function repository(branch) {
  /** @type {Environment[]} */
  const followers = [...live.environments.values()].filter((e) => e.branch === branch);
  const polled = (/** @type {Environment} */ e) => new Date(e.lastUpdated ?? 0).getTime();
  const head = followers.reduce((newest, e) => (polled(e) > polled(newest) ? e : newest));
  const session = /** @type {{commitPage?: string, repository?: string} | null} */ (live.session);
  const url = session?.commitPage?.replace(/(\/-)?\/commits?\/\{commit\}$/, '');
  const followed = branch.startsWith('tag:') ? `tag ${branch.slice('tag:'.length)}` : branch;
  return h('article.step.repository',
    h('header', h('h2', 'Repository'), head.pollError && badge('Unreadable', 'bad')),
    session?.repository && (url ? h('a', { href: url, rel: 'noreferrer', target: '_blank' }, session.repository) : h('span', session.repository)),
    h('p', commit(head.latestCommit), ' ', followed),
    h('small', head.lastUpdated ? ['Polled ', when(head.lastUpdated)] : 'Waits for the first poll'));
}

/**
 * Draws the gate before an environment, with the commits that have reached it.
 * @param {Environment} environment
 * @param {Gate} gate
 */
function gateStep(environment, gate) {
  const arrived = (environment.waiting ?? []).filter((d) => d.gate);
  const trial = gate.healthyFor ? `, healthy for ${durationText(gate.healthyFor)}` : '';
  const tests = (gate.tests ?? []).map((test) => test.name ?? test); // the gate of a first deployment has statuses, and a policy names
  return h('article.step.gate', { 'data-key': 'gate' },
    h('header', h('h2', `Gate of ${environment.name}`)),
    arrived.map((d) => d.gate && gateState(d, d.gate)),
    !arrived.length && h('p.soft', 'No change is waiting.'),
    !arrived.length && newestResults(tests, live.environments.get(gate.environment)?.testResults),
    h('small', `After ${gate.environment}${trial}${tests.length ? `, tested with ${tests.join(', ')}` : ''}`));
}

/**
 * Draws how far a commit has come at a gate.
 * @param {Deployment} d
 * @param {GateStatus} gate
 */
function gateState(d, { waitingFor, waitingCode, trialSeconds, trialEndsAt, replaced, tests }) {
  const corrected = Boolean(replaced?.length && trialEndsAt); // by a newer commit, so nobody has to act
  const closed = waitingCode === 'gate_closed' && !corrected;
  const secondsLeft = trialEndsAt ? (new Date(trialEndsAt).getTime() - Date.now()) / 1000 : Infinity;
  const inTrial = !closed && secondsLeft > 0 && Boolean(trialEndsAt);
  const untested = tests?.some(({ state }) => state === 'failed' || state === 'missing');
  const [label, tone] = untested && !closed ? ['Untested', 'warn'] : !waitingFor ? ['Passed', 'good'] : closed ? ['Closed', 'warn'] : inTrial ? ['In trial', 'busy'] : ['Waiting', 'wait'];
  const done = waitingFor ? Math.min(1, Math.max(0, 1 - secondsLeft / Number(trialSeconds ?? 1))) : 1;
  const explainedAbove = d.waitingCode === 'gate_closed'; // in the list above the pipeline
  return h('div.gate-state', { 'data-key': d.id, class: `tone-${tone}` },
    h('p', commit(d.commit), badge(label, tone)),
    h('span', title(d)),
    h('progress', { value: done.toFixed(3), 'aria-label': `Trial of ${d.commit.slice(0, 7)}` }),
    testList(tests),
    inTrial ? h('small', 'The trial ends ', when(trialEndsAt), '.') : waitingFor && !explainedAbove && h('small', `It ${waitingFor}.`));
}
