/** A bundle as V8 runs it. It is compiled once, for all processes. */
import { SourceMap, type SourceMapPayload } from 'node:module';
import vm from 'node:vm';
import type { Bundle } from '../program.ts';

/** Lines and columns count from 1. */
export interface Place {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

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

  /** The place in the sources; undefined for the bundler's own code. */
  placeOf(line: number, column: number): Place | undefined {
    this.#map ??= new SourceMap(JSON.parse(this.#mapText) as SourceMapPayload);
    const entry = this.#map.findEntry(line - 1, column - 1);
    if (!('originalSource' in entry) || entry.generatedLine !== line - 1) return undefined;
    if (/^(?:orrery:|<stdin>)|\.node$/u.test(entry.originalSource)) return undefined;
    return { file: entry.originalSource, line: entry.originalLine + 1, column: entry.originalColumn + 1 };
  }
}

const made = new WeakMap<Bundle, CompiledBundle>();

export function compiled(bundle: Bundle): CompiledBundle {
  if (!made.has(bundle)) made.set(bundle, new CompiledBundle(bundle));
  return made.get(bundle)!;
}
