// @ts-check
// The features of one layer that change: on a map, and in a table that leads to each of them. They are plain data, or
// come from a function of the caller.

import { ChangeMap, isReshaped } from '../changemap.js';
import { h } from '../dom.js';
import { written } from '../map.js';
import { number } from '../text.js';
import { movedText } from './features.js';
import { Steps } from './steps.js';
import { exampleTable, findExamples, headings, valueCells, valueHeadings } from './values.js';

/**
 * @typedef {import('../changemap.js').Difference} Difference
 * @typedef {import('../changemap.js').Kind} Kind
 * @typedef {{ url?: string, features?: object[], title?: string }} Collection the URL of an OGC collection, or GeoJSON features
 * @typedef {object} Page the features that change
 * @property {Difference[]} features
 * @property {Record<string, number>} [numbers] the number of each kind, also of those that features leaves out
 * @property {Record<string, number>} [all] the number of each kind, everywhere
 * @property {Record<string, number>} [columns]
 * @property {string[]} [rewritten]
 * @property {string} [nameColumn]
 * @property {string} [note]
 * @property {Record<string, number>} [signs] in plain data, the number of features that raise each sign
 * @property {string} [part] says that plain data lack some of the selected features
 * @typedef {{ bbox: string, column: string, sign: string, edited: boolean }} Selection edited leaves out the features that change only in rewritten columns
 * @typedef {(selection: Selection, signal?: AbortSignal) => Promise<Page>} Loader
 * @typedef {object} Options
 * @property {Collection} [layer] as it will be
 * @property {Collection[]} [others] the layers that help to find one's way
 * @property {Page | Loader} changes
 * @property {string} [key] tells it from the differences that were at the same place of the page before
 * @property {{ baseMap?: object, streets?: string, outlines?: object }} [background] as HonuaMap takes them
 * @property {() => void} redraw
 * @property {(reason: string) => void} [incomparable]
 * @property {import('./steps.js').Step} [leave] opens the previous or the next layer, if there are others
 */

/** @type {Kind[]} */
const kinds = ['removed', 'moved', 'changed', 'added'];
const tones = { added: 'good', removed: 'bad', moved: 'busy', changed: 'wait' };
const VALUES = 6; // of one feature

export class Differences {
  /** @param {Options} options */
  constructor(options) {
    this.options = options;
    /** @type {Page | null} */
    this.page = null;
    /** @type {ChangeMap | null} */
    this.map = null;
    /** @type {Difference | null} */
    this.current = null;
    /** @type {Set<Kind>} */
    this.hidden = new Set();
    this.column = '';
    this.code = '';
    /** @type {Map<string, Difference[]> | null} */
    this.examples = null;
    this.onlyRewritten = false; // nothing changes but rewritten columns, so the map and the table show those
    this.rows = innerWidth > 640 ? 100 : 10; // on a telephone, they are on the way to the files
    this.loading = true;
    this.stepper = new Steps((by) => this.step(by));
  }

  /** open makes the map, once its place is on the page, and again if that place was replaced. */
  open() {
    const root = document.getElementById('map-changes');
    if (!root || this.map?.root === root) return;
    this.map?.destroy();
    const { layer, others = [], changes, background = {} } = this.options;
    const { baseMap, streets, outlines } = background;
    const load = typeof changes === 'function' ? changes : loaderOf(changes);
    const { column, code: sign } = this;
    const own = {
      url: layer?.url, title: layer?.title, heard: this.heard.bind(this), failed: this.failed.bind(this), caption: this.caption.bind(this),
      changes: (/** @type {string} */ bbox, /** @type {AbortSignal} */ signal) => this.load(load, { bbox, column, sign, edited: !this.onlyRewritten }, signal),
    };
    const context = (layer ? [...others, layer] : others).map(({ features, ...rest }) => ({ ...rest, whole: features && { features } }));
    const settings = { baseMap, streets, outlines, layers: [own], context, filter: '', label: 'What changes in this layer' };
    this.map = Object.assign(new ChangeMap(root, settings), { hidden: this.hidden });
  }

  /**
   * load reads the selected features. The first time that it meets rewritten columns, it also reads examples of them.
   * @param {Loader} read
   * @param {Selection} selection
   * @param {AbortSignal} signal
   */
  async load(read, selection, signal) {
    const page = await read(selection, signal);
    if (this.examples || !page.rewritten?.length || selection.column || selection.sign) return page;
    const all = await read({ ...selection, edited: false }, signal);
    this.examples = findExamples(all);
    this.onlyRewritten = !page.features.length && this.examples.size > 0;
    return this.onlyRewritten ? all : page;
  }

