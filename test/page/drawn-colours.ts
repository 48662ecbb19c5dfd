/** Colours of the texts of a page as they are drawn, each with the ground that is behind it. */
import type { Page } from 'playwright-core';

export interface DrawnText {
  readonly text: string;
  readonly colour: string;
  readonly ground: string;
}

/**
 * Every visible text. Grounds may be transparent or mixed, so they are painted one over the other, as the browser does
 * it.
 */
export function drawnTexts(page: Page): Promise<DrawnText[]> {
  return page.evaluate(() => {
    const pixel = new OffscreenCanvas(1, 1).getContext('2d', { willReadFrequently: true })!;
    const painted = (colours: readonly string[]): string => {
      for (const colour of ['white', ...colours]) {
        pixel.fillStyle = colour;
        pixel.fillRect(0, 0, 1, 1);
      }
      const [red, green, blue] = pixel.getImageData(0, 0, 1, 1).data;
      return `rgb(${red}, ${green}, ${blue})`;
    };
    const groundsOf = (element: Element | null): string[] =>
      element === null ? [] : [...groundsOf(element.parentElement), getComputedStyle(element).backgroundColor];
    const hasText = (element: Element): boolean =>
      [...element.childNodes].some((node) => node.nodeType === Node.TEXT_NODE && node.textContent?.trim() !== '');
    return [...document.body.querySelectorAll('*')]
      .filter((element) => hasText(element) && element.checkVisibility())
      .map((element) => {
        const grounds = groundsOf(element);
        return {
          text: `${element.className || element.tagName}: ${element.textContent?.trim().slice(0, 40)}`,
          colour: painted([...grounds, getComputedStyle(element).color]),
          ground: painted(grounds),
        };
      });
  });
}
