// @ts-check
// Whether an environment serves what Git has, and the button that polls Git.

import { live } from '../live.js';
import { action, badge } from '../parts.js';
import { word } from '../text.js';

/**
 * Shows nothing while the status is unknown, which the badge of the health says already.
 * @param {{syncStatus?: string}} environment
 */
export function syncBadge({ syncStatus }) {
  const status = word(syncStatus, 'SYNC_STATUS');
  return live.connected && status !== 'Unknown' && badge(status);
}

/**
 * Returns nothing for a user without the role.
 * @param {{name: string}} environment
 * @param {string} [kind] a class of the button
 */
export function syncButton({ name }, kind) {
  return action(/** @type {any} */ ({
    label: 'Sync now', name: `Sync now: ${name}`, kind, role: 'deployer', environment: name,
    service: 'EnvironmentService', method: 'SyncEnvironment', request: () => ({ environment: name }), done: 'The leader looks at Git now.',
  }));
}
