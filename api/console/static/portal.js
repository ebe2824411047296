// @ts-check
// Completes the public pages: the small map and the count of each layer that comes into view, and the filter box.

import { outside } from './address.js';
import { number } from './text.js';
import { drawThumbnail } from './thumbnail.js';

const TYPING_PAUSE = 200; // milliseconds
const LOADS_AT_ONCE = 4;

/** @type {Set<HTMLElement>} the layers that are in view and not loaded yet */
const waiting = new Set();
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
    loading++;
    load(layer).then(() => {
      loading--;
      loadWaiting();
    });
  }
}

/**
 * load never fails: a layer that cannot be read keeps its empty map.
 * @param {HTMLElement} layer
 */
function load(layer) {
  const url = outside(layer.dataset.layer);
  const canvas = layer.querySelector('canvas');
  const count = layer.querySelector('[data-count]');
  return Promise.allSettled([canvas && drawThumbnail(canvas, url), count && !count.textContent && showCount(count, url)]);
}

/**
 * showCount asks for a count that the page came without, such as that of a database table.
 * @param {Element} element
 * @param {string} url of the collection
 */
async function showCount(element, url) {
  const response = await fetch(`${url}/items?f=json&limit=1&properties=`);
  const { numberMatched } = await response.json();
  if (numberMatched !== undefined) element.textContent = `${number(numberMatched)} ${numberMatched === 1 ? 'feature' : 'features'}`;
}

function observeLayers() {
  observer.disconnect();
  waiting.clear();
  for (const layer of document.querySelectorAll('[data-layer]')) observer.observe(layer);
}

/**
 * filterWhileTyping replaces the list by the one that the form would load. The node filters, because a page has only a part
 * of the layers.
 * @param {HTMLFormElement} form
 */
function filterWhileTyping(form) {
  let timer = 0;
  let request = new AbortController();
  /** @param {AbortSignal} signal */
  const filter = async (signal) => {
    const text = String(new FormData(form).get('q')).trim();
    const url = text ? `${form.action}?${new URLSearchParams({ q: text })}` : form.action;
    const response = await fetch(url, { headers: { Accept: 'text/html' }, signal });
    const results = new DOMParser().parseFromString(await response.text(), 'text/html').getElementById('results');
    if (!results) return;
    document.getElementById('results')?.replaceWith(results);
    history.replaceState(null, '', url);
    observeLayers();
  };
  form.addEventListener('input', () => {
    clearTimeout(timer);
    request.abort();
    request = new AbortController();
    timer = setTimeout(() => filter(request.signal).catch(() => {}), TYPING_PAUSE); // after a failure, submitting the form shows why
  });
}

observeLayers();
const search = document.querySelector('form.search');
if (search instanceof HTMLFormElement) filterWhileTyping(search);
