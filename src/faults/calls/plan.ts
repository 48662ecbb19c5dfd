/** The calls of a scenario as data: the calls that it writes out, and the workloads that draw further calls. */
import { isCarrying } from '../../authoring/actors/carrier.ts';
import type { HostedOperation, OperationDefinitions, RoleDefinition } from '../../authoring/actors/role-definition.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { WorldData } from '../../kernel/verdicts/world-kinds.ts';
import type { Selection, Trigger } from '../faults.ts';

export const calledKind = 'world-operation-called';
export const endedKind = 'world-operation-ended';
export const retriedKind = 'world-operation-retried';

export type CallEnd = WorldData[typeof endedKind];

/** How a call has to end. The text in `declined` must be part of the reason. */
export type ExpectedEnd = CallEnd['outcome'] | { readonly result: Value } | { readonly declined: string };

/** How often a call is repeated while it is not answered. With `failover`, each retry goes to the role's next node. */
export type RetryPolicy = { readonly retries: number; readonly failover: boolean };

/**
 * One line under `operate`. Its values stay in their written form (written-values.ts), so that a value of 1 MiB takes
 * only a few words.
 */
export interface WrittenCall {
  readonly id: string;
  readonly trigger: Trigger;
  readonly who: Selection;
  readonly name: string;
  readonly input: ValueMap;
  readonly timeoutUs: Micros;
  readonly retry?: RetryPolicy;
  readonly expect?: ExpectedEnd;
}

/** What a workload draws for a field: one of some written values, a text or bytes of a size, or a whole number. */
export type FieldChoice = readonly Value[] | { readonly size: number } | { readonly min: number; readonly max: number };

export interface Workload {
  readonly who: Selection;
  readonly clients: number;
  /** The calls of all its clients together. */
  readonly calls?: number;
  /** The mean pause of a client before each call. */
  readonly everyUs: Micros;
  readonly fromUs: Micros;
  readonly untilUs?: Micros;
  /** Whether its clients also end when one of its nodes stops. */
  readonly untilStop?: boolean;
  readonly timeoutUs: Micros;
  readonly retry?: RetryPolicy;
  /** The weight of each operation. By default all weights are equal. */
  readonly mix?: Readonly<Record<string, number>>;
  readonly keys?: number;
  /** By `FIELD` or `OPERATION.FIELD`. */
  readonly fields?: Readonly<Record<string, FieldChoice>>;
  /** The path of a module that makes the calls, in place of `mix`, `keys` and `fields`. */
  readonly generator?: string;
}

/**
 * One line under `finally.verify`. With `until`, the call is repeated at each of its nodes until it has that outcome.
 */
export type FinalCall = WrittenCall & { readonly until?: ExpectedEnd };

/** What a run without faults has shown of the operations of services. */
export type CallBaseline = {
  /** The operations that only final calls have made, and that succeeded. */
  readonly works?: readonly string[];
  /** Reads without input that always gave a list, so that 404 is a failure. */
  readonly lists?: readonly string[];
  /** The operations that the service may keep refusing with a status from 400 to 499. */
  readonly declines?: readonly string[];
  /** The operations that never worked. */
  readonly fails?: readonly string[];
};

/** How often a final call or probe is made while a rate limit refuses it. The pauses grow from 1 s to 17 minutes. */
export const limitedTriesMax = 7;

/** What `finally` says. ending.ts carries it out. */
export interface EndingPlan {
  /** All faults have ended by this time. */
  readonly healAtUs: Micros;
  /** The time without faults and calls that the system gets before it is verified. */
  readonly settleUs: Micros;
  /** Left out for the default, which reads every key at every living node. */
  readonly verify?: readonly FinalCall[];
  readonly baseline?: CallBaseline;
  /** The options of `recovers`, if it is expected. */
  readonly probes?: {
    readonly declines: readonly string[];
    readonly ignore: readonly string[];
    readonly watchesProgress: boolean;
  };
}

export interface CallPlan {
  readonly ending?: EndingPlan;
  readonly written: readonly WrittenCall[];
  readonly workloads: readonly Workload[];
  /** A run without a role that concludes ends this long after its last call and fault; null for never. */
  readonly endsAfterUs: Micros | null;
}

/** A call as it was made, with a plain input. */
export interface MadeCall {
  readonly id: string;
  readonly atUs: Micros;
  readonly node: NodeId;
  readonly name: string;
  readonly input: ValueMap;
  readonly timeoutUs: Micros;
  readonly retry?: RetryPolicy;
  /** Whether the node has the operation, and its schema accepts the input. */
  readonly isValid: boolean;
}

/** A call that is about to be made. */
export type NextCall = Omit<MadeCall, 'atUs' | 'isValid'> & {
  /** For a final call or a probe: the caller whose session it uses. */
  readonly caller?: string;
};

