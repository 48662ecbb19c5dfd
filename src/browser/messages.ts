/** Messages between a page and the worker that runs simulations for it, one run at a time. */
import type { VerdictFile } from '../run/folder/verdict-file.ts';
import type { RunProgress, Standing } from '../run/result.ts';

export type ToSimulator =
  | {
      readonly kind: 'run';
      /** The text of a scenario, as in the scenario.resolved.yaml of a run. */
      readonly scenario: string;
      /** Ignored, because training fetches nothing; programs that give the address of a binary keep working. */
      readonly binary?: string;
      /** The command that repeats this run on the command line. */
      readonly replayLine: string;
      /** Trains on the browser's graphics device. The run is then not bit-exact, and its verdict has a numerics tag. */
      readonly accelerator?: 'webgpu' | undefined;
    }
  /** Ends the run as `interrupted`, with its results so far. */
  | { readonly kind: 'interrupt' };

export type BrowserProgress = Omit<RunProgress, 'standing' | 'findings'> & Standing;

export type SimulationEnd =
  /** The same verdict as that of `orrery run --json`, except for `id`, which names code that a browser cannot see. */
  | { readonly kind: 'done'; readonly verdict: VerdictFile; readonly report: string | null }
  /** The reasons why this scenario cannot run in a browser, one sentence each. */
  | { readonly kind: 'refused'; readonly messages: readonly string[] };

export type FromSimulator = SimulationEnd | { readonly kind: 'progress'; readonly progress: BrowserProgress };
