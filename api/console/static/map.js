// A map of features on a canvas, in Web Mercator. It reads the features of the visible box from OGC API Features, or the
// vector tiles of the layer if there are too many.

import { outside } from './address.js';
import { classes } from './classes.js';
import { addCredit } from './credits.js';
import { credit, land } from './land.js';
import { project, unproject, withoutPoles } from './mercator.js';
import { StreetsSwitch, streetsCredit } from './streets.js';
import { number } from './text.js';
import { decode, evened, squares } from './tiles.js';
import { readTileset } from './version.js';

const TILE = 256;
const LIMIT = 2000; // greatest number of features that are read one by one
const MANY = 100; // number of features from which on each is drawn as a small point
const CONTROLS = 56; // pixels at the right edge in which buttons would cover a feature
const LAND = 8.5; // greatest zoom at which the outline of land is exact enough
const KEYS = { ArrowLeft: [-80, 0], ArrowRight: [80, 0], ArrowUp: [0, -80], ArrowDown: [0, 80] };

export class HonuaMap {
  // layer is { url, title }: the path of a collection, as the node knows it; for its changes, see ChangeMap.
  // baseMap is { url, attribution } or nothing. Without it, streets is the URL template of tiles that a switch offers.
  // outlines is the content of land.json, for a page that cannot load it.
  constructor(root, { layers = [], context = [], baseMap, streets, outlines, label = 'Map', filter, request = fetch.bind(window) } = {}) {
    this.request = request;
    this.root = root;
    this.layers = layers.map((layer) => ({ features: [], ...layer }));
    this.context = context.map((layer) => ({ features: [], ...layer })); // drawn in grey, below all others
    this.baseMap = baseMap;
    this.filter = filter || '';
    this.under = null; // another layer, drawn below the others so that people can see where these are
    this.by = ''; // the property whose values give the features their colours
    this.classes = null; // { of, legend }: these colours
    this.center = [0.5, 0.4];
    this.zoom = 1;
    this.width = this.height = 0;
    this.tiles = new Map();
    this.linked = [];
    this.pointers = new Map();
    root.dataset.own = '';
    root.classList.add('map');
    root.replaceChildren();
    this.canvas = element('canvas', { tabindex: '0', role: 'application', 'aria-label': `${label}. Arrow keys move it, plus and minus zoom, Enter shows what is in the middle.` });
    this.note = element('p', { class: 'map-note' });
    this.hint = element('p', { class: 'map-hint', hidden: '' });
    this.hint.textContent = 'Two fingers move the map.';
    this.foot = element('div', { class: 'map-foot' });
    this.bar = element('span', { class: 'map-scale', title: 'Scale in the middle of the map' });
    this.place = element('span', { class: 'map-place' });
    this.card = element('div', { class: 'map-card', hidden: '' });
    const controls = element('div', { class: 'map-controls' });
    for (const [text, name, act] of [['+', 'Zoom in', () => this.zoomBy(1)], ['−', 'Zoom out', () => this.zoomBy(-1)], ['⤢', 'Show the whole layer', () => this.fit()]]) {
      const button = element('button', { type: 'button', 'aria-label': name, title: name });
      button.textContent = text;
      button.onclick = act;
      controls.append(button);
    }
    this.attribution = element('span', { class: 'map-attribution' });
    this.source = element('span', {}); // of the background
    this.terms = element('span', {}); // of the layers
    this.attribution.append(this.source, this.terms);
    this.streets = streets && !baseMap?.url ? new StreetsSwitch(streets, () => { this.creditSource(); this.draw(); }) : null;
    this.creditSource();
    this.foot.append(this.bar, this.place, this.streets?.element ?? '', this.attribution);
    if (!baseMap?.url) {
      controls.append(this.borders());
      land(outlines).then((paths) => { this.land = paths; this.draw(); }, () => {}); // without it, the grid is left
    }
    root.append(this.canvas, this.foot, controls, this.note, this.hint, this.card);
    this.listen();
    this.size = new ResizeObserver(() => this.resize());
    this.size.observe(root);
    this.scheme = matchMedia('(prefers-color-scheme: dark)');
    this.recolour = () => { this.colours = null; this.draw(); };
    this.scheme.addEventListener('change', this.recolour);
    this.resize();
    this.fit();
  }

  creditSource() {
    if (this.baseMap?.url) this.source.textContent = this.baseMap.attribution || '';
    else if (!this.streets?.on) this.source.textContent = credit;
    else if (this.streetsFailed) this.source.replaceChildren('Some tiles did not load. ', streetsCredit());
    else this.source.replaceChildren(streetsCredit());
  }

  // borders returns the button that shows and hides borders, on all maps from now on.
  borders() {
    const button = element('button', { type: 'button', 'aria-label': 'Borders of countries', title: 'Borders of countries' });
    button.append(dashes());
    const tell = () => button.setAttribute('aria-pressed', String(!this.bare));
    this.bare = localStorage.getItem('borders') === 'off';
    button.onclick = () => {
      this.bare = !this.bare;
      localStorage.setItem('borders', this.bare ? 'off' : 'on');
      tell();
      this.draw();
    };
    tell();
    return button;
  }

