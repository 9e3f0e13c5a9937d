import type { Page } from 'playwright-core';

/** As at any other text: WCAG 2.2, 1.4.3. */
const CONTRAST_MIN = 4.5;

/** The elements that reach beyond the window. */
export function overflowing(page: Page): Promise<string[]> {
  return page.evaluate(`[...document.querySelectorAll('body *')].filter((e) => {
    const { left, right } = e.getBoundingClientRect();
    return right > innerWidth + 1 || left < -1;
  }).map((e) => e.tagName)`);
}

/** The numbers in the texts of elements that begin on one line and end on another. */
export function brokenNumbers(page: Page, selector: string): Promise<string[]> {
  return page.evaluate(`[...document.querySelectorAll('${selector}')].flatMap((e) => [...e.childNodes])
    .filter((node) => node instanceof Text)
    .flatMap((text) => [...text.data.matchAll(/[0-9]+/g)].filter(({ 0: digits, index }) => {
      const range = new Range();
      range.setStart(text, index);
      range.setEnd(text, index + digits.length);
      return range.getClientRects().length > 1;
    }).map(([digits]) => digits))`);
}

/** The selectors whose first element has too little contrast. */
export async function faintOf(page: Page, selectors: readonly string[]): Promise<string[]> {
  const colours = await page.evaluate<
    [string, string, string][]
  >(`${JSON.stringify(selectors)}.map((name) => {
    const element = document.querySelector('#cluster ' + name) ?? document.querySelector(name);
    let ground = element;
    const isClear = () => getComputedStyle(ground).backgroundColor === 'rgba(0, 0, 0, 0)';
    while (isClear()) ground = ground.parentElement;
    return [name, getComputedStyle(element).color, getComputedStyle(ground).backgroundColor];
  })`);
  return colours.filter(([, text, ground]) => contrast(text, ground) < CONTRAST_MIN).map(([name]) => name);
}

export async function isDark(page: Page): Promise<boolean> {
  return luminance(await page.evaluate('getComputedStyle(document.body).backgroundColor')) < 0.5;
}

/** Of WCAG 2. */
function contrast(one: string, other: string): number {
  const [dark = 0, light = 0] = [luminance(one), luminance(other)].sort((a, b) => a - b);
  return (light + 0.05) / (dark + 0.05);
}

function luminance(colour: string): number {
  const [red = 0, green = 0, blue = 0] = (colour.match(/[\d.]+/g) ?? []).map((text) => {
    const part = Number(text) / 255;
    return part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4;
  });
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}
