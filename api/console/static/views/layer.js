import { h } from '../dom.js';
import { inside } from '../address.js';
import { call, get } from '../api.js';
import { fetchCurrent, getCurrent, servedKey } from '../current.js';
import { live } from '../live.js';
import { HonuaMap, written } from '../map.js';
import { facts, failed, loaded, section } from '../parts.js';
import { outageNotice, standing } from '../standing.js';
import { number } from '../text.js';
import { captureHistory, captureState, capturesNotice, layerCaptures } from './captures.js';
import { portalLink } from './layers.js';
import { rowsNotice } from './rows.js';

export function page([environment, layer], redraw) {
  const base = `/environments/${encodeURIComponent(environment)}/ogc/collections/${encodeURIComponent(layer)}`;
  let read = loaded();
  let items = loaded();
  const readActive = loaded();
  const readUsage = loaded();
  const readCaptures = layerCaptures(layer, redraw);
  const first = `${base}/items?f=json&limit=20`;
  const view = { all: false, open: new Set() };
  let address = first;
  const others = loaded();
  const look = { under: '' };
  let map;
  let shown;
  return {
    title: layer,
    close: () => map?.destroy(),
    draw() {
      const e = live.environments.get(environment);
      const captured = readCaptures(e);
      const captures = captured?.captures;
      if (!live.ready || !captures) return [h('div.heading', h('h1', layer)), h('p.soft', 'Reading …')]; // or the page would start over
      const digest = `${e?.activeDigest} ${captures.find((capture) => capture.live)?.id}`;
      if (shown !== digest) { // nothing of another version stays on the page
        shown = digest;
        address = first;
        read = loaded();
        items = loaded();
        map?.destroy();
        map = undefined;
        look.under = '';
      }
      const collection = read(digest, () => getCurrent(base), redraw);
      const page = items(address + digest, () => getCurrent(address), redraw);
      const active = readActive(`${e?.activationIndex}`, () => call('EnvironmentService', 'ListActivations', { environment, pageSize: 1 }), redraw);
      const ways = readUsage(servedKey(e), () => get(`/ui/api/usage?${new URLSearchParams({ environment, layer })}`), redraw);
      const top = (title, description) => [
        h('div.top', { 'data-key': 'top' },
          h('p.crumbs', h('a', { href: `/ui/environments/${encodeURIComponent(environment)}` }, environment)),
          h('div.heading', h('h1', title), ways.value?.private && h('span.badge.tone-none', 'Private'), collection.value && portalLink(environment, layer)),
          description && h('p', description),
          e && standing(e, active.value?.activations?.[0])),
        e && outageNotice(e, layer),
        e && rowsNotice(e, layer),
        capturesNotice(captures.filter((capture) => captureState(capture) === 'AwaitingApproval')),
      ];
      if (collection.error) return [top(layer), failed(collection.error)];
      if (!collection.value || !page.value && !page.error) return [h('div.heading', h('h1', layer)), h('p.soft', 'Reading …')];
      requestAnimationFrame(() => {
        const root = document.getElementById('map');
        if (root && !map) {
          map = new HonuaMap(root, { layers: [{ url: base, title: collection.value.title, heard: () => redraw() }], baseMap: live.session?.baseMap, streets: live.session?.streetsUrl, label: collection.value.title, request: fetchCurrent });
          redraw();
        }
      });
      const link = (rel) => page.value?.links?.find((l) => l.rel === rel);
      const turn = (rel, label) => h('button', { type: 'button', disabled: !link(rel) || page.loading, onclick: () => { address = local(link(rel).href); redraw(); } }, label);
      const pick = (feature) => {
        map?.find(feature);
        document.getElementById('map')?.scrollIntoView({ block: 'nearest' });
      };
      return [
        top(collection.value.title || layer, collection.value.description),
        h('div.map.large', { id: 'map', 'data-own': '', 'data-key': 'map' }),
        map && !map.aborted && looks(environment, layer, map, look, page.value?.features || [], others(digest, () => get(`/ui/api/layers?${new URLSearchParams({ environment })}`), redraw), redraw),
        facts([['Features', page.value?.numberMatched !== undefined && number(page.value.numberMatched)], ['Id', h('code', layer)]]),
        ways.value && use(ways.value),
        section('Features', page.error ? failed(page.error) : rows(page.value?.features || [], { ...view, pick, redraw, change: (more) => { Object.assign(view, more); redraw(); } }),
          (link('prev') || link('next')) && h('div.buttons', { 'data-key': 'pages' }, turn('prev', 'Previous'), turn('next', 'Next'))),
        captureHistory(captured),
      ];
    },
  };
}