  // link makes two maps always show the same place.
  link(other) {
    this.linked.push(other);
    other.linked.push(this);
    other.center = this.center;
    other.zoom = this.zoom;
    other.moved(false);
  }

  // hold stops loading features and keeps those on the map, because the source of the layer is gone or has changed.
  hold() {
    this.held = true;
    clearTimeout(this.wait);
  }

  destroy() {
    clearTimeout(this.wait);
    this.size.disconnect();
    this.scheme.removeEventListener('change', this.recolour);
    this.streets?.close();
    this.aborted = true;
    this.all().forEach((layer) => layer.abort?.abort());
  }

  // all are the layers that are drawn, from below.
  all() { return [...this.context, ...(this.under ? [this.under] : []), ...this.layers]; }

  // showUnder draws another layer, { url, title }, below the others, or none.
  showUnder(layer) {
    this.under?.abort?.abort();
    this.under = layer && { features: [], ...layer };
    this.read();
    this.draw();
  }

  // colourBy gives the features colours by the values of a property, or the same colour to all.
  colourBy(property) {
    this.by = property;
    this.classes = null;
    this.read();
    this.draw();
  }

  listen() {
    const c = this.canvas;
    c.addEventListener('wheel', (event) => {
      event.preventDefault();
      this.zoomBy(-Math.sign(event.deltaY) * Math.min(1, Math.abs(event.deltaY) / 120) * 0.6, this.at(event));
    }, { passive: false });
    c.addEventListener('pointerleave', () => { this.place.textContent = ''; });
    // One finger scrolls the page, and two move the map.
    let fingers = null;
    c.addEventListener('touchmove', (event) => {
      this.hint.hidden = event.touches.length > 1;
      if (event.touches.length !== 2) return;
      event.preventDefault();
      const [a, b] = [...event.touches].map((touch) => this.at(touch));
      const now = { x: (a[0] + b[0]) / 2, y: (a[1] + b[1]) / 2, spread: Math.hypot(a[0] - b[0], a[1] - b[1]) || 1 };
      this.travelled = 99;
      if (fingers) {
        this.moveBy(fingers.x - now.x, fingers.y - now.y);
        this.zoomBy(Math.log2(now.spread / fingers.spread), [now.x, now.y]);
      }
      fingers = now;
    }, { passive: false });
    for (const name of ['touchstart', 'touchend', 'touchcancel']) {
      c.addEventListener(name, () => {
        fingers = null;
        this.hint.hidden = true;
      }, { passive: true });
    }
    c.addEventListener('pointerdown', (event) => {
      if (event.pointerType !== 'touch') c.setPointerCapture(event.pointerId);
      this.pointers.set(event.pointerId, this.at(event));
      this.travelled = 0;
    });
    c.addEventListener('pointermove', (event) => this.drag(event));
    for (const name of ['pointerup', 'pointercancel']) {
      c.addEventListener(name, (event) => {
        const point = this.pointers.get(event.pointerId);
        this.pointers.delete(event.pointerId);
        if (name === 'pointerup' && point && this.travelled < 5) this.select(this.at(event));
      });
    }
    c.addEventListener('dblclick', (event) => this.zoomBy(1, this.at(event)));
    c.addEventListener('keydown', (event) => {
      if (KEYS[event.key]) this.moveBy(...KEYS[event.key]);
      else if (event.key === '+' || event.key === '=') this.zoomBy(1);
      else if (event.key === '-') this.zoomBy(-1);
      else if (event.key === 'Enter') this.select([this.width / 2, this.height / 2], 40);
      else if (event.key === 'Escape') this.card.hidden = true;
      else return;
      event.preventDefault();
    });
  }

  at(event) {
    const box = this.canvas.getBoundingClientRect();
    return [event.clientX - box.left, event.clientY - box.top];
  }

  drag(event) {
    const now = this.at(event);
    this.point(now);
    const before = this.pointers.get(event.pointerId);
    if (!before) return;
    this.pointers.set(event.pointerId, now);
    this.travelled += Math.hypot(now[0] - before[0], now[1] - before[1]);
    if (event.pointerType !== 'touch') this.moveBy(before[0] - now[0], before[1] - now[1]);
  }

  // point shows the coordinates of a place of the canvas, as exact as the map is.
  point(at) {
    const [lon, lat] = unproject(this.world(at));
    const digits = clamp(Math.round(this.zoom / 3), 1, 6);
    this.place.textContent = `${Math.abs(lat).toFixed(digits)}° ${lat < 0 ? 'S' : 'N'}, ${Math.abs(wrap(lon)).toFixed(digits)}° ${wrap(lon) < 0 ? 'W' : 'E'}`;
  }

  // measure draws the scale bar: the longest round distance that fits.
  measure() {
    const [, lat] = unproject(this.center);
    const metres = 40075016.686 * Math.cos(lat * Math.PI / 180) / this.scale; // of one pixel
    const most = metres * 150; // a round number is 60 pixels long at least, which its text needs
    const unit = 10 ** Math.floor(Math.log10(most));
    const length = unit * [5, 2, 1].find((n) => n * unit <= most);
    this.bar.textContent = length >= 1000 ? `${number(length / 1000)} km` : `${length} m`;
    this.bar.style.width = `${length / metres}px`;
  }

