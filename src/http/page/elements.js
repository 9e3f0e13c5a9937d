/** Finds and makes elements. All text enters the page as text nodes, so that a log cannot add markup. */

/** @param {string} id @returns {HTMLElement} */
export function part(id) {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`the page has no ${id}`);
  return found;
}

/** @param {string} id @returns {HTMLInputElement} */
export function field(id) {
  return /** @type {HTMLInputElement} */ (part(id));
}

/** The digits of a number's field, whose pattern allows a number as the page writes it. @param {string} id */
export function digitsIn(id) {
  return field(id).value.replace(/\D/g, '');
}

/** Fills a field, and keeps the text for the time after a reload. @param {string} id @param {string} text */
export function fillAndKeep(id, text) {
  field(id).value = text;
  sessionStorage.setItem(id, text);
}

/** The text that {@link fillAndKeep} last gave a field; null for none. @param {string} id */
export function keptIn(id) {
  return sessionStorage.getItem(id);
}

/**
 * Changes a text only if it differs, since a screen reader reads each change aloud.
 *
 * @param {string} id
 * @param {string} text
 */
export function say(id, text, className = '') {
  const element = part(id);
  if (element.textContent !== text) element.textContent = text;
  if (element.className !== className) element.className = className;
}

/**
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {string | (Node | string)[]} content
 */
export function newElement(name, content, className = '') {
  const element = document.createElement(name);
  element.append(...[content].flat());
  if (className !== '') element.className = className;
  return element;
}

/** @param {string} id */
export function button(id) {
  return /** @type {HTMLButtonElement} */ (part(id));
}

/** @param {string} id */
export function dialog(id) {
  return /** @type {HTMLDialogElement} */ (part(id));
}

/** @param {string} text @param {string} className @param {() => void} onClick */
export function newButton(text, className, onClick) {
  const element = newElement('button', text, className);
  element.type = 'button';
  element.addEventListener('click', onClick);
  return element;
}

/** @param {string} id of a form @param {() => void} submit */
export function onSubmit(id, submit) {
  part(id).addEventListener('submit', (event) => {
    event.preventDefault();
    submit();
  });
}

/**
 * Makes a form read-only, or editable again. Text that is typed while its write is in flight would be lost.
 *
 * @param {string} id
 * @param {boolean} isLocked
 */
export function lockForm(id, isLocked) {
  for (const input of part(id).querySelectorAll('input, textarea'))
    input.toggleAttribute('readonly', isLocked);
  part(id).querySelector('button:not([type])')?.setAttribute('aria-disabled', String(isLocked));
}

/**
 * Lets Enter lead from a key's field to the value's, and never submit an empty value. The button does that.
 *
 * @param {string} keyId
 * @param {string} valueId
 */
export function guardEnter(keyId, valueId) {
  const value = field(valueId);
  value.form?.addEventListener('keydown', (event) => {
    const { key, target, isComposing } = event;
    if (key !== 'Enter' || isComposing || !(target instanceof HTMLInputElement)) return;
    if (target.id !== keyId && value.value !== '') return;
    event.preventDefault();
    value.focus();
  });
}
