/**
 * The types of what `orrery why` records about programs. One step of a program may serve several requests, so a step is
 * divided into *activities*.
 */
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Span } from '../wire/traffic.ts';
import type { Origin } from './origin.ts';

export interface StepPlace {
  readonly sequence: number;
  readonly at: Micros;
  readonly node: NodeId;
}

/** A point at which a program asked for something: a callback, a promise or a write. */
export interface Wait {
  readonly activity: Activity;
  readonly origin: Origin;
  /** A counter that orders all waits of a run. */
  readonly order: number;
  /** The waits whose end made this code run, the most direct first. */
  readonly earlier: readonly Wait[];
  /** The length of the longest chain of `earlier`. */
  readonly depth: number;
  /** Whether a promise was settled here, as by the end of an async function. */
  readonly isSettlement?: true;
}

/** Consecutive writes to one connection, or one datagram. */
export interface Write {
  readonly type: 'write';
  readonly activity: Activity;
  /** The receiving node; undefined for a write to the loopback address. */
  readonly to: NodeId | undefined;
  span: Span;
  readonly wait: Wait | undefined;
  /**
   * The older promises that were settled when the answer to this write was read, each with the number of its callback.
   */
  readonly settled: { readonly made: Wait; readonly turn: number }[];
  /** The activity in which the write's last byte arrived. */
  receiver?: Activity;
  /** The peer's first write after that arrival. */
  answer?: Write;
}

/** A statement of SQLite. Its texts are masked. */
export interface Statement {
  readonly type: 'statement';
  readonly activity: Activity;
  readonly text: string;
  readonly wait: Wait | undefined;
  /** Absent if the process was stopped during the statement. */
  result?: string;
}

/** A call of `fs`. */
export interface FileCall {
  readonly type: 'file';
  readonly words: string;
  isDone: boolean;
  /** Present if the call destroyed the value that the failure names (erasures.ts). */
  erased?: { readonly value: string; readonly paths: readonly string[] };
}

/** An effect of an activity that can be seen from outside the program. */
export type Deed =
  | { readonly type: 'record'; readonly kind: string; readonly data: ValueMap }
  | { readonly type: 'answer'; readonly call: string }
  | Write
  | Statement
  | { readonly type: 'connect' | 'close' | 'reset'; readonly peer: string; readonly wait: Wait | undefined }
  | FileCall;

/** An HTTP request that a program has received. */
export interface Request {
  /** Its path and query. */
  readonly target: string;
  /** The number of the step in which the request arrived. */
  readonly sequence: number;
}

/** A callback or a continuation, with the ticks and microtasks that follow from it alone. */
export interface Activity extends StepPlace {
  /**
   * Describes the activity's input, such as `a timer of Node fires`. It is empty for bytes, and if there is nothing to
   * say.
   */
  readonly words: string;
  /** The bytes to which the activity reacts. `from` is undefined if they came over the loopback address. */
  readonly received?: { readonly span: Span; readonly from: NodeId | undefined };
  /** If the activity reacts to the end of a connection that its node had opened: the name of that connection. */
  readonly lostConnection?: string;
  /** Whether a story should show the activity even if it has no deeds. */
  isNotable: boolean;
  /** The activity that made this activity run, by sending its bytes, setting its timer or settling its promise. */
  readonly trigger: Activity | undefined;
  /** The activity in which the program began to wait for this one. */
  readonly waiter: Activity | undefined;
  /** Earlier activities that had already settled the promises that this activity awaits. */
  readonly sources: Set<Activity>;
  /** The `await` or `then` in the program's own files at which the activity continues the work of an earlier step. */
  resumes: string | undefined;
  /** The request that it serves. */
  readonly request: Request | undefined;
  /** The call of the scenario that it serves. */
  readonly call: string | undefined;
  readonly deeds: Deed[];
}

const deedsMax = 32;

/**
 * Creates an activity. It inherits the request and call of its waiter, or else of its trigger if that is on the same
 * node.
 */
export function newActivity(step: StepPlace, parts: Partial<Activity>): Activity {
  const { trigger, waiter } = parts;
  const predecessor = waiter ?? (trigger?.node === step.node ? trigger : undefined);
  const inherited = { request: predecessor?.request, call: predecessor?.call };
  const defaults = { words: '', isNotable: false, resumes: undefined, sources: new Set<Activity>(), deeds: [] };
  return { ...step, ...defaults, ...inherited, trigger, waiter, ...parts };
}

/** Adds a deed to an activity, which keeps only its latest `deedsMax` deeds. */
export function addDeed({ deeds }: Activity, deed: Deed): void {
  if (deeds.push(deed) > deedsMax) deeds.shift();
}
