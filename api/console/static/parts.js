// Elements that several pages use.

import { h } from './dom.js';
import { Refused, change as send } from './api.js';
import { badge, riskBadge } from './badges.js';
import { ask } from './dialog.js';
import { live, may, stands } from './live.js';
import { ago, healthOf, moment, number, short, shownStateOf, stateOf, word } from './text.js';

export { ask, badge, riskBadge };

export const stateBadge = (d) => badge(shownStateOf(d));
export const healthBadge = (x) => badge(live.connected ? healthOf(x) : 'Unknown');

export const when = (time) => time && h('time.when', { datetime: time, title: `${moment(time)}\n${new Date(time).toISOString()}` }, ago(time));

// stamp shows a time with its seconds, for records.
export const stamp = (time) => time && h('time', { datetime: time, title: `${ago(time)}\n${new Date(time).toISOString()}` }, moment(time, { second: '2-digit' }));

// commit shows a commit, with a link to its page on the Git host if that is known.
export function commit(id) {
  if (!id) return null;
  const page = live.session?.commitPage;
  const text = h('code.commit', { title: id }, short(id));
  return page ? h('a.commit-link', { href: page.replace('{commit}', id), rel: 'noreferrer', target: '_blank' }, text) : text;
}

export const deploymentLink = (d) => h('a', { href: `/ui/deployments/${encodeURIComponent(d.id)}` }, title(d));

// brought has the newest commit that changes something for a deployment, by the deployment's id, where the plan is known. The
// commit of the deployment itself is the newest of the branch, and may concern other environments only.
const brought = new Map();
export function learn(answer) {
  if (answer.commits?.length) brought.set(answer.deployment.id, answer.commits[0]);
  return answer;
}
export const newest = (d) => brought.get(d.id) || d;

export const title = (d) => (newest(d).message || '').split('\n')[0] || d.id;

// place finds the node, the file and the position with which a message of the checks begins.
const place = /^(?:([\w-]+): )?((?:[\w.@-]+\/)*[\w.@-]+\.(?:json|ya?ml|geojson)(?::\d+){0,2}): (?:((?:[\w-]+(?:\[\d+\])?\.)*[\w-]+(?:\[\d+\])?): )?(.+)$/s;

// cause shows a message with its cause first, and the place in the files after it.
export function cause(text) {
  const [, node, file, field, what] = (text || '').match(place) || [];
  return file ? [about(field, what), ' ', h('small.place', [field, file, node && `on ${node}`].filter(Boolean).join(', '))] : text;
}

// causeText is the same as text.
export function causeText(text) {
  const [, , file, field, what] = (text || '').match(place) || [];
  return file ? `${about(field, what)} (${file})` : text;
}

// about says what is wrong with a field: "title is required".
const about = (field, what) => (field && /^(is|must) /.test(what) ? `${field.split('.').at(-1)} ${what}` : plainly(what));

// plainly says what is wrong with a data source, without the words around it.
export function plainly(text) {
  const [, source, file, why] = text.match(/^data source "([^"]+)": data source unavailable: (?:file "([^"]+)": )?(.*)$/s) || [];
  return source ? `${file || source} cannot be read: ${why.replace(/unexpected end of JSON input/, 'the file ends too early').replace(/^not a GeoJSON FeatureCollection: (line \d+, column \d+): (.*)$/s, '$2 ($1)')}` : text;
}

// section is a part of a page with a heading.
export function section(heading, ...content) {
  return h('section.section', { 'data-key': heading }, h('h2', heading), ...content);
}

// facts shows a list of names and values. Entries without a value are left out.
export function facts(pairs) {
  return h('dl.facts', pairs.filter(([, value]) => value).map(([name, value]) => h('div', h('dt', name), h('dd', value))));
}

// table shows rows, which are lists of cells. kind is a CSS class of the table, right the indexes of the columns with
// numbers.
export function table(columns, rows, empty, { kind = '', right = [] } = {}) {
  if (!rows.length) return h('p.empty', empty);
  const side = (i) => right.includes(i) && 'right';
  return h('div.scroll', h('table', { class: kind },
    h('thead', h('tr', columns.map((name, i) => h('th', { scope: 'col', class: side(i) }, name)))),
    h('tbody', rows.map((cells) => h('tr', cells.map((cell, i) => h('td', { 'data-label': columns[i], class: side(i) }, cell)))))));
}

