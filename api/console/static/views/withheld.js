// @ts-check
// What a rollback or a restore has withheld from readers.

import { h } from '../dom.js';
import { action } from '../parts.js';

/** @typedef {{layer: string, columns?: string[]}} Withheld */

/** @param {Withheld} withheld */
function describe({ layer, columns = [] }) {
  if (layer === '*') return 'All layers, which are private';
  return columns.length > 0 ? `${layer}: ${columns.join(', ')}` : `${layer}, which is private`;
}

/**
 * Returns the button that publishes what an environment withholds, or null. The request names the layers that the dialog has listed.
 * @param {{name: string, withheld?: Withheld[]}} environment
 */
export function republishButton({ name, withheld = [] }) {
  if (withheld.length === 0) return null;
  const options = {
    label: 'Republish', title: `Publish what ${name} withholds`, submit: 'Publish', environment: name, role: 'approver', reason: 'required',
    service: 'EnvironmentService', method: 'RepublishEnvironment', confirm: 'Readers could not see this before the rollback or restore:',
    evidence: h('ul.changes', withheld.map((w) => h('li', describe(w)))), done: 'Readers can see it again.',
    request: (/** @type {{reason: string}} */ { reason }) => ({ environment: name, reason, layers: withheld.map((w) => w.layer) }),
  };
  return action(/** @type {any} */ (options));
}
