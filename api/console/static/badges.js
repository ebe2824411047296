// @ts-check
// States and risks as badges.

import { h } from './dom.js';
import { inWords } from './text.js';

/** @type {Record<string, string>} */
const tones = {
  Healthy: 'good', Completed: 'good', Synced: 'good',
  Pending: 'wait', AwaitingApproval: 'wait', Applying: 'busy', Progressing: 'busy', Syncing: 'busy', OutOfSync: 'wait',
  Degraded: 'warn', RolledBack: 'warn', High: 'warn', Medium: 'wait',
  Failed: 'bad', Unhealthy: 'bad', Critical: 'bad',
};

/**
 * Shows a word with a mark. Not only the colour but also the shape of the mark shows whether it is good or bad.
 * @param {string} text
 */
export const badge = (text, tone = tones[text] || 'none') => text && h('span.badge', { class: `tone-${tone}`, title: inWords(text) !== text && text }, inWords(text));

/**
 * Shows a risk. A low one is grey, because green means a good outcome, and the change may have been rolled back.
 * @param {string} risk such as High
 */
export const riskBadge = (risk) => risk && badge(`${risk} risk`, tones[risk]);
