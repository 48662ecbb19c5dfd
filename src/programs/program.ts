/** Describes a program as the runtime gets it: its options, its bundle or image, and how it starts. */
import type { HttpOptions } from '../authoring/protocols/http-calls.ts';
import type { Micros } from '../kernel/time.ts';
import type { Machine } from './machine/machine.ts';

type Text = string | number | boolean;
type Policy = 'no' | 'on-failure' | 'always' | 'unless-stopped';

/** What a scenario says about a program. scenario/programs/program-words.ts describes the keys. */
export interface ProgramOptions {
  readonly start?: string;
  readonly args?: readonly Text[];
  readonly env?: Readonly<Record<string, Text>>;
  readonly files?: readonly string[];
  readonly properties?: string;
  readonly kinds?: readonly string[];
  readonly http?: HttpOptions;
  readonly restart?: Policy | { readonly policy: Policy; readonly backOff?: string; readonly crashLoopAfter?: string };
  readonly hostAliases?: Readonly<Record<string, string>>;
}

/** A program with all of its packages. Nothing in it depends on the location of the project. */
export interface Bundle {
  /** The program's first file, as the program sees it. */
  readonly main: string;
  /** A script whose value is an async function of `require`. */
  readonly code: string;
  /** Set if the first file is CommonJS. The function is not async then. */
  readonly isCommonJs?: true;
  /** The source map of `code`, as JSON. */
  readonly map: string;
  /** The files that a disk begins with: base64, by absolute path. */
  readonly files?: Readonly<Record<string, string>>;
  /** Set for a PostgreSQL node, which has no code. */
  readonly postgres?: { readonly sql: string };
  /** Set in a run folder that lacks the contents of ignored files. */
  readonly withheld?: {
    /** The withheld files, named as for `Program.onRead`. */
    readonly files: readonly string[];
    /** The kinds of observations that the scenario names, and that these files may print. */
    readonly kinds: readonly string[];
    /** The digest of the bundle including the withheld files. */
    readonly wholeDigest: string;
  };
}

/** A server that Orrery supplies. It runs on a machine in the place of a process of Node. */
export interface StockServer {
  readonly hasEnded: boolean;
  readonly openHandles: number;
  /** Runs the work that is due, and returns when the next step is needed. */
  run(): Micros;
  /** Handles SIGTERM. */
  leave(): void;
  dispose(): void;
}

/** The files below node_modules, by absolute path. Null marks an installed file whose contents were left out. */
export type PackageFiles = Readonly<
  Record<string, { readonly text?: string; readonly base64?: string; readonly link?: string } | null>
>;

type Texts = Readonly<Record<string, string>>;

/** A command of a start script that changes files. Its paths are relative to `folder`, or else to `programFolder`. */
export type FileAction = { readonly path: string; readonly folder?: string } & (
  | { readonly kind: 'remove'; readonly sparesFolders?: true }
  | { readonly kind: 'makeFolder' }
  /** A copy whose source the disk lacks. The image has its contents at `path`. */
  | { readonly kind: 'restore' }
  | { readonly kind: 'copy'; readonly from: string }
);

/** What a start script gives a process: arguments, variables, and the values of Node's options. */
export interface Start extends Readonly<Record<'args' | 'requires' | 'imports' | 'envFiles', readonly string[]>> {
  readonly env: Texts;
  /** The working directory, unless it is `programFolder`. */
  readonly folder?: string;
  /** The members of `envFiles` in whose values `${NAME}` is replaced by another variable. */
  readonly expandedFiles?: readonly string[];
  /** What the script does to files before each start of this process. */
  readonly actions?: readonly FileAction[];
}

/** A process that ends before the program begins, such as a migration. */
export interface StartStep extends Start {
  readonly main: string;
  /** Set if the script goes on after a failure. */
  readonly mayFail?: true;
}

/** A bundle without a script: Node's own loaders find its modules among `files` and `packages`. Keys are paths. */
export interface Image extends Bundle {
  readonly packages: PackageFiles;
  /** The JavaScript that runs in the place of each file of TypeScript, and of other adapted modules. */
  readonly compiled: Texts;
  /** For each file of TypeScript that could not be compiled, the reason. */
  readonly failures: Texts;
  /** Source maps, as JSON. */
  readonly maps: Texts;
  /** For each importing file, a map from the specifiers that only TypeScript's rules resolve to their files. */
  readonly aliases: Readonly<Record<string, Texts>>;
  readonly start: Start;
  /** The steps run one after the other at each start of a node. */
  readonly steps?: readonly StartStep[];
  /** Lines for the log of each process. */
  readonly notes: readonly string[];
  /** The commands of the start script that are not run, each with the consequence of skipping it. */
  readonly skipped?: readonly string[];
  /** Present if imports also work as they do in a script, or under tsx. */
  readonly lenient?: {
    /** The names that are imported from each CommonJS module. */
    readonly importedNames: Readonly<Record<string, readonly string[]>>;
    /** The `paths` of tsconfig.json, for names that the program computes. */
    readonly paths: readonly (readonly [pattern: string, path: string])[];
  };
}

/** Among `importedNames`: `exports.default` of a module that has `__esModule`, and otherwise `module.exports`. */
export const compiledDefaultName = 'orrery:default';

/** Whether Node's loaders run a bundle. */
export const isImage = (bundle: Bundle): bundle is Image => 'packages' in bundle;

export interface Program {
  readonly bundle: Bundle;
  readonly startServer?: (machine: Machine) => StockServer;
  readonly options: ProgramOptions;
  /**
   * Called for each part of the bundle that a process reads, with a file's absolute path or the name of a script's
   * module.
   */
  readonly onRead?: (file: string) => void;
  /** Called with the absolute path of each file that a process looks for and does not find. */
  readonly onMissing?: (path: string) => void;
  /** Warns the user, and changes no trace. The text is the end of a sentence about the program. */
  readonly warn?: (text: string) => void;
}

/** The folder of a program's files on its simulated disk, which is also its working directory. */
export const programFolder = '/app';
