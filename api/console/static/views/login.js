import { h } from '../dom.js';
import { outside } from '../address.js';
import { Refused } from '../api.js';
import { end, live } from '../live.js';

export function page(_, redraw, go) {
  const query = new URLSearchParams(location.search);
  const next = /^\/(ui\/|environments\/|(v1\/)?ogc($|[/?]))/.test(query.get('next')) ? query.get('next') : '/ui/';
  let problem = query.get('problem') || live.session?.error || '';
  let busy = false;
  const signIn = async (event) => {
    event.preventDefault();
    if (busy) return;
    busy = true;
    const token = new FormData(event.target).get('token');
    try {
      const response = await fetch(outside('/ui/api/session'), { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ token }) });
      const body = await response.json();
      if (!response.ok) throw new Refused(response.status, body);
      end(); // other tabs may still show data of the person who was signed in before
      live.session = body;
      if (next.startsWith('/ui/')) go(next);
      else location.assign(outside(next));
      return;
    } catch (error) {
      problem = error.message;
    }
    busy = false;
    redraw();
  };
  return {
    title: 'Sign in',
    draw: () => h('div.login',
      h('img', { src: '/ui/static/icon.svg', alt: '', width: 48, height: 48 }),
      h('h1', 'Sign in to Honua'),
      problem && h('p.notice.tone-bad', { role: 'alert' }, problem),
      live.session?.issuer && h('a.button.primary', { href: `/ui/login/start?next=${encodeURIComponent(next)}`, 'data-plain': true }, 'Sign in with your organisation'),
      h('form', { onsubmit: signIn },
        h('label', 'Token', h('input', { type: 'password', name: 'token', required: true, autocomplete: 'current-password', spellcheck: 'false' })),
        h('button', { class: live.session?.issuer ? '' : 'primary', 'aria-busy': busy && 'true' }, 'Sign in')),
      h('p.soft', 'An administrator makes tokens with ', h('code', 'honua token create'), '.')),
  };
}
