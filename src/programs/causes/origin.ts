/** The stack at which a program asked for something. Few are ever read, so they are kept unformatted. */
import type { CompiledBundle } from '../bundle/compiled.ts';
import { captureSites } from '../call-sites.ts';

const framesMax = 40;

const isOwn = (place: string): boolean => !place.includes('node_modules/');

export class Origin {
  readonly #bundle: CompiledBundle;
  readonly #sites = captureSites(framesMax);

  constructor(bundle: CompiledBundle) {
    this.#bundle = bundle;
  }

  /** `FILE:LINE` of the frames in the bundle, the innermost first. */
  get #places(): string[] {
    const bundle = this.#bundle;
    return this.#sites()
      .flatMap((site) => bundle.placeOf(site.getFileName(), site.getLineNumber()!, site.getColumnNumber()!) ?? [])
      .map(({ file, line }) => `${file}:${line}`);
  }

  /** The innermost place in the program's own files. */
  get ownPlace(): string | undefined {
    return this.#places.find(isOwn);
  }

  /** Whether the program's own code is running, rather than a package or a function of Node that it has called. */
  get isInOwnCode(): boolean {
    const end = this.#sites().findIndex((site) => this.#bundle.has(site.getFileName()));
    const inner = this.#sites().slice(0, end);
    const isInNode = inner.some((site) => /^node:(?!internal\/promise_hooks)/u.test(site.getFileName() ?? ''));
    return !isInNode && this.#places.slice(0, 1).some(isOwn);
  }

  /** ` at FILE:LINE`, if possible outside of packages; empty if only Node's library is on the stack. */
  get atWords(): string {
    const place = this.ownPlace ?? this.#places[0]?.replace(/^.*node_modules\//u, '');
    return place === undefined ? '' : ` at ${place}`;
  }

  /** What is waited for. A socket keeps the stack of its making, which says nothing about later reads. */
  get kind(): 'timer' | 'file' | 'other' {
    for (const site of this.#sites()) {
      const file = site.getFileName() ?? '';
      if (file.includes('/programs/bindings/files/')) return 'file';
      if (file === 'node:internal/timers' && site.getFunctionName() === 'initAsyncResource') return 'timer';
      if (file.startsWith('node:') && file !== 'node:internal/async_context_frame') break;
    }
    return 'other';
  }

  /** The function of `fs` that the program called. */
  get fileCall(): string {
    const end = this.#sites().findIndex((site) => this.#bundle.has(site.getFileName()));
    const inner = this.#sites().slice(0, end < 0 ? undefined : end);
    if (inner.some((site) => site.getFileName()?.includes('/programs/sqlite/'))) return 'fs through SQLite';

    const named = inner.filter((site) => /^node:(?:internal\/)?fs/u.test(site.getFileName() ?? ''));
    const name = named.findLast((site) => site.getFunctionName() !== null)?.getFunctionName() ?? 'a call of fs';
    return name === 'sync' || name === 'datasync' ? `f${name}` : name;
  }
}
