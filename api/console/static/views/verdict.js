// @ts-check
// The verdict of a plan: what changes and why it has its risk, short enough to read before the buttons.

import { h } from '../dom.js';
import { riskBadge } from '../parts.js';
import { count, riskOf } from '../text.js';
import { changesOf } from './plan.js';

/**
 * @typedef {{code: string, risk: string, subject?: string, message: string}} Reason
 * @typedef {{risk?: string, reasons?: Reason[], omittedReasons?: string}} Plan
 * @typedef {{field: string, before?: string, after?: string}} Value
 * @typedef {{what: 'Added' | 'Modified' | 'Removed', kind: string, id: string, detail?: string, fields?: string[], values: Value[],
 *   data?: {summary: string}}} Change
 */

const SHOWN = 3; // reasons and changes that are visible without a click
const verbs = { Added: 'Adds', Modified: 'Changes', Removed: 'Removes' };

/**
 * Shows what a plan changes, and the reasons for its risk.
 * @param {{plan: Plan}} answer of PlanDeployment
 */
export function verdict(answer) {
  return h('div.verdict', { 'data-key': 'verdict' }, mainChanges(changesOf(answer)), riskReasons(answer.plan));
}

/**
 * Shows the reasons for the risk of a plan, or nothing if the risk is Low.
 * @param {Plan | undefined} plan
 */
export function riskReasons(plan) {
  if (!plan?.reasons?.length) return null;
  const items = plan.reasons.map((reason) => reasonItem(reason, plan));
  const omitted = Number(plan.omittedReasons ?? 0);
  const more = items.length - SHOWN + omitted;
  return h('div.reasons', { 'data-key': 'risk reasons' },
    h('p', riskBadge(riskOf(plan.risk)), ' because'),
    h('ul', items.slice(0, SHOWN)),
    more > 0 && h('details', h('summary', count(more, 'more reason')),
      h('ul', items.slice(SHOWN), omitted > 0 && h('li.soft', `and ${count(omitted, 'more reason')}`))));
}

/**
 * @param {Reason} reason
 * @param {Plan} plan
 */
function reasonItem({ risk, subject, message }, plan) {
  return h('li', subject && [h('strong', subject), ': '], message, risk !== plan.risk && h('span.soft', ` (${riskOf(risk)})`));
}

/** @param {Change[]} changes the riskiest first */
function mainChanges(changes) {
  if (!changes.length) return h('p', 'Nothing that clients see changes.');
  return h('ul.main-changes', { 'aria-label': 'What changes' },
    changes.slice(0, SHOWN).map(changeItem),
    changes.length > SHOWN && h('li.soft', `and ${count(changes.length - SHOWN, 'more change')}, listed below`));
}

/** @param {Change} change */
function changeItem(change) {
  const kind = change.kind.replace('DataSource', 'data source').toLowerCase();
  const fields = (change.fields ?? []).filter((field) => field !== 'features' && field !== 'content' && field !== 'value');
  const details = [fields.slice(0, 2 * SHOWN).join(', '), change.data?.summary ?? change.detail].filter(Boolean).join('; ');
  return h('li', `${verbs[change.what]} ${kind} `, h('strong', change.id), details && `: ${details}`);
}
