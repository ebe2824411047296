// Writes values as text.

// word turns the name of an enum constant into the word that the command line uses: DEPLOYMENT_STATE_ROLLED_BACK, with
// the prefix DEPLOYMENT_STATE, is RolledBack.
export function word(value, prefix) {
  if (!value) return '';
  return value.replace(prefix + '_', '').toLowerCase().replace(/(^|_)([a-z])/g, (_, __, letter) => letter.toUpperCase());
}

export const stateOf = (d) => word(d?.state, 'DEPLOYMENT_STATE');
// shownStateOf tells a person's decision from a failure. The API has the state Failed for both.
export const shownStateOf = (d) => stateOf(d) === 'Failed' && { rejected: 'Rejected', cancelled: 'Cancelled' }[d.reasonCode] || stateOf(d);
export const phaseOf = (d) => word(d?.phase, 'DEPLOYMENT_PHASE');
export const healthOf = (x) => word(x?.health, 'HEALTH') || 'Unknown';
export const riskOf = (value) => word(value, 'RISK_LEVEL');

// plain has the words that people read for a state. The command line and JSON spell it as word returns it.
const plain = {
  AwaitingApproval: 'Awaiting approval', RolledBack: 'Rolled back', OutOfSync: 'Out of sync',
};
export const inWords = (state) => plain[state] || state;

// by names who did something. The cluster itself has a name of its own on record.
export const by = (name) => (name === 'GitWatcher' ? 'the cluster' : name);

export const short = (commit) => (commit || '').slice(0, 7);

export const count = (n, one, many = one + 's') => `${number(n)} ${Number(n) === 1 ? one : many}`;
const numbers = new Intl.NumberFormat('en');
export const number = (n) => numbers.format(Number(n || 0));

// units has each unit's name, its seconds, and the count from which the next one is used.
const units = [['minute', 60, 60], ['hour', 3600, 24], ['day', 86400, Infinity]];

// ago says how long something is past or ahead, rounded to the nearest whole unit.
export function ago(time) {
  if (!time) return '';
  const seconds = (Date.now() - new Date(time)) / 1000;
  if (Math.abs(seconds) < 60) return seconds >= 0 ? 'just now' : 'in less than a minute';
  for (const [unit, size, limit] of units) {
    const n = Math.round(Math.abs(seconds) / size);
    if (n < limit) return seconds > 0 ? `${count(n, unit)} ago` : `in ${count(n, unit)}`;
  }
  return '';
}

// formatted writes a time with a formatter that is kept, because it takes much longer to make one than to use it.
const formatters = new Map();
function formatted(t, options) {
  const key = JSON.stringify(options);
  if (!formatters.has(key)) formatters.set(key, new Intl.DateTimeFormat(undefined, options));
  return formatters.get(key).format(t);
}

const clock = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' };
const dayOf = (t) => formatted(t, { month: 'short', day: 'numeric', ...(t.getFullYear() === new Date().getFullYear() ? {} : { year: 'numeric' }) });

// moment writes a time in the browser's time zone, without the current year.
export function moment(time, options = {}) {
  if (!time) return '';
  const t = new Date(time);
  return `${dayOf(t)}, ${formatted(t, { ...clock, ...options })}`;
}

// span writes the time from one moment to another, or "since" the first.
export function span(from, to) {
  if (!to) return `since ${moment(from)}`;
  const [a, b] = [new Date(from), new Date(to)];
  return `${moment(a)} – ${a.toDateString() === b.toDateString() ? formatted(b, clock) : moment(b)}`;
}

export function duration(from, to) {
  const ms = new Date(to) - new Date(from);
  if (!(ms >= 0)) return '';
  if (ms < 1000) return `${ms} ms`;
  if (ms < 120000) return `${(ms / 1000).toFixed(1)} s`;
  return count(Math.round(ms / 60000), 'minute');
}

// durationText writes a duration of a policy, HH:MM:SS, in words.
export function durationText(text) {
  const names = ['hour', 'minute', 'second'];
  return text.split(':').flatMap((part, i) => (Number(part) ? count(Number(part), names[i]) : [])).join(' ');
}
