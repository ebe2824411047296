// @ts-check
// The layout of a review. The evidence comes before the decision, on any screen and for the keyboard.

import { h } from '../dom.js';

/**
 * Arranges the parts of a review, of which any may be missing. On a wide screen, the map and the files are beside the others.
 * @param {{ reasons?: unknown, map?: unknown, summary?: unknown, files?: unknown, decision?: unknown }} parts elements
 */
export function review({ reasons, map, summary, files, decision }) {
  const part = (/** @type {string} */ name, /** @type {unknown} */ content) => Boolean(content) && h(`div.review-${name}`, { 'data-key': name }, content);
  return h('div.review', { 'data-key': 'review' },
    part('reasons', reasons),
    Boolean(map || files) && part('wide', [part('map', map), part('files', files)]),
    part('summary', summary),
    part('decision', decision));
}