  close() {
    this.stepper.close();
    this.map?.destroy();
  }

  /**
   * heard takes the differences of the visible part. The list stays while somebody goes through it, which moves the map.
   * @param {Page} page
   */
  heard(page) {
    if (this.current && this.map?.chosen) return;
    this.current = null;
    this.loading = false;
    this.page = page;
    this.options.redraw();
  }

  /** @param {Error & { status: number }} error one from 500 on may pass */
  failed(error) {
    this.loading = false;
    if (error.status < 500 || error.status === 501) this.options.incomparable?.(error.message);
    else this.page = { features: [], ...this.page, note: error.message };
    this.options.redraw();
  }

  shown() { return (this.page?.features || []).filter((f) => !this.hidden.has(f.change)); }

  /** @param {number} by */
  step(by) {
    const shown = this.shown();
    const at = shown.findIndex((f) => f === this.current);
    const atEnd = at + by < 0 || at + by >= shown.length;
    if (this.loading) return; // a quick second press must not skip a layer
    if (atEnd && this.options.leave) {
      this.options.leave(by);
      return;
    }
    if (!shown.length) return;
    const next = ((at < 0 && by < 0 ? 0 : at) + by + shown.length) % shown.length;
    this.rows = Math.max(this.rows, next + 1);
    this.go(shown[next]);
    requestAnimationFrame(() => {
      const row = document.querySelector('table.changed [aria-current]');
      if (row instanceof HTMLElement) row.closest('.tall')?.scrollTo({ top: row.offsetTop - 40 });
    });
  }

  /** @param {Difference} feature */
  go(feature) {
    this.current = feature;
    this.map?.go(feature);
    document.getElementById('map-changes')?.scrollIntoView({ block: 'nearest' });
    this.options.redraw();
  }

  /** @param {Kind} kind */
  toggle(kind) {
    if (!this.hidden.delete(kind)) this.hidden.add(kind);
    this.map?.draw();
    this.options.redraw();
  }

  /** @param {string} column whose changes to show; '' for all edits */
  narrow(column) {
    this.select(column, '');
    this.options.redraw();
  }

  /**
   * @param {string} column
   * @param {string} code of the sign whose rows to show, or ''
   */
  select(column, code) {
    if (column === this.column && code === this.code) return;
    this.map?.destroy();
    this.column = column;
    this.code = code;
    this.current = null;
    this.hidden.clear();
    this.loading = true;
    this.page = { ...this.page, features: [], note: 'Comparing the features …' };
  }

  /** @param {string} [unchanged] is shown if no feature differs */
  draw(unchanged = 'No feature of this layer changes.') {
    const { page, options } = this;
    const shown = this.shown();
    const nothing = page && !page.features.length && !page.note && !Object.values(page.all || {}).some(Boolean);
    const complete = shown.length > 0 && shown.length === Object.values(page?.all || {}).reduce((a, b) => a + b, 0);
    const unlocated = this.code && complete && shown.every((f) => !f.geometry && !f.before?.geometry);
    const more = () => {
      this.rows += 100;
      options.redraw();
    };
    // If no geometry changes, the map only says where the features are, and the values come first.
    const onlyValues = Boolean(page?.all?.changed) && kinds.every((kind) => kind === 'changed' || !page?.all?.[kind]);
    const examples = !this.onlyRewritten && !this.column && !this.code && this.examples;
    const hasValues = shown.some((f) => this.caption(f).columns.length > 0);
    return h('div.differences', { 'data-key': `differences ${options.key}`, tabindex: '-1', class: onlyValues && 'values-first' },
      h('div.legend', { role: 'group', 'aria-label': 'What the map shows' }, page ? this.legend(page, unchanged) : h('span.soft', 'Comparing the features …')),
      h('div', { hidden: Boolean(nothing || unlocated) }, h('div.map.large', { id: 'map-changes', 'data-own': '', 'data-key': `map ${this.column} ${this.code}` })),
      shown.length > 0 && !unlocated && this.key(shown),
      page?.part && h('p.soft', { 'data-key': 'part' }, page.part),
      examples && examples.size > 0 && exampleTable(examples, (f) => this.caption(f).name),
      h('div.steps', { 'data-key': 'steps' }, this.steps(shown), !this.code && this.columns()),
      shown.length > 0 && h('div.scroll.tall', h('table.changed',
        shown.some((f) => f.before) && h('caption', 'Before and after'),
        headings(['Change', page?.nameColumn || 'Feature', ...(hasValues ? valueHeadings : ['Details'])]),
        shown.slice(0, this.rows).map((f) => this.row(f, shown[0])))),
      shown.length > this.rows && h('div.buttons', h('button', { type: 'button', onclick: more }, `Show more of ${number(shown.length)}`)));
  }

