import { h } from '../dom.js';
import { get } from '../api.js';
import { servedKey } from '../current.js';
import { live } from '../live.js';
import { again, choice, failed, filters, productionFirst, search, section } from '../parts.js';
import { count, number } from '../text.js';

// catalog loads the served layers page by page. The earlier list stays visible until the new one has arrived.
export function catalog(environment, redraw, find = '') {
  const state = { environment, layers: [], total: 0, read: false, error: null, find };
  let asked = 0;
  const read = async (offset) => {
    const mine = ++asked;
    const query = new URLSearchParams({ environment: state.environment, find: state.find, offset });
    try {
      const { layers, total } = await get(`/ui/api/layers?${query}`);
      if (mine !== asked) return;
      Object.assign(state, { layers: offset ? [...state.layers, ...layers] : layers, total, error: null });
    } catch (error) {
      if (mine !== asked) return;
      state.error = error;
      again(error, () => { if (mine === asked) read(offset); });
    }
    state.read = true;
    redraw();
  };
  state.again = () => read(0);
  state.look = (wanted) => { Object.assign(state, wanted); read(0); };
  state.button = () => state.layers.length < state.total && h('button', { type: 'button', 'data-key': 'more', onclick: () => read(state.layers.length) }, `Show more of ${count(state.total, 'layer')}`);
  read(0);
  return state;
}

export const layerLink = (l) => `/ui/layers/${encodeURIComponent(l.environment)}/${encodeURIComponent(l.id)}`;

// portalLink leads to the page that readers see: that of a layer, or without one, that of the environment.
export function portalLink(environment, layer) {
  const path = layer ? `/collections/${encodeURIComponent(layer)}` : '';
  return h('a.button', { 'data-key': 'portal', href: `/environments/${encodeURIComponent(environment)}/ogc${path}` }, 'Open in the portal');
}

export function page(_, redraw) {
  const filter = filters(['environment', 'find']);
  const list = catalog(filter.values.environment, redraw, filter.values.find);
  let active;
  const set = (name) => (value) => {
    filter.set(name, value);
    list.look({ [name]: value });
  };
  return {
    title: 'Layers',
    draw() {
      const now = [...live.environments.values()].map(servedKey).join();
      if (active !== undefined && active !== now && live.ready) list.again();
      if (live.ready) active = now;
      const names = [...new Set(list.layers.map((l) => l.environment))].sort(productionFirst);
      return [
        h('div.heading', { 'data-key': 'heading' }, h('h1', 'Layers')),
        h('div.choices', { 'data-key': 'filters' }, choice('Environment', [...live.environments.keys()].sort(productionFirst), filter.values.environment, set('environment')), search('Find a layer', filter.values.find, set('find'))),
        list.error && failed(list.error),
        !list.read && h('p.soft', 'Reading …'),
        names.map((name) => section(name, h('div.cards.small', list.layers.filter((l) => l.environment === name).map((l) => h('a.card', { 'data-key': l.id, href: layerLink(l) }, h('strong', l.title || l.id), l.private && h('span.badge.tone-none', 'Private'), l.description && h('small', l.description)))))),
        list.read && !list.error && !list.total && h('p.empty', list.find ? 'No layer fits.' : 'No layer is served yet.'),
        list.button(),
        list.find && list.total > 0 && h('p.soft', { role: 'status' }, `${number(list.total)} found`),
      ];
    },
  };
}
