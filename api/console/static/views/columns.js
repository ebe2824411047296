// @ts-check
// The columns that a new layer publishes, with some of their values: a name does not always show what is private.

import { h } from '../dom.js';
import { written } from '../map.js';
import { count } from '../text.js';

const EXAMPLES = 3;

/**
 * @param {{ properties?: Record<string, { type?: string | string[], format?: string }> }} schema of the layer, as OGC API Features has it
 * @param {{ properties?: Record<string, unknown> }[]} features some of the layer's features
 */
export function publishedColumns(schema, features) {
  const columns = Object.entries(schema.properties ?? {}).filter(([, { format }]) => !format?.startsWith('geometry-'));
  const examples = (/** @type {string} */ name) => {
    const values = features.map((f) => f.properties?.[name] ?? '').filter((value) => value !== '');
    return [...new Set(values.map(written))].slice(0, EXAMPLES).join(' · ');
  };
  return h('div.section', { 'data-key': 'columns' },
    h('h3', `This layer publishes ${count(columns.length, 'column')}`),
    columns.length > 0 && h('div.scroll', h('table.even.published',
      h('thead', h('tr', ['Column', 'First values'].map((name) => h('th', { scope: 'col' }, name)))),
      h('tbody', columns.map(([name]) => h('tr', h('td', h('code', name)), h('td', examples(name))))))));
}
