import { h } from '../dom.js';
import { live } from '../live.js';
import { badge, facts, section, table, when } from '../parts.js';
import { number } from '../text.js';
import { attentionEntries, describe } from './attention.js';
import { served, stateOfNode } from './overview.js';

export const page = () => ({
  title: 'Cluster',
  draw() {
    const s = live.status;
    if (!s) return [h('h1', 'Cluster'), h('p.soft', 'Reading …')];
    const notices = attentionEntries().filter((entry) => entry.nodes || !entry.environments);
    return [
      h('div.top', { 'data-key': 'top' }, h('h1', 'Cluster'),
        facts([['Leader', s.leaderId || 'none'], ['Term', number(s.term)], ['Majority', `${s.quorum} of ${(s.servers || []).filter((n) => n.voter).length} voters`], ['Format', s.format], ['Answered by', s.nodeId], ['Cluster id', h('code', s.clusterId)]])),
      notices.length > 0 && h('div.notices', { 'data-key': 'notices' }, notices.map((entry) => h('p.notice', { class: entry.informational ? 'tone-busy' : 'tone-warn' }, describe(entry)))),
      section('Nodes', table(['Node', 'State', 'Role', 'Applied index', 'Serves', 'Version', 'Started', 'Addresses'], (s.servers || []).map((n) => [
        h('strong', n.id), badge(stateOfNode(n)), n.leader ? 'leader' : n.voter ? 'follower' : 'without a vote',
        number(n.appliedIndex), served(n.id).replace(/^serves /, ''), n.version || '', n.startedMs && when(new Date(Number(n.startedMs)).toISOString()), h('small', [n.httpAddress, n.grpcAddress].filter(Boolean).join(', ')),
      ]), 'No node is known.')),
    ];
  },
});
