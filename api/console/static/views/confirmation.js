// @ts-check
// The confirmation before a High or Critical change is approved, or one with a reason that a person has to accept.

import { ask } from '../dialog.js';
import { h } from '../dom.js';
import { count } from '../text.js';
import { isSerious, seriousReasons } from './verdict.js';

/**
 * @typedef {object} Approval
 * @property {string} name says where the change goes, such as production
 * @property {import('./verdict.js').Plan} plan
 * @property {string[]} [unopened] the changed layers that the approver has not looked at
 * @property {{code: string, message: string}[]} [notices] those of the deployment
 * @property {Reason[]} [review] the deployment's reasons for approval
 */

/** @typedef {{code: string, key: string, message: string, explicit?: boolean}} Reason */

/**
 * Returns the reasons that a person has to accept by their keys.
 * @param {Reason[]} [review]
 */
export const explicitReasons = (review = []) => review.filter((reason) => reason.explicit);

/**
 * Lists the reasons that confirming a dialog accepts.
 * @param {Reason[]} [review]
 */
export function acceptance(review) {
  const reasons = explicitReasons(review);
  return reasons.length > 0 && h('div.notice.tone-wait.accepted',
    h('p', 'You also accept that:'), h('ul', reasons.map(({ message }) => h('li', message))));
}

const LISTED = 10; // unopened layers

/**
 * Repeats the reasons of the High and Critical plans, and the explicit reasons, and resolves to whether to approve. Other
 * approvals need no confirmation.
 * @param {Approval[]} approvals
 */
export async function confirmApproval(approvals) {
  const serious = approvals.filter(({ plan, review }) => isSerious(plan.risk) || explicitReasons(review).length > 0);
  if (!serious.length) return true;
  const evidence = serious.map(({ name, plan, unopened, notices = [], review }) => h('div.confirmed',
    approvals.length > 1 && h('h3', name), acceptance(review), isSerious(plan.risk) && seriousReasons(plan), unopenedLayers(unopened),
    notices.filter(({ code }) => code === 'contacts_unchecked').map(({ message }) => h('p.notice.tone-wait', message))));
  const label = `Approve for ${approvals.map(({ name }) => name).join(', ')}?`;
  return Boolean(await ask({ label, evidence, submit: 'Approve anyway' }));
}

/** @param {string[]} [ids] */
function unopenedLayers(ids = []) {
  const more = ids.length > LISTED && `, and ${count(ids.length - LISTED, 'more layer')}`;
  return ids.length > 0 && h('p.notice.tone-wait.unopened',
    `You have not opened ${count(ids.length, 'changed layer')}: `, h('strong', ids.slice(0, LISTED).join(', ')), more, '.');
}
