/**
 * The interface through which simulated bindings and replaced modules reach their process, its machine and its event
 * loop.
 */
import type { AddonImports } from '../bindings/addons/uncalled.ts';
import type { Machine } from '../machine/machine.ts';
import type { Program, StartStep } from '../program.ts';
import type { Library } from './library.ts';
import type { Loop } from './loop.ts';
import type { Realm } from './realm.ts';

export interface Runtime {
  readonly program: Program;
  /** The step of the start script that the process runs; undefined for the program itself. */
  readonly step: StartStep | undefined;
  /** What the node knows of native addons. All processes of one start of the node share this object. */
  readonly addons: AddonImports;
  readonly machine: Machine;
  readonly realm: Realm;
  readonly library: Library;
  readonly loop: Loop;
  /** The program's `process`. */
  readonly process: NodeJS.Process;
  /** Native objects that keep the realm alive until they are closed. */
  readonly natives: Set<{ close(): void }>;
  /** The hooks of promises that `node:async_hooks` has asked for. */
  promiseHooks: readonly unknown[] | undefined;
  /**
   * Ends the run because the program needs an unsupported feature, even if the program catches what this throws. `what`
   * is a noun, such as `worker threads`.
   */
  refuse(what: string, advice?: string): never;
  /** Ends the process. It throws, to unwind the program's stack. */
  exit(code: number): never;
  /** Delivers a signal that the process has sent to itself. It throws if the signal ends the process. */
  signal(name: string): void;
  /** Passes an error to the program's handler of `uncaughtException`, or crashes the program if it has no handler. */
  uncaught(error: unknown, isRejection: boolean): void;
  /**
   * Whether the process has ended. The program's code may still run while its stack unwinds, and must then have no
   * effect.
   */
  readonly hasEnded: boolean;
}

/** Factories of bindings or modules, by name. Each is called once in a process, when its name is first needed. */
export type Makers = Readonly<Record<string, (runtime: Runtime) => object>>;
