// @ts-check
// The map of the features that change. They have to be found in a whole city, and to be understood in one street.

import { h } from './dom.js';
import { HonuaMap, around, boxOf, boxesOf, lines, prepare, sum, written } from './map.js';
import { changedParts } from './reshape.js';

/**
 * @typedef {'added' | 'removed' | 'moved' | 'changed'} Kind
 * @typedef {{ id?: string | number, geometry?: object | null, properties?: Record<string, unknown> }} Feature
 * @typedef {{ distance: number, reshaped?: boolean, areas?: number[], lengths?: number[], height?: number }} Movement
 * @typedef {Feature & { change: Kind, before?: Feature, columns?: string[], movement?: Movement, row?: string }} Difference
 * @typedef {{ name: string, columns: string[], movement: string }} Caption
 * @typedef {{ kind: string, rings: number[][][] }} Shape
 * @typedef {Partial<Difference> & { shapes: Shape[], was?: Shape[], cut?: boolean, square?: number[][] }} Drawn
 * @typedef {{ features: Difference[], numbers?: Record<string, number>, all?: Record<string, number>, note?: string }} Changes
 * @typedef {object} Layer
 * @property {(bbox: string, signal?: AbortSignal) => Promise<Changes>} [changes] returns the differences in a box, or for '' everywhere
 * @property {Changes} [whole] all features, so that nothing has to be read
 * @property {Record<string, number>} [numbers]
 */

const TINY = 24; // pixels below which a line or an area gets the sign of a point
const STREET = 17; // the zoom at which a point has its neighbours around it

/**
 * Reports whether a line or a polygon gets another shape, rather than another place.
 * @param {Partial<Difference>} feature
 */
export const isReshaped = ({ movement, geometry }) => Boolean(movement?.reshaped) && /** @type {{ type?: string }} */ (geometry)?.type !== 'Point';

/** @type {WeakMap<Movement, ReturnType<typeof changedParts>>} */
const partsCache = new WeakMap();

/**
 * Returns the changed parts of a reshaped feature. It returns nothing for others, and if no segment differs, as in a reversed line.
 * @param {Drawn} feature
 */
function partsOf(feature) {
  const { movement, was, shapes } = feature;
  if (!movement || !was || !isReshaped(feature)) return null;
  const parts = partsCache.get(movement) ?? changedParts(was, shapes);
  partsCache.set(movement, parts);
  return parts.added.length + parts.removed.length > 0 ? parts : null;
}

export class ChangeMap extends HonuaMap {
  /**
   * fetch gets the differences from the layer's own function, and the surroundings as any map does.
   * @param {Layer} layer
   * @param {string} box a parameter for a query, or ''
   * @param {AbortSignal} [signal]
   * @returns {Promise<any>}
   */
  async fetch(layer, box, signal) {
    if (layer.whole || !layer.changes) return super.fetch(layer, box, signal);
    const page = await layer.changes(new URLSearchParams(box).get('bbox') ?? '', signal);
    if (!box) layer.numbers = page.numbers;
    page.all = page.all || layer.numbers || page.numbers;
    if (!box && !page.note && page.features.length === sum(page.numbers)) layer.whole = page;
    return page;
  }

  /**
   * show leaves room for the neighbours, and goes closer only where there is something to see, such as a short move.
   * @param {number[]} box
   */
  show([west, south, east, north]) {
    if (!this.width) return;
    super.show([west, south, east, north], west === east && south === north ? STREET : 19.5);
    this.zoom = Math.max(0, this.zoom - (this.chosen ? 0.8 : 0.2));
  }

  /**
   * go shows a feature, both where it was and where it will be. Of a reshaped one, it shows the changed part.
   * @param {Difference} feature
   */
  go(feature) {
    this.chosen = prepare(feature);
    const parts = partsOf(this.chosen);
    const box = around(boxesOf([parts ? { shapes: parts.added, was: parts.removed } : feature]));
    this.card.hidden = false;
    this.describe({ feature, layer: this.layers[0] });
    if (box) this.show(box);
    if (box && this.card.offsetWidth > this.width / 2) this.center[1] += this.card.offsetHeight / 2 / this.scale; // the card covers the middle of a narrow map
    this.moved();
  }

