// @ts-check
// A diagram of the links that fail between nodes.

import { h } from '../dom.js';

/** @typedef {{fromId: string, toId: string, port: string}} Link */
/** @typedef {{id: string, voter?: boolean, leader?: boolean}} Server */
/** @typedef {{x: number, y: number}} Point */

const radius = 90;

/**
 * Draws the voters, and any replica with a failing link, on a circle. Each failing direction gets an arrow.
 * @param {Server[]} servers
 * @param {Link[]} links
 */
export function linkDiagram(servers, links) {
  const shown = servers.filter((s) => s.voter || links.some((link) => link.fromId === s.id || link.toId === s.id));
  const nodes = shown.map((server, i) => {
    const angle = 2 * Math.PI * i / shown.length;
    return { ...server, x: 1.5 * radius * Math.sin(angle), y: -radius * Math.cos(angle) };
  });
  const arrows = nodes.flatMap((from) => nodes.map((to) => {
    const ports = links.filter((link) => link.fromId === from.id && link.toId === to.id).map(portName);
    return ports.length > 0 && arrow(from, to, ports.join(', '));
  }));
  const description = links.map((link) => `${link.fromId} cannot reach the ${portName(link)} port of ${link.toId}.`).join(' ');
  return h('svg', { class: 'failing-links', viewBox: '-220 -125 440 250', role: 'img', 'aria-label': description },
    arrows,
    nodes.map((node) => [
      h('circle', { cx: String(node.x), cy: String(node.y), r: 9, class: node.leader && 'leader' }),
      h('text', { x: String(node.x), y: node.y + (node.y < 0 ? -17 : 27) }, node.leader ? `${node.id} (leader)` : node.id),
    ]));
}

/** @param {Link} link */
const portName = (link) => (link.port === 'raft' ? 'Raft' : 'gRPC');

/**
 * Draws a labelled arrow beside the line between two nodes, so that the opposite direction has room too.
 * @param {Point} from
 * @param {Point} to
 * @param {string} label
 */
function arrow(from, to, label) {
  const length = Math.hypot(to.x - from.x, to.y - from.y);
  const degrees = Math.atan2(to.y - from.y, to.x - from.x) * 180 / Math.PI;
  const transform = `translate(${from.x} ${from.y}) rotate(${degrees})`;
  const upright = Math.abs(degrees) > 90 ? 180 : 0;
  const tip = length - 20;
  return [
    h('path', { transform, d: `M 20 -5 H ${tip}`, 'stroke-dasharray': '5 4' }),
    h('path', { transform, d: `M ${tip - 8} -9 l 8 4 l -8 4` }),
    h('text', { class: 'port', y: 4, transform: `${transform} translate(${length / 2} -16) rotate(${upright})` }, label),
  ];
}
