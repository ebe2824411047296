// @ts-check
// The layers of a review as a list, the riskiest first.

import { h } from '../dom.js';
import { riskBadge } from '../badges.js';
import { count, riskOf } from '../text.js';

/**
 * @typedef {{ kind: string, id: string, what: string, data?: object, values: { layers?: string[] }[] }} Line of a plan
 * @typedef {{ id: string, title?: string, risk?: string, note?: string, unchanged?: boolean }} Entry
 */

/**
 * Returns the layers that a plan changes, the riskiest first. Of equal ones, those whose features change come first.
 * @param {Line[]} lines
 * @param {import('./verdict.js').Reason[]} [reasons] the most serious first
 * @returns {Entry[]}
 */
export function changedLayers(lines, reasons = []) {
  /** @type {Map<string, Entry>} */
  const entries = new Map();
  const add = (/** @type {Line} */ line, /** @type {string | undefined} */ risk) => {
    const ids = line.kind === 'Layer' ? [line.id] : line.values.flatMap((value) => value.layers ?? []);
    for (const id of ids.filter((one) => !entries.has(one))) entries.set(id, { id, risk });
  };
  for (const { subject, risk } of reasons) {
    // A data source often has the id of its layer. Otherwise, its reasons concern all layers that read it.
    const named = lines.filter((line) => line.id === subject);
    const layer = named.find((line) => line.kind === 'Layer');
    for (const line of layer ? [layer] : named) add(line, risk);
  }
  for (const line of lines.filter(({ data }) => data)) add(line, undefined);
  for (const line of lines) add(line, undefined);
  return [...entries.values()];
}

/**
 * Returns the changed layer before or after one, or nothing if there is no other.
 * @param {Entry[]} entries
 * @param {string} id
 * @param {number} by 1 or -1
 */
export function neighbour(entries, id, by) {
  const changed = entries.filter((entry) => !entry.unchanged);
  const at = changed.findIndex((entry) => entry.id === id);
  const found = at < 0 ? changed[0] : changed[(at + by + changed.length) % changed.length];
  return found?.id === id ? undefined : found;
}

/**
 * Shows a button for each changed layer. The unchanged ones, which may be many, share a menu.
 * @param {Entry[]} entries
 * @param {{ label: string, current?: string, choose: (id: string) => void, disabled?: boolean }} options
 */
export function layerList(entries, { label, current, choose, disabled }) {
  if (entries.length < 2) return null;
  const button = (/** @type {Entry} */ { id, title, risk, note }) => h('li', { 'data-key': id },
    h('button', { type: 'button', disabled, 'aria-current': id === current && 'true', onclick: () => choose(id) },
      h('span', title || id), note && h('small', ` ${note}`), risk && [' ', riskBadge(riskOf(risk))]));
  const unchanged = entries.filter((entry) => entry.unchanged);
  const isOpen = unchanged.some(({ id }) => id === current);
  const onchange = (/** @type {Event & { target: HTMLSelectElement }} */ event) => choose(event.target.value);
  // An option that somebody has chosen no longer follows its attribute. So the first one is replaced to select it again.
  const menu = unchanged.length > 0 && h('li', { 'data-key': 'unchanged layers' },
    h('select', { disabled, 'aria-label': 'Unchanged layers', onchange },
      h('option', { 'data-key': `open ${isOpen}`, disabled: true, selected: !isOpen }, count(unchanged.length, 'unchanged layer')),
      unchanged.map(({ id, title }) => h('option', { 'data-key': id, value: id, selected: id === current }, title || id))));
  return h('ol.layer-list', { 'data-key': 'layer list', 'aria-label': label }, entries.filter((entry) => !entry.unchanged).map(button), menu);
}
