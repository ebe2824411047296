import { h } from '../dom.js';
import { live } from '../live.js';
import { badge, facts, section, stamp, table, when } from '../parts.js';
import { duration, number } from '../text.js';
import { attentionEntries, describe } from './attention.js';
import { linkDiagram } from './links.js';
import { served, stateOfNode } from './overview.js';

export const page = () => ({
  title: 'Cluster',
  draw() {
    const s = live.status;
    if (!s) return [h('h1', 'Cluster'), h('p.soft', 'Reading …')];
    const notices = attentionEntries().filter((entry) => entry.nodes || !entry.environments);
    return [
      h('div.top', { 'data-key': 'top' }, h('h1', 'Cluster'),
        facts([['Leader', live.connected ? s.leaderId || 'none' : 'unknown'], ['Term', number(s.term)], ['Voters', voters(s)], ['Failure tolerance', live.connected ? String(s.failureTolerance ?? '–') : '–'], ['Format', s.format], ['Answered by', s.nodeId], ['Cluster id', h('code', s.clusterId)]])),
      notices.length > 0 && h('div.notices', { 'data-key': 'notices' }, notices.map((entry) => h('p.notice', { class: entry.informational ? 'tone-busy' : 'tone-warn' }, describe(entry)))),
      s.failingLinks && section('Failing links', linkDiagram(s.servers, s.failingLinks)),
      section('Nodes', table(['Node', 'State', 'Role', 'Applied index', 'Serves', 'Version', 'Started', 'Addresses'], (s.servers || []).map((n) => [
        h('strong', n.id), badge(stateOfNode(n)), roleOf(n),
        n.stateHash ? number(n.appliedIndex) : '–', served(n.id).replace(/^serves /, ''), n.version || '–', n.startedMs ? when(new Date(Number(n.startedMs)).toISOString()) : '–', h('small', [n.httpAddress, n.grpcAddress].filter(Boolean).join(', ')),
      ]), 'No node is known.')),
      leaderChanges(s),
    ];
  },
});

function voters(status) {
  if (!live.connected) return '–';
  const all = (status.servers || []).filter((n) => n.voter);
  return `${all.filter((n) => n.startedMs).length} of ${all.length} reachable, ${status.quorum} needed`;
}

// roleOf returns a node's role in Raft, with the same names as the CLI.
function roleOf(node) {
  if (!live.connected) return 'unknown';
  if (node.leader) return badge('leader', 'good');
  if (!node.stateHash) return '–';
  return node.voter ? 'follower' : 'learner';
}

function leaderChanges(status) {
  const rows = (status.leaderChanges || []).map((change) => [
    stamp(change.time), number(change.term), change.oldLeaderId, change.newLeaderId,
    change.leaderless ? duration(0, Math.round(parseFloat(change.leaderless) * 1000)) : '–', // protojson writes a duration as "0.035s"
    h('span', h('code', change.cause), ': ', change.description),
  ]);
  return section('Changes of leader',
    table(['Time', 'Term', 'From', 'To', 'Leaderless', 'Cause'], rows, 'None so far.'));
}
