// What a deployment changes: its commits, the plan with old and new values, and the files.

import { h } from '../dom.js';
import { badge, cause, commit, section, stamp } from '../parts.js';
import { count } from '../text.js';
import { featureChanges } from './features.js';
import { review } from './review.js';
import { expectedChangesHint } from './verdict.js';

const kindOf = (name) => name.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase();

// weight orders changes: first what breaks clients or takes something away, last what only adds something.
const weights = { Policy: 2, DataSource: 3, Service: 4, Layer: 4, Setting: 5, File: 8 };
const weight = (c) => (c.breaking ? 0 : 10) + (c.what === 'Removed' ? 0 : c.what === 'Added' ? 7 : weights[c.kind] || 6);

// changesOf returns all lines of a plan, riskiest first, each with the values that it changes.
export function changesOf({ plan, values = [] }) {
  const lines = [['Removed', plan?.removed], ['Modified', plan?.modified], ['Added', plan?.added]]
    .flatMap(([what, list]) => (list || []).map((c) => ({ ...c, what, values: valuesOf(c, values) })));
  const ranks = new Map((plan?.reasons || []).map(({ subject }, i) => [subject, i]).reverse());
  const rank = (c) => ranks.get(c.id) ?? Number.MAX_SAFE_INTEGER;
  const later = (c) => Number(!plan.fromCommit && c.kind !== 'Layer'); // a first deployment opens with its layers
  return lines.sort((a, b) => later(a) - later(b) || weight(a) - weight(b) || rank(a) - rank(b));
}

// valuesOf returns the values that the plan has for a line, and those that were read from the files for its other fields. The
// lists of properties are left out where the plan says which columns are published, because no list means all of them.
function valuesOf(c, fromFiles) {
  const own = c.values || [];
  const said = (v) => own.some((o) => o.field === v.field) || v.field === 'value' && c.detail || v.field === 'properties' && (c.detail || c.data);
  return [...own, ...fromFiles.filter((v) => v.kind === c.kind && v.id === c.id && !said(v))];
}

// summary says in a few words what a plan does, riskiest first: "removes layer roads, changes 40 layers".
export function summary(answer, most = 3) {
  const verbs = { Added: 'adds', Modified: 'changes', Removed: 'removes' };
  const same = new Map();
  for (const c of changesOf(answer)) {
    const key = `${verbs[c.what]} ${kindOf(c.kind)}`;
    same.set(key, { ...c, ids: [...(same.get(key)?.ids || []), c.id] });
  }
  const said = [...same.values()].flatMap(({ what, kind, ids }) => (ids.length > 2 ? [`${verbs[what]} ${count(ids.length, kindOf(kind))}`] : ids.map((id) => `${verbs[what]} ${kindOf(kind)} ${id}`)));
  return [...said.slice(0, most), ...(said.length > most ? [count(said.length - most, 'more change')] : [])].join(', ');
}

// commits lists the commits that a deployment brings, if there are several.
export function commits(list = []) {
  if (list.length < 2) return null;
  return h('div.commits', { 'data-key': 'commits' }, h('p', h('strong', `${count(list.length, 'commit')} at once`), list.length === 50 && ' or more', ', newest first:'),
    h('ol', list.map((c) => h('li', commit(c.commit), ' ', h('span', c.message || 'without a message'), c.author && h('small', ` ${c.author}`)))));
}

const shown = (value) => (value === '' || value === undefined ? h('em', 'nothing') : /^\s+$/.test(value) ? h('em', 'spaces') : value);

export function line(c) {
  const rest = (c.fields || []).filter((name) => !c.values.some((v) => v.field === name) && !(c.data && name === 'features'));
  const layers = c.values[0]?.layers || [];
  return h('li', { class: c.breaking && 'breaks' },
    h('p', badge(c.what, { Added: 'good', Modified: 'wait', Removed: 'warn' }[c.what]), ` ${kindOf(c.kind)} `, h('strong', c.id), c.breaking && [' ', badge('Breaks clients', 'bad')]),
    (c.reasons || []).length > 0 && h('p', c.reasons.join('; ')),
    c.detail && h('p', c.detail),
    c.data && featureChanges(c.data),
    c.values.map((v) => h('p.value', v.field !== 'value' && [h('span.soft', v.field), ' '], h('del', shown(v.before)), ' → ', h('ins', shown(v.after)))),
    rest.length > 0 && !(c.kind === 'File' && rest[0] === 'content') && h('p.soft', rest.join(', ')),
    layers.length > 0 && h('p', `Used by ${layers.slice(0, 8).join(', ')}${layers.length > 8 ? ` and ${count(layers.length - 8, 'more layer')}` : ''}.`));
}

