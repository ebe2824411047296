// @ts-check
// What an approver has to know beside the plan: why an approval is needed again, and what was tried at the gate.

import { h } from '../dom.js';
import { live } from '../live.js';
import { testList } from './tests.js';

/** @typedef {{environment: string, waitingFor?: string, tried?: string[], replacedBy?: string[], warnings?: string[], tests?: import('./tests.js').Test[]}} Gate */
/** @typedef {{id: string, environment: string, planId?: string, planStale?: boolean, askedAgain?: string, review?: {message: string}[], waitingFor?: string, gate?: Gate}} Deployment */

/**
 * Returns a deployment as its environment lists it. What happens at a gate changes that list, and is no event of the deployment.
 * @param {Deployment} d
 * @returns {Deployment}
 */
function listed(d) {
  /** @type {Deployment[]} */
  const waiting = live.environments.get(d.environment)?.waiting || [];
  return waiting.find((one) => one.id === d.id) || d;
}

/**
 * Returns a text that changes whenever the plan of a deployment has to be read again.
 * @param {Deployment | undefined} d
 */
export function planKey(d) {
  const now = d && listed(d);
  return [now?.planId, now?.planStale, now?.gate?.warnings, now?.gate?.tests?.map(({ state }) => state)].join();
}

/**
 * Shows the lines above the button Approve.
 * @param {Deployment} d
 */
export function beforeApproval(d) {
  const { askedAgain, gate, review } = listed(d);
  const isReason = review?.some(({ message }) => message === askedAgain);
  const link = (/** @type {string} */ id) => [' ', h('a', { href: `/ui/deployments/${encodeURIComponent(id)}` }, id)];
  return [
    askedAgain && !isReason && h('p.notice.tone-wait', { 'data-key': 'again' }, `Asked again: ${askedAgain}.`),
    gate && h('p.soft', { 'data-key': 'gate' },
      gate.waitingFor && !d.waitingFor && `It also ${gate.waitingFor}. `,
      gate.tried && `Served in ${gate.environment}: ${gate.tried.join(', ')}. `,
      gate.replacedBy && ['See what replaced it there:', gate.replacedBy.map(link)]),
    testList(gate?.tests),
  ];
}
