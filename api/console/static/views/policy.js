// @ts-check
// The policy in effect for an environment.

import { h } from '../dom.js';
import { commit, section, table } from '../parts.js';

/**
 * Returns the keys and values of a policy. Nested keys have names like after.healthyFor.
 * @param {object} values
 * @returns {string[][]}
 */
function flatten(values, prefix = '') {
  return Object.entries(values).flatMap(([key, value]) => {
    const isPlainList = Array.isArray(value) && typeof value[0] !== 'object';
    if (isPlainList) return [[prefix + key, value.join(', ')]];
    return typeof value === 'object' ? flatten(value, `${prefix}${key}.`) : [[prefix + key, String(value)]];
  });
}

/** @param {{policyJson?: string, commit?: string, retained?: boolean}} [policy] */
export function policySection(policy) {
  if (!policy?.policyJson) return null;
  const source = policy.commit ? ['the repository, commit ', commit(policy.commit)] : "the cluster's settings";
  const rows = flatten(JSON.parse(policy.policyJson)).map(([key, value]) => [h('code', key), value]);
  return section('Policy',
    h('p', 'The policy in effect comes from ', source, '.'),
    policy.retained && h('p.notice.tone-wait', 'A rollback retained it, and it stays until the next deployment.'),
    table(['Rule', 'Value'], rows, ''));
}
