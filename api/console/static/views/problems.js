// @ts-check
// What is wrong in a cluster: one entry for each cause, nodes first, each with its remedy.

import { h } from '../dom.js';
import { badge, cause, deploymentLink, some } from '../parts.js';
import { outageText, outages } from '../standing.js';
import { healthOf, stateOf } from '../text.js';

/**
 * @typedef {{id: string, healthy?: boolean, notices?: string[], warnings?: string[]}} Server
 * @typedef {{commit?: string, errorMessage?: string, reasonCode?: string}} Deployment
 * @typedef {{name: string, healthMessage?: string, pollError?: string, currentDeployment?: Deployment,
 *   dataWarnings?: string[], keptPrivate?: string[], feedsNotice?: string}} Environment
 * @typedef {unknown[]} Entry A badge, and the parts of a sentence.
 */

/**
 * @template T
 * @param {T[]} list
 * @param {(item: T) => (string | false | undefined)[]} causesOf
 * @returns {[string, T[]][]} The items of each cause, in the order in which the causes first appear.
 */
function byCause(list, causesOf) {
  /** @type {Map<string, T[]>} */
  const groups = new Map();
  for (const item of list) {
    for (const text of new Set(causesOf(item))) {
      if (!text) continue;
      if (!groups.has(text)) groups.set(text, []);
      groups.get(text)?.push(item);
    }
  }
  return [...groups];
}

/** @param {Environment[]} environments */
const links = (environments) => some(environments, (/** @type {Environment} */ e) => h('a', { href: `/ui/environments/${encodeURIComponent(e.name)}` }, e.name));

/**
 * @param {string} text
 * @param {string} [command]
 */
const remedy = (text, command) => h('small', text, command && [' ', h('code', command)]);

const behindNotice = /^serves (nothing of|activation \d+ of) /;
const behindHealth = /^(does not serve it yet|serves an earlier activation)$/;

/**
 * @param {Server[]} servers
 * @param {Environment[]} broken Their entries have what nodes say about them.
 * @returns {Entry[]}
 */
function ofNodes(servers, broken) {
  const listed = new Set(broken.map((e) => e.name));
  const groups = byCause(servers, (node) => [
    !node.healthy && !node.notices?.length && 'did not answer, or is behind: look at its log messages',
    ...(node.notices ?? []).filter((text) => !listed.has(text.split(': ')[0]))
      .map((text) => (behindNotice.test(text) ? 'does not serve every active version yet: if that lasts, look at its log messages' : text)),
    ...(node.warnings ?? []),
  ]);
  const down = (/** @type {string} */ text) => Number(text.startsWith('did not answer'));
  return groups.sort(([a], [b]) => down(b) - down(a))
    .map(([text, nodes]) => [badge(nodes.map((node) => node.id).join(', '), down(text) ? 'bad' : 'warn'), h('a', { href: '/ui/cluster' }, 'Cluster'), `: ${text}`]);
}

/** @param {string} why */
function dataRemedy(why) {
  if (why.includes('Database connection failure')) return 'Start the database, or check its address and password. The nodes connect again by themselves.';
  return why.startsWith('data: ') ? 'Put the same file on all nodes.' : 'Correct the data, commit a layer that fits them, or roll back.';
}

/**
 * @param {Environment[]} broken
 * @returns {Entry[]}
 */
function ofData(broken) {
  const faults = broken.flatMap((e) => outages({ healthMessage: e.healthMessage || 'see what the nodes say' }).map((outage) => ({ ...outage, e })));
  // Several data sources can name one database.
  return byCause(faults, ({ why }) => [!behindHealth.test(why) && why.replace(/^.*(?=Database connection failure)/, '')]).map(([why, same]) => {
    const layers = [...new Set(same.flatMap((fault) => fault.layers))];
    const nodes = [...new Set(same.flatMap((fault) => fault.nodes))];
    const [{ e, more }] = same;
    return [badge(healthOf(e)), links([...new Set(same.map((fault) => fault.e))]), ': ', cause(outageText({ why, layers, nodes, more })),
      remedy(`${dataRemedy(why)} Details:`, `honua environment drift ${e.name}`)];
  });
}

/** @param {Environment} e */
function failure({ name, currentDeployment: d }) {
  return d && stateOf(d) === 'Failed' && `${d.commit} ${(d.errorMessage || d.reasonCode || '').replaceAll(`environments/${name}/`, '')}`;
}

/** @param {Environment} e */
const notices = (e) => [...(e.dataWarnings ?? []), e.feedsNotice,
  e.keptPrivate && `kept private, although the version that came back calls them public: ${e.keptPrivate.join(', ')}; the next deployment decides`];

/**
 * @param {Server[]} servers
 * @param {Environment[]} environments
 * @param {Environment[]} broken Those that are degraded or unhealthy.
 * @returns {Entry[]}
 */
export function problems(servers, environments, broken) {
  return [
    ...ofNodes(servers, broken),
    ...byCause(environments, (e) => [e.pollError]).map(([text, list]) => [badge('Git', 'warn'), links(list), `: ${text}`,
      remedy('Nodes serve what they have, and try again. To check the repository and its credentials, on a node:', 'honua config check --git FILE')]),
    ...ofData(broken),
    ...byCause(environments, (e) => [failure(e)]).map(([, list]) => {
      const d = list[0].currentDeployment;
      return [badge('Failed'), deploymentLink(d), ' for ', links(list), ': ', cause(d?.errorMessage || d?.reasonCode),
        remedy('Commit a correction, or open the deployment for what else helps.')];
    }),
    ...byCause(environments, notices).map(([text, list]) => [badge('Notice', 'wait'), links(list), `: ${text}`]),
  ];
}