// merge joins texts that say the same about several names: "node1, node2: no such file". known reports whether a word is such a
// name, and list writes the names.
function merge(texts, known, list) {
  const same = new Map();
  for (const text of texts) {
    const [, name, rest] = text.match(/^([\w.-]+): (.*)$/s) || [];
    const what = known(name) ? rest : text;
    same.set(what, [...(same.get(what) || []), ...(known(name) ? [name] : [])]);
  }
  return [...same].map(([what, names]) => (names.length ? `${list(names)}: ${what}` : what));
}

export const perNode = (texts) => merge(texts, (name) => live.status?.servers?.some((s) => s.id === name), (names) => names.join(', '));

// some lists names with commas, and only counts the last ones of a long list.
export function some(names, show = (name) => name) {
  const shown = names.length > 6 ? 5 : names.length;
  return [...names.slice(0, shown).flatMap((name, i) => [i ? ', ' : '', show(name)]), names.length > shown ? ` and ${number(names.length - shown)} more` : ''];
}

// say shows a message for a while.
export function say(text, tone = 'good') {
  const message = h('p.message', { class: `tone-${tone}` }, text, h('button.quiet', { type: 'button', 'aria-label': 'Dismiss', onclick: () => message.remove() }, '×'));
  document.getElementById('messages').append(message);
  setTimeout(() => message.remove(), tone === 'bad' ? 30000 : 8000);
  return message;
}

// explain describes the error of a change in such a way that people can decide what to do.
function explain(error) {
  if (error.unknown) return `It is not known whether this was done: ${error.message} Look at the page before you do it again.`;
  if (error instanceof Refused) return error.message;
  return String(error.message || error);
}

// action returns a button for a change. Without the role there is no button; without a leader it is disabled and says
// why. With reason, the person must first enter a text. fields returns what else is asked for. request returns the body
// of the request. confirmed is a confirmation of the caller's own, which resolves to whether to go on.
export function action({ label, name, role, environment, service, method, request, done, reason, kind = '', confirm, fields = () => [], title: heading = label, submit, opened, evidence, confirmed }) {
  if (role && !may(role, environment)) return null;
  const able = stands();
  const begin = async (event) => {
    if (event.detail > 1) return; // ignore the second click of a double click: another button may be there by now
    const button = event.currentTarget;
    if (confirmed && !await confirmed()) return;
    const asked = [...fields(), ...(reason || confirm ? nameField() : [])];
    const answers = reason || confirm || asked.length ? await ask({ label: heading, submit, reason, confirm, evidence, fields: asked, opened }) : {};
    if (!answers) return;
    if (answers.actor) localStorage.setItem('actor', answers.actor.trim());
    await perform({ button, label: heading, service, method, request: request(answers), done });
  };
  return h(`button${kind && '.' + kind}`, {
    type: 'button', 'data-key': label, 'aria-label': name, disabled: !able, onclick: begin,
    title: able ? undefined : 'The cluster has no leader, or this page has lost its connection.',
  }, label);
}

async function perform({ button, label, service, method, request, done }) {
  if (button.busy) return;
  button.busy = true;
  button.setAttribute('aria-busy', 'true');
  let notice;
  try {
    const answer = await send(service, method, signed(method, request), () => {
      notice ??= say('The node did not answer; asking again what came of it …', 'wait');
    });
    say(typeof done === 'function' ? done(answer) : done || `${label}: done.`);
    for (const warning of answer.warnings || []) say(warning, 'bad');
  } catch (error) {
    say(`${label}: ${explain(error)}`, 'bad');
  } finally {
    notice?.remove();
    button.busy = false;
    button.removeAttribute('aria-busy');
  }
}

// nameField asks for the name of the person at the first decision, where nobody has to sign in.
const nameField = () => (live.session?.named || localStorage.getItem('actor') ? [] : [{ name: 'actor', label: 'Your name', hint: 'For the audit; without it you are anonymous.' }]);

