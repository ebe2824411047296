// @ts-check
// The confirmation before a High or Critical change is approved.

import { ask } from '../dialog.js';
import { h } from '../dom.js';
import { isSerious, seriousReasons } from './verdict.js';

/** @typedef {{ name: string, plan: import('./verdict.js').Plan }} Approval name says where the change goes, such as production */

/**
 * Repeats the reasons of the High and Critical plans, and resolves to whether to approve. Other plans need no confirmation.
 * @param {Approval[]} approvals
 */
export async function confirmApproval(approvals) {
  const serious = approvals.filter(({ plan }) => isSerious(plan.risk));
  if (!serious.length) return true;
  const evidence = serious.map(({ name, plan }) => h('div.confirmed', approvals.length > 1 && h('h3', name), seriousReasons(plan)));
  const label = `Approve for ${approvals.map(({ name }) => name).join(', ')}?`;
  return Boolean(await ask({ label, evidence, submit: 'Approve anyway' }));
}