  /**
   * describe leads with what changes in a feature: its move, and its old and new values. The other values are folded.
   * @param {{ feature: Difference, layer: { caption: (feature: Difference) => Caption } }} chosen
   */
  describe({ feature, layer }) {
    const { name, columns, movement } = layer.caption(feature);
    const values = feature.properties ?? {};
    if (!feature.before) {
      super.describe({ feature: { ...feature, id: name }, layer: {} });
      return;
    }
    const only = (/** @type {Record<string, unknown>} */ all) => Object.fromEntries(columns.map((column) => [column, all[column]]));
    const change = isReshaped(feature) ? 'reshaped' : feature.change;
    const changed = { ...feature, change, id: name, properties: only(values), before: { properties: only(feature.before.properties ?? {}) } };
    super.describe({ feature: changed, layer: {} }, movement && `${movement[0].toUpperCase()}${movement.slice(1)}${columns.length ? '.' : ', with the same values.'}`);
    const others = Object.keys(values).filter((column) => !columns.includes(column));
    if (!others.length) return;
    const list = h('dl', others.map((column) => [h('dt', column), h('dd', written(values[column]))]));
    this.card.append(h('details', h('summary', 'Other values'), list));
  }

  /**
   * @param {CanvasRenderingContext2D} g
   * @param {Drawn} feature
   * @param {number} copy of the world
   * @param {string} line
   * @param {string} fill
   */
  drawFeature(g, feature, copy, line, fill) {
    if (!feature.change) {
      this.drawContext(g, feature, copy, line);
      return;
    }
    const colour = this.colour(lines[feature.change]);
    const shapes = feature.shapes.length ? feature.shapes : feature.was || []; // one that loses its geometry is where it was
    const chosen = feature === this.chosen;
    const few = !this.many?.has(feature.change);
    const crowded = !few && !chosen && this.zoom < 16;
    const parts = !crowded && partsOf(feature);
    if (parts) {
      super.drawFeature(g, { ...feature, was: null }, copy, colour, 'transparent');
      this.drawParts(g, parts, copy, chosen || !this.chosen);
      return;
    }
    if (crowded && feature.was?.length) this.drawTrail(g, feature.was, shapes, copy);
    if (chosen) this.trace(g, shapes, copy, this.colour('--map-chosen'), 0.25, 12);
    else if (few && feature.change === 'added') this.trace(g, shapes, copy, colour, 0.3, 7); // the parts of a split line lie below it
    super.drawFeature(g, { ...feature, shapes, was: null }, copy, colour, chosen ? 'transparent' : fill);
    if (!shapes.length || crowded) return;
    if (feature.was) this.drawBefore(g, feature, copy);
    const [left, top, right, bottom] = boxOf(shapes.flatMap((shape) => shape.rings.flat()));
    if (shapes[0].kind !== 'point' && Math.max(right - left, bottom - top) * this.scale < TINY) {
      super.drawFeature(g, { change: feature.change, shapes: [{ kind: 'point', rings: [[[(left + right) / 2, (top + bottom) / 2]]] }] }, copy, colour, fill);
    }
  }

  /**
   * drawParts highlights the new course of a reshaped feature, and dashes the old one. A circle marks a part that is too small to see.
   * @param {CanvasRenderingContext2D} g
   * @param {ReturnType<typeof changedParts>} parts
   * @param {number} copy
   * @param {boolean} prominent is false for the neighbours of the chosen feature
   */
  drawParts(g, { added, removed }, copy, prominent) {
    const highlight = this.colour('--map-reshaped');
    if (prominent) this.trace(g, [...added, ...removed], copy, highlight, 0.18, 12);
    this.trace(g, added, copy, highlight, 1, prominent ? 3.5 : 1.5);
    this.drawMove(g, { was: removed, shapes: [] }, (/** @type {number[]} */ [x, y]) => this.screen([x + copy, y]), this.colour('--text'));
    const [left, top, right, bottom] = boxOf([...added, ...removed].flatMap(({ rings }) => rings[0]));
    if (!prominent || Math.max(right - left, bottom - top) * this.scale >= TINY) return;
    const [x, y] = this.screen([(left + right) / 2 + copy, (top + bottom) / 2]);
    Object.assign(g, { strokeStyle: highlight, lineWidth: 2 });
    g.beginPath();
    g.arc(x, y, TINY * 0.7, 0, 7);
    g.stroke();
  }

