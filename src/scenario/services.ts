/**
 * What a system does outside of its actors: it supplies data files, and computes with kernels or on a device.
 *
 * A SystemDefinition is pure, so this part is in the system's folder of src/apps: services.ts for Node, and browser.ts
 * for a web page. The services apply to every scenario, because a user's role may use a system's sections and tasks
 * without its roles. Every run loads services.ts, which should therefore import its work on demand.
 */
import type { TaskRunner } from '../host/task-runner.ts';
import type { ValueMap } from '../kernel/codec.ts';
import type { TaskPlacement, TaskDefinition } from '../kernel/node/tasks.ts';
import type { BlobStore } from '../kernel/storage/blobs.ts';
import type { JobQueue } from './invitations/stewardship.ts';
import type { FirstAttackRounds, MergeWatch } from './merge-watch.ts';
import type { KeyPath } from './problems.ts';
import type { Registry } from './registry.ts';
import type { RuleSearch } from './rule-search.ts';

export interface SystemServices {
  readonly publishedFiles?: readonly PublishedFile[];
  /** Recognises a name in a section's `files` that stands for something other than one file. */
  readonly dataSource?: (name: string) => FolderSource | ModelSource | undefined;
  readonly backend?: Backend;
  /** Loads the most used tasks of the system's roles without those roles, if the task `wanted` may be among them. */
  readonly frequentTasks?: (wanted: string) => Promise<readonly TaskDefinition[]>;
  /** Loads the queue in which a scenario with `invite` runs the system's work. */
  readonly queue?: () => Promise<JobQueue>;
  /** Loads the description of what the world `direct` supports of the system's rounds. */
  readonly directRounds?: () => Promise<DirectRounds>;
  /** Begins to follow the merges of one run. */
  readonly watchMerges?: (attackers: FirstAttackRounds) => Promise<MergeWatch>;
  /** Loads the search for the worst case of the system's aggregation rules. */
  readonly ruleSearch?: () => Promise<RuleSearch>;
  /** Loads the accelerator. `changed` is called when it has acquired a device, or the device has failed. */
  readonly accelerator?: (changed?: (placement: TaskPlacement) => void) => Promise<Accelerator>;
}

/** A setting that the world `direct` cannot apply. */
export interface DirectRefusal {
  readonly path: KeyPath;
  readonly because: string;
  /** How to run without the setting, as the end of a sentence. */
  readonly remedy: string;
}

/** The parts of a system that the world `direct` can run and judge (direct.ts). */
export interface DirectRounds {
  readonly roles: readonly string[];
  /** The adversaries that change only what a node computes. */
  readonly adversaries: readonly string[];
  /** The expectations that depend on neither time nor messages nor faults. */
  readonly phrases: readonly string[];
  /** The kinds of observation that a run has equally often in both worlds, if every update arrives in its round. */
  readonly countableKinds: readonly string[];
  /** Whether the roles report the hashes of updates to a user. No update may then have a transient name. */
  statesHashesOfUpdates(sections: Readonly<Record<string, ValueMap>>): boolean;
  /** The keys of the system's sections that need time or messages. */
  listRefusals(
    sections: Readonly<Record<string, ValueMap>>,
    isWritten: (path: readonly string[]) => boolean,
  ): readonly DirectRefusal[];
}

export interface BrowserServices {
  /** The reader of a data file that is bundled with the page. It rejects with `SectionRefused`. */
  readonly bundledFile?: (name: string) => (() => Promise<Uint8Array>) | undefined;
  readonly backend?: Pick<Backend, 'start'>;
  readonly accelerator?: () => Accelerator;
}

/** A file that anyone can download. It is read from data folders alone, and a run folder gets no copy of it. */
export interface PublishedFile {
  readonly kind: 'published';
  /** Its path under a data folder. */
  readonly name: string;
  readonly about: string;
  /** Whether the bytes match a published checksum. */
  readonly matches: (bytes: Uint8Array) => boolean;
  /** The command that downloads the file. `wanted` lists all files that the same section of the scenario needs. */
  readonly fetchCommand: (wanted: readonly string[]) => Promise<string | undefined>;
}

/** A folder of the user that is packed into one file, and then stored and compared like any other data file. */
export interface FolderSource {
  readonly kind: 'folder';
  /** Its path as the scenario writes it. */
  readonly name: string;
  /**
   * Packs the folder. The result is undefined if `parent` has no such folder. If the folder cannot be read, the result
   * is the reason, worded to follow the folder's name.
   */
  readonly pack: (parent: string) => Promise<FoundFile | string | undefined>;
}

export interface FoundFile {
  readonly bytes: Uint8Array;
  /** Notes for the user: where the file was found, and which files of a folder were left out. */
  readonly notes: readonly string[];
}

/** A model that its system finds or downloads. It is too large to copy, so a run folder has only its digest. */
export interface ModelSource {
  readonly kind: 'model';
  /** The model's folder or its name on a hub, as the scenario writes it. */
  readonly name: string;
  /** Whether it is part of Orrery, and thus on every machine. */
  readonly isShipped: boolean;
  /** Returns the model's file, with or without its blobs (kernel/storage/attached-blobs), or why it is unavailable. */
  readonly read: (attachesBlobs: boolean, places: ModelPlaces) => Promise<Uint8Array | string>;
}

export interface ModelPlaces {
  /** A relative path starts from the first of these folders that has it, or else from the working directory. */
  readonly bases: readonly string[];
  /**
   * Whether another machine sent the scenario. Such a scenario may start no download, and name no folder outside
   * `bases`.
   */
  readonly isForeign?: boolean;
  /** Whether a model of the hub is read only from the cache. */
  readonly isOffline?: boolean;
  /** Receives lines about the progress of downloads. */
  readonly tell?: ((line: string) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** The WebAssembly kernels with which a system's tasks compute. */
export interface Backend {
  /** A module in base64. A simulating process compiles it once for all its threads (platform/wide-vectors). */
  readonly wideKernels: string;
  /**
   * Prepares this thread for large tasks, with the compiled `wideKernels` if they are given. It may be called
   * repeatedly, and rejects with `BackendUnavailable`.
   */
  readonly start: (compiled?: WebAssembly.Module) => Promise<void>;
}

/** Computes some tasks on a WebGPU device. Their results are not bit-exact. */
export interface Accelerator {
  /** The tag by which verdicts and the status of a node mark such results. */
  readonly numerics: string;
  /** Where the next task will be tried, as far as is known. */
  readonly placement: TaskPlacement;
  /**
   * Acquires a device. Rejects with `BackendUnavailable` if there is no device, or the sections have no work for it.
   */
  open(sections: Readonly<Record<string, ValueMap>>, registry: Registry): Promise<void>;
  /** Asks for a device in the background, so that the first task need not wait for it. */
  warmUp(): void;
  /**
   * Returns a runner that uses the device where it can, and passes the remaining tasks to the runner `others`. `placed`
   * is called for each task that is meant for the device.
   */
  beside(others: TaskRunner, blobs: BlobStore, placed?: (placement: TaskPlacement) => void): TaskRunner;
  /** Ends the task under way, and releases the device. */
  close(): Promise<void>;
}
