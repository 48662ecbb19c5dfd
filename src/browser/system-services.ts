/** The services of the systems in a web page. The framework works with any other list, the empty one included. */
// Written by `npm run reference` from src/actors/systems.ts and the folders of the systems. Do not edit.
import { services as learning } from '../apps/learning/browser.ts';
import { services as inference } from '../apps/inference/browser.ts';
import type { BrowserServices } from '../scenario/services.ts';

export const systemServices: readonly BrowserServices[] = [
  learning,
  inference,
];
