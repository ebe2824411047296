// Tells people who asked for it of new decisions and outages while they look at another window.

import { h } from './dom.js';
import { live, may } from './live.js';
import { outside } from './address.js';
import { title } from './parts.js';
import { awaitingCaptures, capturePath } from './views/captures.js';

let known = null; // what was there before; nobody is told of that

// watched lists what people are told of, by a key that stays the same.
function watched({ broken, decisions }) {
  const found = new Map();
  for (const { list } of decisions()) {
    const mine = list.filter((d) => may('approver', d.environment));
    if (mine.length) found.set(`decision ${mine[0].commit} ${mine[0].digest}`, { text: `${title(mine[0])} waits for approval in ${mine.map((d) => d.environment).join(', ')}`, path: `/ui/deployments/${encodeURIComponent(mine[0].id)}` });
  }
  for (const c of awaitingCaptures().filter((capture) => may('approver', capture.environment))) {
    found.set(`capture ${c.environment} ${c.table}`, { text: `A capture of ${c.table} waits for approval in ${c.environment}`, path: capturePath(c.id) });
  }
  for (const e of live.environments.values()) {
    if (broken(e)) found.set(`outage ${e.name}`, { text: `${e.name} cannot serve all its data`, path: `/ui/environments/${encodeURIComponent(e.name)}` });
  }
  return found;
}

const wanted = () => 'Notification' in window && Notification.permission === 'granted' && localStorage.getItem('news') === 'on';

// tellNews shows a notification for everything that is new since the last call, if this window is not being looked at.
export function tellNews(go, overview) {
  if (!live.ready || !wanted()) {
    known = null;
    return;
  }
  const now = watched(overview);
  for (const [key, { text, path }] of known && document.hidden ? now : []) {
    if (known.has(key)) continue;
    const note = new Notification('Honua', { body: text, tag: key, icon: outside('/ui/static/icon.svg') }); // other tabs replace it, because of its tag
    note.onclick = () => {
      focus();
      go(path);
      note.close();
    };
  }
  known = now;
}

// newsButton turns the notifications on and off. Browsers have them only over TLS and on the same machine.
export function newsButton(redraw) {
  if (!('Notification' in window) || !isSecureContext || Notification.permission === 'denied') return null;
  const on = wanted();
  return h('button.quiet', {
    type: 'button', 'data-key': 'news', 'aria-pressed': String(on), title: 'This browser tells you of new decisions and outages while you look at something else',
    onclick: async () => {
      const allowed = on || await Notification.requestPermission() === 'granted';
      localStorage.setItem('news', !on && allowed ? 'on' : 'off');
      redraw();
    },
  }, on ? 'Notifications are on' : 'Notify me');
}
