// @ts-check
// The bar that keeps a decision in view. In the document it follows the evidence, so the keyboard reaches it last.

import { h } from '../dom.js';
import { riskBadge } from '../badges.js';
import { riskOf } from '../text.js';

/**
 * @param {string | undefined} risk as the API names it
 * @param {Element} remarks the fields beside the buttons
 * @param {unknown[]} buttons
 */
export function decisionBar(risk, remarks, buttons) {
  return h('div.decision-bar', { 'data-key': 'decision bar', role: 'group', 'aria-label': 'Decision' },
    remarks,
    h('div.buttons', { 'data-key': 'buttons' }, riskBadge(riskOf(risk)), buttons));
}
