/** Finds and makes elements. All text enters the page by textContent, so that a log cannot add markup. */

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
 * @param {string} text
 */
export function newElement(name, text, className = '') {
  const element = document.createElement(name);
  element.textContent = text;
  if (className !== '') element.className = className;
  return element;
}

/** @param {string} id */
export function button(id) {
  return /** @type {HTMLButtonElement} */ (part(id));
}

/** Handles the submissions of a form, one at a time. @param {string} id @param {() => Promise<void> | void} submit */
export function onSubmit(id, submit) {
  let busy = false;
  part(id).addEventListener('submit', async (event) => {
    event.preventDefault();
    if (busy) return;
    busy = true;
    try {
      await submit();
    } finally {
      busy = false;
    }
  });
}
