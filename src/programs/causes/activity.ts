/** What `why` learns of programs. One step may serve several requests, so it is divided into activities. */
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
  /** Grows with each wait of a run. */
  readonly order: number;
  /** The waits whose end made this code run, the most direct first. */
  readonly earlier: readonly Wait[];
  /** The length of the longest chain of `earlier`. */
  readonly depth: number;
  /** Whether a promise was settled here, as by the end of an async function. */
  readonly isSettlement?: true;
}

/** The writes in a row to one connection, or a datagram. */
export interface Write {
  readonly type: 'write';
  readonly activity: Activity;
  /** Undefined on the loopback. */
  readonly to: NodeId | undefined;
  span: Span;
  readonly wait: Wait | undefined;
  /** The older promises that were settled when its answer was read, each with the number of its callback. */
  readonly settled: { readonly made: Wait; readonly turn: number }[];
  /** Where its last byte arrived. */
  receiver?: Activity;
  /** The first write of the peer after that. */
  answer?: Write;
}

/** A statement of SQLite. Its texts are masked. */
export interface Statement {
  readonly type: 'statement';
  readonly activity: Activity;
  readonly text: string;
  readonly wait: Wait | undefined;
  /** Absent if the process was stopped within it. */
  result?: string;
}

/** A call of `fs`. */
export interface FileCall {
  readonly type: 'file';
  readonly words: string;
  isDone: boolean;
  /** Present if it destroyed the value that the failure names (erasures.ts). */
  erased?: { readonly value: string; readonly paths: readonly string[] };
}

/** What an activity did that can be seen from outside. */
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
  /** The step in which it came. */
  readonly sequence: number;
}

/** A callback or a continuation, with the ticks and microtasks that follow from it alone. */
export interface Activity extends StepPlace {
  /** What it reacts to, as `a timer of Node fires`; empty for bytes, and where that says nothing. */
  readonly words: string;
  /** The bytes that it reacts to. `from` is undefined on the loopback. */
  readonly received?: { readonly span: Span; readonly from: NodeId | undefined };
  /** The name of the connection with whose end it begins, if its node had opened that. */
  readonly lostConnection?: string;
  /** Whether it is worth telling even without deeds. */
  isNotable: boolean;
  /** What made it run: the sender of its bytes, the setter of its timer, or what settled its promise. */
  readonly trigger: Activity | undefined;
  /** Where it began to wait. */
  readonly waiter: Activity | undefined;
  /** Earlier activities that had settled the promises that it awaits. */
  readonly sources: Set<Activity>;
  /** The `await` or `then` in the program's own files at which it goes on, after an earlier step. */
  resumes: string | undefined;
  /** The request that it serves. */
  readonly request: Request | undefined;
  /** The call of the scenario that it serves. */
  readonly call: string | undefined;
  readonly deeds: Deed[];
}

const deedsMax = 32;

/** An activity serves what its waiter served, or else its trigger on the same node. */
export function newActivity(step: StepPlace, parts: Partial<Activity>): Activity {
  const { trigger, waiter } = parts;
  const before = waiter ?? (trigger?.node === step.node ? trigger : undefined);
  const inherited = { request: before?.request, call: before?.call };
  const blank = { words: '', isNotable: false, resumes: undefined, sources: new Set<Activity>(), deeds: [] };
  return { ...step, ...blank, ...inherited, trigger, waiter, ...parts };
}

/** Keeps the latest deeds. */
export function addDeed({ deeds }: Activity, deed: Deed): void {
  if (deeds.push(deed) > deedsMax) deeds.shift();
}
