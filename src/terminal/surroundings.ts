/** The input of a verb: its flags, and its connections to the outside. */
import type { StepperName } from '../host/stepper/stepper.ts';
import type { NodeFlags } from '../live/service/configuration/node-layers.ts';
import type { ExportFormat } from '../report/export/export-run.ts';
import type { JepsenFlags } from '../report/export/jepsen/choose-model.ts';
import type { RunResult } from '../run/result.ts';
import type { Loaded } from '../scenario/load.ts';
import type { WorldName } from '../scenario/resolved.ts';
import type { WireForm } from '../simulator/world-options.ts';
import type { Engine } from './engine.ts';
import type { Terminal } from './terminal.ts';

/** The connections of verbs to the outside. */
export interface Surroundings {
  readonly terminal: Terminal;
  readonly engine: () => Promise<Engine>;
  readonly observer?: RunObserver;
}

export type LoadedScenario = Extract<Loaded, { kind: 'loaded' }>;

/** Follows the stages of a run, for `--watch`. */
export interface RunObserver {
  readonly loaded: (loaded: LoadedScenario) => void;
  /** `files` is undefined if the data could not be read or the trainer did not start. */
  readonly read: (loaded: LoadedScenario, files: ReadonlyMap<string, Uint8Array> | undefined) => void;
  readonly ended: (result: RunResult) => void;
}

/** Flags of `run`. */
export interface RunFlags {
  readonly seed?: number;
  readonly world?: WorldName;
  readonly set: readonly string[];
  readonly out?: string;
  readonly watch?: boolean;
  readonly twice?: boolean;
  readonly pure?: boolean;
  readonly keptAnswers?: boolean;
  readonly wire?: WireForm;
  readonly stepper?: StepperName;
  readonly threads?: number;
  readonly pack?: number;
  /** The nodes that train through WebGPU, as the user wrote them. */
  readonly webgpu?: string;
  /** The folder of a live run to reproduce in the simulator. */
  readonly fromJournal?: string;
  /** The folder of a run to continue from. */
  readonly resume?: string;
  /** False when no report should be written. */
  readonly report?: boolean;
  /** For a model: the path to follow, as `0/3/1`. */
  readonly path?: string;
  readonly budget?: readonly string[];
  /** For a model: the maximum number of steps in a walk. */
  readonly steps?: number;
  readonly json?: boolean;
  readonly quiet?: boolean;
  /** Prints all details of a failure in place of its summary. */
  readonly verbose?: boolean;
}

/** Flags of `list`. */
export interface ListFlags {
  readonly json?: boolean;
}

/** Flags of `replay`. */
export interface ReplayFlags extends Pick<RunFlags, 'seed' | 'set' | 'json' | 'quiet' | 'verbose'> {
  /** The event at which the replay stops in the debugger. */
  readonly breakAt?: number;
  readonly inspectPort: number;
}

/** Flags of `report`. */
export interface ReportFlags {
  readonly compare?: boolean;
  readonly out?: string;
  readonly svg?: string;
  readonly csv?: string;
}

/** Flags of `export`. */
export interface ExportFlags extends JepsenFlags {
  readonly format: ExportFormat;
  /** `-` for standard output. */
  readonly out?: string;
  /** The date of time 0, in milliseconds since 1970. */
  readonly begin: number;
}

/** Flags of `doctor`. */
export interface DoctorFlags {
  readonly properties?: boolean;
  /** True to print it, or the file to write. */
  readonly schema?: boolean | string;
}

/** Flags of `study`. */
export interface StudyFlags {
  readonly world?: 'sim' | 'direct';
  readonly out?: string;
  readonly jobs?: number;
  readonly seeds?: string;
  readonly set: readonly string[];
  readonly grid: 'full' | 'small';
  readonly ledger: string;
  readonly resume?: boolean;
  readonly again?: boolean;
  readonly gallery?: string;
  readonly measures?: boolean;
  readonly quiet?: boolean;
}

/** Flags of verbs that use a queue. */
export interface QueueFlags {
  /** `postgres://…` or `pglite:FOLDER`; the variable ORRERY_QUEUE where it is left out. */
  readonly queue?: string;
  /** Milliseconds. */
  readonly connectWithin: number;
}

