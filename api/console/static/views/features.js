// @ts-check
// How the features of a layer change, as the line of a plan says it.

import { h } from '../dom.js';
import { count, number } from '../text.js';

/**
 * @typedef {{code: string, message: string, status?: string}} Sign
 * @typedef {{summary: string, edited?: string, added?: string, removed?: string, moved?: string, reshaped?: string, before?: string,
 *   lostGeometry?: string, gainedGeometry?: string, rounded?: string, signs?: Sign[], columns?: {changed?: Record<string, string>}}} DataChange
 */

const NAMED = 3; // columns that the summary names

/**
 * Returns the parts of the summary, beginning with the counts.
 * @param {DataChange} data
 */
const clausesOf = (data) => data.summary.split('; ');

/**
 * Counts the features that get another geometry.
 * @param {number} moved all of them
 * @param {number} reshaped
 */
export function movedText(moved, reshaped) {
  return [moved > reshaped && `${number(moved - reshaped)} moved`, `${number(reshaped)} reshaped`].filter(Boolean).join(', ');
}

/**
 * Returns the counts. The summary calls reshaped features moved, so for these they are made from the fields.
 * @param {DataChange} data
 */
function countsOf(data) {
  if (!Number(data.reshaped ?? 0)) return clausesOf(data)[0];
  const [added, removed, moved, lost, edited, rounded] = [data.added, data.removed, data.moved, data.lostGeometry, data.edited, data.rounded].map((n) => Number(n ?? 0));
  const gained = Number(data.gainedGeometry ?? 0);
  const some = (/** @type {number} */ n, /** @type {string} */ kind) => n > 0 && `${number(n)} ${kind}`;
  const counts = [
    some(added, 'added'), some(removed, 'removed'), lost > 0 && count(lost, 'loses its geometry', 'lose their geometry'),
    gained > 0 && count(gained, 'gets a geometry', 'get a geometry'),
    movedText(moved - lost - gained, Number(data.reshaped)), some(edited - added - removed - moved, 'changed'), some(rounded, 'rounded'),
  ];
  return [...counts, data.before && `of ${number(data.before)}`].filter(Boolean).join(', ');
}

/**
 * Shows the counts, the signs that the layer expects, and on request all changed columns.
 * @param {DataChange} data
 */
export function featureChanges(data) {
  const expected = (data.signs ?? []).filter((sign) => sign.status === 'expected');
  const columns = Object.entries(data.columns?.changed ?? {}).sort((a, b) => Number(b[1]) - Number(a[1]));
  return [
    h('p', `Features: ${countsOf(data)}`),
    clausesOf(data).slice(1).map((clause) => h('p', clause)),
    Number(data.rounded) > 0 && h('p.soft', 'Rounded: the geometry is written differently, but moves by 11 cm at most, or a number changes only after its 14th digit.'),
    expected.map((sign) => h('p.soft', `Expected: ${sign.message}`)),
    columns.length > NAMED && h('details', h('summary', `All ${count(columns.length, 'changed column')}`),
      h('p.soft', columns.map(([name, features]) => `${name} (${number(features)})`).join(', '))),
  ];
}