/** The ids of final calls and probes have a colon, which no id under `operate` may have. */
export const finalCallId = (index: number): string => `final:${index + 1}`;
export const probeId = (index: number): string => `probe:${index + 1}`;

/**
 * The id under which a node gets a repeated call, such as `c1-7~2` for the second attempt. The first attempt has the id
 * of the call.
 */
export const attemptId = (call: string, attempt: number): string => `${call}~${attempt}`;

/** The id of the call that an attempt belongs to. */
export const callOfAttempt = (attempt: string): string => attempt.split('~', 1)[0]!;

/** Whether some calls of a scenario have `retries`. */
export const hasRetries = (plan: CallPlan | undefined): boolean =>
  plan !== undefined && [...plan.written, ...plan.workloads].some(({ retry }) => retry !== undefined);

/** Whether a call was made after the system had settled: a final call or a probe. */
export const isFinalCall = (id: string): boolean => id.includes(':');

/** Whether a call is a probe of `recovers`. */
export const isProbe = (id: string): boolean => id.startsWith('probe:');

/** Whether a scenario has `operate` or `workload`, and not only `finally`. */
export const hasOrdinaryCalls = (plan: CallPlan | undefined): boolean =>
  plan !== undefined && plan.written.length + plan.workloads.length > 0;

/** Whether a written call is meant to succeed. */
export const expectsAnswer = ({ expect = 'answered' }: WrittenCall): boolean =>
  typeof expect === 'object' ? 'result' in expect : expect === 'answered';

/** The longest chain of operations of which each needs an id from the previous operation. */
export const idDepthMax = 8;

export const writtenTimeoutDefaultUs = 10_000_000;
export const endsAfterDefaultUs = 5_000_000;

/** The generators that the workloads of a plan name. */
export const generatorsOf = (plan: CallPlan | undefined): string[] =>
  plan?.workloads.flatMap(({ generator }) => generator ?? []) ?? [];

/** The clients of all workloads, `c1`, `c2` and so on. `place` is a client's index within its workload. */
export function clientsOf(workloads: readonly Workload[]): { name: string; workload: number; place: number }[] {
  return workloads
    .flatMap(({ clients }, workload) => Array.from({ length: clients }, (_, place) => ({ workload, place })))
    .map((client, index) => ({ name: `c${index + 1}`, ...client }));
}

/**
 * The client of a call. `c2-7` is the seventh call of the client `c2`, even once it is written out. A call with any
 * other id is its own client.
 */
export const clientOf = (call: string): string => /^(c\d+)-\d+$/u.exec(call)?.[1] ?? call;

/** The caller whose session a call uses. In a workload it is the call's client, and for a written line it is `c0`. */
export function callerOf({ id, caller }: Pick<NextCall, 'id' | 'caller'>): string {
  const call = callOfAttempt(id);
  return caller ?? (clientOf(call) === call ? 'c0' : clientOf(call));
}

/**
 * The id of the line that made a call. A line that selects several nodes calls the first as `ID`, and each further node
 * as `ID.NODE`.
 */
export const lineOf = (call: string): string => call.split('.', 1)[0]!;

/** All operations of a role that a scenario can call. */
export const operationsOf = (role: RoleDefinition): OperationDefinitions =>
  role.operations ?? role.hostedOperations ?? {};

export function operationOf(role: RoleDefinition, name: string): HostedOperation | undefined {
  const operations = operationsOf(role);
  return Object.hasOwn(operations, name) ? operations[name] : undefined;
}

/** Whether a run waits for this node to finish. */
export const isAwaited = (
  { role, config }: { readonly role: RoleDefinition; readonly config: ValueMap },
  hasCalls: boolean,
): boolean => role.concludes === true && !isCarrying(config) && !(hasCalls && role.staysForCalls?.(config) === true);

/**
 * The plan for the header of a trace. If a role may get private fields, all values are removed, because they may be
 * secrets.
 */
export function withoutSecrets(plan: CallPlan, roles: readonly RoleDefinition[]): CallPlan {
  const calledOperations = [
    ...[...plan.written, ...(plan.ending?.verify ?? [])].map(({ name }) => name),
    ...plan.workloads.flatMap(({ mix }) => Object.keys(mix ?? {})),
  ];
  const getsSecrets = ({ hostedOperations, operations = {} }: RoleDefinition): boolean =>
    hostedOperations !== undefined || calledOperations.some((name) => operations[name]?.privateFields !== undefined);
  if (!roles.some(getsSecrets)) return plan;
  const withoutValues = ({ expect: _expect, until: _until, ...call }: FinalCall): WrittenCall => ({
    ...call,
    input: {},
  });
  const { ending } = plan;
  return {
    ...plan,
    written: plan.written.map(withoutValues),
    workloads: plan.workloads.map(({ fields: _fields, ...workload }) => workload),
    ...(ending?.verify && { ending: { ...ending, verify: ending.verify.map(withoutValues) } }),
  };
}
