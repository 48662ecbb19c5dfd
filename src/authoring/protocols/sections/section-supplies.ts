/**
 * What a section (a protocol's block of a scenario) may use beside its data files: a user's program, a summary, and
 * nodes outside the roster.
 *
 * A *summary* is a file of prepared sections, the results of `SectionDefinition.prepare`. `orrery deploy` writes it for
 * nodes that do not read the data (live/service/data/data-summary.ts). With *shares*, each node gets its own summary.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { KeptAnswers, ProgramRequest } from '../../../kernel/user-code/programs.ts';

interface DataFiles {
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly gunzip: (bytes: Uint8Array) => Uint8Array;
}

/** What a node needs of a section whose files it does not read. */
export interface SummaryUse {
  readonly callsProgram: boolean;
  /** Whether the node takes the summary even if its own files or program differ. */
  readonly isBinding?: boolean;
  /** The options of the prepared section whose blobs the node reads. */
  readonly blobsUnder: readonly string[];
  /** The key of the section whose value another party's summary contradicts, if any. Throws `SectionRefused`. */
  readonly contradictedKey?: (prepared: ValueMap, counts: Readonly<Record<string, number>>) => string | undefined;
}

/** What one node needs of a section whose rows `orrery deploy` deals out. */
export type ShareUse = Pick<SummaryUse, 'callsProgram' | 'blobsUnder'>;

/**
 * How `orrery deploy` gives each node its own summary. A node gets its entry of the prepared `ofNodes`, and only the
 * blobs that its `ShareUse` names. That also holds for a user's role and for an adversary.
 */
export interface DeployedShares {
  useOf(node: string): ShareUse;
  /** Why no node may use the prepared section of a stored share, in words that continue "its share". */
  whyUnusable(prepared: ValueMap): string | undefined;
  /** Sentences that say who gets which rows. */
  describe(prepared: ValueMap): readonly string[];
}

/** A user's process (kernel/user-code/programs). */
export interface ProgramDefinition {
  /** The key of the section that holds the command. */
  readonly key: string;
  readonly command: string;
  /**
   * Set if tasks bring every program along (`PackedProgram`). `command` then only describes those programs, and is
   * never started.
   */
  readonly isPacked?: boolean;
  /** The wall-clock limit of one call. */
  readonly timeoutMs: number;
  /** What the user is told once if an answer takes longer than `afterMs`. */
  readonly slowWarning?: { readonly afterMs: number; readonly words: string };
  readonly processes: number;
  /** Whether each simulated node has a process of its own from the start of each run. */
  readonly isOfEachNode?: boolean;
  /** Whether a simulated node keeps using the shared processes after a kill, instead of getting a new process. */
  readonly staysShared?: boolean;
  /**
   * Whether the program is the code under test, and must give the same answers in every process. `--twice` and hunts
   * then ask the program again, and so may the variants of a run that this user has made
   * (scenario/subprocesses/own-runs.ts).
   */
  readonly isRepeatable?: boolean;
  /**
   * The folder of the Python project that the program runs. The command then finds that project's Python in
   * ORRERY_PYTHON.
   */
  readonly pythonProject?: string;
  /** Which of the program's replies a run folder keeps. If left out, their size decides. */
  readonly keeps?: KeptAnswers | undefined;
  /** Set where the program reads a site for each node of a role. In a run, `folder` has those sites. */
  readonly sites?: {
    readonly role: string;
    readonly folder: string | undefined;
    /** The field in which a request names its node; by default, the name of the role. */
    readonly nodeField?: string;
  };
  /**
   * The first request, from the files or from a section that was prepared elsewhere; undefined if only tasks know what to
   * ask. Throws `SectionRefused`.
   */
  opening(
    input: DataFiles & { readonly counts?: Readonly<Record<string, number>> },
    prepared?: ValueMap,
  ): ProgramRequest | undefined;
  /**
   * Further keys that name code which the program of this node loads. Without a summary, the program loads all the
   * code.
   */
  readonly otherCode?: (
    node: string,
    hasSummary: boolean,
  ) => readonly { readonly key: string; readonly name: string }[];
  /** Why no run can begin, if the head of the first reply says so. `lines` are shown below the message. */
  readonly refuse?: (
    head: Readonly<Record<string, unknown>>,
  ) => { readonly message: string; readonly lines: readonly string[] } | undefined;
  /** Warnings about the head of the first reply, one sentence each. */
  readonly advise?: (head: Readonly<Record<string, unknown>>) => readonly string[];
}

export interface NetworkOpening {
  /** The roles that strangers may take. */
  readonly roles: readonly string[];
  /** A public value that no other network has. */
  readonly identity: Value;
}
