// @ts-check
// How the features of a layer change, as the line of a plan says it.

import { h } from '../dom.js';
import { count, number } from '../text.js';

/**
 * @typedef {{code: string, message: string, status?: string}} Sign
 * @typedef {{summary: string, edited?: string, revealed?: string, renumbered?: string, signs?: Sign[],
 *   columns?: {changed?: Record<string, string>}}} DataChange
 */

const NAMED = 3; // columns that the summary names

/**
 * Returns the parts of the summary, beginning with the counts.
 * @param {DataChange} data
 */
const clausesOf = (data) => data.summary.split('; ');

/**
 * Returns what an approver must know even if the risk is Low: the counts, rows that were hidden, and links that break.
 * @param {DataChange} data
 */
export function headline(data) {
  const [revealed, renumbered] = [Number(data.revealed ?? 0), Number(data.renumbered ?? 0)];
  const onlyIDs = !Number(data.edited ?? 0) && renumbered > 0; // then the summary may begin with them
  return [
    !onlyIDs && clausesOf(data)[0],
    revealed > 0 && count(revealed, 'hidden row becomes visible', 'hidden rows become visible'),
    renumbered > 0 && `links to ${count(renumbered, 'feature')} break`,
  ];
}

/**
 * Shows the counts, the signs that the layer expects, and on request all changed columns.
 * @param {DataChange} data
 */
export function featureChanges(data) {
  const [counts, ...rest] = clausesOf(data);
  const expected = (data.signs ?? []).filter((sign) => sign.status === 'expected');
  const columns = Object.entries(data.columns?.changed ?? {}).sort((a, b) => Number(b[1]) - Number(a[1]));
  return [
    h('p', `Features: ${counts}`),
    rest.map((clause) => h('p.soft', clause)),
    expected.map((sign) => h('p.soft', `Expected: ${sign.message}`)),
    columns.length > NAMED && h('details', h('summary', `All ${count(columns.length, 'changed column')}`),
      h('p.soft', columns.map(([name, features]) => `${name} (${number(features)})`).join(', '))),
  ];
}
