// The data about the cluster that the pages show, kept up to date by the stream of events.

import { outside } from './address.js';
import { connect } from './stream.js';

const nothing = () => ({ environments: new Map(), deployments: new Map(), status: null });

export const live = {
  ...nothing(),
  session: null,
  connected: false,
  heard: 0, // time of the last event, milliseconds
  ready: false, // all current data have arrived
};

const listeners = new Set();
let pending = false;

// changed schedules one redrawing of the page, even if it is called several times before that.
export function changed() {
  if (pending) return;
  pending = true;
  requestAnimationFrame(() => {
    pending = false;
    for (const listener of listeners) listener();
  });
}

export function onChange(listener) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

// coming collects the current data after a new connection. The page shows them only when they are complete, so that nothing
// jumps; until then it shows the earlier data.
let coming = nothing();

const patience = 1500; // milliseconds for which a connection may be lost before the page says so
let losing;

function hear({ name, data: text, refused }) {
  const data = text && JSON.parse(text);
  if (name !== 'lost' && name !== 'begin') live.heard = Date.now();
  const to = coming || live;
  switch (name) {
    case 'begin': coming = nothing(); return;
    case 'open':
      clearTimeout(losing);
      losing = undefined;
      live.connected = true;
      break;
    case 'lost':
      losing ??= setTimeout(() => { live.connected = false; changed(); }, patience);
      if (refused) refuse();
      return;
    case 'environment': to.environments.set(data.name, data); break;
    case 'deployment':
      if (data.deployment) to.deployments.set(data.deployment.id, data.deployment);
      if (!data.transfer) dispatchEvent(new CustomEvent('deployment', { detail: data }));
      break;
    case 'status': data.servers?.sort((a, b) => a.id.localeCompare(b.id)); to.status = data; break;
    case 'ready':
      Object.assign(live, coming, { ready: true });
      coming = null;
      break;
    case 'signedout': refuse(); return;
  }
  if (!coming) changed();
}

// refuse lets the page check whether the person is still signed in.
const refuse = () => dispatchEvent(new Event('refused'));

let stop;
let tell = () => {};

export function begin() {
  if (stop) return;
  if (typeof SharedWorker === 'undefined') {
    stop = connect(hear);
    return;
  }
  // The name contains the version, so that tabs with an earlier version keep their own worker.
  const worker = new SharedWorker(outside('/ui/static/stream.js'), { type: 'module', name: `honua ${live.session.version}` });
  worker.port.onmessage = ({ data }) => data.forEach(hear);
  worker.port.start();
  tell = (word) => worker.port.postMessage(word);
  stop = () => tell('leave');
}

addEventListener('pagehide', () => stop?.());
addEventListener('pageshow', (event) => { if (event.persisted) location.reload(); });

// end deletes all data, here and in the browser's other tabs, because the person has signed out or another one has
// signed in.
export function end() {
  tell('signedout');
  stop?.();
  stop = undefined;
  coming = nothing();
  Object.assign(live, nothing(), { ready: false, connected: false });
}

// may reports whether the person has at least a role in an environment, or in all environments if none is given.
const roles = ['none', 'viewer', 'deployer', 'approver', 'admin'];
export function may(role, environment) {
  const held = live.session?.roles || {};
  return roles.indexOf(role) <= Math.max(roles.indexOf(held['*'] || 'none'), roles.indexOf(held[environment] || 'none'));
}

// stands reports whether changes are possible now: the connection works and the cluster has a leader.
export function stands() {
  return live.connected && (!live.status || Boolean(live.status.leaderId && live.status.hasQuorum));
}
