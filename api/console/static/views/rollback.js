// @ts-check
// The plan in the dialog of a rollback.

import { h, show } from '../dom.js';
import { call } from '../api.js';
import { live } from '../live.js';
import { ask, riskBadge } from '../parts.js';
import { riskOf } from '../text.js';
import { changesOf, line } from './plan.js';
import { riskReasons } from './verdict.js';

/** @typedef {{kind: string, digest: string}} Activation */

/**
 * Returns the digests of the versions that a rollback undid, and that were not served since.
 * @param {Activation[]} activations the newest first
 */
export function undone(activations) {
  /** @type {Map<string, boolean>} */
  const versions = new Map();
  let backTo = '';
  for (const { kind, digest } of activations) {
    if (backTo === digest) backTo = '';
    if (!versions.has(digest)) versions.set(digest, backTo !== '');
    if (!backTo && kind === 'rollback') backTo = digest;
  }
  return new Set([...versions.keys()].filter((digest) => versions.get(digest)));
}

/**
 * Reads the plan of a rollback, and returns it as elements.
 * @param {object} request of PlanDeployment
 */
function planOf(request) {
  return call('DeploymentService', 'PlanDeployment', request).then((answer) => [
    riskReasons(answer.plan),
    h('p', 'What changes: ', !answer.plan.reasons?.length && riskBadge(riskOf(answer.plan.risk))),
    h('ul.changes', changesOf(answer).map(line)),
    (answer.plan.warnings || []).map((/** @type {string} */ text) => h('p.notice.tone-wait', text)),
  ], (error) => h('p.notice.tone-bad', error.message));
}

/**
 * Reports whether the rollback's target is known. The target is in the environment event, which can arrive after the deployment event.
 * @param {{id: string, environment: string}} deployment
 */
export function rollbackKnown({ id, environment }) {
  const operation = live.environments.get(environment)?.operation;
  return operation?.deploymentId === id && operation.targetId !== id;
}

/**
 * Asks before a waiting rollback is approved. It always does, because the page shows the plan of the deployment, not that of its rollback.
 * @param {{name: string, operation?: {targetId: string, deploymentId: string}}} environment
 */
export async function confirmRollback({ name, operation }) {
  const evidence = h('div', { 'aria-live': 'polite' }, h('p.soft', 'Reading the plan …'));
  planOf({ id: operation?.targetId, against: operation?.deploymentId }).then((shown) => show(evidence, shown));
  return Boolean(await ask({ label: `Approve the rollback of ${name}?`, submit: 'Approve the rollback', evidence }));
}

/**
 * Shows below the list of targets what the chosen one changes. Nobody has to wait for that: it may be an emergency.
 * @param {string} environment
 * @param {HTMLFormElement} form
 */
export function showRollbackPlan(environment, form) {
  const targets = form.querySelector('select');
  if (!targets) return;
  const place = h('div', { 'aria-live': 'polite' });
  const read = async () => {
    const id = targets.value;
    show(place, id && h('p.soft', 'Reading the plan …'));
    if (!id) return;
    const shown = await planOf({ environment, id, rollback: true });
    if (targets.value !== id) return;
    show(place, shown);
    // A long plan pushes the fields below it off the screen.
    if (form.contains(document.activeElement)) document.activeElement?.scrollIntoView({ block: 'center' });
  };
  targets.required = true;
  targets.onchange = read;
  targets.parentElement?.after(place);
  read();
}
