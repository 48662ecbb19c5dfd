/**
 * Helpers that the small roles of the canaries share.
 *
 * A canary is a bug that was planted on purpose, so that the hunt can be seen to find it, name it and
 * make it small. Every canary has a section with one switch: `planted: false` is its healthy twin, and
 * passes the same hunt. A role here is one chart with a single working state, which hands every event to
 * a pure function; that is enough for a one-page role, but not for larger ones.
 */
import * as Schema from 'effect/Schema';
import type { AnyStateMachine } from 'xstate';
import { act, roleSetup, type Effects } from '../../src/authoring/actors/define.ts';
import type { SectionDefinition } from '../../src/authoring/protocols/define.ts';
import { withDefault } from '../../src/authoring/protocols/schemas/quantities.ts';
import type { ValueMap } from '../../src/kernel/codec.ts';
import type { Message, Stamp, StartInput } from '../../src/kernel/contract.ts';
import { inIdOrder, type NodeId } from '../../src/kernel/ids.ts';
import { satisfied, type Observation, type PropertyOutcome, type Property } from '../../src/kernel/properties.ts';

/** Any event that a role here receives, `restored` first. Fields are read by the kind that the event has. */
export type Heard = Stamp & {
  readonly type: string;
  readonly from: NodeId;
  readonly message: Message & Record<string, number>;
  readonly key: string;
  readonly ticket: string;
  readonly peer: NodeId;
  readonly records: ValueMap;
  readonly damaged: readonly string[];
};

export interface Part<Context extends object> {
  readonly start: (input: StartInput) => Context;
  /** Answers an event other than the ticking. */
  readonly hear: (context: Context, event: Heard) => Effects<Context>;
  /** Does something every `everyMs`. */
  readonly tick?: { readonly everyMs: number; readonly act: (context: Context, event: Heard) => Effects<Context> };
  /** Whether the node has played its part. */
  readonly done?: (context: Context) => boolean;
}

/** The chart of a part: it begins when its store is restored, works, and may be done. */
export function chartOf<Context extends object>({ start, hear, tick, done }: Part<Context>): AnyStateMachine {
  const hearing = act<Context, Heard>(({ context, event }) => hear(context, event));
  const ticking = act<Context, Heard>(({ context, event }) => tick?.act(context, event) ?? {});
  return roleSetup<Context, Heard>()
    .extend({
      guards: { done: ({ context }) => done?.(context) ?? false },
      delays: { nextTick: tick?.everyMs ?? 1_000 },
    })
    .createMachine({
      context: ({ input }) => start(input),
      initial: 'starting',
      states: {
        starting: { on: { restored: { target: 'working', actions: hearing } } },
        working: {
          always: { guard: 'done', target: 'finished' },
          on: { '*': { actions: hearing } },
          ...(tick === undefined
            ? {}
            : { after: { nextTick: { target: 'working', reenter: true, actions: ticking } } }),
        },
        finished: { type: 'final' },
      },
    });
}

/** The section of a canary: whether its bug is in. */
export function switchOf(key: string, about: string): SectionDefinition {
  return { key, about, schema: Schema.Struct({ planted: withDefault(Schema.Boolean, true) }) };
}

/** Whether the bug of a canary is in, for a node that starts. */
export function isPlanted(input: StartInput, key: string): boolean {
  return (input.config[key] as { planted: boolean }).planted;
}

/** The nodes of a role, in id order. */
export function nodesOf(input: StartInput, role: string): readonly NodeId[] {
  return inIdOrder((input.config['known'] as Record<string, readonly NodeId[]>)[role]!);
}

/** A property that must always hold, folded over one kind of observation or several. */
export function always<State extends ValueMap>(
  name: string,
  watches: readonly string[],
  start: () => State,
  observe: (state: State, observation: Observation) => PropertyOutcome,
): Property<State> {
  return { name, kind: 'always', watches, start, observe };
}

/** A property that something happens at least once. */
export function sometimes(name: string, kind: string): Property<null> {
  return { name, kind: 'sometimes', watches: [kind], start: () => null, observe: () => satisfied };
}
