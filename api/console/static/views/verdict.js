// @ts-check
// The verdict of a plan: what changes and why it has its risk, short enough to read before the buttons.

import { h } from '../dom.js';
import { riskBadge } from '../parts.js';
import { count, riskOf } from '../text.js';
import { clausesOf } from './features.js';
import { changesOf } from './plan.js';

/**
 * @typedef {{code: string, risk: string, subject?: string, message: string}} Reason
 * @typedef {{risk?: string, reasons?: Reason[], omittedReasons?: string, added?: Change[], modified?: Change[]}} Plan
 * @typedef {{field: string, before?: string, after?: string}} Value
 * @typedef {{what: 'Added' | 'Modified' | 'Removed', kind: string, id: string, detail?: string, fields?: string[], values: Value[],
 *   data?: import('./features.js').DataChange}} Change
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
  const signs = raisedSigns(plan);
  const items = plan.reasons.map((reason) => reasonItem(reason, plan, signs));
  const omitted = Number(plan.omittedReasons ?? 0);
  const more = items.length - SHOWN + omitted;
  return h('div.reasons', { 'data-key': 'risk reasons' },
    h('p', riskBadge(riskOf(plan.risk)), ' because'),
    h('ul', items.slice(0, SHOWN)),
    signs.size > 0 && h('small', 'If a layer does this on purpose, list the code in its ', h('code', 'expectedChanges'), '.'),
    more > 0 && h('details', h('summary', count(more, 'more reason')),
      h('ul', items.slice(SHOWN), omitted > 0 && h('li.soft', `and ${count(omitted, 'more reason')}`))));
}

/**
 * Returns the codes of the signs of a broken export that raise the risk of a plan.
 * @param {Plan} plan
 */
function raisedSigns(plan) {
  const signs = [...plan.modified ?? [], ...plan.added ?? []].flatMap((change) => change.data?.signs ?? []);
  return new Set(signs.filter((sign) => sign.status === 'raised').map((sign) => sign.code));
}

/**
 * @param {Reason} reason
 * @param {Plan} plan
 * @param {Set<string>} signs
 */
function reasonItem({ code, risk, subject, message }, plan, signs) {
  const notes = [signs.has(code) && code, risk !== plan.risk && riskOf(risk)].filter(Boolean);
  return h('li', subject && [h('strong', subject), ': '], message, notes.length > 0 && h('span.soft', ` (${notes.join(', ')})`));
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
  const [counts, ...rest] = change.data ? clausesOf(change.data) : [];
  const main = [fields.slice(0, 2 * SHOWN).join(', '), counts ?? change.detail].filter(Boolean).join('; ');
  return h('li', `${verbs[change.what]} ${kind} `, h('strong', change.id), main && `: ${main}`, rest.length > 0 && h('span.soft', `; ${rest.join('; ')}`));
}
