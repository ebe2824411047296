import { h } from '../dom.js';
import { get } from '../api.js';
import { fetchCurrent, servedKey } from '../current.js';
import { layersInView } from '../inview.js';
import { live } from '../live.js';
import { again, choice, failed, filters, productionFirst, search, section } from '../parts.js';
import { count, number } from '../text.js';
import { revisionOf } from './captures.js';
import { layerCard } from './layercard.js';

// catalog loads the served layers page by page. The earlier list stays visible until the new one has arrived.
export function catalog(environment, redraw, find = '') {
  const state = { environment, layers: [], total: 0, read: false, error: null, find };
  let asked = 0;
  const read = async (offset, least = 0) => {
    const mine = ++asked;
    const query = new URLSearchParams({ environment: state.environment, find: state.find, offset });
    try {
      const { layers, total } = await get(`/ui/api/layers?${query}`);
      while (offset + layers.length < Math.min(least, total) && mine === asked) {
        query.set('offset', offset + layers.length);
        const next = await get(`/ui/api/layers?${query}`);
        if (!next.layers.length) break;
        layers.push(...next.layers);
      }
      if (mine !== asked) return;
      Object.assign(state, { layers: offset ? [...state.layers, ...layers] : layers, total, error: null });
    } catch (error) {
      if (mine !== asked) return;
      state.error = error;
      again(error, () => { if (mine === asked) read(offset, least); });
    }
    state.read = true;
    redraw();
  };
  state.again = () => read(0, state.layers.length);
  state.look = (wanted) => { Object.assign(state, wanted); read(0); };
  state.button = () => state.layers.length < state.total && h('button', { type: 'button', 'data-key': 'more', onclick: () => read(state.layers.length) }, `Show more of ${count(state.total, 'layer')}`);
  read(0);
  return state;
}

// portalLink leads to the page that readers see: that of a layer, or without one, that of the environment.
export function portalLink(environment, layer) {
  const path = layer ? `/collections/${encodeURIComponent(layer)}` : '';
  return h('a.button', { 'data-key': 'portal', href: `/environments/${encodeURIComponent(environment)}/ogc${path}` }, 'Open in the portal');
}

export function page(_, redraw) {
  const filter = filters(['environment', 'find']);
  const list = catalog(filter.values.environment, redraw, filter.values.find);
  const inView = layersInView(fetchCurrent);
  let active;
  const set = (name) => (value) => {
    filter.set(name, value);
    list.look({ [name]: value });
  };
  return {
    title: 'Layers',
    close: inView.close,
    draw() {
      const now = [...live.environments.values()].map((e) => [servedKey(e), e.capturedTables && revisionOf(e)]).join();
      if (active !== undefined && active !== now && live.ready) list.again();
      if (live.ready) active = now;
      queueMicrotask(inView.observe); // once the cards are on the page
      const names = [...new Set(list.layers.map((l) => l.environment))].sort(productionFirst);
      return [
        h('div.heading', { 'data-key': 'heading' }, h('h1', 'Layers')),
        h('div.choices', { 'data-key': 'filters' }, choice('Environment', [...live.environments.keys()].sort(productionFirst), filter.values.environment, set('environment')), search('Find a layer', filter.values.find, set('find'))),
        list.error && failed(list.error),
        !(list.read && live.ready) && h('p.soft', 'Reading …'),
        live.ready && names.map((name) => section(name, h('div.cards.layers', list.layers.filter((l) => l.environment === name).map(layerCard)))),
        list.read && !list.error && !list.total && h('p.empty', list.find ? 'No layer fits.' : 'No layer is served yet.'),
        list.button(),
        list.find && list.total > 0 && h('p.soft', { role: 'status' }, `${number(list.total)} found`),
      ];
    },
  };
}
