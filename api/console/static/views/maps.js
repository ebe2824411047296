// The layers of a deployment: what changes on one map, and each layer as it is and as it would be.

import { h } from '../dom.js';
import { get } from '../api.js';
import { fetchCurrent, getCurrent } from '../current.js';
import { live, may } from '../live.js';
import { HonuaMap } from '../map.js';
import { action, filters, loaded, section } from '../parts.js';
import { GainedColumns } from './columns.js';
import { Differences } from './differences.js';
import { rows } from './layer.js';
import { changedLayers, layerList, neighbour } from './layerlist.js';
import { changesOf } from './plan.js';
import { Steps, continueInLayer } from './steps.js';
import { count, number, stateOf } from '../text.js';

const waitingStates = ['Pending', 'AwaitingApproval'];
const CONTEXT = 6; // other layers on a map of differences

export class Maps {
  constructor(redraw, filter = filters(['layer'])) {
    this.redraw = redraw;
    this.read = loaded();
    this.readTables = loaded();
    this.filter = filter;
    this.chosen = this.filter.values.layer;
    this.opened = ''; // the data sources that were opened on this page
    this.open = [];
    this.made = new Set(); // the places of the maps that are open
    this.incomparable = new Map(); // why the features of a layer cannot be compared, by its id
    this.asked = new Set(); // layers that are compared because somebody pressed the button
    this.visited = new Set(); // the layers that were open, each after the id of its deployment
  }

  // unopened returns the ids of the changed layers that nobody has looked at on this page. Without previews, there is nothing to open.
  unopened(id, answer) {
    const changed = live.session?.preview ? changedLayers(changesOf(answer || {}), answer?.plan?.reasons) : [];
    return changed.map((layer) => layer.id).filter((layer) => !this.visited.has(`${id} ${layer}`));
  }

  // against is the deployment to compare with. Without it, one that waits is compared with what is served, and any other with
  // what it replaced.
  draw(d, answer, against) {
    const waiting = waitingStates.includes(stateOf(d));
    const lines = changesOf(answer || {});
    const base = against || !waiting && answer?.replaces?.deploymentId || '';
    // Maps that are already shown stay unchanged when the deployment starts.
    const held = !waiting && !against && this.shown && !this.against && this.id === d.id;
    const wanted = base ? lines.some((c) => c.data) : waiting;
    if (!held && !wanted || !live.session?.preview || !may('viewer', d.environment)) {
      this.close();
      return null;
    }
    this.held = held;
    if (held) [...this.open, this.changes?.map].forEach((map) => map?.hold());
    else Object.assign(this, { id: d.id, against: base, version: `${d.id} ${base} ${answer?.replaces?.digest} ${this.opened}` });
    const changed = changedLayers(lines, answer?.plan?.reasons);
    const removed = lines.filter((c) => c.kind === 'Layer' && c.what === 'Removed').map((c) => ({ id: c.id, title: c.id, now: true, gone: true }));
    const query = new URLSearchParams([['against', this.against], ...changed.filter(({ id }) => !removed.some((l) => l.id === id)).slice(0, 50).map(({ id }) => ['first', id])]);
    const preview = !held ? this.read(this.version, () => get(`/ui/preview/${d.id}?${query}`), this.redraw) : this.last;
    this.last = preview;
    if (preview.error || preview.loading) this.close();
    if (preview.error) return section('Map', h('p.soft', preview.error.message));
    if (preview.loading) return h('div.map-none', 'Building the preview …');
    const { total, withheld } = preview.value;
    const layers = [...removed, ...preview.value.layers];
    this.entries = entriesOf(layers, changed);
    const chosen = layers.find((l) => l.id === this.chosen) || layers.find((l) => l.id === this.entries[0].id);
    if (chosen && !held) this.choose(d, chosen, preview.value.layers);
    return h('section.section', { 'data-key': 'Map', 'aria-label': 'Map' },
      layerList(this.entries, { label: 'Layers', current: chosen?.id, disabled: Boolean(held), choose: (id) => this.openLayer(id) }),
      total > preview.value.layers.length && h('p.soft', `The changed layers and some others, of ${count(total, 'layer')}.`),
      chosen && this.evidence(chosen, waiting && !against),
      chosen && !chosen.gone && this.tables(d, chosen),
      !layers.length && !(withheld || []).length && h('p.empty', 'This deployment has no layers.'),
      (withheld || []).map((w) => this.closed(d, w, waiting)));
  }

  // showRows narrows the differences to the rows of a layer that raise a sign, and scrolls to them.
  showRows(layer, sign) {
    this.wantedSign = sign;
    this.openLayer(layer);
  }

  openLayer(id) {
    this.chosen = id;
    this.filter.set('layer', id);
    this.redraw();
  }

