// @ts-check
// Findings about the live rows of database layers.

import { h } from '../dom.js';

/**
 * Shows the findings of an environment, or of one of its layers.
 * @param {{rowFindings?: {layer: string, message: string}[]}} environment
 * @param {string} [layer]
 */
export function rowsNotice(environment, layer) {
  const findings = (environment.rowFindings ?? []).filter((finding) => !layer || finding.layer === layer);
  return findings.length > 0 && h('div.notice.tone-warn', { 'data-key': 'rows', role: 'status' },
    findings.map((finding) => h('p', finding.message)),
    h('p', 'The rows are served as the database has them. A rollback does not restore them.'));
}
