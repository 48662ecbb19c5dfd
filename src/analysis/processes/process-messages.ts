/** Messages between a study or hunt and its worker processes. Types only. */
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import type { MutantChange } from '../mutation/mutants.ts';
import type { LedgerEntry } from '../results/entry.ts';
import type { ChosenMeasure } from '../study/measures/define.ts';

/** What the runs of one scenario have in common. */
export interface ScenarioSource {
  /** Role files, by absolute path. */
  readonly roleFiles: readonly string[];
  /** Names of the roles in them, in the same order; left out where the text names them. */
  readonly roleNames?: readonly string[];
  /** The file's text, so that a process can resolve it for a seed; null where runs come resolved. */
  readonly text: string | null;
  /** The file's path, for messages. */
  readonly file: string;
  readonly overrides: readonly string[];
}

/** Given to a process once, before its first run. */
export interface ProcessSetup {
  readonly kind: 'setup';
  readonly scenarios: readonly ScenarioSource[];
  readonly dataFolder: string | null;
  readonly measures: readonly ChosenMeasure[];
  /** Whether chart coverage is collected; false by default. */
  readonly watchIntent?: boolean;
}

/** One run to execute: of a scenario that is resolved already, or of a source and a seed. */
export type RunOrder =
  | { readonly kind: 'resolved'; readonly scenario: ResolvedScenario; readonly source?: number }
  /**
   * The run yields a fingerprint, unless it is executed `inFull`: from its first event, and with the SHA-256 of its
   * trace.
   */
  | {
      readonly kind: 'seed';
      readonly source: number;
      readonly seed: number;
      readonly mutant?: MutantChange;
      readonly inFull?: true;
    };

export type ToProcess = ProcessSetup | { readonly kind: 'run'; readonly order: RunOrder };

/** The result of a run as the ledger stores it, without its key, which the parent process knows. */
export type RunFigures = Omit<LedgerEntry, 'code' | 'scenario' | 'seed' | 'id' | 'attempts'>;

export type FromProcess =
  /** The setup is done. */
  | { readonly kind: 'ready' }
  /** `id` is the run's id where the process resolved it, else null. */
  | { readonly kind: 'ended'; readonly id: string | null; readonly figures: RunFigures };