  // leaving returns the step from a layer into its neighbours, if it has any.
  leaving({ id }) {
    return neighbour(this.entries, id, 1) && ((by) => this.held || continueInLayer(() => this.openLayer(neighbour(this.entries, id, by).id)));
  }

  // compared reports whether a layer can have differences: it is served now, and goes on being served. Tables are read only if
  // somebody asks for it.
  compared(chosen) { return chosen.now && !chosen.gone && !this.incomparable.has(chosen.id) && (!chosen.onRequest || this.asked.has(chosen.id)); }

  // request says what a comparison reads, and begins it.
  request(chosen) {
    const { from, most } = chosen.onRequest;
    const begin = () => {
      this.asked.add(chosen.id);
      this.redraw();
    };
    return h('div.notice.tone-none.closed', { 'data-key': `request ${chosen.id}` },
      h('p', 'Which features change is not known yet. To find out, this node reads them as they are now and as they would be, up to ', number(most), ' each, from ',
        from.map((place, i) => [i ? ' and ' : '', h('strong', place)]), '.'),
      h('button', { type: 'button', onclick: begin }, 'Compare the data'));
  }

  evidence(chosen, waiting) {
    const sides = this.sides(chosen, waiting);
    const map = [this.differences(chosen), !this.compared(chosen) && sides, !this.held && this.steps?.draw()];
    return [this.gained ? this.gained.around(map, !chosen.now) : map, this.compared(chosen) && sides];
  }

  // differences shows what changes in a layer, on one map and in a table.
  differences(chosen) {
    if (this.incomparable.has(chosen.id)) return h('p.soft', this.incomparable.get(chosen.id));
    if (!this.compared(chosen)) return chosen.now && !chosen.gone && this.request(chosen);
    return this.changes?.draw(this.gained?.isEmpty() ? undefined : 'No feature is added, removed, moved or edited.');
  }

  // sides shows the layer as it is and as it would be. Where there is a map of differences, it is closed at first.
  sides(chosen, waiting) {
    const now = !chosen.now ? null : h('figure', { 'data-key': 'now' }, h('figcaption', waiting ? 'Now' : 'Before'), h('div.map', { id: 'map-now', 'data-own': '', 'data-key': `map ${chosen.id}` }));
    const after = h('figure', { 'data-key': 'after' }, chosen.now && h('figcaption', 'After'), chosen.gone ? h('div.map-none', { 'data-key': 'none' }, 'This layer is removed.') : h('div.map', { id: 'map-after', 'data-own': '', 'data-key': `map ${chosen.id}` }));
    const maps = h('div.maps', { 'data-key': 'maps' }, now, after);
    if (!this.compared(chosen)) return maps;
    return h('details.diff', { 'data-key': `sides ${chosen.id}`, ontoggle: (event) => { this.beside = event.target.open; this.redraw(); } }, h('summary', `The whole layer, ${waiting ? 'now' : 'before'} and after`), h('div.tables', maps));
  }

  // earlier is the address of the version with which a deployment is compared.
  earlier(d) { return this.against ? `/ui/preview/${encodeURIComponent(this.against)}` : `/environments/${encodeURIComponent(d.environment)}`; }

  tables(d, chosen) {
    const first = async (base) => (await getCurrent(`${base}/ogc/collections/${encodeURIComponent(chosen.id)}/items?f=json&limit=10`)).features;
    const read = !this.held ? this.readTables(`${chosen.id} ${this.version}`, async () => ({
      now: chosen.now ? await first(this.earlier(d)) : null, after: await first(`/ui/preview/${d.id}`),
    }), this.redraw) : this.lastTables;
    this.lastTables = read;
    return h('details.diff', { 'data-key': 'features' }, h('summary', 'The first features as a table'),
      h('div.tables', read.error ? h('p.notice.tone-bad', `The features cannot be read: ${read.error.message}`)
        : !read.value ? h('p.soft', 'Reading …')
          : [read.value.now && [h('h3', this.against ? 'Before' : 'Now'), rows(read.value.now)], h('h3', 'After'), rows(read.value.after)]));
  }

