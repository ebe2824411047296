// @ts-check
// How the features of a layer change, as the line of a plan says it.

import { h } from '../dom.js';
import { count, number } from '../text.js';

/**
 * @typedef {{code: string, message: string, status?: string}} Sign
 * @typedef {{summary: string, signs?: Sign[], columns?: {changed?: Record<string, string>}}} DataChange
 */

const NAMED = 3; // columns that the summary names

/**
 * Returns the parts of the summary, beginning with the counts.
 * @param {DataChange} data
 */
export const clausesOf = (data) => data.summary.split('; ');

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
