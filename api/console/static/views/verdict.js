// @ts-check
// Why a plan has its risk, short enough to leave room for the map.

import { h } from '../dom.js';
import { riskBadge } from '../badges.js';
import { count, number, riskOf } from '../text.js';

/**
 * @typedef {{code: string, risk: string, subject?: string, message: string, rows?: string}} Reason
 * @typedef {(layer: string, sign: string) => void} ShowRows shows the rows that raise a sign
 * @typedef {{risk?: string, reasons?: Reason[], omittedReasons?: string, added?: Change[], modified?: Change[],
 *   suggestions?: Suggestion[]}} Plan
 * @typedef {{place: string, lines: string[], notes?: string[]}} Suggestion
 * @typedef {{data?: import('./features.js').DataChange}} Change
 */

const KINDS = innerWidth > 640 ? 4 : 2; // kinds of reasons that are visible without a click
const CONTACT_COLUMNS = 10; // columns with contact details that are visible without a click
const SIGNS_HELP = 'https://github.com/honua-io/honua-gitops/blob/main/docs/guides/data-checks.md#signs-of-a-broken-export';
// Nobody is urged to expect these signs, because they guard private data.
const guards = ['hidden-rows-appear', 'definition-changed', 'columns-shifted', 'contact-details'];

/** @param {Reason} reason */
const isContact = (reason) => reason.code === 'contact-details';

/**
 * Shows the reasons for the risk of a plan, or nothing if the risk is Low.
 * @param {Plan | undefined} plan
 * @param {ShowRows} [showRows]
 */
export function riskReasons(plan, showRows) {
  if (!plan?.reasons?.length) return null;
  const signs = raisedSigns(plan);
  const deciding = plan.reasons.filter((reason) => reason.risk === plan.reasons?.[0].risk); // lower risks are folded
  const contacts = plan.reasons.filter(isContact).slice(0, CONTACT_COLUMNS).map((reason) => [reason]); // whatever else the plan has
  const byCode = [...contacts, ...groupByCode(deciding.filter((reason) => !isContact(reason))).slice(0, KINDS)];
  const shown = new Set(byCode.map(([first]) => first));
  const rest = plan.reasons.filter((reason) => !shown.has(reason));
  const omitted = Number(plan.omittedReasons ?? 0);
  const more = rest.length + omitted;
  return h('div.reasons', { 'data-key': 'risk reasons' },
    h('p', riskBadge(riskOf(plan.risk)), ' because',
      signs.size > 0 && [' ', h('a.help', { href: SIGNS_HELP, rel: 'noreferrer', target: '_blank' }, 'Help on signs')]),
    h('ul', byCode.map(([first, ...similar]) => h('li', reasonText(first, plan, signs), rowsLink(first, showRows),
      similar.length > 0 && h('span.soft', `, and ${number(similar.length)} similar`)))),
    more > 0 && h('details', h('summary', count(more, 'more reason')),
      h('ul', rest.map((reason) => h('li', reasonText(reason, plan, signs), rowsLink(reason, showRows))),
        omitted > 0 && h('li.soft', `and ${count(omitted, 'more reason')}`))));
}

/**
 * Says in one line why a plan has its risk: the most serious reason, and how many others there are.
 * @param {Plan | undefined} plan
 */
export function mainReason(plan) {
  if (!plan?.reasons?.length) return null;
  const more = plan.reasons.length - 1 + Number(plan.omittedReasons ?? 0);
  return h('span.reason', reasonText(plan.reasons[0], plan, raisedSigns(plan)), more > 0 && h('span.soft', `, and ${count(more, 'more reason')}`));
}

/**
 * Lists every kind of reason that makes a plan High or Critical, for each subject. Only the similar ones of a subject are folded.
 * @param {Plan} plan
 */
export function seriousReasons(plan) {
  const signs = raisedSigns(plan);
  const reasons = plan.reasons ?? [];
  const serious = reasons.filter((reason) => isSerious(reason.risk));
  const omitted = serious.length === reasons.length ? Number(plan.omittedReasons ?? 0) : 0;
  const text = (/** @type {Reason} */ reason) => [reasonText(reason, plan, signs), rowsLink(reason)];
  const apart = (/** @type {Reason} */ reason) => (isContact(reason) ? `${reason.subject} ${reason.message}` : reason.subject);
  const groups = groupByCode(serious, apart).map(([first, ...similar]) => h('li', text(first),
    similar.length > 0 && h('details', h('summary', `and ${number(similar.length)} similar`), h('ul', similar.map((reason) => h('li', text(reason)))))));
  return h('div.reasons', h('p', riskBadge(riskOf(plan.risk)), serious.length > 0 && ' because'),
    h('ul', groups, omitted > 0 && h('li.soft', `and ${count(omitted, 'more reason')}`)));
}

/** @param {string} [risk] as the API names it */
export const isSerious = (risk) => ['High', 'Critical'].includes(riskOf(risk));

/**
 * Says how a layer accepts a change that it makes on purpose.
 * @param {Plan} plan
 */
export function expectedChangesHint(plan) {
  if (plan.suggestions?.length) {
    return h('div.suggestions', { 'data-key': 'suggestions' },
      h('p', 'If such changes are normal, this configuration lets them pass the limits and signs.'),
      plan.suggestions.map(({ place, lines, notes = [] }) => [
        h('small', `In ${place}:`), h('pre', lines.join('\n')), notes.map((note) => h('p.soft', note)),
      ]));
  }
  const codes = [...raisedSigns(plan)].filter((code) => !guards.includes(code)).map((code, i) => [i > 0 && ' or ', h('code', code)]);
  return codes.length > 0 && h('small', { 'data-key': 'expected' },
    'If such changes are normal for a layer, add ', codes, ' to its ', h('code', 'expectedChanges'), '.');
}

/**
 * Groups reasons by code and risk, so that many similar ones do not push a different one out of sight. Reasons from earlier
 * releases have no code of their own, and stay apart.
 * @param {Reason[]} reasons
 * @param {(reason: Reason) => string | undefined} [apart] reasons for which it returns different texts stay apart too
 */
function groupByCode(reasons, apart) {
  /** @type {Map<unknown, Reason[]>} */
  const groups = new Map();
  for (const reason of reasons) {
    const key = reason.code === 'unclassified' ? reason : `${reason.code} ${reason.risk} ${apart?.(reason)}`;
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
  if (code === 'contact-details' && showRows) { // a plan does not name these rows
    return [': ', h('button.rows', { type: 'button', onclick: () => showRows(subject, code) }, 'show the values')];
  }
  if (!rows) return null;
  if (!showRows) return `: ${rows}`;
  return [': ', h('button.rows', { type: 'button', title: 'Show these rows', onclick: () => showRows(subject, code) }, rows)];
}
