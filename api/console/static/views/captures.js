// @ts-check
// Captures as other pages list them: those that wait, the tables of an environment, and the history of a layer.

import { h } from '../dom.js';
import { call } from '../api.js';
import { badge, riskBadge } from '../badges.js';
import { live } from '../live.js';
import { loaded, section, table, when } from '../parts.js';
import { count, number, riskOf, word } from '../text.js';
import { expectedChangesHint, mainReason } from './verdict.js';

/**
 * @typedef {object} Capture
 * @property {string} id
 * @property {string} environment
 * @property {string} table
 * @property {string} state
 * @property {boolean} [live]
 * @property {boolean} [retained]
 * @property {boolean} [serves]
 * @property {string} [rows]
 * @property {string} [removedFeatures]
 * @property {number} [revision]
 * @property {string} [risk]
 * @property {string} [summary]
 * @property {string} [message]
 * @property {string} [waitingFor]
 * @property {string} [takenAt]
 * @property {string} [publishedAt]
 * @property {string} [baseId]
 * @property {string} [deploymentId]
 * @property {string} [rollbackTo]
 * @property {string[]} [requestedBy]
 * @property {string[]} [problems]
 * @property {string[]} [approvalReasons]
 * @property {number} [requiredApprovers]
 * @property {{approver: string, comment?: string}[]} [approvals]
 * @typedef {{name: string, layers?: string[], published?: Capture, waiting?: Capture, failed?: Capture, failure?: string,
 *   behindReason?: string, behindSince?: string, unused?: boolean}} CapturedTable
 * @typedef {(key: unknown, read: () => Promise<unknown>, redraw: () => void) => {value?: any, error?: Error & {status: number}}} Loader
 * @typedef {{name: string, capturedTables?: number, heldTables?: CapturedTable[]}} Environment
 */

/** @param {Capture} [capture] */
export const captureState = (capture) => word(capture?.state, 'CAPTURE_STATE');

/** @param {Capture} capture */
export const captureBadge = (capture) => (capture.live ? badge('Published', 'good') : badge(captureState(capture)));

/** @param {string} id */
export const capturePath = (id) => `/ui/captures/${encodeURIComponent(id)}`;

/** @param {Capture} capture */
export const captureTitle = (capture) => `${capture.rollbackTo ? 'Rollback' : 'Capture'} of ${capture.table}`;

/** @param {Capture} capture */
export const stillServed = ({ removedFeatures }) => Number(removedFeatures) > 0 && `${count(removedFeatures, 'deleted row is', 'deleted rows are')} still served.`;

/** @param {Capture} capture */
const link = (capture, text = capture.id) => h('a', { href: capturePath(capture.id) }, text);

/**
 * Lists the captures that await approval.
 * @param {Iterable<Environment>} environments
 */
export function awaitingCaptures(environments = live.environments.values()) {
  const waiting = [...environments].flatMap((e) => (e.heldTables ?? []).flatMap((t) => t.waiting ?? []));
  return waiting.filter((capture) => captureState(capture) === 'AwaitingApproval');
}

/**
 * @param {Capture} capture
 * @param {import('./verdict.js').Plan} [plan]
 * @returns {unknown[]} A badge, followed by a description.
 */
export function captureItem(capture, plan) {
  return [captureBadge(capture), link(capture, captureTitle(capture)), ` for ${capture.environment} `, riskBadge(riskOf(capture.risk)),
    mainReason(plan), h('small', capture.summary && `${capture.summary}. `, stillServed(capture))];
}

/** @type {WeakMap<object, number>} */
const revisions = new WeakMap();
let lastRevision = 0;

/**
 * Returns a key that changes with each event of an environment, and so with each of its captures.
 * @param {object} [environment]
 */
export function revisionOf(environment) {
  if (!environment) return 0;
  if (!revisions.has(environment)) {
    lastRevision += 1;
    revisions.set(environment, lastRevision);
  }
  return revisions.get(environment);
}

/**
 * Returns a function that draws the captured tables of an environment.
 * @param {() => void} redraw
 */
export function capturedTables(redraw) {
  /** @type {Loader} */
  const read = loaded();
  return (/** @type {Environment} */ e) => {
    if (!e.capturedTables && !e.heldTables) return null;
    const answer = read(revisionOf(e), () => call('CaptureService', 'ListCapturedTables', { environment: e.name }), redraw);
    /** @type {CapturedTable[]} */
    const tables = answer.value?.tables ?? [];
    const rows = tables.map((t) => {
      const held = t.waiting ?? t.failed;
      return [t.name, t.layers?.join(', '), t.unused ? 'Not served' : t.published && [link(t.published), ', ', when(t.published.publishedAt)],
        t.failure ?? (held && [captureBadge(held), ' ', link(held)]),
        t.behindReason && [`${t.behindReason.replace('_', ' ')}, `, when(t.behindSince)]];
    });
    return section('Captured tables', table(['Table', 'Layers', 'Published', 'Held back', 'Behind the database'], rows, answer.error?.message ?? 'Reading …'));
  };
}

/**
 * @typedef {{ min?: string, max?: string, bbox: number[] }} Bounds
 * @typedef {{ removed: string, added: string, moved: string, changed: string, columns?: Record<string, string>, bounds?: Bounds, inEffect?: boolean }} Limits
 * @typedef {{ captures: Capture[], limits?: Limits[], suggestions?: import('./verdict.js').Suggestion[] }} History
 */

/**
 * Returns a function that reads the captures of a layer, the newest first, and its limits. A layer that is not captured has none.
 * The result is undefined until the node has answered.
 * @param {string} layer
 * @param {() => void} redraw
 * @returns {(environment?: Environment) => History | undefined}
 */
export function layerCaptures(layer, redraw) {
  /** @type {Loader} */
  const read = loaded();
  return (e) => {
    if (!e?.capturedTables) return { captures: [] };
    const answer = read(revisionOf(e), () => call('CaptureService', 'ListCaptures', { environment: e.name, layer }), redraw);
    if (!answer.value && !answer.error) return undefined;
    return answer.error && answer.error.status < 500 ? { captures: [] } : { captures: [], ...answer.value };
  };
}

/** @param {History} history */
export function captureHistory({ captures, limits = [], suggestions }) {
  const rows = captures.map((c) => [link(c), captureBadge(c), when(c.takenAt), number(c.rows), c.message || c.summary]);
  return rows.length > 0 && section('Captures',
    limits.filter(({ inEffect }) => inEffect).map((one) => h('p.soft', limitsText(one))),
    table(['Capture', 'State', 'Taken', 'Rows', 'Changes'], rows, ''),
    expectedChangesHint({ suggestions }));
}

/** @param {Limits} limits */
function limitsText({ removed, added, moved, changed, columns, bounds }) {
  const counted = Object.entries({ removed, added, moved, changed }).filter(([, limit]) => !bounds || limit !== 'any');
  const parts = [...counted, ...Object.entries(columns ?? {})].map(([name, limit]) => `${name} ${limit}`);
  if (bounds) parts.unshift(`${number(bounds.min ?? 0)} to ${count(bounds.max ?? 0, 'feature')} in the box ${bounds.bbox.join(', ')}`);
  return `Change limits: ${parts.join('; ')}.`;
}

/** @param {Capture[]} captures those that await approval */
export function capturesNotice(captures) {
  return captures.length > 0 && h('div.notice.tone-wait', { 'data-key': 'captures', role: 'status' },
    captures.map((c) => h('p', link(c, captureTitle(c)), ': awaiting approval. ', stillServed(c))));
}