  get scale() { return TILE * 2 ** this.zoom; }

  moveBy(dx, dy) {
    this.center = [this.center[0] + dx / this.scale, clamp(this.center[1] + dy / this.scale, 0, 1)];
    this.moved();
  }

  zoomBy(step, around = [this.width / 2, this.height / 2]) {
    const fixed = this.world(around);
    this.zoom = clamp(this.zoom + step, 0, 20);
    this.center = [fixed[0] - (around[0] - this.width / 2) / this.scale, clamp(fixed[1] - (around[1] - this.height / 2) / this.scale, 0, 1)];
    this.moved();
  }

  moved(tell = true) {
    if (tell) {
      for (const other of this.linked) {
        other.center = this.center;
        other.zoom = this.zoom;
        other.moved(false);
      }
    }
    this.draw();
    clearTimeout(this.wait);
    if (!this.held) this.wait = setTimeout(() => this.read(), 150);
  }

  world([x, y]) { return [this.center[0] + (x - this.width / 2) / this.scale, this.center[1] + (y - this.height / 2) / this.scale]; }

  screen([x, y]) { return [(x - this.center[0]) * this.scale + this.width / 2, (y - this.center[1]) * this.scale + this.height / 2]; }

  resize() {
    const { width, height } = this.root.getBoundingClientRect();
    if (!width || !height) return;
    const ratio = devicePixelRatio || 1;
    [this.width, this.height, this.ratio] = [width, height, ratio];
    this.canvas.width = Math.round(width * ratio);
    this.canvas.height = Math.round(height * ratio);
    if (this.framed) this.show(this.framed);
    this.paint(); // at once, because a canvas that gets another size is empty
  }

  // fit moves the map so that all layers are visible: their extents or, without one, the features that were loaded. An
  // extent around the whole world can be that of a layer on both sides of 180 degrees, whose features tell where it is.
  async fit() {
    let placeless = 0;
    const boxes = await Promise.all(this.layers.map(async (layer) => {
      if (!layer.feature && layer.url) layer.extent ??= await this.request(outside(layer.url), { headers: { Accept: 'application/json' } })
        .then((r) => (r.ok ? r.json() : {})).then((c) => addCredit(this.terms, c).extent?.spatial?.bbox?.[0]).catch(() => null);
      const extent = layer.extent?.length === 6 ? [layer.extent[0], layer.extent[1], layer.extent[3], layer.extent[4]] : layer.extent;
      if (extent && extent[2] - extent[0] < 350 && !layer.changes) return [extent];
      const page = await this.fetch(layer, '').then((all) => (!layer.changes && !layer.minzoom && all.features?.length >= LIMIT ? this.tilesOf(layer, [0, 0], [0.99, 0.99], TILE) : all)).catch(() => null);
      const found = boxesOf(page?.features || []);
      if (found.length) return found;
      if (page && layer.changes && !this.aborted) layer.heard?.(page); // the table has them also without a map
      if (page?.features?.length) placeless++;
      else if (extent) return [extent]; // nothing changes
      return [];
    }));
    if (this.aborted) return;
    const all = around(boxes.flat());
    if (!all && placeless === this.layers.length) {
      this.destroy();
      this.root.classList.add('placeless');
      this.root.textContent = 'These features have no places, so there is no map of them.';
      return;
    }
    if (!all) {
      this.read();
      return;
    }
    // Linked maps show what any of them has.
    this.own = all;
    this.framed = around([this, ...this.linked].map((map) => map.own).filter(Boolean));
    this.show(this.framed);
    if (!this.aborted) this.moved();
  }

  show(box, closest = 15) {
    if (!this.width) return;
    const [west, south, east, north] = this.layers.some((layer) => layer.changes) ? box : withoutPoles(box);
    const [a, b] = [project([west, north]), project([east < west ? east + 360 : east, south])];
    this.center = [(a[0] + b[0]) / 2, (a[1] + b[1]) / 2];
    const room = Math.max(0.5, Math.min(0.86, 1 - 2 * CONTROLS / this.width));
    const foot = Math.max(24, this.foot.offsetHeight); // it has two lines on a narrow map
    const fitting = Math.min(this.width * room / Math.max(b[0] - a[0], 1e-7), (this.height - 46 - foot) / Math.max(b[1] - a[1], 1e-7)); // notes are above and below
    this.zoom = clamp(Math.log2(fitting / TILE), 0, closest);
    this.center[1] += (foot - 24) / 2 / this.scale;
    this.draw();
  }

