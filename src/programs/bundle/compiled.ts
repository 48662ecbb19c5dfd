/** A bundle as V8 runs it. It is compiled once, for all processes. */
import { SourceMap, type SourceMapPayload } from 'node:module';
import vm from 'node:vm';
import type { Bundle } from '../program.ts';

export class CompiledBundle {
  readonly filename: string;
  readonly script: vm.Script;
  readonly #mapText: string;
  #map: SourceMap | undefined;

  constructor({ main, code, map }: Bundle) {
    this.filename = `${main}.bundle.js`;
    this.script = new vm.Script(code, { filename: this.filename });
    this.#mapText = map;
  }

  /** `FILE:LINE:COLUMN` in the sources; undefined for the bundler's own code. Lines and columns count from 1. */
  placeOf(line: number, column: number): string | undefined {
    this.#map ??= new SourceMap(JSON.parse(this.#mapText) as SourceMapPayload);
    const entry = this.#map.findEntry(line - 1, column - 1);
    if (!('originalSource' in entry) || entry.generatedLine !== line - 1) return undefined;
    if (/^(?:orrery:|<stdin>)|\.node$/u.test(entry.originalSource)) return undefined;
    return `${entry.originalSource}:${entry.originalLine + 1}:${entry.originalColumn + 1}`;
  }
}

const made = new WeakMap<Bundle, CompiledBundle>();

export function compiled(bundle: Bundle): CompiledBundle {
  if (!made.has(bundle)) made.set(bundle, new CompiledBundle(bundle));
  return made.get(bundle)!;
}
