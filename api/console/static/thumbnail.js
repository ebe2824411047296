// @ts-check
// Draws a small, still map of a layer from its vector tiles, which have a bounded size however large the layer is.

import { land } from './land.js';
import { boxOf } from './map.js';
import { project, withoutPoles } from './mercator.js';
import { decode, squares } from './tiles.js';
import { readTileset } from './version.js';

const MARGIN = 10; // pixels around the features
const MAX_SCALE = 256 * 2 ** 15; // in pixels around the world
const MAX_LAND_SCALE = 256 * 2 ** 7; // the outline of land is too coarse for more
const MIN_TILE_SCALE = 512;

/**
 * @typedef {(url: string) => Promise<Response>} Request
 * @typedef {{ kind: string, rings: number[][][] }} Shape
 * @typedef {{ shapes: Shape[], square: number[][], cut?: boolean }} Feature
 * @typedef {{ width: number, height: number, left: number, top: number, scale: number }} View left and top are world coordinates
 */

/** @type {WeakMap<Element, () => void>} paints a thumbnail again, for as long as it is on the page */
const painters = new WeakMap();
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => {
  for (const canvas of document.querySelectorAll('canvas')) painters.get(canvas)?.();
});

/**
 * @param {HTMLCanvasElement} canvas its attribute data-box has the extent of the layer, if that is known
 * @param {string} url of the collection
 * @param {Request} request
 */
export async function drawThumbnail(canvas, url, request) {
  const { width, height } = canvas.getBoundingClientRect();
  const extent = canvas.dataset.box ? JSON.parse(canvas.dataset.box) : await readExtent(url, request);
  const box = extent ? projectBox(withoutPoles(extent)) : await findBox(url, width, height, request);
  const view = fit(box, width, height);
  const features = await read(url, view, request);
  const outlines = view.scale <= MAX_LAND_SCALE ? await land().catch(() => null) : null;
  const draw = () => paint(canvas, view, features, outlines?.coast);
  draw();
  painters.set(canvas, draw);
  canvas.dataset.features = String(features.length);
}

/**
 * readExtent returns the west, south, east and north that a layer publishes, if any.
 * @param {string} url
 * @param {Request} request
 */
async function readExtent(url, request) {
  const response = await request(`${url}?f=json`);
  const box = (await response.json()).extent?.spatial?.bbox?.[0];
  return box?.length === 6 ? [box[0], box[1], box[3], box[4]] : box; // without heights
}

/** @param {number[]} box in degrees */
function projectBox([west, south, east, north]) {
  return [...project([west, north]), ...project([east < west ? east + 360 : east, south])];
}

/**
 * findBox finds the extent of a layer that publishes none. The tile of the world locates its features to about 10 km, and a
 * closer look does the rest.
 * @param {string} url
 * @param {number} width
 * @param {number} height
 * @param {Request} request
 */
async function findBox(url, width, height, request) {
  let box = [0, 0, 1, 1];
  for (let round = 0; round < 2; round++) {
    const view = fit(box, width, height);
    const positions = (await read(url, view, request)).flatMap((feature) => feature.shapes.flatMap((shape) => shape.rings.flat()));
    if (!positions.length) break;
    const [left, top, right, bottom] = boxOf(positions);
    const error = 2 / view.scale;
    box = [left - error, top - error, right + error, bottom + error];
  }
  return box;
}

/**
 * @param {number[]} box in world coordinates
 * @param {number} width
 * @param {number} height
 * @returns {View}
 */
function fit([left, top, right, bottom], width, height) {
  const fitting = Math.min((width - 2 * MARGIN) / (right - left), (height - 2 * MARGIN) / (bottom - top), MAX_SCALE);
  const scale = Math.max(fitting, width); // the world is drawn once
  return { width, height, scale, left: (left + right - width / scale) / 2, top: (top + bottom - height / scale) / 2 };
}