  /**
   * @param {Page} page
   * @param {string} unchanged
   */
  legend(page, unchanged) {
    /** @param {Kind} kind */
    const total = (kind) => page.all?.[kind] ?? page.features.filter((f) => f.change === kind).length;
    const present = kinds.filter((kind) => total(kind) > 0);
    if (this.code) {
      const absent = !present.length && 'They cannot be shown here: see the file.';
      return [
        h('span', 'The rows that raise ', h('code', this.code), '. ', page.note || absent),
        h('button', { type: 'button', onclick: () => this.narrow('') }, 'Show all changes'),
      ];
    }
    if (page.note || !present.length) return h('span.soft', page.note || this.leftOut() || unchanged);
    return present.map((kind) => h('label', { 'data-key': kind },
      h('input', { type: 'checkbox', checked: !this.hidden.has(kind), onchange: () => this.toggle(kind) }), sign(kind, this.label(kind, total(kind)))));
  }

  /** omitted returns the rewritten columns whose changes the map and its table do not show. */
  omitted() {
    if (this.column || this.code) return [];
    return (this.page?.rewritten ?? []).filter((name) => !(this.onlyRewritten && this.examples?.has(name)));
  }

  leftOut() { return this.omitted().length ? `Left out of the map, because nearly all values change: ${this.omitted().join(', ')}.` : ''; }

  /**
   * key explains the map. It is below it, so that the map is on the first screen of a phone.
   * @param {Difference[]} shown
   */
  key(shown) {
    const moves = shown.some(isReshaped) ? 'Pink: changed part. Dashed: before. ' : shown.some((f) => f.change === 'moved') && 'Dashed: old place. ';
    return h('small', { 'data-key': 'key' }, moves, 'Grey: surroundings. ', this.leftOut());
  }

  /**
   * label counts the features of a kind. The moved ones include those that are reshaped.
   * @param {Kind} kind
   * @param {number} total
   */
  label(kind, total) {
    const loaded = this.page?.features.filter((f) => f.change === kind) ?? [];
    const reshaped = loaded.filter(isReshaped).length;
    if (!reshaped) return `${number(total)} ${kind}`;
    return loaded.length < total ? `${number(total)} moved or reshaped` : movedText(total, reshaped);
  }

  /** @param {Difference[]} shown */
  steps(shown) {
    const at = shown.findIndex((f) => f === this.current);
    const { leave } = this.options;
    const isLast = leave && at === shown.length - 1;
    const position = at >= 0 && `${number(at + 1)} of ${number(shown.length)}${isLast ? ', then the next layer' : ''}`;
    return (shown.length > 0 || Boolean(leave)) && [this.stepper.buttons(), h('span.soft', { role: 'status' }, position)];
  }

  columns() {
    const counts = Object.entries(this.page?.columns || {}).sort((a, b) => b[1] - a[1]);
    /** @param {Event & { target: HTMLSelectElement }} event */
    const onchange = (event) => this.narrow(event.target.value);
    return counts.length > 0 && h('label', { 'data-key': 'column' }, 'Column ', h('select', { onchange }, h('option', { value: '' }, 'all edits'),
      counts.map(([name, count]) => h('option', { value: name, selected: name === this.column }, `${name} (${number(count)})`))));
  }

  /**
   * caption returns the name of a feature, its move in words, and those of its changed columns that the person is looking for.
   * @param {Difference} f
   */
  caption(f) {
    const omitted = this.omitted();
    return {
      name: written(f.properties?.[this.page?.nameColumn || ''] || (f.id ?? 'without an id')),
      movement: f.change === 'moved' ? movement(f) : '',
      columns: (f.columns || []).filter((name) => (this.column ? name === this.column : !omitted.includes(name))),
    };
  }