  // read loads the features in the visible box.
  read() {
    this.framed = null;
    const [west, north] = unproject(this.world([0, 0]));
    const [east, south] = unproject(this.world([this.width, this.height]));
    const whole = east - west >= 360;
    // The map ends at 85 degrees, and shows what is nearer to a pole at its edge.
    const box = [whole ? -180 : wrap(west), south < -85 ? -90 : south, whole ? 180 : wrap(east), north > 85 ? 90 : north].map((n) => n.toFixed(6)).join(',');
    if (!this.layers.some((layer) => layer.features.length)) this.note.textContent = 'Reading the features …';
    for (const layer of this.all()) {
      layer.abort?.abort();
      layer.abort = new AbortController();
      this.fetch(layer, `&bbox=${box}`, layer.abort.signal).then((page) => {
        if (page !== layer.page) {
          layer.page = page;
          layer.features = (page.features || []).map(prepare);
          if (layer.changes) this.order(layer);
          layer.note = page.note;
          if (this.by && !this.classes && layer !== this.under) this.classes = classes(layer.features.map((f) => f.properties?.[this.by]));
          layer.heard?.(page);
        }
        layer.problem = '';
        this.tell();
        this.draw();
      }).catch((error) => {
        if (error.name === 'AbortError') return;
        layer.problem = error.message;
        layer.failed?.(error);
        this.tell();
      });
    }
  }

  // order puts what is removed above everything else. Where there are many of a kind, their signs would hide each other.
  order(layer) {
    const above = ['added', 'changed', 'moved', 'removed'];
    layer.features.sort((a, b) => above.indexOf(a.change) - above.indexOf(b.change));
    this.many = new Set(above.filter((kind) => layer.features.filter((f) => f.change === kind).length > MANY));
  }

  async fetch(layer, box, signal) {
    if (layer.whole) return layer.whole;
    if (!layer.feature && layer.version === undefined) Object.assign(layer, await readTileset(layer.url, (url) => this.request(outside(url))));
    if (layer.crowded && box) {
      const matched = await this.count(layer, box, signal);
      if (matched > LIMIT) return this.tilesOf(layer, this.world([0, 0]), this.world([this.width, this.height]), this.scale, signal, matched);
      layer.crowded = false;
    }
    const one = layer.feature && `${layer.url}/items/${encodeURIComponent(layer.feature)}?f=json`;
    // Of other features, only the values that give them their colour are read, unless they have no ids to read the others later.
    const drawn = layer.nameless ? '' : `&properties=${encodeURIComponent(layer !== this.under && this.by || '')}`;
    const several = `${layer.url}/items?f=json&limit=${LIMIT}${drawn}${this.selection(layer, box)}`;
    const response = await this.request(outside(one || several), { signal });
    const body = await response.json().catch(() => null);
    if (!body) throw Object.assign(new Error('The node did not answer with features.'), { status: response.ok ? 404 : response.status });
    if (one && response.ok) return { features: [body], numberMatched: 1 };
    if (!response.ok) throw Object.assign(new Error(body.detail || body.title || body.message || `HTTP status ${response.status}`), { status: response.status });
    if (!layer.nameless && body.features?.some((f) => f.id === undefined)) {
      layer.nameless = true;
      return this.fetch(layer, box, signal);
    }
    if (box && body.numberMatched > LIMIT) {
      layer.crowded = true;
      layer.numbered = body.features.every((f) => Number.isSafeInteger(Number(f.id)));
      return this.tilesOf(layer, this.world([0, 0]), this.world([this.width, this.height]), this.scale, signal, body.numberMatched);
    }
    return body;
  }

  // selection returns the parameters that select the features of a layer.
  selection(layer, box) { return box + (layer.version ?? '') + (layer !== this.under && this.filter && '&' + this.filter || ''); }

  async count(layer, box, signal) {
    const response = await this.request(outside(`${layer.url}/items?f=json&limit=1&properties=${this.selection(layer, box)}`), { signal });
    return response.ok ? (await response.json()).numberMatched : 0;
  }

  // tilesOf returns the features in the tiles of a part of the world.
  async tilesOf(layer, from, to, scale, signal, numberMatched) {
    // The values of a feature can be read later if the tile has its id, which is the case for whole numbers.
    const columns = layer.numbered ? `&properties=${encodeURIComponent(layer !== this.under && this.by || '')}` : '';
    const selection = (columns + this.selection(layer, '')).replace(/^&/, '?');
    const wanted = squares(from, to, scale, layer);
    if (!wanted.size && layer.minzoom) return { features: [], numberMatched, note: 'Zoom in to see the features.' };
    const tiles = await Promise.all([...wanted].map(async ([path, place]) => {
      const response = await this.request(outside(`${layer.url}/tiles/WebMercatorQuad/${path}${selection}`), { signal });
      if (!response.ok) throw Object.assign(new Error((await response.json().catch(() => ({}))).detail || `HTTP status ${response.status}`), { status: response.status });
      return decode(await response.arrayBuffer(), place);
    }));
    return { features: evened(tiles), numberMatched };
  }

  tell() {
    const notes = this.all().map((layer) => {
      if (this.context.includes(layer)) return '';
      if (layer.problem) return layer.problem;
      if (layer === this.under || !layer.page) return '';
      if (layer.note) return layer.note;
      const [shown, all] = this.shown(layer);
      if (shown < all) return `${number(shown)} of ${number(all)} ${layer.changes ? 'differences' : 'features'}. Zoom in for more.`;
      return layer.features.length ? '' : layer.changes ? 'Nothing changes here.' : 'No feature here.';
    });
    this.note.textContent = [...new Set(notes.filter(Boolean))].join(' ');
    this.root.dataset.features = this.layers.reduce((n, layer) => n + layer.features.length, 0);
  }

