/**
 * How an adversary is written: an actor that hosts one or two copies of a role and sends altered messages under the
 * node's key.
 *
 * It is a fold like every actor: it holds a plain value as state, sees the input events and commands of its copies, and
 * may change, withhold, repeat or invent either. What it knows beyond its own node is its declared `tap`. The host
 * steps the copies (host/adversary.ts); the world hands it what its tap overhears. Twins (S. Bano et al., "Twins: BFT
 * Systems Made Robust", OPODIS 2021) are two copies under one identity.
 *
 * Each `wrap` entry counts as a fault, so an adversary that never acts makes the run vacuous. Properties do not trust
 * the observations of adversaries.
 */
import type { AnyAct } from '../../../crypto/acts.ts';
import { assert } from '../../../kernel/assert.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { InputEvent, Message, RecordCommand, Stamp, StartInput } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { OwnModule } from '../../../kernel/user-code/modules.ts';
import { notePrefix } from '../../../kernel/verdicts/notes.ts';
import type { DeliveredResult, BlobReader } from '../../protocols/results/result.ts';
import type { IssuedCommand } from '../define.ts';
import type { OptionName, OptionValues } from './options.ts';

/**
 * The frames that an adversary reads besides the frames sent to it: no further frames (`own`), the frames of colluding
 * adversaries, or the frames of all honest nodes (the omniscient adversary of the literature). `traffic` reads no
 * frame: it gets a `TrafficSighting` of each frame of the kinds in `overhears`, on every link, so list all kinds that
 * look alike there. No tap reads a node's state, but `allHonest` may overhear the results of tasks.
 */
export type Tap = 'own' | 'colluders' | 'allHonest' | 'traffic';

/** What an adversary may do by itself. `act` only reports that it has misbehaved, so that the run is not vacuous. */
export type AdversaryCommand =
  | IssuedCommand
  | { readonly type: 'arm'; readonly id: string; readonly delayUs: Micros; readonly event: string }
  | { readonly type: 'cancel'; readonly id: string }
  | { readonly type: 'act'; readonly what: string };

/** An event for one of the copies, counted from 0. */
export interface EventForCopy {
  readonly copy: number;
  readonly event: InputEvent;
}

/** An adversary's reaction to one event or command. Omitted fields change nothing. */
export interface AdversaryReaction<Memory> {
  readonly memory?: Memory;
  /** The events that copies receive instead; if omitted, the copy receives the original event. */
  readonly give?: readonly EventForCopy[];
  /**
   * The commands that the node issues. They replace an intercepted command, and otherwise add to the copies' commands.
   */
  readonly say?: readonly AdversaryCommand[];
}

/** What an adversary is given when an incarnation starts. */
export interface AdversaryStart extends StartInput {
  readonly options: OptionValues;
  /** The nodes of the adversary's role that the scenario wraps together, including this node, in id order. */
  readonly liars: readonly NodeId[];
  /** The nodes of the adversary's role that no adversary wraps, in id order. */
  readonly honest: readonly NodeId[];
}

/** The prefix of an adversary's own timers, tasks and vault tickets, so that their events go to no copy. */
export const ownPrefix = 'adversary/';

/** A frame that a tap has overheard: the host gives it to `notice`, never to a copy. */
export interface OverheardFrame {
  readonly type: 'overheard';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Message;
}

/** The kind of the note that `announceToColluders` makes. */
export const announcementKind: string = `${notePrefix}frame-announced`;

/**
 * The command with which an adversary tells its colluders of a frame that it has yet to send. Their taps overhear the
 * message at once, and no other node learns of it.
 */
export function announceToColluders(to: NodeId, message: Message): RecordCommand {
  return { type: 'record', kind: announcementKind, data: { to, message } };
}

/**
 * What the tap `traffic` shows of a frame that has crossed a link, as the fields of an `overheard` event. The times are
 * on the world's clock.
 */
export type TrafficSighting = {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly sentAt: Micros;
  readonly arrivedAt: Micros;
  readonly bytes: number;
};

