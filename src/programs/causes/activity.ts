/** What `why` learns of programs. One step may serve several requests, so it is divided into activities. */
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';

export interface StepPlace {
  readonly sequence: number;
  readonly at: Micros;
  readonly node: NodeId;
}

export type Deed =
  | { readonly type: 'record'; readonly kind: string; readonly data: ValueMap }
  | { readonly type: 'answer'; readonly call: string }
  /** The writes in a row to one connection. `to` is undefined on the loopback. */
  | { readonly type: 'write'; readonly to: NodeId | undefined; readonly way: string; head: Uint8Array; length: number }
  | { readonly type: 'file'; readonly words: string; isDone: boolean };

/** An HTTP request that a program has received. */
export interface Request {
  /** Its path and query. */
  readonly target: string;
  /** The step in which it came. */
  readonly sequence: number;
}

/** A callback or a continuation, with the ticks and microtasks that follow from it alone. */
export interface Activity extends StepPlace {
  /** What it reacts to, as `receives PUT /kv/a`; empty where that says nothing. */
  readonly words: string;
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