  // closed names a data source that no active content uses yet. It is not opened at once, because the author of the
  // commit decides to which server its password is sent.
  closed(d, w, waiting) {
    const where = w.place ? ['connects to ', h('strong', w.place)] : 'is named by its connection string in a way that cannot be shown here';
    return h('div.notice.tone-wait.closed', { 'data-key': `closed ${w.dataSource}` },
      h('p', `The ${w.new ? 'new' : 'changed'} data source `, h('strong', w.dataSource), ` (${w.type}) `, where, `, and is not opened before somebody who may approve says so. It has ${count(w.layers.length, 'layer')}: ${w.layers.slice(0, 10).join(', ')}${w.layers.length > 10 ? ' …' : ''}.`),
      waiting && action({
        label: 'Open data source', name: `Open data source ${w.dataSource}`, role: 'approver', environment: d.environment, service: 'DeploymentService', method: 'OpenDataSource',
        confirm: `This node connects to ${w.place || 'the server that the commit names'}, and gives it the user name and password of the connection string. The audit shows your name.`,
        request: () => ({ id: d.id, dataSource: w.dataSource }),
        done: () => {
          this.opened = `${this.opened} ${w.dataSource}`;
          this.chosen = w.layers[0];
          this.redraw();
          return `${w.dataSource} is open for this preview.`;
        },
      }));
  }

  // choose replaces the maps if they are those of another layer or version.
  choose(d, chosen, layers) {
    const key = `${chosen.id} ${this.version} ${this.compared(chosen)}`;
    const base = `/ui/preview/${d.id}`;
    this.visited.add(`${d.id} ${chosen.id}`);
    if (this.gainedOf !== `${chosen.id} ${this.version}`) { // values that were read stay when the features are compared
      this.gained?.close();
      this.gainedOf = `${chosen.id} ${this.version}`;
      this.gained = chosen.gone ? null : new GainedColumns(`${base}/columns/${encodeURIComponent(chosen.id)}?${new URLSearchParams({ against: this.against })}`, this.redraw);
    }
    if (this.shown !== key) {
      this.closeMaps();
      this.shown = key;
      const changes = `${base}/changes/${encodeURIComponent(chosen.id)}?${new URLSearchParams({ against: this.against })}`;
      const leave = this.leaving(chosen);
      this.steps = leave && !this.compared(chosen) ? new Steps(leave) : null;
      this.changes = !this.compared(chosen) ? null : new Differences({
        layer: collection(base, chosen), others: layers.filter((l) => l !== chosen).slice(0, CONTEXT).map((l) => collection(base, l)),
        key: changes, changes: (selection, signal) => readChanges(`${changes}&${new URLSearchParams(selection)}`, signal),
        background: background(), redraw: this.redraw, leave, incomparable: (reason) => this.incomparable.set(chosen.id, reason),
      });
    }
    if (this.wantedSign && chosen.id === this.chosen) {
      this.changes?.select('', this.wantedSign);
      requestAnimationFrame(() => {
        const differences = document.querySelector('.differences');
        differences?.focus({ preventScroll: true });
        differences?.scrollIntoView();
      });
    }
    this.wantedSign = '';
    requestAnimationFrame(() => this.shown === key && !this.held && this.show(d, chosen));
  }

  // show makes the maps whose places are on the page.
  show(d, chosen) {
    const make = (place, layer, label) => {
      const root = document.getElementById(place);
      if (!root || this.made.has(place)) return null;
      this.made.add(place);
      const map = new HonuaMap(root, { layers: [layer], ...background(), label, request: fetchCurrent });
      this.open.push(map);
      return map;
    };
    this.changes?.open();
    if (this.compared(chosen) && !this.beside) return;
    const after = make('map-after', collection(`/ui/preview/${d.id}`, chosen), 'The layer after the deployment');
    const before = make('map-now', collection(this.earlier(d), chosen), 'The layer now');
    if (after && before) after.link(before);
  }

  close() {
    this.closeMaps();
    this.gained?.close();
    this.gained = this.gainedOf = null;
  }

  closeMaps() {
    this.open.forEach((map) => map.destroy());
    this.open = [];
    this.made = new Set();
    this.changes?.close();
    this.steps?.close();
    this.shown = this.changes = this.steps = null;
    this.beside = false;
  }
}

// entriesOf lists the layers of a preview: the changed ones in their order, and then the others.
function entriesOf(layers, changed) {
  const byId = new Map(layers.map((l) => [l.id, { id: l.id, title: l.title, note: l.gone ? 'removed' : !l.now && 'new', unchanged: l.now && !l.gone }]));
  const first = changed.filter(({ id }) => byId.has(id)).map((entry) => ({ ...byId.get(entry.id), ...entry, unchanged: false }));
  changed.forEach(({ id }) => byId.delete(id));
  return [...first, ...byId.values()];
}

async function readChanges(url, signal) {
  const page = await get(url, { signal });
  signal?.throwIfAborted();
  if (!page) throw Object.assign(new Error('The node did not answer with features.'), { status: 404 });
  return page;
}

const background = () => ({ baseMap: live.session.baseMap, streets: live.session.streetsUrl });

const collection = (base, layer) => ({ url: `${base}/ogc/collections/${encodeURIComponent(layer.id)}`, title: layer.title });
