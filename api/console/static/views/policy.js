// @ts-check
// The policy in effect for an environment.

import { h } from '../dom.js';
import { commit, section } from '../parts.js';
import { count, durationText, moment } from '../text.js';

/** @typedef {Record<string, any>} Policy the canonical form, in which a rule that does not apply is missing */

/**
 * The sentence for each key of a policy, by topic. A key that another one's sentence covers has none.
 * @type {Record<string, Record<string, (value: any, policy: Policy) => string | false>>}
 */
const topics = {
  Approval: {
    requiresApproval: (always, p) => (always ? 'Every deployment needs approval.' : `A deployment needs approval if its risk is ${atLeast(p.minimumRiskLevelForApproval)}.`),
    minimumRiskLevelForApproval: () => false,
    minimumApprovers: (n) => `It takes ${count(n, 'approver')}.`,
    forbidAuthorApproval: (forbidden) => `Authors ${forbidden ? 'cannot' : 'can'} approve their own changes.`,
    approvalTimeout: (time) => `A deployment fails if it is not approved within ${durationText(time)}.`,
    forcePush: (rule) => rule === 'approve' && 'After a force push, the next deployment needs approval.',
    removedFeaturesRisk: ({ share, risk }) => (share < 1 ? `Removing more than ${Number((100 * share).toFixed(4))}% of a layer's features has a risk of at least ${risk}.`
      : 'Removing features does not raise the risk.'),
  },
  Timing: {
    after: ({ environment, healthyFor, feeds, tests, testTimeout }) => [
      `A change waits until ${environment} has served it${healthyFor ? ` and stayed healthy for ${durationText(healthyFor)}` : ''}.`,
      tests && `It has to pass ${tests.join(', ')} there, and needs approval after a failure, or ${durationText(testTimeout ?? '02:00:00')} without a result.`,
      feeds && `These feeds pass even if they change again meanwhile: ${feeds.join(', ')}.`,
    ].filter(Boolean).join(' '),
    allowedDays: (days, p) => `Deployments start only on ${days.join(', ')} (${p.timeZone}).`,
    allowedHours: ({ start, end }, p) => `Deployments start only between ${start} and ${end} (${p.timeZone}).`,
    timeZone: (_, p) => !p.allowedDays && !p.allowedHours && !p.blackouts && 'Deployments can start at any time of the week.',
    blackouts: (/** @type {{from: string, to: string, reason?: string}[]} */ list) => list
      .map(({ from, to, reason }) => `Nothing starts from ${moment(from)} to ${moment(to)}, your time${reason ? `: ${reason}` : ''}.`).join(' '),
    stagingTimeout: (time) => `Nodes have ${durationText(time)} to prepare a version.`,
    healthCheckTimeout: (time) => `Once activated, it has ${durationText(time)} to pass its health check.`,
  },
  Rollback: {
    autoRollback: (automatic) => `A deployment that fails its health check is ${automatic ? '' : 'not '}rolled back automatically.`,
    rollbackRequiresApproval: (required) => `A manual rollback needs ${required ? '' : 'no '}approval.`,
    afterRollback: (rule) => rule === 'auto' && 'New data need no approval if they replace all files that a rollback undid.',
  },
};

/** @param {string} risk */
const atLeast = (risk) => (risk === 'Critical' ? risk : `${risk} or higher`);

/**
 * Describes a policy in words. A key without a sentence is shown as it is, so that no rule is hidden.
 * @param {Policy} policy
 */
function describe(policy) {
  const item = (/** @type {string} */ key, /** @type {string | false} */ text) => text && h('li', { title: key }, text);
  const unknown = Object.keys(policy).filter((key) => !Object.values(topics).some((sentences) => key in sentences));
  return h('div.cards.policy',
    Object.entries(topics).map(([topic, sentences]) => h('div.card', h('h3', topic),
      h('ul', Object.entries(sentences).map(([key, sentence]) => key in policy && item(key, sentence(policy[key], policy)))))),
    unknown.length > 0 && h('div.card', h('h3', 'Other rules'), h('ul', unknown.map((key) => item(key, `${key}: ${JSON.stringify(policy[key])}`)))));
}

/** @param {{policyJson?: string, commit?: string, retained?: boolean}} [policy] */
export function policySection(policy) {
  if (!policy?.policyJson) return null;
  const source = policy.commit ? ['the repository, commit ', commit(policy.commit)] : "the cluster's settings";
  return section('Policy',
    h('p', 'The policy in effect comes from ', source, '.'),
    policy.retained && h('p.notice.tone-wait', 'A rollback retained it, and it stays until the next deployment.'),
    describe(JSON.parse(policy.policyJson)));
}