/** One entry of `wrap`: its options, how many nodes it wraps, and how many the role has. */
export interface Wrapped {
  readonly options: OptionValues;
  readonly liars: number;
  readonly nodes: number;
  /** @internal Whether the entry has `as: any`. */
  readonly isAny?: boolean;
  /** @internal The nodes that the entry wraps. */
  readonly liarIds?: readonly NodeId[];
  /** @internal The ascending indices of each role's nodes. */
  readonly indices?: Readonly<Record<string, readonly number[]>>;
}

/** @internal What a measure of an adversary is computed from, after a run. */
export interface AttackedResult {
  readonly options: OptionValues;
  /** The prepared sections. */
  readonly sections: Readonly<Record<string, ValueMap>>;
  /** The weights of the delivered model; undefined if the run has delivered no model. */
  readonly weights: Uint8Array | undefined;
  readonly read: BlobReader;
}

/** @internal A measure of how far an adversary has reached its aim. A protocol declares it, with `ofAdversary`. */
export interface AdversaryMeasure {
  readonly name: string;
  /** The options that say what is measured. */
  readonly options: readonly OptionName[];
  /** Why the measure cannot be computed in a scenario with these sections; undefined if it can. */
  refuses(sections: Readonly<Record<string, ValueMap>>): string | undefined;
  /** The result of a run with this measure, or with the reason why it is omitted. */
  addScore(delivered: DeliveredResult, attacked: AttackedResult): DeliveredResult;
}

export interface AdversaryDefinition<Memory extends Value = Value> {
  readonly name: string;
  readonly about: string;
  /** The roles that the adversary can wrap; null for any role. */
  readonly roles: readonly string[] | null;
  readonly tap: Tap;
  /** The message kinds that the tap delivers. A task's name gives its results, as `{ kind, round, ...result }`. */
  readonly overhears: readonly string[];
  readonly copies: 1 | 2;
  /**
   * Acts that the vaults of the adversary's nodes have in addition to the role's acts, such as an act that signs what
   * the role's own act refuses.
   */
  readonly acts?: readonly AnyAct[];
  /** Whether the adversary attacks only secrets. It may then wrap a role whose protocols tolerate no Byzantine node. */
  readonly isCurious?: boolean;
  /** Whether the adversary changes only the data that a node learns from or sends. It may then wrap such a role too. */
  readonly attacksOnlyData?: boolean;
  /** Whether the adversary uses nothing that its node has learned. It then also works with `holdsData: false`. */
  readonly needsNoData?: boolean;
  /** The options of `wrap` that the adversary reads, with their defaults. */
  readonly reads: { readonly [name in OptionName]?: OptionValues[name] };
  /**
   * @internal Further options that the adversary reads, which have no default. A run has them only if they are written
   * or chosen.
   */
  readonly alsoReads?: readonly OptionName[];
  /** Why the adversary cannot work in a scenario with these sections; undefined if it can. */
  refuses?(sections: Readonly<Record<string, ValueMap>>, wrapped?: Wrapped): string | undefined;
  /** @internal The round that a command of its node belongs to, if the task or message has no field `round`. */
  readRound?(command: IssuedCommand): number | undefined;
  /** @internal The adversary for these prepared sections, if it depends on their data. Throws `SectionRefused`. */
  fit?(options: OptionValues, sections: Readonly<Record<string, ValueMap>>): AdversaryDefinition;
  /** @internal */
  readonly measure?: AdversaryMeasure;
  start(input: AdversaryStart): Memory;
  /** Handles the adversary's own events: overheard frames, its own timers (by event type) and tasks (by key). */
  notice?(memory: Memory, event: InputEvent, stamp: Stamp): AdversaryReaction<Memory>;
  /** Intercepts an event before a copy receives it. */
  hear?(memory: Memory, given: EventForCopy, stamp: Stamp): AdversaryReaction<Memory> | undefined;
  /** Intercepts a command of a copy. */
  speak?(memory: Memory, command: IssuedCommand, copy: number, stamp: Stamp): AdversaryReaction<Memory> | undefined;
}

/** An entry of `wrap` whose `as` is the path of a file. */
export interface AttackFile extends Wrapped {
  readonly path: string;
  /** Undefined until the scenario's files are imported. */
  readonly module: OwnModule | undefined;
  readonly sections: Readonly<Record<string, ValueMap>>;
}

