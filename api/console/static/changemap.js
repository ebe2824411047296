// @ts-check
// The map of the features that change. They have to be found in a whole city, and to be understood in one street.

import { h } from './dom.js';
import { HonuaMap, around, boxOf, boxesOf, lines, prepare, written } from './map.js';

/**
 * @typedef {'added' | 'removed' | 'moved' | 'changed'} Kind
 * @typedef {{ id?: string | number, geometry?: object | null, properties?: Record<string, unknown> }} Feature
 * @typedef {{ distance: number, reshaped?: boolean, areas?: number[], lengths?: number[] }} Movement
 * @typedef {Feature & { change: Kind, before?: Feature, columns?: string[], movement?: Movement, row?: string }} Difference
 * @typedef {{ name: string, columns: string[], movement: string }} Caption
 * @typedef {{ kind: string, rings: number[][][] }} Shape
 * @typedef {Partial<Difference> & { shapes: Shape[], was?: Shape[], cut?: boolean, square?: number[][] }} Drawn
 */

const TINY = 24; // pixels below which a line or an area gets the sign of a point
const STREET = 17; // the zoom at which a point has its neighbours around it

export class ChangeMap extends HonuaMap {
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
   * go shows a feature, both where it was and where it will be.
   * @param {Difference} feature
   */
  go(feature) {
    const box = around(boxesOf([feature]));
    this.chosen = prepare(feature);
    this.card.hidden = false;
    this.describe({ feature, layer: this.layers[0] });
    if (box) this.show(box);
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
    const changed = { ...feature, id: name, properties: only(values), before: { properties: only(feature.before.properties ?? {}) } };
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
