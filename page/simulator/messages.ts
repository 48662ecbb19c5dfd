/** What the page and the worker that simulates for it say to each other: questions by their numbers, and what comes of each. */
import type { BrowserProgress } from '../../src/browser/messages.ts';
import type { BranchRequest } from '../../src/server/explorer/api.ts';

/** A run as the page knows it: what it simulates is the same run, record by record. */
export interface KnownRun {
  readonly run: string;
  /** Its resolved scenario. */
  readonly text: string;
  /** The hash that its trace has; null where that is not known. */
  readonly trace: string | null;
}

export type Wanted =
  /** Answered with why the scenario cannot be run here, or null; from then on nothing has to be fetched for it. */
  | { readonly kind: 'prepare'; readonly text: string }
  /** Answered with a `SimulationEnd`. */
  | { readonly kind: 'repeat'; readonly text: string }
  /** Answered with the name of the branch, which can be asked about from then on. */
  | { readonly kind: 'branch'; readonly of: KnownRun; readonly request: BranchRequest }
  /** A question about a run that was simulated here: a path of src/server/explorer/api.ts, answered as that says. */
  | { readonly kind: 'ask'; readonly path: string };

export type ToWorker = { readonly id: number } & (Wanted | { readonly kind: 'cancel' });

export interface SimulationProgress extends BrowserProgress {
  /** Whether it is still the original that is simulated, to branch from it. */
  readonly isOriginal: boolean;
}

export type FromWorker = { readonly id: number } & (
  | { readonly kind: 'progress'; readonly progress: SimulationProgress }
  | { readonly kind: 'answer'; readonly answer: unknown }
  /** Why there is no answer, for people. */
  | { readonly kind: 'refused'; readonly message: string }
);
