// @ts-check
// The confirmation before a High or Critical change is approved.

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
 */

const LISTED = 10; // unopened layers

/**
 * Repeats the reasons of the High and Critical plans, and resolves to whether to approve. Other plans need no confirmation.
 * @param {Approval[]} approvals
 */
export async function confirmApproval(approvals) {
  const serious = approvals.filter(({ plan }) => isSerious(plan.risk));
  if (!serious.length) return true;
  const evidence = serious.map(({ name, plan, unopened, notices = [] }) => h('div.confirmed',
    approvals.length > 1 && h('h3', name), seriousReasons(plan), unopenedLayers(unopened),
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