  // shown returns how many features of the visible part are on the map, and how many there are. Those across the edge of a tile
  // are in several tiles.
  shown(layer) {
    const { page, features } = layer;
    if (layer.changes) return [features.length, sum(page.numbers)];
    const all = page.numberMatched ?? features.length;
    if (!features[0]?.square) return [features.length, all];
    const [[left, top], [right, bottom]] = [this.world([0, 0]), this.world([this.width, this.height])];
    const found = new Set();
    for (const feature of features) {
      const visible = feature.shapes.some(({ rings }) => rings.some((ring) => {
        const [west, north, east, south] = boxOf(ring);
        return north <= bottom && south >= top && east + Math.floor(right - west) >= left;
      }));
      if (visible) found.add(feature.id ?? (feature.cut ? JSON.stringify(feature.properties) : feature));
    }
    return [Math.min(found.size, all), all];
  }

  draw() {
    if (!this.width || this.asked) return;
    this.asked = requestAnimationFrame(() => this.paint());
  }

  paint() {
    this.asked = 0;
    const g = this.canvas.getContext('2d');
    const colour = (name) => this.colour(name);
    g.setTransform(this.ratio, 0, 0, this.ratio, 0, 0);
    g.fillStyle = colour('--map-ground');
    g.fillRect(0, 0, this.width, this.height);
    if (this.baseMap?.url) this.drawTiles(g, this.baseMap.url);
    else this.drawGround(g, colour);
    if (this.streets?.on) this.drawTiles(g, this.streets.url, colour('--map-veil'));
    this.measure();
    g.lineJoin = g.lineCap = 'round';
    // Each feature is drawn in every copy of the world that is visible.
    const first = Math.floor(this.world([0, 0])[0]);
    const last = Math.floor(this.world([this.width, 0])[0]);
    for (let copy = first; copy <= last; copy++) {
      for (const feature of [...this.context, this.under].flatMap((layer) => layer?.features || [])) this.drawFeature(g, feature, copy, colour('--map-under'), 'transparent');
      for (const layer of this.layers) {
        for (const feature of layer.features) {
          if (feature === this.chosen || this.hidden?.has(feature.change)) continue;
          const own = this.classes?.of(feature.properties?.[this.by]);
          this.drawFeature(g, feature, copy, own || colour(lines[feature.change] || '--map-line'), own ? `${own}55` : colour(fills[feature.change] || '--map-fill'));
        }
      }
      if (this.chosen) this.drawFeature(g, this.chosen, copy, colour('--map-chosen'), colour('--map-fill')); // over its neighbours
    }
    const spare = (this.width - this.scale) / 2; // on each side of one world
    if (spare > 0) {
      g.fillStyle = colour('--surface');
      g.fillRect(0, 0, spare, this.height);
      g.fillRect(this.width - spare, 0, spare, this.height);
    }
  }

  // colour resolves a colour of the style sheet, which differs between light and dark, for the canvas.
  colour(name) {
    this.colours ??= {};
    if (!this.colours[name]) {
      this.note.style.borderColor = `var(${name})`;
      this.colours[name] = getComputedStyle(this.note).borderTopColor;
      this.note.style.borderColor = '';
    }
    return this.colours[name];
  }

  drawFeature(g, feature, copy, line, fill) {
    const point = ([x, y]) => this.screen([x + copy, y]);
    g.strokeStyle = line;
    if (feature.cut) {
      const [[left, top], [right, bottom]] = feature.square.map((corner) => point(corner).map(Math.round));
      g.save();
      g.beginPath();
      g.rect(left, top, right - left, bottom - top);
      g.clip();
    }
    const small = Boolean(feature.square || this.many?.has(feature.change));
    if (feature.was && !small) this.drawMove(g, feature, point, line);
    for (const { kind, rings } of feature.shapes) {
      if (kind === 'point') {
        const [x, y] = point(rings[0][0]);
        if (x < -9 || y < -9 || x > this.width + 9 || y > this.height + 9) continue;
        g.beginPath();
        g.arc(x, y, small ? 3 : signs[feature.change] ? 8 : 5, 0, 7);
        g.fillStyle = line;
        g.globalAlpha = 0.85;
        g.fill();
        g.globalAlpha = 1;
        if (small) continue;
        g.lineWidth = 1.5;
        g.strokeStyle = this.colour('--surface');
        g.stroke();
        if (signs[feature.change]) sign(g, signs[feature.change], x, y, this.colour('--surface'));
        g.strokeStyle = line;
        continue;
      }
      g.beginPath();
      for (const ring of rings) {
        ring.forEach((position, i) => (i ? g.lineTo(...point(position)) : g.moveTo(...point(position))));
        if (kind === 'polygon') g.closePath();
      }
      if (kind === 'polygon') {
        g.fillStyle = fill;
        g.fill('evenodd');
      }
      g.lineWidth = kind === 'polygon' ? 1.5 : 2.5;
      g.stroke();
    }
    if (feature.cut) g.restore();
  }

