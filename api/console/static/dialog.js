// @ts-check
// The modal dialog in which people confirm a change.

import { h, show } from './dom.js';

/**
 * @typedef {{ name: string, label: string, hint?: string, type?: string, required?: boolean, value?: string, options?: { value: string, label: string }[] }} Field
 * @typedef {object} Question
 * @property {string} label the heading
 * @property {string} [submit] the text of the button
 * @property {string} [reason] adds a field for a reason: required or optional
 * @property {string} [confirm] says what will happen
 * @property {unknown} [evidence] elements below that text
 * @property {Field[]} [fields]
 * @property {(form: HTMLFormElement) => void} [opened]
 */

/**
 * Opens a dialog and returns what was entered, or null. Without a field, the focus is on Back, so that a repeated key confirms nothing.
 * @param {Question} question
 * @returns {Promise<Record<string, FormDataEntryValue> | null>}
 */
export function ask({ label, submit = label, reason, confirm, evidence, fields = [], opened }) {
  const place = /** @type {HTMLElement} */ (document.getElementById('dialog'));
  return new Promise((settle) => {
    const form = /** @type {HTMLFormElement} */ (h('form', { method: 'dialog' },
      h('h2', label),
      confirm && h('p', confirm),
      evidence,
      fields.map((f) => h('label', f.label, f.hint && h('small', f.hint), f.options
        ? h('select', { name: f.name }, f.options.map((o) => h('option', { value: o.value, selected: o.value === f.value }, o.label)))
        : h('input', { name: f.name, type: f.type || 'text', required: f.required, maxlength: f.type ? undefined : 64, autocomplete: 'off' }))),
      reason && h('label', 'Reason', h('textarea', { name: 'reason', rows: '2', required: reason === 'required', maxlength: '1000' })),
      h('div.buttons',
        h('button.quiet', { type: 'button', autofocus: true, onclick: () => dialog.close('') }, 'Back'),
        h('button.primary', { value: 'yes' }, submit))));
    const dialog = /** @type {HTMLDialogElement} */ (h('dialog', { 'aria-label': label }, form));
    dialog.onclose = () => {
      const answers = dialog.returnValue === 'yes' ? Object.fromEntries(/** @type {any} */ (new FormData(form))) : null;
      dialog.remove();
      settle(answers);
    };
    show(place);
    place.append(dialog);
    dialog.showModal();
    opened?.(form);
    // The text comes first: letters that are typed into a list choose another entry.
    (form.querySelector('textarea') || form.querySelector('input') || form.querySelector('select'))?.focus();
  });
}
