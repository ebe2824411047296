// @ts-check
// Displays the entries that the node computes for GetStatus.

import { h } from '../dom.js';
import { live } from '../live.js';
import { badge, some } from '../parts.js';

/**
 * @typedef {{code: string, subject: string, message: string, remedy?: string, informational?: boolean,
 *   nodes?: string[], environments?: string[], deploymentId?: string}} Entry
 */

/** @returns {Entry[]} */
export const attentionEntries = () => /** @type {{attention?: {entries?: Entry[]}} | null} */ (live.status)?.attention?.entries ?? [];

/** @param {Entry} entry */
function subject(entry) {
  if (entry.environments) {
    return some(entry.environments, (/** @type {string} */ name) => h('a', { href: `/ui/environments/${encodeURIComponent(name)}` }, name));
  }
  return h('a', { href: '/ui/cluster' }, entry.subject);
}

/**
 * @param {Entry} entry
 * @returns {unknown[]} The subject, the message and the remedy.
 */
export function describe(entry) {
  const deployment = entry.deploymentId && [' ', h('a', { href: `/ui/deployments/${encodeURIComponent(entry.deploymentId)}` }, 'Open the deployment')];
  return [subject(entry), `: ${entry.message} `, h('small', entry.remedy, deployment)];
}

/**
 * @param {Entry} entry
 * @returns {unknown[]} A badge with the entry's code in words, followed by its description.
 */
export function attentionItem(entry) {
  const label = entry.code.charAt(0).toUpperCase() + entry.code.slice(1).replaceAll('_', ' ');
  return [badge(label, entry.informational ? 'busy' : 'warn'), ...describe(entry)];
}