// signed adds the name of the person to a request, if nobody has to sign in.
const signed = (method, request) => (live.session?.named ? request : { ...request, ...actor(method) });

// change decides about a deployment without a button of its own. It fails with a text for people.
export const change = (method, request) => send('DeploymentService', method, signed(method, request)).catch((error) => { throw new Error(explain(error)); });

// actor names the person where nobody has to sign in; the audit shows the name.
function actor(method) {
  const name = localStorage.getItem('actor') || '';
  if (!name) return {};
  return /^(Approve|Reject|Republish)/.test(method) ? { approver: name } : { actor: name };
}

// paused says who paused an environment, why and until when.
export const paused = ({ pause }) => [`Paused by ${pause.actor}: ${pause.reason}`, pause.until && ['. The pause expires ', when(pause.until), '.'], (pause.others || []).map((other) => [h('br'), paused({ pause: other })])];

// productionFirst orders the names of environments. Most questions are about production.
const alphabet = new Intl.Collator();
export const productionFirst = (a, b) => /^prod/i.test(b) - /^prod/i.test(a) || alphabet.compare(a, b);

// inClock writes the times in a text as people read them.
const inClock = (text) => text.replace(/\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)/g, (time) => moment(time));

// waits describes what a deployment waits for.
export function waits(d) {
  switch (stateOf(d)) {
    case 'AwaitingApproval': {
      const given = (d.approvals || []).length;
      const needed = d.requiredApprovers || 1;
      return `waits for approval: ${given} of ${needed} given`;
    }
    case 'Pending': return !d.waitingFor ? 'is about to start' : d.waitingCode === 'paused' && !d.waitingFor.includes('; also: ') ? 'waits until the environment is resumed' : `${d.waitingFor.startsWith('waits for ') ? '' : 'waits: '}${inClock(d.waitingFor)}`;
    case 'Applying': return `is being applied: ${word(d.phase, 'DEPLOYMENT_PHASE').toLowerCase()}`;
    case 'Failed': return `failed: ${causeText(d.errorMessage) || d.reasonCode || ''}`;
    default: return '';
  }
}

// failed shows why the data of a page cannot be loaded.
export function failed(error) {
  return h('div.notice.tone-bad', h('p', error.message), error.status === 404 && h('p', h('a', { href: '/ui/' }, 'To the overview')));
}

// again repeats a read after a while, unless the node has answered that it cannot succeed.
export function again(error, read) {
  if (!(error.status < 500)) setTimeout(read, 3000);
}

// loaded keeps the data that a page has loaded. show() calls it at each update, and it loads them again only when the
// key changes.
export function loaded() {
  let key;
  let state = {};
  return (wanted, read, redraw) => {
    if (wanted !== key) {
      key = wanted;
      const mine = { value: state.value, error: state.error, loading: true };
      state = mine;
      const failed = (error) => {
        Object.assign(mine, { error });
        again(error, () => { if (state === mine) key = undefined; redraw(); });
      };
      read().then((value) => Object.assign(mine, { value, error: null }), failed).finally(() => { mine.loading = false; redraw(); });
    }
    return state;
  };
}

// filters keeps what a page shows in its address, so that people can reload it and send it to others.
export function filters(names) {
  const query = new URLSearchParams(location.search);
  const values = Object.fromEntries(names.map((name) => [name, query.get(name) || '']));
  return {
    values,
    set(name, value) {
      values[name] = value.trim();
      const next = new URLSearchParams(Object.entries(values).filter(([, one]) => one));
      history.replaceState(null, '', location.pathname + (next.size ? `?${next}` : ''));
    },
  };
}

// choice is a list from which a filter takes its value.
export const choice = (label, options, value, choose) => h('label', `${label} `, h('select', { 'data-key': label, onchange: (event) => choose(event.target.value) },
  h('option', { value: '' }, 'all'), options.map((o) => h('option', { value: o.value ?? o, selected: (o.value ?? o) === value }, o.label ?? o))));

// search is a field whose text filters a page.
export const search = (label, value, find) => h('input', { type: 'search', 'data-key': label, placeholder: label, 'aria-label': label, value, oninput: (event) => find(event.target.value) });
