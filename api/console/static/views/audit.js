import { h } from '../dom.js';
import { call } from '../api.js';
import { live } from '../live.js';
import { choice, failed, filters, productionFirst, search, stamp, table } from '../parts.js';
import { by, number } from '../text.js';
import { pager } from './deployments.js';

// Why an approval is needed, by the code of the record.
const reasons = { requires_approval: 'the policy', force_push: 'a rewritten branch', after_rollback: 'the rollback before', after_replaced: 'a change that was replaced at the gate', held: 'a layer on hold', untested: 'a failed or missing test', corrected: 'a correction in a newer commit', new_reading: 'a new reading of unchanged files' };
const needed = (detail) => (detail || '').replace(/^approval is needed: .*/, (text) => text.replace(/\w+_\w+/g, (code) => reasons[code] || code));

// told returns the reason and the details of a record. Digests and commits are shortened, because their beginning is
// enough to tell them apart.
export const told = (r) => [r.reason, r.action === 'environment.degraded' ? r.detail : needed(r.detail)].filter(Boolean).join('; ').replace(/\b([0-9a-f]{12})[0-9a-f]{20,}\b/g, '$1…');

export function page(_, redraw) {
  const filter = filters(['environment', 'who', 'find', 'before']);
  const wanted = (r) => {
    const { who, find, before } = filter.values;
    return (who !== 'people' || r.authentication !== 'system' && r.actor !== 'GitWatcher')
      && (!before || new Date(r.at) <= new Date(before))
      && (!find || [r.actor, r.action, r.object, r.reason, r.detail].join('\n').toLowerCase().includes(find.toLowerCase()));
  };
  let list;
  // open loads the records of an environment. The earlier list stays visible until they have arrived.
  const open = () => {
    let coming;
    coming = pager('AuditService', 'ListAuditRecords', { environment: filter.values.environment, pageSize: 200 }, 'records', () => {
      if (coming?.read) list = coming;
      redraw();
    }, wanted);
    list ??= coming;
  };
  open();
  let checked;
  const verify = async () => {
    checked = { ...checked, busy: true };
    redraw();
    checked = await call('AuditService', 'VerifyAuditChain', {}).catch((error) => ({ error }));
    redraw();
  };
  const set = (name) => (value) => {
    filter.set(name, value);
    if (name === 'environment') open();
    else if (list.next && list.rows.filter(wanted).length < 20) list.more();
    redraw();
  };
  return {
    title: 'Audit',
    draw: () => [
      h('div.heading', { 'data-key': 'heading' }, h('h1', 'Audit'), h('button', { type: 'button', onclick: verify, disabled: checked?.busy }, 'Verify the chain')),
      h('div.choices', { 'data-key': 'filters' }, choice('Environment', [...live.environments.keys()].sort(productionFirst), filter.values.environment, set('environment')),
        choice('By', [{ value: 'people', label: 'people only' }], filter.values.who, set('who')),
        h('label', 'Before ', h('input', { type: 'datetime-local', 'data-key': 'before', value: filter.values.before, onchange: (event) => set('before')(event.target.value) })),
        search('Find a person, action or reason', filter.values.find, set('find'))),
      checked?.error && failed(checked.error),
      checked?.records && h('p.notice', { class: checked.intact ? 'tone-good' : 'tone-bad', role: 'status' }, checked.intact ? `All ${number(checked.records)} records are as they were written.` : `Record ${number(checked.brokenAt)} was changed after it was written.`),
      list.read ? table(['Time', 'Who', 'What', 'Of', 'Reason'], list.rows.filter(wanted).map((r) => [
        stamp(r.at), h('span', { title: [r.authentication, r.source].filter(Boolean).join(', ') }, by(r.actor)), h('code', r.action),
        /-\d{8}-\d{6}/.test(r.object || '') ? h('a', { href: `/ui/deployments/${encodeURIComponent(r.object)}` }, r.object) : r.object || r.environment || '',
        told(r),
      ]), list.rows.length ? 'No record fits.' : 'Nothing is on record yet.', { kind: 'log' }) : h('p.soft', 'Reading …'),
      list.button(),
    ],
  };
}