/** Flags of `hunt-worker`. */
export interface HuntWorkerFlags extends QueueFlags {
  readonly jobs?: number;
  readonly minutes?: number;
  readonly once?: boolean;
  /** Milliseconds. */
  readonly idle?: number;
  readonly ledger: string;
  readonly runSeconds: number;
  readonly quiet?: boolean;
}

/** Flags of `deploy`. Each target refuses flags that it does not use. */
export interface DeployFlags {
  readonly invite?: readonly string[];
  readonly withAttackers?: boolean;
  readonly target: 'kubernetes-job' | 'compose' | 'kubernetes' | 'systemd';
  readonly out: string;
  readonly set: readonly string[];
  /** The default depends on the target. */
  readonly image?: string;
  readonly memory?: string;
  readonly seeds: string;
  readonly queueSecret?: string;
  readonly parallelism: number;
  readonly completions?: number;
  readonly processors: number;
  readonly controlPort: number;
  readonly storage: string;
  readonly include?: readonly string[];
  readonly host: readonly string[];
  /** The default depends on the target. */
  readonly port?: number;
}

/** Flags of `hunt`. */
export interface HuntFlags extends QueueFlags {
  readonly search?: 'seeds' | 'guided';
  /** The flags that the user has left out, and that a baseline run may therefore decide. */
  readonly defaulted?: readonly ('seeds' | 'runSeconds')[];
  readonly first?: boolean;
  /** The seed of a guided search. */
  readonly seed?: number;
  /** The runs of a guided search, for each scenario. */
  readonly runs?: number;
  /** File for the results as JUnit XML. */
  readonly junit?: string;
  /** File for the coverage of charts; a table is written beside it. */
  readonly coverage?: string;
  /** The role whose mutants are tested. */
  readonly mutate?: string;
  /** The first and last mutant to test, counted from 1. */
  readonly mutants?: readonly [number, number];
  /** File of mutants that are declared equivalent. */
  readonly equivalent?: string;
  /** From 0 to 1. */
  readonly killShare: number;
  /** Milliseconds. */
  readonly takeOverAfter: number;
  /** `INDEX/COUNT`, the index from 0. */
  readonly slice?: string;
  readonly seeds: string;
  readonly minutes?: number;
  readonly jobs?: number;
  readonly set: readonly string[];
  readonly ledger: string;
  readonly resume?: boolean;
  readonly again?: boolean;
  readonly runSeconds: number;
  readonly out?: string;
  readonly json?: boolean;
  readonly quiet?: boolean;
  /** Prints the whole table of a hunt of seeds in place of its digest. */
  readonly verbose?: boolean;
}

/** Flags of `why`. */
export interface WhyFlags {
  readonly seed?: number;
  readonly set: readonly string[];
  readonly property?: string;
  readonly depth: number;
  readonly seconds: number;
  readonly svg?: string;
  readonly out?: string;
  readonly inevitable?: boolean;
  readonly moments: number;
  readonly redraws: number;
  readonly jobs?: number;
  readonly json?: boolean;
  readonly quiet?: boolean;
}

/** Flags of `shrink`. */
export interface ShrinkFlags {
  readonly seed?: number;
  readonly set: readonly string[];
  readonly out?: string;
  readonly keep?: boolean;
  readonly minutes: number;
  readonly json?: boolean;
  readonly quiet?: boolean;
}

/** Flags of `check`. */
export interface CheckFlags {
  readonly set: readonly string[];
  readonly order: 'bfs' | 'dfs' | 'random' | 'pct';
  readonly budget?: readonly string[];
  readonly walks?: number;
  readonly seed?: number;
  readonly minutes?: number;
  readonly symmetry?: boolean;
  readonly reduction?: boolean;
  readonly states?: number;
  readonly depth?: number;
  readonly out?: string;
  readonly json?: boolean;
  readonly quiet?: boolean;
}

/** Flags of `node`: its configuration, as texts. */
export interface NodeVerbFlags extends NodeFlags {
  readonly config?: string;
}

/** Flags of `status`. */
export interface StatusFlags {
  readonly tokenFile?: string;
  readonly json?: boolean;
}

/** Flags of `ui`. */
export interface UiFlags {
  readonly budget?: readonly string[];
  readonly set: readonly string[];
  readonly port: number;
}
