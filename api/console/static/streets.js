// @ts-check
// The switch that puts OpenStreetMap's tiles under a map. The browser contacts no other server until somebody turns it on.

import { h } from './dom.js';

const STORAGE_KEY = 'streets';
const CHANGED = 'streets-changed';

export class StreetsSwitch {
  /**
   * @param {string} url template of the tiles
   * @param {() => void} changed is called whenever the switch of any map is used, also in another tab
   */
  constructor(url, changed) {
    this.url = url;
    const { origin, host } = new URL(url);
    this.server = origin; // consent to one server does not extend to the next one that the operator configures
    this.on = localStorage.getItem(STORAGE_KEY) === origin;
    const box = /** @type {HTMLInputElement} */ (h('input', { type: 'checkbox', role: 'switch', checked: this.on, onchange: () => this.set(box.checked) }));
    const title = `Your browser loads the tiles from ${host}, which sees your IP address, the name of this site and the area that you look at.`;
    this.element = h('label.map-streets', { title }, box, `Streets from ${host}`);
    this.listening = new AbortController();
    const follow = () => {
      this.on = localStorage.getItem(STORAGE_KEY) === origin;
      box.checked = this.on;
      changed();
    };
    for (const name of [CHANGED, 'storage']) addEventListener(name, follow, { signal: this.listening.signal });
  }

  /** @param {boolean} on */
  set(on) {
    if (on) localStorage.setItem(STORAGE_KEY, this.server);
    else localStorage.removeItem(STORAGE_KEY);
    dispatchEvent(new Event(CHANGED));
  }

  close() { this.listening.abort(); }
}

/** Returns the attribution that OpenStreetMap's licence and tile usage policy require. */
export function streetsCredit() {
  return h('a', { href: 'https://www.openstreetmap.org/copyright', rel: 'noreferrer', target: '_blank' }, '© OpenStreetMap contributors');
}