  // drawMove draws where a feature was, and a line from there to where it is.
  drawMove(g, feature, point, line) {
    const [from, to] = [feature.was, feature.shapes].map((list) => list[0] && middle(list[0].rings[0]));
    g.setLineDash([5, 4]);
    g.lineWidth = 1.5;
    g.strokeStyle = line;
    for (const { kind, rings } of feature.was) {
      for (const ring of rings) {
        g.beginPath();
        if (kind === 'point') g.arc(...point(ring[0]), 6, 0, 7);
        else ring.forEach((position, i) => (i ? g.lineTo(...point(position)) : g.moveTo(...point(position))));
        g.stroke();
      }
    }
    if (from && to) path(g, point(from), point(to));
    g.setLineDash([]);
  }

  // drawGround draws land, borders and a grid, so that people can see the place without a base map. Where the outline is
  // too coarse, a small map in the corner shows which part of the world this is.
  drawGround(g, colour) {
    if (this.zoom > LAND) { // neither land nor water
      g.fillStyle = colour('--surface');
      g.fillRect(0, 0, this.width, this.height);
    } else if (this.land) this.drawLand(g, colour, [0, 0, this.width, this.height], this.center, this.scale);
    this.drawGrid(g, colour('--map-grid'), colour('--text-soft'));
    if (!this.land || this.zoom <= LAND || this.width < 300) return;
    const size = this.width > 480 ? 1 : 0.6;
    const box = [10, this.height - 10 - this.foot.offsetHeight - 80 * size, 116 * size, 80 * size];
    g.save();
    g.beginPath();
    g.rect(...box);
    g.clip();
    g.fillStyle = colour('--map-ground');
    g.fill();
    this.drawLand(g, colour, box, this.center, TILE * 2 ** 3);
    g.restore();
    g.strokeStyle = colour('--text-soft');
    g.lineWidth = 1;
    g.strokeRect(...box);
    g.fillStyle = colour('--map-chosen');
    g.beginPath();
    g.arc(box[0] + box[2] / 2, box[1] + box[3] / 2, 3.5, 0, 7);
    g.fill();
  }

  // drawLand draws the outlines into a part of the canvas, with a place of the world in its middle.
  drawLand(g, colour, [left, top, width, height], [x, y], scale) {
    const half = width / 2 / scale;
    for (let copy = Math.floor(x - half); copy <= Math.floor(x + half); copy++) {
      g.save();
      g.translate(left + width / 2, top + height / 2);
      g.scale(scale, scale);
      g.translate(copy - x, -y);
      g.fillStyle = colour('--map-land');
      g.fill(this.land.coast, 'evenodd');
      g.lineWidth = 1 / scale;
      g.strokeStyle = colour('--map-coast');
      g.stroke(this.land.coast);
      if (!this.bare) {
        g.setLineDash([3 / scale, 2 / scale]);
        g.stroke(this.land.border);
      }
      g.restore();
    }
  }

  // drawGrid draws meridians and parallels, so that people can see the place even without a base map.
  drawGrid(g, line, text) {
    const span = 360 * this.width / this.scale;
    const step = [90, 45, 30, 15, 10, 5, 2, 1, 0.5, 0.2, 0.1, 0.05, 0.02, 0.01, 0.005, 0.002, 0.001].find((s) => span / s >= 3) || 0.001;
    const digits = Math.max(0, -Math.floor(Math.log10(step) + 1e-9));
    const [west, north] = unproject(this.world([0, 0]));
    const [east, south] = unproject(this.world([this.width, this.height]));
    g.strokeStyle = line;
    g.fillStyle = text;
    g.lineWidth = 1;
    g.font = '11px system-ui, sans-serif';
    let labelEnd = -Infinity;
    for (let lon = Math.ceil(west / step) * step; lon <= east; lon += step) {
      const x = Math.round(this.screen(project([lon, 0]))[0]) + 0.5;
      path(g, [x, 0], [x, this.height]);
      const at = wrap(lon);
      const label = `${Math.abs(at).toFixed(digits)}°${Math.abs(at) > 180 - 1e-9 ? '' : at > 1e-9 ? 'E' : at < -1e-9 ? 'W' : ''}`;
      if (x < labelEnd) continue;
      g.fillText(label, x + 4, 13);
      labelEnd = x + 4 + g.measureText(label).width;
    }
    for (let lat = Math.ceil(Math.max(south, -85) / step) * step; lat <= Math.min(north, 85); lat += step) {
      const y = Math.round(this.screen(project([0, lat]))[1]) + 0.5;
      path(g, [0, y], [this.width, y]);
      if (y > 26 && y < this.height - 30) g.fillText(`${Math.abs(lat).toFixed(digits)}°${lat > 1e-9 ? 'N' : lat < -1e-9 ? 'S' : ''}`, 6, y - 4);
    }
  }

