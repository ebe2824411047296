import { h } from '../dom.js';
import { call } from '../api.js';
import { live } from '../live.js';
import { again, badge, choice, commit, deploymentLink, failed, filters, productionFirst, riskBadge, search, stateBadge, table, when } from '../parts.js';
import { found, gated } from '../standing.js';
import { inWords, riskOf, shownStateOf, stateOf } from '../text.js';

const isLive = (d) => live.environments.get(d.environment)?.activeDeploymentId === d.id;

// approvers names those who approved a deployment. Only an override starts one with too few approvals.
export function approvers(d) {
  if (!d || gated(d)) return ''; // the approvals are then those of its rollback
  const names = (d.approvals || []).map((a) => a.approver);
  const overridden = ['Applying', 'Completed', 'RolledBack'].includes(stateOf(d)) && names.length < d.requiredApprovers;
  return [...names, ...(overridden ? ['override'] : [])].join(', ');
}

// deploymentTable is a table of deployments in several environments, or in one.
export function deploymentTable(list, empty, several) {
  const columns = [['Deployment', deploymentLink], ['State', (d) => [stateBadge(d), isLive(d) && [' ', badge('Live', 'busy')]]], ['Risk', (d) => riskBadge(riskOf(d.risk))],
    ['Commit', (d) => commit(d.commit)], ['Author', (d) => d.author || ''], ['Approved by', (d) => approvers(d) || null],
    several && ['Environment', (d) => h('a', { href: `/ui/environments/${encodeURIComponent(d.environment)}` }, d.environment)], ['Found', (d) => when(found(d))]].filter(Boolean);
  return table(columns.map(([name]) => name), list.map((one) => columns.map(([, cell]) => cell(live.deployments.get(one.id) || one))), empty, { kind: 'short' });
}

// pager loads a list page by page. Rows that are already loaded show later changes. If only some rows are wanted, it reads
// on until it has enough of them.
export function pager(service, method, request, field, redraw, wanted = () => true) {
  const state = { rows: [], next: '', error: null, loading: false, read: false };
  const enough = 50;
  let visit = 0;
  const read = async (pageToken) => {
    const mine = ++visit;
    state.loading = true;
    redraw();
    try {
      let next = pageToken;
      let rows = pageToken ? state.rows : [];
      const before = rows.filter(wanted).length;
      do {
        const answer = await call(service, method, { pageSize: 50, pageToken: next, ...request });
        if (mine !== visit) return;
        rows = [...rows, ...(answer[field] || [])];
        next = answer.nextPageToken || '';
      } while (next && !rows.slice(-50).some(wanted) && rows.filter(wanted).length < before + enough);
      Object.assign(state, { rows, next, error: null });
    } catch (error) {
      if (mine !== visit) return;
      state.error = error;
      again(error, () => { if (state.error === error) read(pageToken); });
    }
    Object.assign(state, { loading: false, read: true });
    redraw();
  };
  state.more = () => read(state.next);
  state.again = () => read('');
  state.button = () => [state.error && failed(state.error), state.next && h('button', { type: 'button', disabled: state.loading, onclick: state.more }, 'Show older ones')];
  state.again();
  return state;
}

const states = ['AwaitingApproval', 'Pending', 'Applying', 'Completed', 'Rejected', 'Cancelled', 'Failed', 'RolledBack', 'Superseded'];

export function page(_, redraw) {
  const filter = filters(['environment', 'state', 'find']);
  const wanted = (row) => {
    const d = live.deployments.get(row.id) || row;
    const { environment, state, find } = filter.values;
    return (!environment || d.environment === environment) && (!state || shownStateOf(d) === state)
      && (!find || [d.message, d.commit, d.author, d.id].join('\n').toLowerCase().includes(find.toLowerCase()));
  };
  const list = pager('DeploymentService', 'ListDeployments', {}, 'deployments', redraw, wanted);
  const heard = ({ detail }) => {
    const d = detail.deployment;
    if (d && detail.event && list.read && !list.rows.some((row) => row.id === d.id)) list.rows.unshift(d);
  };
  addEventListener('deployment', heard);
  const set = (name) => (value) => {
    filter.set(name, value);
    if (list.next && list.rows.filter(wanted).length < 20) list.more();
    redraw();
  };
  return {
    title: 'Deployments',
    close: () => removeEventListener('deployment', heard),
    draw() {
      const rows = list.rows.filter(wanted);
      const some = Object.values(filter.values).some(Boolean);
      return [
        h('div.heading', { 'data-key': 'heading' }, h('h1', 'Deployments')),
        h('div.choices', { 'data-key': 'filters' }, choice('Environment', [...live.environments.keys()].sort(productionFirst), filter.values.environment, set('environment')),
          choice('State', states.map((value) => ({ value, label: inWords(value) })), filter.values.state, set('state')), search('Find a title, commit or author', filter.values.find, set('find'))),
        list.read ? deploymentTable(rows, some ? 'None fits.' : 'There is none yet: a commit that changes an environment creates one.', true) : h('p.soft', 'Reading …'),
        list.button(),
      ];
    },
  };
}