// looks has the choices of how the map looks: colours by a property, and another layer below this one.
function looks(environment, layer, map, look, features, others, redraw) {
  const names = [...new Set(features.flatMap((f) => Object.keys(f.properties || {})))];
  const below = (others.value?.layers || []).filter((l) => l.id !== layer);
  const choose = (label, none, list, chosen, pick) => h('label', `${label} `, h('select', { onchange: (event) => { pick(event.target.value); redraw(); } },
    h('option', { value: '', selected: !chosen }, none), list.map(([value, text]) => h('option', { value, selected: value === chosen }, text))));
  return h('div.legend', { 'data-key': 'looks' },
    names.length > 0 && choose('Colour by', 'nothing', names.map((name) => [name, name]), map.by, (by) => map.colourBy(by)),
    below.length > 0 && choose('Show with', 'no other layer', below.map((l) => [l.id, l.title || l.id]), look.under, (id) => {
      look.under = id;
      map.showUnder(id ? { url: `/environments/${encodeURIComponent(environment)}/ogc/collections/${encodeURIComponent(id)}`, title: id } : null);
    }),
    (map.classes?.legend || []).map(({ colour, text }) => h('span.sort', h('svg', { viewBox: '0 0 12 12', width: 12, height: 12, 'aria-hidden': 'true' }, h('circle', { cx: 6, cy: 6, r: 6, fill: colour })), text)));
}

// use says how other programs read a layer.
function use({ usages, webClosed, private: needsToken }) {
  return h('details.diff.use', { 'data-key': 'use' }, h('summary', 'Use this layer'),
    needsToken && h('p.soft', 'This layer is private. An administrator creates a token for it with ', h('code', 'honua token create --role reader@ENVIRONMENT'), '.'),
    webClosed && h('p.soft', 'The web pages below need CORS. To let every site read this environment, add ', h('code', '"Cors": { "Enabled": true, "AllowedOrigins": ["*"] }'), ' to its appsettings.json.'),
    h('dl', usages.map(({ program, steps, text }) => [h('dt', program), h('dd', steps && h('p.soft', steps), h('pre', text))])));
}

// local returns the path and query of a link, because its host may be that of a proxy.
function local(href) {
  const { pathname, search } = new URL(href, location.href);
  return inside(pathname) + search;
}

const few = 8; // columns that are shown at first

// rows is a table of features and their properties, in the order of the configuration. pick is called with the feature
// that somebody wants to see on the map, and change with how the table is to be shown.
export function rows(features, { all = !features.some((f) => Object.keys(f.properties || {}).length > few), open, pick, change } = {}) {
  if (!features.length) return h('p.empty', 'The layer has no features.');
  const columns = [...new Set(features.flatMap((f) => Object.keys(f.properties || {})))];
  const idColumn = columns.find((name) => features.every((f) => f.id !== undefined && String(f.properties?.[name]) === String(f.id)));
  const names = columns.filter((name) => name !== idColumn);
  const shown = all || !change ? names : names.slice(0, few);
  const numeric = new Set(names.filter((name) => features.some((f) => typeof f.properties?.[name] === 'number') && features.every((f) => ['number', 'undefined'].includes(typeof (f.properties?.[name] ?? undefined)))));
  const flip = (id) => { if (open.has(id)) open.delete(id); else open.add(id); change({}); };
  return [
    h('div.scroll', h('table.features', h('thead', h('tr', [idColumn ?? 'id', ...shown].map((name) => h('th', { scope: 'col', class: numeric.has(name) && 'right' }, name)))),
      h('tbody', features.map((f) => h('tr', { class: open?.has(f.id) && 'open' },
        h('td', { 'data-label': idColumn ?? 'id' }, pick && f.geometry ? h('button.quiet', { type: 'button', title: 'Show it on the map', onclick: () => pick(f) }, String(f.id ?? 'show')) : h('code', String(f.id ?? ''))),
        shown.map((name) => {
          const text = f.properties?.[name] === null || f.properties?.[name] === undefined ? '' : written(f.properties[name]);
          return h('td', { 'data-label': name, class: numeric.has(name) && 'right', title: text.length > 40 && text }, text);
        }),
        open && shown.length > 5 && h('td.fold', h('button.quiet', { type: 'button', onclick: () => flip(f.id) }, open.has(f.id) ? 'Less' : `${shown.length - 5} more`))))))),
    change && names.length > few && h('button', { type: 'button', 'data-key': 'columns', onclick: () => change({ all: !all }) }, all ? `Show the first ${few} columns` : `Show all ${columns.length} columns`),
  ];
}
