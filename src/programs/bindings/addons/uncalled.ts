/**
 * Lets a program import a native addon that it never calls.
 *
 * Many packages catch the error of an import, and fall back on JavaScript. So an import fails at first. If that error
 * crashes the process while it loads, the process starts again, and then gets an object in the addon's place that
 * refuses every call.
 */
import { adviseOnAddon } from '../../runtime/refusals.ts';
import type { Runtime } from '../../runtime/runtime.ts';

/** The process starts once more for each addon that it is allowed to import, so their number is limited. */
const uncalledAddonsMax = 16;

/** The addons that the processes of one start of a node have imported, each named by its path and importer. */
export class AddonImports {
  readonly #uncalled = new Set<string>();
  #latestFailure: string | undefined;

  /** Whether this import succeeds. Otherwise it is remembered as the latest one that has failed. */
  admit(addon: string): boolean {
    if (this.#uncalled.has(addon)) return true;
    this.#latestFailure = addon;
    return false;
  }

  /** Lets the latest failed import succeed from now on. Returns false if there is none. */
  admitLatestFailure(): boolean {
    const addon = this.#latestFailure;
    this.#latestFailure = undefined;
    if (addon === undefined || this.#uncalled.size >= uncalledAddonsMax) return false;
    this.#uncalled.add(addon);
    return true;
  }
}

/** Loaders and promises ask any module for these members, so they must be undefined. */
const absentMembers: ReadonlySet<string> = new Set(['then', '__esModule', 'default']);

/** An addon whose members exist, and end the run when one is called, constructed or used as a number or text. */
export function makeUncalledAddon(runtime: Runtime, path: string): object {
  const { realm } = runtime;
  const makeMember = (name: string): object => {
    const refuse = (): never => runtime.refuse(`native addons, such as ${name} of ${path}`, adviseOnAddon(path));
    const members = realm.compile('', [], path) as unknown as Record<string | symbol, unknown>;
    return new Proxy(members, {
      apply: refuse,
      construct: refuse,
      get(target, key) {
        if (key === Symbol.toPrimitive) return realm.own(refuse);
        if (typeof key === 'symbol' || key in target || absentMembers.has(key)) return target[key];
        return (target[key] = makeMember(key));
      },
    });
  };
  runtime.machine.note(`the native addon ${path} is imported but not loaded, so a call of it would end the run`);
  return makeMember('the export');
}
