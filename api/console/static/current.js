// @ts-check
// Reads layers so that no page shows an earlier version's data as the current one. Such data can come from the browser's
// cache, from a proxy's, or from a node that has not switched to the active version yet.

import { inside, outside } from './address.js';
import { Refused, answered } from './api.js';
import { live } from './live.js';

const RETRY_DELAYS = [100, 300, 600, 0]; // milliseconds after each attempt; most nodes switch within the first

/**
 * Like fetch, but it accepts only the active version of an environment's layers.
 * @param {string} url the path in the browser
 * @param {RequestInit} [options]
 */
export async function fetchCurrent(url, options) {
  const environment = inside(url).match(/^\/environments\/([^/]+)\//)?.[1];
  if (!environment) return fetch(url, options); // a preview, which names its version
  for (const delay of RETRY_DELAYS) {
    const response = await fetch(url, { ...options, cache: 'no-cache' });
    const served = response.headers.get('Honua-Digest');
    const active = live.environments.get(decodeURIComponent(environment))?.activeDigest;
    if (!served || !active || served === active) return response;
    await new Promise((resolve) => { setTimeout(resolve, delay); });
  }
  throw new Refused(503, { message: 'This node, or a cache in front of it, does not serve the active version yet.' });
}

/**
 * Returns a JSON document of the active version.
 * @param {string} path as the node knows it
 */
export async function getCurrent(path) {
  return answered(await fetchCurrent(outside(path), { headers: { Accept: 'application/json' } }));
}

/**
 * Returns a key that changes with each activation, and again as the nodes switch to it.
 * @param {{activationIndex?: string, servedBy?: {activationIndex?: string}[]}} [environment]
 */
export function servedKey(environment) {
  return [environment, ...(environment?.servedBy || [])].map((one) => one?.activationIndex).join();
}