/** Makes the adversary that runs a user's attack on the nodes of one role. */
export type FileAdversaryMaker = (file: AttackFile) => AdversaryDefinition;

/** An adversary as it wraps the nodes of a role in one scenario. */
export interface AdversaryWrapping {
  /** Names the wrapping as a fault of the scenario: its acts are counted under this id. */
  readonly id: string;
  readonly definition: AdversaryDefinition;
  readonly options: OptionValues;
  readonly liars: readonly NodeId[];
  readonly honest: readonly NodeId[];
}

/** The names of all options that an adversary reads. */
export const listOptionsRead = (adversary: AdversaryDefinition): string[] => [
  ...new Set([...Object.keys(adversary.reads), ...(adversary.alsoReads ?? [])]),
];

const namePattern = /^[a-z][a-z0-9]*(?:-[a-z][a-z0-9]*)*$/u;

/**
 * Defines a Byzantine behaviour, which a scenario names under `wrap`. The host keeps its memory, a plain value.
 *
 * @example
 * ```ts
 * import { defineAdversary, send } from 'orrery';
 *
 * export const zero = defineAdversary({
 *   name: 'zero',
 *   about: 'Answers every ping with 0.',
 *   roles: ['ponger'],
 *   tap: 'own',
 *   overhears: [],
 *   copies: 1,
 *   reads: {},
 *   start: () => null,
 *   speak(_memory, command) {
 *     if (command.type !== 'send') return undefined;
 *     return { say: [send(command.to, { kind: 'Pong', n: 0 }), { type: 'act', what: 'answered 0' }] };
 *   },
 * });
 * ```
 */
export function defineAdversary<Memory extends Value>(definition: AdversaryDefinition<Memory>): AdversaryDefinition {
  const { name, tap, overhears } = definition;
  assert(namePattern.test(name), `adversary "${name}" is not in lower-case with dashes`);
  const hasTap = tap !== 'own';
  const hasMessagesToOverhear = overhears.length > 0;
  assert(
    hasTap === hasMessagesToOverhear,
    `adversary ${name} must have both a tap and messages to overhear, or neither`,
  );
  return Object.freeze(definition) as unknown as AdversaryDefinition;
}

type DelayedMemory = { readonly hasBegun: boolean; readonly own: Value };

function readRoundField(command: IssuedCommand): number | undefined {
  const subject = command.type === 'compute' ? command.input : command.type === 'send' ? command.message : null;
  const round = (subject as ValueMap | null)?.['round'];
  return typeof round === 'number' ? round : undefined;
}

/**
 * The same adversary, but its node stays honest until the node computes or sends something for `fromRound` or a later
 * round. The tap is open from the start, because other nodes may reach that round first.
 */
export function delayAdversary(definition: AdversaryDefinition, fromRound: number): AdversaryDefinition {
  const { start, notice, hear, speak, readRound = readRoundField } = definition;
  const remember = (
    { hasBegun, own }: DelayedMemory,
    reaction: AdversaryReaction<Value> = {},
  ): AdversaryReaction<DelayedMemory> => ({
    ...reaction,
    memory: { hasBegun, own: reaction.memory === undefined ? own : reaction.memory },
  });
  const delayedDefinition: AdversaryDefinition<DelayedMemory> = {
    ...definition,
    start: (input) => ({ hasBegun: false, own: start(input) }),
    notice: (memory, event, stamp) => remember(memory, notice?.(memory.own, event, stamp)),
    hear: (memory, given, stamp) => (memory.hasBegun ? remember(memory, hear?.(memory.own, given, stamp)) : undefined),
    speak({ hasBegun, own }, command, copy, stamp) {
      if (!hasBegun && (readRound(command) ?? 0) < fromRound) return undefined;
      return remember({ hasBegun: true, own }, speak?.(own, command, copy, stamp));
    },
  };
  return delayedDefinition as unknown as AdversaryDefinition;
}

/** A result of a task with some of its fields changed. */
export function changedResult(event: InputEvent, fields: ValueMap): InputEvent {
  return { ...event, result: { ...(event['result'] as ValueMap), ...fields } };
}
