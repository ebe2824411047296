// @ts-check
// The review page of `honua diff` and `honua plan`. It is one file, which has its data in itself.

import { h, show } from './dom.js';
import { section } from './parts.js';
import { Differences } from './views/differences.js';
import { layerList, neighbour } from './views/layerlist.js';
import { changeList, changesOf, warningsOf } from './views/plan.js';
import { review } from './views/review.js';
import { Steps, continueInLayer } from './views/steps.js';
import { riskReasons } from './views/verdict.js';

/**
 * @typedef {object} Layer a layer or a file
 * @property {string} id the subject of its reasons
 * @property {import('./views/differences.js').Page} [changes]
 * @property {object[]} [surroundings] geometries
 * @property {string[]} [notes] what is left out
 * @typedef {{ name: string, plan: import('./views/verdict.js').Plan, layers?: Layer[], notes?: string[] }} Section
 * @typedef {{ title: string, subtitle: string, noun: string, errors?: string[], notices?: string[], sections?: Section[] }} Review
 */

const embedded = (/** @type {string} */ id) => JSON.parse(document.getElementById(id)?.textContent ?? '');

class Page {
  /** @param {Review} data */
  constructor(data) {
    this.data = data;
    this.outlines = embedded('land');
    /** @type {Section | undefined} */
    this.section = undefined;
    /** @type {Layer | undefined} */
    this.layer = undefined;
    /** @type {Differences | undefined} */
    this.differences = undefined;
    /** @type {Steps | undefined} */
    this.steps = undefined;
  }

  /**
   * @param {Section} [chosen]
   * @param {string} [id] of the layer; by default, the riskiest
   */
  choose(chosen, id) {
    const entries = entriesOf(chosen);
    const layer = chosen?.layers?.find((one) => one.id === (id ?? entries[0].id));
    const step = (/** @type {number} */ by) => continueInLayer(() => this.choose(chosen, neighbour(entries, layer?.id ?? '', by)?.id));
    const leave = entries.length > 1 ? step : undefined;
    this.differences?.close();
    this.steps?.close();
    this.steps = leave && !layer?.changes ? new Steps(leave) : undefined;
    this.section = chosen;
    this.layer = layer;
    this.differences = layer?.changes && new Differences({
      key: `${chosen?.name} ${layer.id}`,
      changes: layer.changes,
      layer: { features: (layer.surroundings ?? []).map((geometry) => ({ geometry })) },
      background: { outlines: this.outlines },
      redraw: () => this.draw(),
      leave,
    });
    this.draw();
  }

  /** @type {import('./views/verdict.js').ShowRows} */
  showRows(id, sign) {
    const layer = this.section?.layers?.find((one) => one.id === id);
    if (!layer) return;
    if (layer !== this.layer) this.choose(this.section, id);
    this.differences?.select('', sign);
    this.draw();
    document.querySelector('.review-map')?.scrollIntoView();
  }

  draw() {
    const { title, subtitle, errors = [], notices = [], sections = [] } = this.data;
    document.title = title;
    show(document.getElementById('main'),
      h('div.top', h('h1', title), h('p.soft', subtitle), errors.map((text) => h('p.notice.tone-bad', text)),
        skipped(notices),
        chooser('Environment', sections.map((one) => one.name), this.section?.name, (at) => this.choose(sections[at]))),
      this.section && this.body(this.section));
    // Once somebody has used a list, it no longer follows the attribute.
    document.querySelectorAll('option').forEach((option) => { if (option.defaultSelected) option.selected = true; });
    this.differences?.open();
  }

  /** @param {Section} shown */
  body(shown) {
    const { plan } = shown;
    const lines = changesOf({ plan });
    const isComplete = !this.data.errors && !this.data.notices;
    return review({
      reasons: riskReasons(plan, (id, sign) => this.showRows(id, sign)),
      map: this.layer && h('section.section', { 'aria-label': 'Map' },
        layerList(entriesOf(shown), { label: `${this.data.noun}s`, current: this.layer.id, choose: (id) => this.choose(shown, id) }),
        notice(this.layer.notes), this.differences?.draw(), this.steps?.draw()),
      summary: section('Changes', lines.length > 0 ? changeList(lines) : isComplete && h('p.empty', 'Nothing changes.'),
        notice(shown.notes), warningsOf([{ plan }])),
    });
  }
}

/**
 * Lists the layers by their most serious reason. Of the others, those with a map come first.
 * @param {Section} [shown]
 */
function entriesOf(shown) {
  const reasons = shown?.plan.reasons ?? [];
  const entries = (shown?.layers ?? []).map(({ id, changes }) => {
    const at = reasons.findIndex(({ subject }) => subject === id);
    const unranked = changes?.features.length ? reasons.length : reasons.length + 1;
    return { id, risk: reasons[at]?.risk, rank: at < 0 ? unranked : at };
  });
  return entries.sort((a, b) => a.rank - b.rank);
}

/**
 * Lists what was not compared. A long list starts closed, so that the map stays in view.
 * @param {string[]} notices
 */
function skipped(notices) {
  const maxOpen = 4;
  const lines = notices.map((text) => h('p', text));
  if (lines.length <= maxOpen) return lines.length > 0 && h('div.notice.tone-wait', lines);
  return h('div', { 'data-own': '' }, h('details.notice.tone-wait', h('summary', 'Several changed files or tables were not compared'), lines));
}

/** @param {string[]} [notes] */
function notice(notes) { return notes && h('p.notice.tone-none', { 'data-key': 'notes' }, notes.join(' ')); }

/**
 * @param {string} label
 * @param {string[]} names
 * @param {string | undefined} current
 * @param {(index: number) => void} choose
 */
function chooser(label, names, current, choose) {
  if (names.length < 2) return null;
  const onchange = (/** @type {Event & { target: HTMLSelectElement }} */ event) => choose(event.target.selectedIndex);
  const options = names.map((name) => h('option', { selected: name === current }, name));
  return h('label', { 'data-key': label }, `${label} `, h('select', { onchange }, options));
}

const page = new Page(embedded('review'));
page.choose(page.data.sections?.[0]);
