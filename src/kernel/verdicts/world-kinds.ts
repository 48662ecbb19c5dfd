/** What a world observes itself. Properties watch these kinds like those of nodes. */
import type { Value, ValueMap } from '../codec.ts';
import type { NodeId } from '../ids.ts';
import type { Micros } from '../time.ts';

type Revisions = { readonly [key: string]: number };

/** The data of each kind, as far as every world that observes it gives them. */
export type WorldData = {
  'world-adversary-started': { as: string };
  'world-assigned': { assignment: ValueMap };
  'world-battery-emptied': {};
  'world-device-read': { batteryPercent: number | null; celsius: number | null; isThrottled: boolean };
  'world-device-used': {
    joules: number;
    batteryJoules: number;
    meteredBytes: number;
    throttledSeconds: number;
    busySeconds: number;
  };
  'world-fault-hit': { fault: string; what: string };
  'world-floods-ended': { clients: number; share: number };
  'world-frame-fate': { fate: string; frame: string };
  'world-frame-routed': { from: NodeId; kind: string; sentAt: Micros; isDirect: boolean };
  'world-healed': {};
  'world-intruder-failed': { step: number; reason: string };
  'world-intruder-finished': {};
  'world-intruder-learned': { node: NodeId; secret: string };
  'world-key-leaked': { node: NodeId };
  /** `lost` says in words what a loss of power took from the files of a program. */
  'world-killed': { incarnation: number; how: string; lost?: readonly string[] };
  'world-left': { incarnation: number; how: string };
  'world-link-used': { to: NodeId; kind: string };
  'world-network-checked': { lags: readonly string[]; isHealed: boolean };
  /** `call` is unique in the run. A private field of `input` is `{ private: HANDLE }`, as the actor sees it. */
  'world-operation-called': {
    call: string;
    client: string;
    name: string;
    input: ValueMap;
    /** Present if the node lacks the operation or its schema refuses the input, which is then left empty. */
    isMalformed?: true;
  };
  /** A call that is `unknown` may have taken effect, or may do so later. A call that is `declined` never does. */
  'world-operation-ended': {
    call: string;
    name: string;
    outcome: 'answered' | 'declined' | 'unknown';
    result?: Value;
    reason?: string;
    /** Present if the call's `expect` asks for another end. */
    isUnexpected?: true;
    /** Present if a program's result is null for the status 404. */
    isAbsent?: true;
    /** The beginning of the body of a program's error. */
    detail?: string;
  };
  'world-operation-retried': {
    call: string;
    name: string;
    /** The number of the attempt that has failed, from 1. */
    attempt: number;
    outcome: 'declined' | 'unknown';
    reason: string;
    to: NodeId;
  };
  'world-operations-counted': { answered: number; declined: number; open: number; medianMs?: number; p99Ms?: number };
  /** `answered` lists operations. `failed` has the last call of a probe that has used up its tries. */
  'world-probed': {
    answered: readonly string[];
    failed?: { call: string; tries: number };
    /** The operations of services whose probes kept failing. */
    unserved?: readonly string[];
  };
  'world-proxy-failed': { reason: string };
  'world-radio-linked': { peer: NodeId };
  'world-radio-unlinked': { peer: NodeId; reason: string };
  'world-records-emptied': {};
  'world-rejected': { reason: string };
  /** `failures` in a row, over `failingUs`, had no fault as their excuse. `backOffUs` is null in a crash loop. */
  'world-restart-decided': { ranUs: Micros; failures: number; failingUs: Micros; backOffUs: Micros | null };
  'world-restored': {
    incarnation: number;
    /** The records that came back whole. */
    revisions: Revisions;
    /** The keys that are absent because the disk kept their removal. */
    removed?: Revisions;
    /** The keys that came back damaged. */
    damaged: readonly string[];
    /** The keys that an injected disk fault damaged or took away. */
    lost: readonly string[];
    /** Present if the fault `restore` has replaced the whole disk. */
    backup?: { readonly recoversWithinUs: Micros | null };
  };
  /** `finished`: the nodes that conclude have done all their work. `unfinished` lists those that were still at it. */
  'world-run-ended': { complete: boolean; finished?: boolean; unfinished?: readonly NodeId[] };
  /** Revisions grow with every save of a node. */
  'world-save-acknowledged': { key: string; revision: number; removed?: boolean };
  'world-sent-to-removed': { to: NodeId; kind: string };
  /** `living` lists the honest nodes that are up. */
  'world-settled': { living: readonly NodeId[] };
  'world-thief-tried': { period: string; read: boolean };
  /** `isIncomplete`: there were too many keys to read them all. */
  'world-verified': { isIncomplete?: true };
};

