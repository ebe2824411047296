// @ts-check
// Names the sources of the layers on a map.

/** @typedef {{ attribution?: string, license?: string }} Terms */

/** @type {WeakMap<Element, Set<string>>} */
const shown = new WeakMap();

/**
 * addCredit adds attribution and licence of a collection to the credits of a map, once.
 * @template {Terms} Collection
 * @param {Element} credits
 * @param {Collection} collection
 * @returns {Collection} the same collection
 */
export function addCredit(credits, collection) {
  const attribution = (collection.attribution || '').replace(/&lt;/g, '<').replace(/&gt;/g, '>'); // the document has it as HTML
  const all = shown.get(credits) || new Set();
  shown.set(credits, all.add([attribution, collection.license].filter(Boolean).join(', ')));
  credits.textContent = [...all].filter(Boolean).join(' · ');
  return collection;
}