  // drawTiles loads only the visible tiles. veil is a colour over them, so that the features stand out.
  drawTiles(g, template, veil) {
    const z = clamp(Math.round(this.zoom), 0, 19);
    const n = 2 ** z;
    const size = this.scale / n;
    const [left, top] = this.world([0, 0]).map((v) => Math.floor(v * n));
    const [right, bottom] = this.world([this.width, this.height]).map((v) => Math.floor(v * n));
    for (let y = Math.max(0, top); y <= Math.min(n - 1, bottom); y++) {
      for (let x = left; x <= right; x++) {
        const image = this.tile(template, z, ((x % n) + n) % n, y);
        if (!image.complete || !image.naturalWidth) continue;
        const [px, py] = this.screen([x / n, y / n]);
        const place = [Math.round(px), Math.round(py), Math.ceil(size), Math.ceil(size)];
        g.drawImage(image, ...place);
        if (!veil) continue;
        g.fillStyle = veil;
        g.fillRect(...place);
      }
    }
  }

  tile(template, z, x, y) {
    const url = template.replace('{z}', z).replace('{x}', x).replace('{y}', y);
    let image = this.tiles.get(url);
    if (!image) {
      image = new Image();
      image.referrerPolicy = 'strict-origin'; // tile servers such as OpenStreetMap's refuse requests without a Referer
      image.onload = () => this.draw();
      image.onerror = () => { this.streetsFailed = true; this.creditSource(); };
      image.src = url;
      this.tiles.set(url, image);
      if (this.tiles.size > 300) this.tiles.delete(this.tiles.keys().next().value);
    }
    return image;
  }

  // select shows the properties of the feature at a place of the canvas.
  select(place, reach = 12) {
    let best = null;
    const [x, y] = this.world(place);
    const spot = [x - Math.floor(x), y];
    for (const layer of this.layers) {
      for (const feature of layer.features) {
        if (this.hidden?.has(feature.change)) continue;
        const away = distance(feature, spot) * this.scale;
        if (away <= reach && (!best || away <= best.away)) best = { away, feature, layer };
      }
    }
    this.chosen = best?.feature;
    this.card.hidden = !best;
    if (best) this.open(best);
    this.draw();
  }

  // open shows all values of a feature. The map has only those that it draws, so it reads the others now.
  async open({ feature, layer }) {
    if (layer.changes || layer.feature || layer.nameless || feature.id === undefined) {
      this.describe({ feature, layer });
      return;
    }
    this.describe({ feature: { ...feature, properties: {} }, layer }, 'Reading …');
    const all = await this.request(outside(`${layer.url}/items/${encodeURIComponent(feature.id)}?f=json`)).then((r) => (r.ok ? r.json() : null)).catch(() => null);
    if (this.chosen !== feature) return;
    this.describe({ feature: all || feature, layer }, all || Object.keys(feature.properties || {}).length ? '' : 'Its values cannot be read at the moment.');
    if (all && feature.square) { // a tile has only a part of it
      this.chosen = prepare(all);
      this.draw();
    }
  }

  // find shows one feature, which another part of the page has loaded.
  find(feature, layer = this.layers[0]) {
    const prepared = prepare(feature);
    const box = around(boxesOf([feature]));
    if (!box) return;
    if (box[0] === box[2] && box[1] === box[3]) {
      this.center = project(box);
      this.zoom = Math.max(this.zoom, 8);
    } else this.show(box);
    this.chosen = prepared;
    this.card.hidden = false;
    this.describe({ feature: prepared, layer });
    this.moved();
  }

  describe({ feature, layer }, note = '') {
    const list = element('dl', {});
    const before = feature.before?.properties;
    const names = Object.keys({ ...feature.properties, ...before });
    const altered = (name) => Boolean(before) && written(before[name]) !== written(feature.properties?.[name]);
    for (const name of names.sort((a, b) => altered(b) - altered(a))) {
      const [dt, dd] = [element('dt', {}), element('dd', {})];
      dt.textContent = name;
      const value = written(feature.properties?.[name]);
      if (altered(name)) {
        const [old, now] = [element('del', {}), element('ins', {})];
        old.textContent = written(before[name]);
        now.textContent = value;
        dd.append(old, ' → ', now);
      } else dd.textContent = value;
      list.append(dt, dd);
    }
    const head = element('p', { class: 'map-card-title' });
    head.textContent = `${layer.title || ''} ${feature.id ?? ''}${feature.change ? `, ${feature.change}` : ''}`.trim();
    const close = element('button', { type: 'button', 'aria-label': 'Close', class: 'quiet' });
    close.textContent = '×';
    close.onclick = () => { this.card.hidden = true; this.chosen = null; this.draw(); };
    head.append(close);
    this.card.replaceChildren(head, note, list);
  }
}

function element(name, attributes) {
  const e = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) e.setAttribute(key, value);
  return e;
}

// dashes is a dashed line, as the map draws borders.
function dashes() {
  const [svg, line] = ['svg', 'path'].map((name) => document.createElementNS('http://www.w3.org/2000/svg', name));
  for (const [name, value] of Object.entries({ width: 18, height: 18, viewBox: '0 0 18 18', 'aria-hidden': 'true' })) svg.setAttribute(name, value);
  for (const [name, value] of Object.entries({ d: 'M2 14 7 5 11 12 16 4', fill: 'none', stroke: 'currentColor', 'stroke-width': 2, 'stroke-dasharray': '3 2' })) line.setAttribute(name, value);
  svg.append(line);
  return svg;
}

function path(g, from, to) {
  g.beginPath();
  g.moveTo(...from);
  g.lineTo(...to);
  g.stroke();
}

