// @ts-check
// The columns that an audience gains, with their values: a name does not always show what is private.

import { h } from '../dom.js';
import { get } from '../api.js';
import { count, number } from '../text.js';

/**
 * @typedef {{ count: number, examples: string[] }} Matches
 * @typedef {object} Column
 * @property {string} name
 * @property {boolean} [isId]
 * @property {boolean} [moreRows] the audience can read it already, but under another filter
 * @property {number} values
 * @property {number} distinct
 * @property {boolean} [moreDistinct]
 * @property {string[]} [examples]
 * @property {Matches} [emails]
 * @property {Matches} [phones]
 * @typedef {{ audience?: string, columns: Column[], rows: number, partial?: boolean, unread?: string }} Gain
 */

const FEW = 5; // columns that leave room for the map below them
const NAMED = 3; // columns that the warning names

export class GainedColumns {
  /**
   * @param {string} url of a layer's columns in a preview, with a query
   * @param {() => void} redraw
   */
  constructor(url, redraw) {
    this.url = url;
    this.redraw = redraw;
    /** @type {Gain | undefined} */
    this.gain = undefined;
    this.problem = '';
    this.loading = false;
    this.closed = new AbortController();
    this.load(false);
  }

  /** @param {boolean} mayReadTable */
  async load(mayReadTable) {
    if (this.loading) return;
    this.loading = true;
    this.redraw();
    try {
      this.gain = await get(`${this.url}&read=${mayReadTable}`, { signal: this.closed.signal });
      this.problem = '';
    } catch (error) {
      this.problem = /** @type {Error} */ (error).message;
    }
    this.loading = false;
    this.redraw();
  }

  close() { this.closed.abort(); }

  /** isEmpty reports whether it is known that nobody gains a column. */
  isEmpty() { return Boolean(this.gain) && !this.gain?.unread && !this.gain?.columns.length; }

  /**
   * Draws the columns around the layer's map. A few that were hidden in an existing layer come first, because they
   * are the change. Of a new layer or new rows, the map says more.
   * @param {unknown} map
   * @param {boolean} isNewLayer
   */
  around(map, isNewLayer) {
    const columns = this.gain?.columns ?? [];
    const hidden = columns.filter((column) => !column.moreRows);
    const filtered = columns.filter((column) => column.moreRows);
    const gained = this.table('gained', `${audienceGains(this.gain?.audience)} ${count(hidden.length, 'column')}`, hidden);
    const first = !isNewLayer && hidden.length <= FEW;
    return [
      h('div.gain', { 'data-key': 'gain', tabindex: '-1' }, this.status(), contactWarning(columns), first && gained),
      map,
      !first && gained,
      this.table('filtered', `The filter may reveal rows, with ${count(filtered.length, 'column')}`, filtered),
    ];
  }

  /** status says why the values are missing, and offers to read them. */
  status() {
    const { audience, unread } = this.gain ?? {};
    const button = (/** @type {string} */ label) => h('button', { type: 'button', 'aria-busy': this.loading && 'true', onclick: () => this.load(Boolean(unread)) }, label);
    if (this.problem) {
      return h('div.notice.tone-bad.closed', h('p', `What this layer newly shows is not known. ${this.problem}`), button('Try again'));
    }
    if (unread) {
      return h('div.notice.tone-wait.closed',
        h('p', `${audienceGains(audience)} columns or rows. To show their values, this node reads all rows of the layer from `, h('strong', unread), '.'),
        button('Show the values'));
    }
    return this.loading && h('p.soft', { role: 'status' }, 'Looking for columns that become visible …');
  }

  /**
   * @param {string} key
   * @param {string} heading
   * @param {Column[]} columns
   */
  table(key, heading, columns) {
    const { rows = 0, partial } = this.gain ?? {};
    const ordered = [...columns.filter(hasContacts), ...columns.filter((column) => !hasContacts(column))];
    return columns.length > 0 && h('div.section', { 'data-key': `${key} columns` },
      h('h3', heading),
      partial && h('p.notice.tone-warn', `The layer is too large to read in time. These figures cover only its first ${count(rows, 'row')}.`),
      h('div.scroll', h('table.published',
        h('thead', h('tr', ['Column', 'Rows with a value', 'Distinct', 'Examples'].map((name) => h('th', { scope: 'col' }, name)))),
        h('tbody', ordered.map((column) => row(column, rows))))));
  }
}

/** @param {string} [audience] a service, or nothing for the public */
function audienceGains(audience) { return audience ? `The readers of ${audience} gain` : 'The public gains'; }

/** @param {Column} column */
function hasContacts({ emails, phones }) { return Boolean(emails || phones); }

/**
 * Names the columns in which contact details were found. It is silent about the others, because the search can miss some.
 * @param {Column[]} columns
 */
function contactWarning(columns) {
  const sentences = /** @type {const} */ ([['emails', 'Email addresses'], ['phones', 'Phone numbers']]).flatMap(([kind, label]) => {
    const names = columns.filter((column) => column[kind]).map(({ name }) => name);
    const named = names.slice(0, NAMED).map((name, i) => [i > 0 && ', ', h('code', name)]);
    const rest = names.length > NAMED && ` and ${count(names.length - NAMED, 'more column')}`;
    return names.length > 0 ? [[`${label} seem to be in `, named, rest, '. ']] : [];
  });
  return sentences.length > 0 && h('p.notice.tone-warn', { 'data-key': 'contacts', role: 'status' }, sentences);
}

/**
 * @param {Column} column
 * @param {number} rows of the layer
 */
function row({ name, isId, values, distinct, moreDistinct, examples = [], emails, phones }, rows) {
  const list = (/** @type {string[]} */ texts) => texts.length > 0 && h('ul.examples', texts.map((text) => h('li', text)));
  const found = (/** @type {Matches | undefined} */ matches, /** @type {string} */ what) => matches
    && [h('span.badge.tone-warn', `${count(matches.count, 'row')} with ${what}`), list(matches.examples)];
  const others = examples.filter((text) => !emails?.examples.includes(text) && !phones?.examples.includes(text));
  const allMatch = emails?.count === values || phones?.count === values;
  return h('tr',
    h('td', h('code', name), isId && h('small', ' as feature id')),
    h('td', { 'data-label': 'with a value' }, `${number(values)} of ${number(rows)}`),
    h('td', { 'data-label': 'distinct' }, `${moreDistinct ? 'over ' : ''}${number(distinct)}`),
    h('td', found(emails, 'an email address'), found(phones, 'a phone number'),
      !allMatch && others.length > 0 && [(emails || phones) && h('small', 'More examples'), list(others)]));
}
