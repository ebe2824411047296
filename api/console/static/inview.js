// @ts-check
// Loads the small map and the count of each layer that comes into view.

import { outside } from './address.js';
import { count } from './text.js';
import { drawThumbnail } from './thumbnail.js';

const LOADS_AT_ONCE = 4;

/** @typedef {import('./thumbnail.js').Request} Request */

/**
 * Returns a loader for the elements with data-layer, which has the path of their collection. It fills the canvas and the
 * element with data-count in each of them once. Call observe after these have changed, and close when the page is left.
 * @param {Request} request
 */
export function layersInView(request) {
  /** @type {Set<HTMLElement>} the layers that are in view and not loaded yet */
  const waiting = new Set();
  const started = new WeakSet();
  let loading = 0;

  const observer = new IntersectionObserver((entries) => {
    for (const { target, isIntersecting } of entries) {
      const layer = /** @type {HTMLElement} */ (target);
      if (isIntersecting) waiting.add(layer);
      else waiting.delete(layer);
    }
    loadWaiting();
  });

  function loadWaiting() {
    for (const layer of waiting) {
      if (loading >= LOADS_AT_ONCE) return;
      waiting.delete(layer);
      observer.unobserve(layer);
      started.add(contentOf(layer));
      loading++;
      load(layer, request).then(() => {
        loading--;
        loadWaiting();
      });
    }
  }

  function close() {
    observer.disconnect();
    waiting.clear();
  }

  function observe() {
    close();
    for (const layer of document.querySelectorAll('[data-layer]')) {
      if (!started.has(contentOf(layer))) observer.observe(layer);
    }
  }

  return { observe, close };
}

/**
 * contentOf returns the element that stands for what a layer has loaded. The console keeps a card when the layer's data
 * change, but replaces its count and its map, which then have to be loaded again.
 * @param {Element} layer
 */
const contentOf = (layer) => layer.querySelector('[data-count]') ?? layer;

/**
 * load never fails: a layer that cannot be read keeps its empty map.
 * @param {HTMLElement} layer
 * @param {Request} request
 */
function load(layer, request) {
  const url = outside(layer.dataset.layer);
  const canvas = layer.querySelector('canvas');
  const size = layer.querySelector('[data-count]');
  return Promise.allSettled([canvas && drawThumbnail(canvas, url, request), size && !size.textContent && showCount(size, url, request)]);
}

/**
 * showCount asks for a count that the page came without, such as that of a database table.
 * @param {Element} element
 * @param {string} url of the collection
 * @param {Request} request
 */
async function showCount(element, url, request) {
  const response = await request(`${url}/items?f=json&limit=1&properties=`);
  const { numberMatched } = await response.json();
  if (numberMatched !== undefined) element.textContent = count(numberMatched, 'feature');
}