export const worldKinds: Readonly<Record<string, string>> = {
  'world-adversary-started': 'an adversary started an incarnation: `as` says which',
  'world-assigned': 'with `invite`, a node starts for one `assignment` of its steward, such as a training',
  'world-battery-emptied': 'the battery of a device is empty, and its node stops',
  'world-device-read': 'the reading of a device has changed: `batteryPercent`, `celsius`, `isThrottled`',
  'world-device-used':
    "a device's use in the run: `joules`, `batteryJoules`, `meteredBytes`, `throttledSeconds`, `busySeconds`",
  'world-fault-hit': 'a fault changed something: `fault` is its id, `what` what it did',
  'world-floods-ended': 'a run with a `flood` is over: its honest `clients` have kept this `share` of their service',
  'world-frame-fate': 'a frame was not delivered normally: what happened to it',
  'world-frame-routed':
    'a frame from or to a client of a proxy arrived: `isDirect` says whether it went around the proxy',
  'world-healed': 'in a run with `finally`, all faults have ended',
  'world-intruder-failed': 'the fault `intrude` cannot evaluate a recipe: `step` counts from 1, `reason` says why',
  'world-intruder-finished': 'the fault `intrude` has taken its last step',
  'world-intruder-learned': 'the intruder can compute the value that `node` calls `secret`',
  'world-key-leaked': 'the intruder has read the static keys of `node`',
  'world-killed':
    'an incarnation ended: `incarnation` counts it, `how` says whether by a kill, a loss of power or the exit of a restarted program; `lost` lists what that undid in the files of a program',
  'world-left': 'a node shut down gracefully',
  'world-link-used': 'in a run with `carry`, the first frame of this node came over a link `to` another: its `kind`',
  'world-network-checked':
    'with `invite`, all nodes agree with the registrar, or still have these `lags` three minutes after the last change; `isHealed` if no fault lasts',
  'world-operation-called': 'a `client` called the operation `name` of this node with an `input`: `call` is its id',
  'world-operation-ended':
    'a `call` ended: its `outcome` is answered, with a `result`, or declined or unknown, with a `reason`',
  'world-operation-retried':
    'an `attempt` of a `call` has failed with an `outcome` and a `reason`; the next goes `to` a node',
  'world-operations-counted': 'a run with calls is over: so many were `answered`, `declined` or left `open`',
  'world-probed':
    'the probes of `recovers` are over: these operations were `answered`, and one probe may have `failed`',
  'world-proxy-failed': 'a dial failed at the proxy, for a `reason`',
  'world-radio-linked': 'the radio opened a link between this node and `peer`',
  'world-radio-unlinked': 'the radio link between this node and `peer` ended, for a `reason`',
  'world-records-emptied': 'a node has deleted the records of an earlier assignment, and kept its vault',
  'world-rejected': 'a message was refused, and why',
  'world-restart-decided':
    'a program has ended after `ranUs`, and its policy restarts it in `backOffUs`, which is null in a crash loop',
  'world-restored': 'an incarnation started, with the records restored from its disk',
  'world-run-ended': 'the run is over: `complete` is false if it was cut short',
  'world-save-acknowledged': 'a record is on a disk',
  'world-sent-to-removed': 'this node sent a frame of a `kind` `to` one that the registrar had removed',
  'world-settled': 'the system has had its time to settle, and the final calls to the `living` nodes begin',
  'world-thief-tried': 'a thief tried the secrets of this node on a message: its `period`, and whether it was `read`',
  'world-verified': 'the final calls have ended',
} satisfies Record<keyof WorldData, string>;

/** Kinds that a world observes of itself; no role may record them. */
export function isWorldKind(kind: string): boolean {
  return kind.startsWith('world-');
}
