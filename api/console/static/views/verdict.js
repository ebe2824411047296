// @ts-check
// The verdict of a plan: what changes and why it has its risk, short enough to read before the buttons.

import { h } from '../dom.js';
import { riskBadge } from '../parts.js';
import { count, number, riskOf } from '../text.js';
import { headline } from './features.js';
import { changesOf } from './plan.js';

/**
 * @typedef {{code: string, risk: string, subject?: string, message: string, rows?: string}} Reason
 * @typedef {(layer: string, sign: string) => void} ShowRows shows the rows that raise a sign
 * @typedef {{risk?: string, reasons?: Reason[], omittedReasons?: string, added?: Change[], modified?: Change[]}} Plan
 * @typedef {{field: string, before?: string, after?: string}} Value
 * @typedef {{what: 'Added' | 'Modified' | 'Removed', kind: string, id: string, detail?: string, fields?: string[], values: Value[],
 *   data?: import('./features.js').DataChange}} Change
 */

const SHOWN = 3; // changes that are visible without a click
const KINDS = 4; // kinds of reasons that are
const DETAIL = 120; // characters of a change's detail
const verbs = { Added: 'Adds', Modified: 'Changes', Removed: 'Removes' };

/**
 * Shows what a plan changes, and the reasons for its risk.
 * @param {{plan: Plan}} answer of PlanDeployment
 * @param {ShowRows} [showRows]
 */
export function verdict(answer, showRows) {
  return h('div.verdict', { 'data-key': 'verdict' }, mainChanges(changesOf(answer)), riskReasons(answer.plan, showRows));
}

/**
 * Shows the reasons for the risk of a plan, or nothing if the risk is Low.
 * @param {Plan | undefined} plan
 * @param {ShowRows} [showRows]
 */
export function riskReasons(plan, showRows) {
  if (!plan?.reasons?.length) return null;
  const signs = raisedSigns(plan);
  const deciding = plan.reasons.filter((reason) => reason.risk === plan.reasons?.[0].risk); // lower risks are folded
  const byCode = groupByCode(deciding).slice(0, KINDS);
  const shown = new Set(byCode.map(([first]) => first));
  const rest = plan.reasons.filter((reason) => !shown.has(reason));
  const omitted = Number(plan.omittedReasons ?? 0);
  const more = rest.length + omitted;
  return h('div.reasons', { 'data-key': 'risk reasons' },
    h('p', riskBadge(riskOf(plan.risk)), ' because'),
    h('ul', byCode.map(([first, ...similar]) => h('li', reasonText(first, plan, signs), rowsLink(first, showRows),
      similar.length > 0 && h('span.soft', `, and ${number(similar.length)} similar`)))),
    signs.size > 0 && h('small', 'If a layer does this on purpose, list the code in its ', h('code', 'expectedChanges'), '.'),
    more > 0 && h('details', h('summary', count(more, 'more reason')),
      h('ul', rest.map((reason) => h('li', reasonText(reason, plan, signs), rowsLink(reason, showRows))),
        omitted > 0 && h('li.soft', `and ${count(omitted, 'more reason')}`))));
}

/**
 * Groups reasons by code and risk, so that many similar ones do not push a different one out of sight. Reasons from earlier
 * releases have no code of their own, and stay apart.
 * @param {Reason[]} reasons
 */
function groupByCode(reasons) {
  /** @type {Map<unknown, Reason[]>} */
  const groups = new Map();
  for (const reason of reasons) {
    const key = reason.code === 'unclassified' ? reason : `${reason.code} ${reason.risk}`;
    groups.set(key, [...groups.get(key) ?? [], reason]);
  }
  return [...groups.values()];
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
function reasonText({ code, risk, subject, message }, plan, signs) {
  const notes = [signs.has(code) && code, risk !== plan.risk && riskOf(risk)].filter(Boolean);
  return [subject && [h('strong', subject), ': '], message, notes.length > 0 && h('span.soft', ` (${notes.join(', ')})`)];
}

/**
 * @param {Reason} reason
 * @param {ShowRows} [showRows]
 */
function rowsLink({ code, subject = '', rows }, showRows) {
  if (!rows) return null;
  if (!showRows) return `: ${rows}`;
  return [': ', h('button.rows', { type: 'button', title: 'Show these rows', onclick: () => showRows(subject, code) }, rows)];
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
  const detail = change.detail && change.detail.length > DETAIL ? `${change.detail.slice(0, DETAIL)}…` : change.detail;
  const details = [fields.slice(0, 2 * SHOWN).join(', '), detail, ...change.data ? headline(change.data) : []].filter(Boolean).join('; ');
  return h('li', `${verbs[change.what]} ${kind} `, h('strong', change.id), details && `: ${details}`);
}
