// Builds and updates the page. Text always becomes text nodes, so that nothing from a repository or a data source can
// become markup.

import { outside } from './address.js';

const SVG = 'http://www.w3.org/2000/svg';

// With these characters, a name could reverse the words that follow it.
const DIRECTION_OVERRIDES = /[\u202a-\u202e\u2066-\u2069]/g;

// h makes an element: h('a.button', {href: '/ui/'}, 'Overview'). Attributes that begin with "on" are event handlers;
// false, null and undefined leave an attribute or a child out. Links and images have paths as the node knows them.
export function h(name, ...rest) {
  const [tag, ...classes] = name.split('.');
  const element = tag === 'svg' || tag === 'path' || tag === 'circle' || tag === 'text' ? document.createElementNS(SVG, tag) : document.createElement(tag || 'div');
  if (classes.length) element.setAttribute('class', classes.join(' '));
  for (const part of rest) {
    if (part && typeof part === 'object' && !(part instanceof Node) && !Array.isArray(part)) set(element, part);
    else add(element, part);
  }
  return element;
}

function set(element, attributes) {
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) {
      element[name] = value;
      (element.handlers ??= []).push(name);
    } else if (name === 'class') {
      if (value) element.setAttribute('class', [element.getAttribute('class'), value].filter(Boolean).join(' '));
    } else if (name === 'value') {
      element.value = value;
      element.setAttribute('value', value);
    } else if (value !== false && value !== null && value !== undefined) {
      element.setAttribute(name, value === true ? '' : name === 'href' || name === 'src' ? outside(value) : value);
    }
  }
}

function add(element, child) {
  if (Array.isArray(child)) child.forEach((one) => add(element, one));
  else if (child instanceof Node) element.append(child);
  else if (child !== false && child !== null && child !== undefined) element.append(String(child).replace(DIRECTION_OVERRIDES, '\ufffd'));
}

// show makes the children of an element equal to new ones. Equal elements are kept, so that the focus, a selection, an
// open menu and the scroll position survive an update. Elements with data-own are not updated, because they manage
// their own children.
export function show(element, ...children) {
  const next = document.createElement('div');
  add(next, children);
  const focused = document.activeElement;
  const region = focused?.parentElement?.closest('[tabindex="-1"]');
  patchChildren(element, next);
  // A button such as Approve disappears after its use. Keyboard users continue from the region that it was in.
  if (region && !focused.isConnected) (region.isConnected ? region : document.getElementById('main'))?.focus({ preventScroll: true });
}

function patchChildren(old, next) {
  const keyed = new Map();
  for (const child of old.children) {
    if (child.dataset?.key) keyed.set(child.dataset.key, child);
  }
  let place = old.firstChild;
  for (const wanted of [...next.childNodes]) {
    const known = wanted.dataset?.key && keyed.get(wanted.dataset.key);
    if (known && known !== place) old.insertBefore(known, place);
    const candidate = known || place;
    if (candidate && alike(candidate, wanted)) {
      patch(candidate, wanted);
      place = candidate.nextSibling;
    } else {
      old.insertBefore(wanted, place);
    }
  }
  while (place) {
    const gone = place;
    place = place.nextSibling;
    gone.remove();
  }
}

function alike(a, b) {
  return a.nodeType === b.nodeType && a.nodeName === b.nodeName && (a.dataset?.key || '') === (b.dataset?.key || '');
}

function patch(old, next) {
  if (old.nodeType !== Node.ELEMENT_NODE) {
    if (old.data !== next.data) old.data = next.data;
    return;
  }
  if (old.dataset?.own !== undefined) return;
  for (const { name } of [...old.attributes]) {
    if (!next.hasAttribute(name) && !kept(old, name)) old.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    if (old.getAttribute(name) !== value && !kept(old, name)) old.setAttribute(name, value);
  }
  for (const name of old.handlers || []) if (!next.handlers?.includes(name)) old[name] = null;
  for (const name of next.handlers || []) old[name] = next[name];
  old.handlers = next.handlers;
  patchChildren(old, next);
}

// kept reports whether an attribute belongs to the person: whether details are open.
const kept = (element, name) => name === 'open' && element.nodeName === 'DETAILS';
