/**
 * The types that the files behind `role` (role.ts) share: the context of the role's chart, the constants of the role
 * (`RoleFacts`), and the form of a transition.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { SendCommand, Stamp } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Step, StepCommand } from '../../../kernel/step.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { freezeDeep } from '../../../kernel/values/plain-values.ts';
import type { JobContext, Jobs } from '../jobs.ts';
import type { OperationDefinitions } from '../role-definition.ts';
import type { Lookup } from './lookup.ts';
import type { RoleNode, RoleTypes, Speaker } from './node-types.ts';
import type { AnyParts } from './parts.ts';
import type { PendingSaves } from './pending-saves.ts';
import type { CheckedCommands, Kinds } from './protocol.ts';

export type HandlerTimer = { readonly payload?: Value; readonly periodUs?: Micros };

/** A new field also needs its place in `copyContext`. */
export interface HandlerContext extends JobContext {
  readonly incarnation: number;
  readonly known: Readonly<Record<string, readonly NodeId[]>>;
  isCarrying?: true;
  state: object;
  /** The period of each timer that repeats. */
  periods: Readonly<Record<string, Micros>>;
  saving: PendingSaves;
  finished: boolean;
  /** The timers that have a computed name or a payload. */
  timers?: Lookup<HandlerTimer>;
  /** The operation of each open call of a typed role. When it is full, it replaces `olderCalls`. */
  calls?: Lookup<string>;
  olderCalls?: Lookup<string>;
  /** The labels that apply. Hosts read them through kernel/node/labels. */
  $labels?: readonly string[];
}

/** By name, a function that throws for a wrong value. */
type Checks = ReadonlyMap<string, (value: unknown) => void>;

/** What all steps of a role share. */
export interface RoleFacts {
  /** `the role "NAME"`. */
  readonly owner: string;
  readonly checked: CheckedCommands;
  /** By the name of each timer, the type of its event. */
  readonly timers: ReadonlyMap<string, string>;
  readonly disk: object;
  readonly payloads?: Checks | undefined;
  /** Undefined unless the role's operations are typed (operations.ts). */
  readonly results?: Checks | undefined;
  /** The typed operations of a role with a vault, whose results may hold private content. */
  readonly revealing?: OperationDefinitions | undefined;
  readonly labels?: AnyParts['labels'];
  /** The library that runs the jobs of one of the role's protocols. */
  readonly jobs?: Jobs | undefined;
  readonly concludes: boolean;
  readonly immutable?: boolean | undefined;
  /** Protects a value from later changes: freezes it and, unless the role is `immutable`, copies its bytes. */
  readonly keep: typeof freezeDeep;
}

export type HandlerStep = Step<HandlerContext>;
export type AnyEvent = Stamp & { readonly type: string } & ValueMap;
export type EventHandler = (node: RoleNode<RoleTypes>, event: AnyEvent, step: HandlerStep) => unknown;
/** What a type of event does while the node runs. `handler` is its name in errors. */
export type Transition = readonly [type: string, handler: string, handle: EventHandler];

/** A shallow copy. The optional fields give contexts so many shapes that a spread would take V8's slow path. */
export function copyContext(context: HandlerContext): HandlerContext {
  const { self, incarnation, known, options, state, periods, saving, finished } = context;
  const { calls, isCarrying, $labels, timers, olderCalls, jobs } = context;
  const copy: HandlerContext = { self, incarnation, known, options, state, periods, saving, finished };
  if (calls !== undefined) copy.calls = calls;
  if (isCarrying !== undefined) copy.isCarrying = isCarrying;
  if ($labels !== undefined) copy.$labels = $labels;
  if (timers !== undefined) copy.timers = timers;
  if (olderCalls !== undefined) copy.olderCalls = olderCalls;
  if (jobs !== undefined) copy.jobs = jobs;
  return copy;
}

/** Makes `send` and `observe`, which check their arguments and append to `commands`. */
export function makeSpeaker(commands: StepCommand[], checked: CheckedCommands): Speaker<Kinds, Kinds> {
  return {
    send(to, kind, data?: object) {
      let first: SendCommand | undefined;
      for (const receiver of Array.isArray(to) ? to : [to]) {
        // The message is checked and copied once.
        if (first !== undefined && typeof receiver === 'string') {
          commands.push({ type: 'send', to: receiver, message: first.message });
        } else commands.push((first = checked.send(receiver, kind, data)));
      }
    },
    observe: (kind, data?: object) => void commands.push(checked.observe(kind, data)),
  };
}