const few = 12; // lines of a plan that are open, so that the decision is not far below
const most = 200;

// changeList shows the lines of a plan, and folds all but the first.
export function changeList(lines) {
  return [
    lines.length > 0 ? h('ul.changes', lines.slice(0, few).map(line)) : h('p.empty', 'Nothing that clients see changes.'),
    lines.length > few && h('details.diff', { 'data-key': 'more changes' }, h('summary', `and ${count(lines.length - few, 'more change')}`), h('ul.changes', lines.slice(few, most).map(line))),
    lines.length > most && h('p.soft', `and ${count(lines.length - most, 'more change')}, which the files show.`),
  ];
}

// whatChanges shows the review of a plan. reasons, map and decision are elements. warnings precede the list of changes, and others follow it.
export function whatChanges(answer, { heading = 'Plan', active, reasons, map, warnings, others, decision } = {}) {
  const lines = changesOf(answer);
  const { plan, replaces, files = [] } = answer;
  const from = replaces?.commit || plan?.fromCommit;
  const noFiles = !files.length && lines.length > 0 && from && (!replaces || lines.every((c) => c.data)) && h('p.soft', lines.every((c) => c.data)
    ? 'Only data files change.' : 'The files cannot be compared: one of the two versions is no longer retained.');
  return review({
    reasons, map, decision, files: files.length > 0 && section('Files', filesOf(files)),
    summary: section(heading,
      h('p.soft', from ? ['Compared with ', commit(from), replaces?.at && [active ? ', which has been served since ' : ', served since ', stamp(replaces.at)], `: ${count(lines.length, 'change')}.`] : 'The first deployment of this environment.'),
      warnings,
      commits(answer.commits),
      changeList(lines),
      (plan?.migrations || []).length > 0 && h('div', { 'data-key': 'migrations' }, h('h3', 'Migrations'), h('ul', plan.migrations.slice(0, most).map((m) => h('li', m)))),
      noFiles, plan && expectedChangesHint(plan), others),
  });
}

// warningsOf shows the warnings of plans, each once. Those that the earlier versions have too are folded.
export function warningsOf(answers) {
  const plans = answers.map((a) => a?.plan || {});
  const added = [...new Set(plans.flatMap((p) => (p.warnings || []).filter((text) => !p.existingWarnings?.includes(text))))];
  const existing = [...new Set(plans.flatMap((p) => p.existingWarnings || []))].filter((text) => !added.includes(text));
  const list = (texts) => h('ul', texts.slice(0, most).map((text) => h('li', cause(text))));
  return [
    added.length > 0 && h('div.notice.tone-wait', { 'data-key': 'warnings' }, h('p', count(added.length, 'warning')), list(added.slice(0, few)),
      added.length > few && h('details', h('summary', 'and more'), list(added.slice(few)))),
    existing.length > 0 && h('details.reasons', { 'data-key': 'existing warnings' }, h('summary', count(existing.length, 'existing warning')), list(existing)),
  ];
}

// filesOf shows the files. The first ones are open, as long as they have few lines.
function filesOf(files) {
  let room = innerWidth > 640 ? 400 : 60;
  return files.map((f) => {
    const lines = f.difference.trimEnd().split('\n');
    room -= lines.length;
    return file(f, lines, room >= 0);
  });
}

const kinds = { '+': 'added', '-': 'removed', '@': 'place' };

function file(f, lines, open) {
  const number = (sign) => lines.filter((line) => line[0] === sign).length;
  return h('details.diff', { 'data-key': f.path, open }, h('summary', h('code', f.path), h('small', ` +${number('+')} −${number('-')}`), f.truncated && ' (too long to be shown whole)'),
    h('pre', { tabindex: 0, 'aria-label': `Difference of ${f.path}` }, lines.map((text) => h('span', { class: kinds[text[0]] }, text + '\n'))));
}

// sameChanges has the same text for two answers with the same changes, down to each line of the files in the folders of the two
// environments.
export const sameChanges = (answer) => JSON.stringify([answer.plan?.added, answer.plan?.modified, answer.plan?.removed, answer.values, answer.replaces ? 1 : 0, answer.files].map((part) => part ?? null))
  .replaceAll(`environments/${answer.deployment.environment}/`, '');
