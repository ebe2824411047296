// @ts-check
// Previous and Next, as buttons and as keys.

import { h } from '../dom.js';

/** @typedef {(by: number) => void} Step goes forward for 1, and back for -1 */

/** @type {Record<string, number | undefined>} */
const KEYS = { p: -1, n: 1 };

export class Steps {
  /** @param {Step} step */
  constructor(step) {
    this.step = step;
    this.listening = new AbortController();
    addEventListener('keydown', (event) => this.pressed(event), { signal: this.listening.signal });
  }

  /** @param {KeyboardEvent} event */
  pressed(event) {
    const typing = event.target instanceof Element && event.target.closest('input:not([type=checkbox]), textarea, select, dialog');
    const by = KEYS[event.key];
    if (!by || typing || event.ctrlKey || event.metaKey || event.altKey) return;
    this.step(by);
  }

  buttons() {
    return [['Previous', 'p'], ['Next', 'n']].map(([text, key]) => {
      const onclick = () => this.step(KEYS[key] ?? 0);
      return h('button', { type: 'button', title: `Key: ${key}`, 'aria-keyshortcuts': key, onclick }, text);
    });
  }

  /** draw is for a layer without a table of changes, where the buttons only lead to other layers. */
  draw() { return h('div.steps', { 'data-key': 'steps' }, this.buttons()); }

  close() { this.listening.abort(); }
}

/**
 * Opens another layer, and scrolls to its beginning. Its buttons replace those of this layer, so the focus moves to them.
 * @param {() => void} open redraws the page, at the latest in the next frame
 */
export function continueInLayer(open) {
  const key = document.activeElement?.getAttribute('aria-keyshortcuts');
  open();
  requestAnimationFrame(() => {
    const button = key && document.querySelector(`.steps [aria-keyshortcuts="${key}"]`);
    if (button instanceof HTMLElement) button.focus({ preventScroll: true });
    document.querySelector('.layer-list [aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  });
}
