// The frame of the console: it finds the page for an address, and draws the header and the notices around each page.

import { h, show } from './dom.js';
import { get } from './api.js';
import { here, inside, outside } from './address.js';
import { begin, changed, end, live, onChange, stands } from './live.js';
import { ago } from './text.js';
import { jump } from './jump.js';
import { tellNews } from './news.js';
import { failed } from './parts.js';
import * as audit from './views/audit.js';
import * as capture from './views/capture.js';
import * as cluster from './views/cluster.js';
import * as commit from './views/commit.js';
import * as compare from './views/compare.js';
import * as deployment from './views/deployment.js';
import * as deployments from './views/deployments.js';
import * as environment from './views/environment.js';
import * as layer from './views/layer.js';
import * as layers from './views/layers.js';
import * as login from './views/login.js';
import * as missing from './views/missing.js';
import * as overview from './views/overview.js';

// Each page is a module whose page(parameters, redraw, go) returns { title, draw(), close?() }. All are loaded at the start,
// so that a click needs no file while the connection is lost.
const pages = [
  [/^\/ui\/$/, overview],
  [/^\/ui\/deployments$/, deployments],
  [/^\/ui\/deployments\/([^/]+)$/, deployment],
  [/^\/ui\/captures\/([^/]+)$/, capture],
  [/^\/ui\/commits\/([^/]+)$/, commit],
  [/^\/ui\/environments\/([^/]+)$/, environment],
  [/^\/ui\/environments\/([^/]+)\/compare$/, compare],
  [/^\/ui\/layers$/, layers],
  [/^\/ui\/layers\/([^/]+)\/([^/]+)$/, layer],
  [/^\/ui\/cluster$/, cluster],
  [/^\/ui\/audit$/, audit],
  [/^\/ui\/login$/, login],
];

const links = [['/ui/', 'Overview'], ['/ui/deployments', 'Deployments'], ['/ui/layers', 'Layers'], ['/ui/cluster', 'Cluster'], ['/ui/audit', 'Audit']];

const app = document.getElementById('app');
let current = null;

function open() {
  const path = here() === '/ui' ? '/ui/' : here();
  const [pattern, view] = pages.find(([p]) => p.test(path)) || [/.*/, missing];
  if (live.session?.signIn && view !== login) {
    go(`/ui/login?next=${encodeURIComponent(here() + location.search)}`, true);
    return;
  }
  if (known()) begin();
  current?.close?.();
  current = pageOf(view, path.match(pattern).slice(1));
  draw();
}

// pageOf opens a page. An address whose escapes cannot be decoded leads nowhere.
function pageOf(view, parameters) {
  try {
    return view.page(parameters.map(decodeURIComponent), changed, go);
  } catch (error) {
    if (error instanceof URIError) return missing.page();
    throw error;
  }
}

// known reports whether the person may see anything.
const known = () => !live.session?.signIn && Object.keys(live.session?.roles || {}).length > 0;

function stranger() {
  if (live.session.reader) return h('div.empty', h('p', `You are signed in as ${live.session.name}, and may read private layers.`), h('a.button.primary', { href: '/ogc' }, 'Look at the layers'));
  return h('div.empty', h('p', `You are signed in as ${live.session.name}, and have no role here.`), h('p.soft', 'An administrator can give you one.'));
}

function draw() {
  if (!current) return;
  const content = known() || live.session?.signIn ? guarded(() => current.draw()) : stranger();
  const waiting = live.ready && known() ? guarded(overview.waitingDecisions) : 0;
  document.title = (waiting > 0 ? `(${waiting}) ` : '') + [guarded(() => current.title), 'Honua'].filter((part) => typeof part === 'string' && part).join(' · ');
  show(app, bar(), h('main.page', { id: 'main', tabindex: '-1' }, content), staleness());
  guarded(() => tellNews(go, overview));
  if (live.ready && !performance.getEntriesByName('first-view').length) performance.mark('first-view');
}

// guarded catches an error in one page, so that the rest of the console still works.
function guarded(what) {
  try {
    return what();
  } catch (error) {
    console.error(error);
    return failed(error);
  }
}