  /**
   * drawContext draws a feature of the surroundings, without the edges that a tile has cut into it.
   * @param {CanvasRenderingContext2D} g
   * @param {Drawn} feature
   * @param {number} copy
   * @param {string} colour
   */
  drawContext(g, feature, copy, colour) {
    g.save();
    if (feature.cut && feature.square) {
      const [[left, top], [right, bottom]] = feature.square.map(([x, y]) => this.screen([x + copy, y]));
      g.beginPath();
      g.rect(left, top, right - left, bottom - top);
      g.clip();
    }
    const close = this.zoom > 15.5;
    this.trace(g, feature.shapes, copy, colour, close ? 0.7 : 0.4, close ? 1.5 : 1);
    g.restore();
  }

  /**
   * drawBefore draws the earlier outline over the new one, which would cover it. Only a shift gets a line between the two.
   * @param {CanvasRenderingContext2D} g
   * @param {Drawn} feature
   * @param {number} copy
   */
  drawBefore(g, feature, copy) {
    /** @param {number[]} position */
    const point = ([x, y]) => this.screen([x + copy, y]);
    this.drawMove(g, feature.movement?.reshaped ? { ...feature, shapes: [] } : feature, point, this.colour('--text'));
  }

  /**
   * drawTrail is drawBefore for one of many features. It is faint, so that together they show the pattern of the move.
   * @param {CanvasRenderingContext2D} g
   * @param {Shape[]} was
   * @param {Shape[]} shapes
   * @param {number} copy
   */
  drawTrail(g, was, shapes, copy) {
    const colour = this.colour('--text');
    const link = { kind: 'line', rings: [[was[0].rings[0][0], shapes[0].rings[0][0]]] };
    this.trace(g, [link], copy, colour, 0.12, 0.75);
    Object.assign(g, { strokeStyle: colour, lineWidth: 1, globalAlpha: 0.55 });
    g.setLineDash([2, 2]);
    g.beginPath();
    for (const { kind, rings } of was) {
      for (const ring of rings) {
        const [[x, y], ...rest] = ring.map(([worldX, worldY]) => this.screen([worldX + copy, worldY]));
        g.moveTo(kind === 'point' ? x + 2.5 : x, y);
        if (kind === 'point') g.arc(x, y, 2.5, 0, 7);
        for (const [nextX, nextY] of rest) g.lineTo(nextX, nextY);
      }
    }
    g.stroke();
    g.setLineDash([]);
    g.globalAlpha = 1;
  }

  /**
   * trace draws pale outlines: thin for what does not change, and wide behind the chosen feature.
   * @param {CanvasRenderingContext2D} g
   * @param {Shape[]} shapes
   * @param {number} copy
   * @param {string} colour
   * @param {number} opacity
   * @param {number} width
   */
  trace(g, shapes, copy, colour, opacity, width) {
    Object.assign(g, { strokeStyle: colour, fillStyle: colour, lineWidth: width, globalAlpha: opacity });
    for (const { kind, rings } of shapes) {
      for (const ring of rings) {
        g.beginPath();
        for (const [worldX, worldY] of ring) {
          const [x, y] = this.screen([worldX + copy, worldY]);
          if (kind === 'point') g.arc(x, y, Math.min(2 * width, width + 4), 0, 7);
          else g.lineTo(x, y);
        }
        if (kind === 'polygon') g.closePath();
        if (kind === 'point') g.fill();
        else g.stroke();
      }
    }
    g.globalAlpha = 1;
  }
}
