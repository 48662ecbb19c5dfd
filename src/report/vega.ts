/**
 * vega and vega-lite, from the single files that their packages have for browsers.
 *
 * Their builds for Node are 280 modules, which take longer to load than a small run takes.
 */
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type * as Vega from 'vega';
import type * as VegaLite from 'vega-lite';
import { loadBundle } from '../platform/code-cache/scripts.ts';

export function bundlePath(name: 'vega' | 'vega-lite'): string {
  return join(dirname(createRequire(import.meta.url).resolve(name)), `${name}.min.js`);
}

export const vega = loadBundle(bundlePath('vega')) as typeof Vega;

let vegaLite: typeof VegaLite | undefined;

/** Loads the compiler of specifications, which a command needs only for a chart that is not in the code cache. */
export function loadVegaLite(): typeof VegaLite {
  vegaLite ??= loadBundle(bundlePath('vega-lite'), { vega }) as typeof VegaLite;
  return vegaLite;
}
