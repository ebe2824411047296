// Calls of the admin services. A read is sent once. A change is repeated with the same request id until its outcome is
// known, so that it is never executed twice when the connection is lost or the leader fails.

import { outside } from './address.js';

export class Refused extends Error {
  constructor(status, body) {
    super(body?.message || `The node answered with HTTP status ${status}.`);
    this.status = status;
    this.info = (body?.details || []).find((d) => String(d['@type']).endsWith('ErrorInfo')) || {};
    this.violations = (body?.details || []).flatMap((d) => d.fieldViolations || []);
  }

  // nothingChanged is true if this attempt certainly changed nothing.
  get nothingChanged() { return this.info.metadata?.outcome === 'not_executed'; }

  // decided is true if every attempt with this request id gets the same refusal.
  get decided() { return this.info.metadata?.decided === 'true'; }
}

// answered returns the body of a response, or throws Refused. After a 401 the page checks whether the session has ended.
export async function answered(response) {
  const body = await response.json().catch(() => null);
  if (response.status === 401) dispatchEvent(new Event('refused'));
  if (!response.ok) throw new Refused(response.status, body && { ...body, message: body.message || body.detail || body.title });
  return body;
}

// These methods read the state of this node, so that they also work without a leader. It contains each change as soon
// as the change is answered.
const reads = /^(List|Get|Plan)/;

export async function call(service, method, request = {}, options = {}) {
  const body = reads.test(method) ? { consistency: 'CONSISTENCY_STALE', ...request } : request;
  return answered(await fetch(outside(`/ui/api/${service}/${method}`), {
    method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body), signal: options.signal,
  }));
}

export async function get(url, options = {}) {
  return answered(await fetch(outside(url), { headers: { Accept: 'application/json' }, ...options }));
}

// Status codes after which the same request may succeed later, for example because there was no leader or the node was
// stopping.
const passing = new Set([0, 429, 500, 502, 503, 504]);
const patience = 60000; // milliseconds

// change sends a change and returns the response. It calls waiting while the outcome is not known yet.
export async function change(service, method, request, waiting = () => {}) {
  const asked = { ...request, requestId: requestId() };
  const until = Date.now() + patience;
  let open = false; // an earlier attempt may have been executed
  for (let pause = 300; ; pause = Math.min(pause * 1.6, 3000)) {
    let failure;
    try {
      return await call(service, method, asked);
    } catch (error) {
      failure = error instanceof Refused ? error : Object.assign(new Refused(0, { message: 'This node does not answer.' }), { cause: error });
    }
    const final = !passing.has(failure.status);
    if (final && (failure.decided || !open)) throw failure;
    open ||= !failure.nothingChanged;
    if (Date.now() > until) {
      failure.unknown = open;
      throw failure;
    }
    waiting(failure);
    await new Promise((done) => setTimeout(done, pause));
  }
}

// requestId returns a UUID of version 7. It contains the time of the request, which the cluster needs to recognise
// repetitions.
function requestId() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  let time = Date.now();
  for (let i = 5; i >= 0; i--) {
    bytes[i] = time % 256;
    time = Math.floor(time / 256);
  }
  bytes[6] = (bytes[6] & 0x0f) | 0x70;
  bytes[8] = (bytes[8] & 0x3f) | 0x80;
  const hex = [...bytes].map((b) => b.toString(16).padStart(2, '0')).join('');
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
}