  /**
   * row draws a feature, with a line for each changed value. The table is one tab stop, because the decision comes after it; Previous and Next go through it.
   * @param {Difference} f
   * @param {Difference} first
   */
  row(f, first) {
    const { name, columns: names } = this.caption(f);
    const unchanged = f.change === 'changed' && !f.columns?.length;
    const wide = (/** @type {unknown} */ content) => h('td', { colspan: valueHeadings.length }, content);
    const details = [
      f.change === 'moved' && movement(f),
      f.row && !names.length && f.change !== 'moved' && values(f),
      !f.row && !f.before && someValues(f, this.page?.nameColumn),
    ].find(Boolean);
    const lines = names.slice(0, VALUES).map((column) => valueCells(f, column));
    if (details || !lines.length) lines.unshift([wide(details)]);
    if (names.length > VALUES) lines.push([wide(`and ${names.length - VALUES} more`)]);
    const span = { rowspan: lines.length };
    const feature = [
      h('td', span, unchanged ? h('span.soft', 'same values') : sign(f.change, isReshaped(f) ? 'reshaped' : f.change)),
      h('td', span, h('button.quiet', { type: 'button', title: 'Show it on the map', tabindex: f === (this.current ?? first) ? '0' : '-1' }, name), f.row && h('small.soft', ` ${f.row}`)),
    ];
    return h('tbody', { 'aria-current': f === this.current && 'true', onclick: () => this.go(f) },
      lines.map((cells, i) => h('tr', i === 0 && feature, cells)));
  }
}

/**
 * loaderOf serves plain data. In these, each feature lists the codes of the signs that it raises.
 * @param {Page} page
 * @returns {Loader}
 */
function loaderOf(page) {
  return async ({ column, sign: code, edited: onlyEdits }) => {
    const rewritten = page.rewritten ?? [];
    const edited = (/** @type {Difference} */ f) => f.change !== 'changed' || f.columns?.some((name) => !onlyEdits || !rewritten.includes(name));
    const wanted = (/** @type {Difference & { signs?: string[] }} */ f) => {
      if (code) return f.signs?.includes(code);
      return column ? f.columns?.includes(column) : edited(f);
    };
    const features = page.features.filter(wanted);
    const counted = Object.fromEntries(kinds.map((kind) => [kind, features.filter((f) => f.change === kind).length]));
    const columns = column || onlyEdits ? [column] : rewritten;
    const total = code ? page.signs?.[code] ?? 0 : Math.max(...columns.map((name) => page.columns?.[name] ?? 0));
    const part = features.length < total ? `This page has only ${number(features.length)} of these ${number(total)} features.` : '';
    return { ...page, features, numbers: counted, all: (onlyEdits && !column && !code && page.numbers) || counted, part };
  };
}

/**
 * sign is a badge with the mark that the map has for a kind of change.
 * @param {Kind} kind
 * @param {string} text
 */
function sign(kind, text) { return h('span.badge.sign', { class: `tone-${tones[kind]}` }, text); }

/** @param {Difference} f */
function values({ properties, geometry }) {
  const all = Object.entries(properties ?? {}).map(([column, value], i) => [i ? '; ' : '', h('span.soft', column), ' ', written(value)]);
  return [!geometry && 'no geometry; ', all];
}

/**
 * someValues describes a feature that is added or removed. Its card on the map has the other values.
 * @param {Difference} f
 * @param {string} [nameColumn]
 */
function someValues(f, nameColumn) {
  const filled = Object.entries(f.properties ?? {}).filter(([column, value]) => column !== nameColumn && (value ?? '') !== '');
  const properties = Object.fromEntries(filled.slice(0, VALUES));
  return [values({ ...f, properties }), filled.length > VALUES && ` and ${filled.length - VALUES} more`];
}

/** @param {Difference} f */
function movement({ movement: m, geometry }) {
  if (!m) return geometry ? 'gets a geometry' : 'loses its geometry';
  if (m.height) return `height changes by ${Number(m.height.toPrecision(3))}`;
  if (m.areas) return `area ${sizeChange(m.areas, squareMetres)}`;
  if (m.lengths) return `length ${sizeChange(m.lengths, metres)}`;
  return m.reshaped ? 'reshaped' : `moved by ${metres(m.distance)}`;
}

/**
 * sizeChange writes the old and the new size, or their difference if rounding would hide it.
 * @param {number[]} sizes
 * @param {(size: number) => string} write
 */
function sizeChange([before, after], write) {
  if (write(before) !== write(after)) return `${write(before)} → ${write(after)}`;
  return `${write(after)} (${after < before ? '−' : '+'}${write(Math.abs(after - before))})`;
}

/** @param {number} area */
function squareMetres(area) { return area >= 1e7 ? `${rounded(area / 1e6)} km²` : `${rounded(area)} m²`; }

/** @param {number} length */
function metres(length) { return length >= 10000 ? `${rounded(length / 1000)} km` : `${rounded(length)} m`; }

/** @param {number} value */
function rounded(value) { return number(value.toFixed(value < 100 ? 1 : 0)); }
