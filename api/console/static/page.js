// Adds the maps to the pages of the layers, and completes the addresses that people copy.

import { HonuaMap } from './map.js';
import './portal.js';

for (const root of document.querySelectorAll('[data-map]')) {
  const { map: url, title, filter, tiles, streets, attribution, feature } = root.dataset;
  new HonuaMap(root, { layers: [{ url, title, feature }], filter, label: title, streets, baseMap: tiles ? { url: tiles, attribution } : undefined });
}

for (const address of document.querySelectorAll('[data-address]')) address.textContent = location.origin + address.dataset.address;

// Texts to copy get a button, where the browser allows it: only over TLS and on this machine.
for (const text of document.querySelectorAll(navigator.clipboard ? '[data-copy]' : 'none')) {
  const button = document.createElement('button');
  button.type = 'button';
  button.textContent = 'Copy';
  button.onclick = async () => {
    await navigator.clipboard.writeText(text.textContent);
    button.textContent = 'Copied';
    setTimeout(() => { button.textContent = 'Copy'; }, 2000);
  };
  text.after(button);
}
