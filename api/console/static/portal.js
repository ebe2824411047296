// @ts-check
// Completes the public pages: the small map and the count of each layer that comes into view, and the filter box.

import { layersInView } from './inview.js';

const TYPING_PAUSE = 200; // milliseconds

const layers = layersInView(fetch);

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
    layers.observe();
  };
  form.addEventListener('input', () => {
    clearTimeout(timer);
    request.abort();
    request = new AbortController();
    timer = setTimeout(() => filter(request.signal).catch(() => {}), TYPING_PAUSE); // after a failure, submitting the form shows why
  });
}

layers.observe();
const search = document.querySelector('form.search');
if (search instanceof HTMLFormElement) filterWhileTyping(search);
