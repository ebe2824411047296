// @ts-check
// The newest deployments of all environments.

import { h } from '../dom.js';
import { call } from '../api.js';
import { live } from '../live.js';
import { failed, loaded, section } from '../parts.js';
import { deploymentTable } from './deployments.js';

const SHOWN = 6;

/**
 * Returns a function that draws the list. It is read again whenever the stream has brought a new deployment.
 * @param {() => void} redraw
 */
export function recentDeployments(redraw) {
  /** @type {import('./captures.js').Loader} */
  const read = loaded();
  return () => {
    const known = `${live.deployments.size} ${[...live.deployments.keys()].at(-1)}`;
    const { value, error } = read(known, () => call('DeploymentService', 'ListDeployments', { pageSize: SHOWN }), redraw);
    if (!value) return error && section('Recent deployments', failed(error));
    return section('Recent deployments',
      deploymentTable(value.deployments ?? [], 'There is none yet: a commit that changes an environment creates one.', true),
      value.nextPageToken && h('p', h('a', { href: '/ui/deployments' }, 'All deployments')));
  };
}