/**
 * @param {string} url
 * @param {View} view
 * @param {Request} request
 * @returns {Promise<Feature[]>}
 */
async function read(url, { width, height, left, top, scale }, request) {
  const { version, ...range } = await readTileset(url, request);
  const wanted = squares([left, top], [left + width / scale, top + height / scale], Math.max(scale, MIN_TILE_SCALE), range);
  const tiles = await Promise.all([...wanted].map(async ([path, place]) => {
    const response = await request(`${url}/tiles/WebMercatorQuad/${path}?properties=${version}`);
    if (!response.ok) throw new Error(`HTTP status ${response.status}`);
    return decode(await response.arrayBuffer(), place);
  }));
  return /** @type {Feature[]} */ (tiles.flat());
}

/**
 * @param {HTMLCanvasElement} canvas
 * @param {View} view
 * @param {Feature[]} features
 * @param {Path2D} [coast]
 */
function paint(canvas, view, features, coast) {
  canvas.width = Math.round(view.width * devicePixelRatio);
  canvas.height = Math.round(view.height * devicePixelRatio);
  const g = canvas.getContext('2d');
  if (!g) return;
  g.scale(devicePixelRatio, devicePixelRatio);
  const radius = features.length > 1000 ? 0.9 : features.length > 100 ? 1.5 : 2.5;
  const copies = [...new Set([Math.floor(view.left), Math.floor(view.left + view.width / view.scale)])];
  if (coast) {
    g.fillStyle = colour(canvas, '--map-ground');
    g.fillRect(0, 0, view.width, view.height);
    g.fillStyle = colour(canvas, '--map-land');
    for (const copy of copies) paintLand(g, { ...view, left: view.left - copy }, coast);
  }
  const [line, area] = [colour(canvas, '--map-line'), colour(canvas, '--map-fill')];
  g.strokeStyle = line;
  g.lineJoin = 'round';
  for (const copy of copies) {
    const shifted = { ...view, left: view.left - copy };
    for (const feature of features) paintFeature(g, shifted, feature, { line, area, radius });
  }
}

/**
 * @param {CanvasRenderingContext2D} g
 * @param {View} view
 * @param {Path2D} coast
 */
function paintLand(g, { left, top, scale }, coast) {
  g.save();
  g.scale(scale, scale);
  g.translate(-left, -top);
  g.fill(coast, 'evenodd');
  g.restore();
}

/**
 * @param {CanvasRenderingContext2D} g
 * @param {View} view
 * @param {Feature} feature
 * @param {{ line: string, area: string, radius: number }} style
 */
function paintFeature(g, { left, top, scale }, feature, { line, area, radius }) {
  /** @type {(position: number[]) => [number, number]} */
  const pixel = ([x, y]) => [(x - left) * scale, (y - top) * scale];
  g.save();
  if (feature.cut) { // the rest of it is in the next tile
    const [[x0, y0], [x1, y1]] = feature.square.map((corner) => pixel(corner).map(Math.round));
    g.beginPath();
    g.rect(x0, y0, x1 - x0, y1 - y0);
    g.clip();
  }
  for (const { kind, rings } of feature.shapes) {
    g.beginPath();
    if (kind === 'point') {
      g.arc(...pixel(rings[0][0]), radius, 0, 2 * Math.PI);
      g.fillStyle = line;
      g.fill();
      continue;
    }
    for (const ring of rings) {
      g.moveTo(...pixel(ring[0]));
      for (const position of ring) g.lineTo(...pixel(position));
    }
    g.fillStyle = area;
    if (kind === 'polygon') g.fill('evenodd');
    g.stroke();
  }
  g.restore();
}

/**
 * colour resolves a colour of the style sheet, which differs between light and dark.
 * @param {HTMLElement} element
 * @param {string} name
 */
function colour(element, name) {
  element.style.color = `var(${name})`;
  return getComputedStyle(element).color;
}