function bar() {
  if (live.session?.signIn) return null;
  return h('header.bar', { 'data-key': 'bar' },
    h('a.brand', { href: '/ui/', 'aria-label': 'Honua: overview' }, h('img', { src: '/ui/static/icon.svg', alt: '', width: 24, height: 24 }), 'Honua'),
    h('nav', { 'aria-label': 'Pages' }, links.map(([href, name]) => h('a', { href, 'aria-current': isOpen(href) && 'page', 'data-name': name }, name))),
    h('button.quiet.jump', { type: 'button', title: 'Jump to a page, environment, layer or deployment: press /', onclick: () => jump(go) }, 'Jump to …', h('kbd', '/')),
    person());
}

const isOpen = (href) => (href === '/ui/' ? here() === '/ui/' : here().startsWith(href));

// person shows who is signed in. If nobody has to sign in, people can enter a name themselves.
function person() {
  const s = live.session;
  if (s.named) return h('div.person', h('span', s.name), h('button.quiet', { type: 'button', onclick: signOut }, 'Sign out'));
  const given = localStorage.getItem('actor') || '';
  return h('div.person', h('label', h('span', 'Acting as '), h('input', {
    placeholder: 'anonymous', size: 12, maxlength: 64, autocomplete: 'off', spellcheck: 'false', 'data-key': 'actor', 'data-given': given,
    onfocus: (event) => { event.target.value ||= given; }, onchange: (event) => localStorage.setItem('actor', event.target.value.trim()), value: given,
  })));
}

async function signOut() {
  await fetch(outside('/ui/api/session'), { method: 'DELETE' });
  end();
  live.session = await get('/ui/api/session');
  go('/ui/login');
}

// A session can end while its page is open: the token expires or is revoked, or somebody signs out in another tab.
let looking = false;
addEventListener('refused', async () => {
  if (looking || here() === '/ui/login') return;
  looking = true;
  const session = await get('/ui/api/session').catch(() => null);
  looking = false;
  if (session?.signIn) {
    end();
    live.session = session;
    open();
  } else if (session && session.name !== live.session?.name) {
    location.reload();
  }
});

// staleness returns a notice if the connection is lost, with the age of the data, or if the cluster has no leader.
function staleness() {
  if (!known() || !live.ready) return null;
  if (!live.connected) return h('p.stale.tone-warn', { role: 'alert', 'data-key': 'stale' }, `No connection to this node. What you see is from ${ago(live.heard)}; buttons are off until it answers.`);
  if (!stands()) return h('p.stale.tone-warn', { role: 'alert', 'data-key': 'stale' }, 'The cluster has no leader at the moment. Layers are served as before; nothing can be decided until a majority of the nodes is connected.');
  return null;
}

export function go(address, instead) {
  history[instead ? 'replaceState' : 'pushState'](null, '', outside(address));
  open();
  scrollTo(0, 0);
  document.getElementById('main')?.focus({ preventScroll: true });
}

document.addEventListener('click', (event) => {
  const link = event.target.closest?.('a[href]');
  if (!link || !inside(link.getAttribute('href')).startsWith('/ui/') || event.defaultPrevented || event.button || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey || link.target || link.hasAttribute('data-plain')) return;
  event.preventDefault();
  go(inside(link.getAttribute('href')));
});
document.addEventListener('keydown', (event) => {
  if (event.key !== '/' || event.ctrlKey || event.metaKey || event.altKey || !known() || event.target.closest?.('input, textarea, select, dialog, [contenteditable]')) return;
  event.preventDefault();
  jump(go);
});
addEventListener('popstate', open);
onChange(draw);
setInterval(changed, 20000); // times such as "3 minutes ago"

while (!live.session) {
  live.session = await get('/ui/api/session').catch((error) => (error.status < 500 ? { signIn: true, error: error.message } : null));
  if (live.session) break;
  show(app, h('main.page', { id: 'main' }, h('p.notice.tone-warn', { role: 'status' }, 'This node does not answer. The page asks it again …')));
  await new Promise((done) => setTimeout(done, 2000));
}
open();
