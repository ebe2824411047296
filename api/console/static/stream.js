// One stream of events for all tabs of a browser, because browsers allow only six connections to a server over HTTP/1.1
// and each stream needs one. This file runs as a shared worker. If the browser has none, live.js calls connect itself.

import { outside } from './address.js';

// A frozen or unreachable node closes no connection. It counts as lost after three missed heartbeats, in milliseconds.
const maxSilence = 15000;

// connect passes the events of the node to hear, with their data as JSON. It adds the events begin, before all current
// data are sent again, and open and lost for the connection.
export function connect(hear) {
  let source;
  let retry;
  let silence;
  const close = () => {
    clearTimeout(retry);
    clearTimeout(silence);
    source.close();
  };
  const expectMore = () => {
    clearTimeout(silence);
    silence = setTimeout(() => {
      close();
      open();
      hear({ name: 'lost' });
    }, maxSilence);
  };
  const open = () => {
    hear({ name: 'begin' });
    source = new EventSource(outside('/ui/api/watch'));
    source.onopen = () => hear({ name: 'open' });
    for (const name of ['open', 'heartbeat', 'environment', 'deployment', 'status']) {
      source.addEventListener(name, expectMore);
    }
    source.onerror = () => {
      clearTimeout(silence);
      // Browsers reconnect by themselves, but give up after a response that is not a stream, for example because the
      // session has ended.
      const refused = source.readyState === EventSource.CLOSED;
      hear({ name: 'lost', refused });
      if (refused) retry = setTimeout(open, 2000);
    };
    for (const name of ['environment', 'deployment', 'status', 'ready']) {
      source.addEventListener(name, ({ data }) => hear({ name, data }));
    }
    source.addEventListener('reload', () => {
      close();
      open();
    });
    source.addEventListener('signedout', () => {
      close();
      hear({ name: 'signedout' });
    });
  };
  open();
  return close;
}

if (typeof SharedWorkerGlobalScope !== 'undefined' && self instanceof SharedWorkerGlobalScope) {
  const ports = new Set();
  const kept = new Map(); // the newest event of each kind and object, for tabs that are opened later
  let held = []; // current data, until all have arrived: one message with all is much quicker than one for each object
  let complete = false;
  let close;
  const tell = (events, but) => { for (const port of ports) if (port !== but) port.postMessage(events); };
  const end = () => {
    close?.();
    close = undefined;
    held = []; // the next person must not get them
    kept.clear();
  };
  const hear = (event) => {
    if (event.name === 'signedout') end();
    else keep(event);
    if (event.name === 'begin') complete = false;
    if (event.name === 'ready') complete = true;
    held.push(event);
    if (event.data && !complete) return;
    tell(held);
    held = [];
  };
  const keep = (event) => {
    if (event.name === 'begin') kept.clear();
    const state = event.name === 'open' || event.name === 'lost';
    if (state) kept.delete('connection');
    kept.set(state ? 'connection' : `${event.name} ${idOf(event)}`, event);
  };
  const idOf = ({ name, data }) => {
    if (name === 'environment') return JSON.parse(data).name;
    return name === 'deployment' ? JSON.parse(data).deployment?.id : '';
  };
  self.onconnect = ({ ports: [port] }) => {
    ports.add(port);
    port.onmessage = ({ data }) => {
      if (data === 'leave') ports.delete(port);
      if (data === 'signedout') {
        end();
        tell([{ name: 'signedout' }], port);
        ports.delete(port);
      }
      if (ports.size === 0) end();
    };
    if (kept.size) port.postMessage([...kept.values()]);
    close ??= connect(hear);
  };
}
