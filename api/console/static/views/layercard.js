// @ts-check
// A layer in the list of layers: its map, size, health and last change.

import { h } from '../dom.js';
import { badge } from '../badges.js';
import { servedKey } from '../current.js';
import { live } from '../live.js';
import { when } from '../parts.js';
import { healthOf } from '../text.js';

/**
 * @typedef {{environment: string, id: string, title?: string, description?: string, private?: boolean, updated?: string, live?: boolean}} Layer
 * @typedef {{layers?: string[], truncated?: boolean}} Fault
 */

/** @param {{environment: string, id: string}} layer */
export const layerLink = ({ environment, id }) => `/ui/layers/${encodeURIComponent(environment)}/${encodeURIComponent(id)}`;

/**
 * Draws a card, whose map and count inview.js fills. They are replaced whenever the layer may serve other data.
 * @param {Layer} layer
 */
export function layerCard(layer) {
  const health = layerHealth(layer);
  const version = `${servedKey(live.environments.get(layer.environment))} ${layer.updated} ${health === 'Healthy'}`;
  const path = `/environments/${encodeURIComponent(layer.environment)}/ogc/collections/${encodeURIComponent(layer.id)}`;
  return h('a.card', { 'data-key': layer.id, 'data-layer': path, href: layerLink(layer) },
    h('canvas.thumbnail', { 'data-key': `map ${version}`, 'data-own': '', role: 'img', 'aria-label': 'Map' }),
    h('strong', layer.title || layer.id, layer.private && [' ', badge('Private')]),
    layer.description && h('small.description', layer.description),
    h('small.details', badge(health), ' ', h('span', { 'data-key': `count ${version}`, 'data-own': '', 'data-count': '' }),
      layer.updated && h('span.date', layer.live ? 'Live data, configured ' : 'Changed ', when(layer.updated))));
}

/**
 * Returns the health of a layer, from the faults that the voters report.
 * @param {Layer} layer
 */
function layerHealth({ environment, id }) {
  const e = live.environments.get(environment);
  if (!live.connected || healthOf(e) === 'Unknown') return 'Unknown';
  /** @type {Fault[]} */
  const faults = e.faults ?? [];
  if (faults.some((fault) => fault.layers?.includes(id))) return 'Degraded';
  return faults.some((fault) => fault.truncated) ? 'Unknown' : 'Healthy'; // a truncated fault does not name all its layers
}