const clamp = (value, least, most) => Math.min(most, Math.max(least, value));
const wrap = (lon) => ((lon + 180) % 360 + 360) % 360 - 180;
export const written = (value) => (value === null || value === undefined ? '—' : typeof value === 'object' ? JSON.stringify(value) : String(value));
const middle = (ring) => ring[Math.floor(ring.length / 2)];

// How the differences of a layer look. The sign tells them apart without colours.
export const lines = { added: '--good', removed: '--bad', moved: '--busy', changed: '--wait' };
const fills = { added: '--map-added', removed: '--map-removed', moved: '--map-moved', changed: '--map-changed' };
const signs = { added: '+', removed: '−', moved: '→', changed: '≠' };

function sign(g, text, x, y, colour) {
  g.fillStyle = colour;
  g.font = 'bold 13px system-ui, sans-serif';
  g.textAlign = 'center';
  g.textBaseline = 'middle';
  g.fillText(text, x, y + 0.5);
  g.textAlign = 'start';
  g.textBaseline = 'alphabetic';
}

// around returns the smallest box around others. It may cross 180 degrees, and its east is then smaller than its west.
export function around(boxes) {
  if (!boxes.length) return null;
  const spans = boxes.map(([west, , east]) => [wrap(west), (east < west ? east + 360 : east) - west]).sort((a, b) => a[0] - b[0]);
  // The widest gap between the boxes is what the result leaves out.
  let [end, gap, west] = [spans[0][0] + spans[0][1], 0, spans[0][0]];
  let last = end;
  for (const [from, width] of spans.slice(1)) {
    if (from - end > gap) [gap, west, last] = [from - end, from, end];
    end = Math.max(end, from + width);
  }
  if (spans[0][0] + 360 - end >= gap) [west, last] = [spans[0][0], end];
  const wide = (last < west ? last + 360 : last) - west >= 360;
  return [wide ? -180 : west, Math.min(...boxes.map((b) => b[1])), wide ? 180 : last > 180 ? last - 360 : last, Math.max(...boxes.map((b) => b[3]))];
}

// prepare puts a feature's geometry into world coordinates, once for all drawings.
export function prepare(feature) {
  if (feature.shapes) return feature;
  const moved = feature.change === 'moved' && feature.before?.geometry;
  return { ...feature, shapes: [...shapes(feature.geometry)], was: moved && [...shapes(moved)] };
}

function* shapes(geometry) {
  if (!geometry) return;
  const line = (positions) => positions.map(project);
  const c = geometry.coordinates;
  switch (geometry.type) {
    case 'Point': if (c.length) yield { kind: 'point', rings: [[project(c)]] }; break;
    case 'MultiPoint': for (const p of c) yield { kind: 'point', rings: [[project(p)]] }; break;
    case 'LineString': yield { kind: 'line', rings: [line(c)] }; break;
    case 'MultiLineString': yield { kind: 'line', rings: c.map(line) }; break;
    case 'Polygon': yield { kind: 'polygon', rings: c.map(line) }; break;
    case 'MultiPolygon': for (const p of c) yield { kind: 'polygon', rings: p.map(line) }; break;
    case 'GeometryCollection': for (const g of geometry.geometries) yield* shapes(g); break;
  }
}

export function boxOf(positions) {
  const box = [Infinity, Infinity, -Infinity, -Infinity];
  for (const [x, y] of positions) {
    if (x < box[0]) box[0] = x;
    if (y < box[1]) box[1] = y;
    if (x > box[2]) box[2] = x;
    if (y > box[3]) box[3] = y;
  }
  return box;
}

export const sum = (numbers) => Object.values(numbers || {}).reduce((total, n) => total + n, 0);

// boxesOf returns the boxes of all parts of features, because a part does not cross 180 degrees.
export function boxesOf(features) {
  const boxes = [];
  for (const feature of features) {
    const prepared = prepare(feature);
    for (const { rings } of [...prepared.shapes, ...prepared.was || []]) {
      for (const ring of rings) {
        if (ring.length) boxes.push(boxOf(ring.map(unproject)));
      }
    }
  }
  return boxes;
}

// distance of a feature from a place, in world coordinates; 0 inside a polygon.
function distance(feature, [x, y]) {
  let least = Infinity;
  for (const { kind, rings } of feature.shapes) {
    let inside = false;
    for (const ring of rings) {
      if (ring.length === 1) least = Math.min(least, Math.hypot(ring[0][0] - x, ring[0][1] - y));
      for (let i = 1; i < ring.length; i++) {
        const [[ax, ay], [bx, by]] = [ring[i - 1], ring[i]];
        const length = (bx - ax) ** 2 + (by - ay) ** 2;
        const t = length ? clamp(((x - ax) * (bx - ax) + (y - ay) * (by - ay)) / length, 0, 1) : 0;
        least = Math.min(least, Math.hypot(ax + t * (bx - ax) - x, ay + t * (by - ay) - y));
        if (kind === 'polygon' && (ay > y) !== (by > y) && x < (bx - ax) * (y - ay) / (by - ay) + ax) inside = !inside;
      }
    }
    if (inside) return 0;
  }
  return least;
}
