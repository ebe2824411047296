// @ts-check
// Old and new values in tables, and examples from rewritten columns, in which nearly all values change.

import { h } from '../dom.js';
import { written } from '../map.js';

/** @typedef {import('../changemap.js').Difference} Difference */

const EXAMPLES = 3; // for each column
const DATE = /^\d{4}[-/]\d\d[-/]\d\d/;
const TIME = /\d\d:\d\d/;

/** The headings of the cells that valueCells returns. */
export const valueHeadings = ['Column', 'Before', 'After'];

/** @param {string[]} names */
export function headings(names) { return h('thead', h('tr', names.map((name) => h('th', { scope: 'col' }, name)))); }

/**
 * @param {Difference} feature
 * @param {string} column
 */
export function valueCells(feature, column) {
  const [before, after] = valuesOf(feature, column);
  return [h('td.soft', column), h('td', h('del', before)), h('td', h('ins', after))];
}

/**
 * Returns a few changed features for each rewritten column, except for the timestamps that every export renews.
 * @param {{ features: Difference[], rewritten?: string[] }} page
 */
export function findExamples({ features, rewritten = [] }) {
  /** @type {Map<string, Difference[]>} */
  const examples = new Map();
  for (const column of rewritten) {
    const changed = features.filter((feature) => feature.columns?.includes(column));
    const exportDay = changed[0]?.properties?.[column];
    // A sorted or shifted column of dates is damage too. Some of its dates move backwards, or they are different days.
    const suspect = changed.filter((feature) => {
      const [before, after] = valuesOf(feature, column);
      const movesForward = DATE.test(before) && DATE.test(after) && after > before;
      const isTimestamp = TIME.test(after) || after === exportDay;
      return !(movesForward && isTimestamp);
    });
    if (suspect.length > 0) examples.set(column, suspect.slice(0, EXAMPLES));
  }
  return examples;
}

/**
 * @param {Map<string, Difference[]>} examples
 * @param {(feature: Difference) => string} nameOf
 */
export function exampleTable(examples, nameOf) {
  const rows = [...examples].flatMap(([column, features]) => features.map((f) => h('tr', h('td', nameOf(f)), valueCells(f, column))));
  // Coordinates, lengths and areas change with their geometries. Then the map says more, and stays first.
  const withGeometry = [...examples.values()].flat().every((feature) => feature.change === 'moved');
  return h('div.scroll.examples', { 'data-key': 'examples', class: !withGeometry && 'first' }, h('table.even',
    h('caption', `Nearly all values change in ${[...examples.keys()].join(', ')}. For example:`),
    headings(['Feature', ...valueHeadings]), h('tbody', rows)));
}

/**
 * @param {Difference} feature
 * @param {string} column
 */
function valuesOf(feature, column) { return [written(feature.before?.properties?.[column]), written(feature.properties?.[column])]; }
