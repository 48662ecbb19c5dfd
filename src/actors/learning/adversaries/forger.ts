/**
 * The forger: an adversary that holds back a vector of its node, has a task compute what the attack makes of that vector,
 * and releases the result in its place. The arithmetic of each attack is src/ml/attacks.
 *
 * An omniscient attack first waits for the honest vectors (overheard.ts), or until its patience ends, because a node that
 * has died sends nothing. Colluders hear the same vectors, so they forge alike.
 *
 * A `ForgingPoint` says which vector is held back. That is the result of a training in the built-in roles
 * (forged-trainings.ts), and a message in a user's own (own-roles/forged-messages.ts).
 */
import {
  defineAdversary,
  type AdversaryCommand,
  type AdversaryDefinition,
  type AdversaryReaction,
  type AdversaryStart,
} from '../../../authoring/actors/adversaries/define.ts';
import { observe } from '../../../authoring/actors/define.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { InputEvent } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import type { Micros } from '../../../kernel/time.ts';
import { notesKey, weakenedKind } from '../../../kernel/verdicts/notes.ts';
import { needsRank } from '../../../ml/attacks/attack.ts';
import type { Weakening } from '../../../ml/attacks/forge.ts';
import type { AggregationRule } from '../../../ml/rules/aggregation-rule.ts';
import {
  addMessage,
  findInputs,
  listAwaitedSenders,
  nothingOverheard,
  type MessageRound,
  type OverheardMessage,
  type OverheardVectors,
} from './overheard.ts';

export const forgeTaskName = 'learning/forge';

/** How long an attack waits for honest vectors, unless the scenario sets `patience`. */
const patienceDefaultUs: Micros = 1_000_000;

/** One step may send to several receivers, and each frame is overheard separately. This wait lets all of them arrive. */
const settleUs = 1;

const recentForgeriesMax = 256;

/** A kind of forged update. */
export interface Forgery {
  readonly name: string;
  readonly about: string;
  /** Whether the forgery is made from the honest updates of the round. */
  readonly readsHonest: boolean;
  /** Whether the attacker needs no data of its own. The default is `readsHonest`. */
  readonly needsNoData?: boolean;
  readonly refuses?: AdversaryDefinition['refuses'];
  readonly reads: AdversaryDefinition['reads'];
  /** The attack as src/ml/attacks knows it, from the options of the scenario. */
  readonly attack: (options: AdversaryStart['options'], rule: AggregationRule) => ValueMap;
}

/** A vector that waits for its forgery. */
export type Held = MessageRound & {
  /** The id of its timer, which is also the key of its task. It begins with `ownPrefix`. */
  readonly id: string;
  readonly to: NodeId;
  readonly vector: Value;
  /** The honest senders whose vectors the forgery uses; null until the task has begun. */
  readonly sources: readonly NodeId[] | null;
};

/** The memory of a forger. `Own` is what its `ForgingPoint` remembers. */
export type Forger<Kept extends Held = Held, Own = Value> = {
  readonly self: NodeId;
  readonly attack: ValueMap;
  readonly rule: Value;
  /** Present for an attacker that may lie about its rows. */
  readonly rowsFactor?: number;
  /** How long a vector waits for honest ones; null for an attack that reads no other node's vector. */
  readonly patienceUs: Micros | null;
  readonly honest: readonly NodeId[];
  readonly liars: readonly NodeId[];
  readonly overheard: OverheardVectors;
  readonly held: readonly Kept[];
  /** The latest forgeries that have begun. With them the node notices an honest vector that comes too late. */
  readonly recentForgeries: readonly Pick<Held, 'kind' | 'round' | 'to' | 'sources'>[];
  readonly own: Own;
};

/** What the task gives. */
export type Forged = {
  readonly update: Value;
  readonly victim?: number;
  readonly rowsFactor?: number;
  readonly [notesKey]?: readonly Weakening[];
};

/** What a forging task is told of the other nodes. */
export type Senders = { readonly honest: readonly NodeId[]; readonly liars: readonly NodeId[] };

/** The place in a node's work at which a forger replaces vectors. `speak` and `hear` call `hold`. */
export interface ForgingPoint<Kept extends Held, Own extends Value> {
  /** The kinds of message, or the tasks, in which an omniscient attack finds the honest vectors. */
  readonly overhears: readonly string[];
  /** Whether colluders announce their vectors, so that the attack waits for them and counts them by their receivers. */
  readonly hearsColluders: boolean;
  findRule(config: ValueMap): AggregationRule;
  start(input: AdversaryStart): Own;
  readonly speak: NonNullable<AdversaryDefinition<Forger<Kept, Own>>['speak']>;
  readonly hear: NonNullable<AdversaryDefinition<Forger<Kept, Own>>['hear']>;
  /** The vector in an `overheard` event, and the first round whose vectors are still needed. */
  overhear(memory: Forger<Kept, Own>, event: InputEvent): (OverheardMessage & { roundMin: number }) | undefined;
  /** Whether the attack stops waiting for a node that it has once awaited in vain, until that node sends again. */
  readonly skipsAbsent: boolean;
  /** The command that computes the forgery. `input` has the fields that are the same at every point. */
  request(memory: Forger<Kept, Own>, held: Kept, input: ValueMap, senders: Senders): AdversaryCommand;
  /** Lets the node go on with the forgery, or with its honest vector if there is none. */
  release(memory: Forger<Kept, Own>, held: Kept, forged?: Forged): Omit<AdversaryReaction<never>, 'memory'>;
  /** The round of a vector, where that is not the round of its exchange. */
  readRound?(held: Kept): number;
}

/**
 * The options that the adversary of a forgery reads. `rowsFactor` has no default, because the committee takes the rows
 * that an attacker claims only if the attacker has that option.
 */
export function declareOptions(
  { reads, readsHonest }: Forgery,
  patienceUs: Micros,
): Pick<AdversaryDefinition, 'reads' | 'alsoReads'> {
  return { reads: readsHonest ? { ...reads, patience: patienceUs } : reads, alsoReads: ['rowsFactor'] };
}

/** The field of a forging task's input that tells an attacker its part; empty for an attack that has no parts. */
export function makeRankField(attack: ValueMap, liars: readonly NodeId[], self: NodeId): { readonly rank?: number } {
  return needsRank(attack) ? { rank: liars.indexOf(self) } : {};
}

/** Whether an attack is given the rule and the model. */
export const knowsDefence = (attack: ValueMap): boolean => 'evaluations' in attack || 'file' in attack;

/** The attack as `as` names it. */
export const readAttackName = (attack: ValueMap): Value => attack['file'] ?? attack['name']!;

/** Colluders ask for these costly forgeries with one input, so that the cache of tasks computes each once. */
export function isSharedByColluders({ name, against }: ValueMap): boolean {
  return against === 'krum' || ['min-max', 'min-sum', 'mimic', 'optimal-alie', 'optimal-ipm'].includes(name as string);
}

/** The observation that an attack was weaker in this round than its definition. weakened.ts reports these. */
export function noteWeakening({ attack }: Pick<Forger, 'attack'>, round: number, why: Weakening): AdversaryCommand {
  return observe(weakenedKind, { attack: readAttackName(attack), round, ...why });
}

/** The task knows the victim of `mimic` by its place among the overheard nodes, and the memory among all honest ones. */
function placeVictim({ attack, honest }: Pick<Forger, 'attack' | 'honest'>, sources: readonly NodeId[]): ValueMap {
  const victim = typeof attack['victim'] === 'number' ? honest[attack['victim']] : undefined;
  return victim === undefined
    ? attack
    : { ...attack, victim: sources.includes(victim) ? sources.indexOf(victim) : null };
}

const arm = (id: string, delayUs: Micros): AdversaryCommand => ({ type: 'arm', id, delayUs, event: id });

function listAwaited<Kept extends Held, Own extends Value>(
  { hearsColluders }: ForgingPoint<Kept, Own>,
  { self, overheard, honest, liars }: Forger<Kept, Own>,
  held: Kept,
): NodeId[] {
  const nodes = hearsColluders ? [...honest, ...liars] : honest;
  return listAwaitedSenders(overheard, held, nodes).filter((node) => node !== self);
}

/** Shortens the wait of each vector for which `after` awaits no node any more, although `before` did. */
function endWaits<Kept extends Held, Own extends Value>(
  point: ForgingPoint<Kept, Own>,
  before: Forger<Kept, Own>,
  after: Forger<Kept, Own>,
): AdversaryCommand[] {
  const isReady = (held: Kept): boolean =>
    held.sources === null &&
    listAwaited(point, after, held).length === 0 &&
    listAwaited(point, before, held).length > 0;
  return after.held.filter(isReady).map(({ id }) => arm(id, settleUs));
}

/** Holds a vector back. Its forgery begins as soon as the attack has what it needs. */
export function hold<Kept extends Held, Own extends Value>(
  point: ForgingPoint<Kept, Own>,
  memory: Forger<Kept, Own>,
  held: Kept,
): AdversaryReaction<Forger<Kept, Own>> {
  const holding = { ...memory, held: [...memory.held, held] };
  if (memory.patienceUs === null) return beginForgery(point, holding, held);
  const waitUs = listAwaited(point, memory, held).length === 0 ? settleUs : memory.patienceUs;
  return { memory: holding, say: [arm(held.id, waitUs)] };
}

function beginForgery<Kept extends Held, Own extends Value>(
  point: ForgingPoint<Kept, Own>,
  memory: Forger<Kept, Own>,
  held: Kept,
): AdversaryReaction<Forger<Kept, Own>> {
  const { self, attack, patienceUs, overheard } = memory;
  const { kind, round, to } = held;
  const { honest, liars } = findInputs(overheard, held, self, to);
  const sources = honest.map(({ from }) => from);
  const input = {
    attack: placeVictim(memory, sources),
    honest: honest.map(({ vector }) => vector),
    own: isSharedByColluders(attack) ? null : held.vector,
  };

  const isOmniscient = patienceUs !== null;
  const absent = isOmniscient && point.skipsAbsent ? [...overheard.absent, ...listAwaited(point, memory, held)] : [];
  const recentForgeries = isOmniscient ? [...memory.recentForgeries, { kind, round, to, sources }] : [];
  const next = {
    ...memory,
    overheard: { ...overheard, absent },
    held: memory.held.map((other) => (other.id === held.id ? { ...other, sources } : other)),
    recentForgeries: recentForgeries.slice(-recentForgeriesMax),
  };
  const request = point.request(memory, held, input, { honest: sources, liars });
  return { memory: next, say: [request, ...endWaits(point, memory, next)] };
}

function overhear<Kept extends Held, Own extends Value>(
  point: ForgingPoint<Kept, Own>,
  memory: Forger<Kept, Own>,
  event: InputEvent,
): AdversaryReaction<Forger<Kept, Own>> {
  const heard = point.overhear(memory, event);
  if (heard === undefined) return {};
  const { kind, round, from, to, vector, roundMin } = heard;

  // A node may be dead or not sampled, so only a later vector shows that the attacker has not waited long enough.
  const missed = memory.recentForgeries.filter(
    (one) =>
      vector !== null && one.kind === kind && one.round === round && one.to === to && !one.sources!.includes(from),
  );
  const next = {
    ...memory,
    overheard: addMessage(memory.overheard, heard, roundMin),
    recentForgeries: memory.recentForgeries.filter((one) => !missed.includes(one)),
  };
  const detail = `its patience ended before it overheard the update of ${from}`;
  const notes = missed.length === 0 ? [] : [noteWeakening(memory, round, { cause: 'partial knowledge', detail })];
  return { memory: next, say: [...endWaits(point, memory, next), ...notes] };
}

/** Handles the timer or the task of a held vector. */
function notice<Kept extends Held, Own extends Value>(
  point: ForgingPoint<Kept, Own>,
  memory: Forger<Kept, Own>,
  event: InputEvent,
): AdversaryReaction<Forger<Kept, Own>> {
  const held = memory.held.find(({ id }) => id === (event['key'] ?? event.type));
  if (held === undefined) return {};
  if (event.type === held.id) return held.sources === null ? beginForgery(point, memory, held) : {};
  if (held.sources === null) return {}; // The task of an earlier vector with this id has ended.

  const forged = event.type === 'computed' ? (event['result'] as Forged) : undefined;
  const why = event['reason'] === deviceFailed ? 'its device failed' : String(event['reason']);
  const unforged: Weakening = { cause: 'not forged', detail: `it sent its honest update: ${why}` };
  const weakenings = forged === undefined ? [unforged] : (forged[notesKey] ?? []);
  const round = point.readRound?.(held) ?? held.round;
  // The attack `mimic` stays with the first victim that it finds.
  const victim = forged?.victim === undefined ? -1 : memory.honest.indexOf(held.sources[forged.victim]!);
  const attack = memory.attack['victim'] === null && victim >= 0 ? { ...memory.attack, victim } : memory.attack;
  const { say = [], ...released } = point.release(memory, held, forged);
  return {
    ...released,
    memory: { ...memory, attack, held: memory.held.filter(({ id }) => id !== held.id) },
    say: [...say, ...weakenings.map((weakening) => noteWeakening(memory, round, weakening))],
  };
}

/** The adversary that makes this forgery at this point. It can wrap any role. */
export function makeForger<Kept extends Held, Own extends Value>(
  forgery: Forgery,
  point: ForgingPoint<Kept, Own>,
): AdversaryDefinition {
  const { name, about, readsHonest, refuses } = forgery;
  const overhears = readsHonest ? point.overhears : [];
  const start = (input: AdversaryStart): Forger<Kept, Own> => {
    const { self, options, honest, liars, config } = input;
    const rule = point.findRule(config);
    return {
      self,
      attack: forgery.attack(options, rule),
      rule: rule as Value,
      ...(options.rowsFactor !== undefined && { rowsFactor: options.rowsFactor }),
      patienceUs: readsHonest ? (options.patience ?? 0) : null,
      honest,
      liars,
      overheard: nothingOverheard,
      held: [],
      recentForgeries: [],
      own: point.start(input),
    };
  };
  return defineAdversary<Forger<Kept, Own>>({
    name,
    about,
    roles: null,
    tap: overhears.length > 0 ? 'allHonest' : 'own',
    overhears,
    copies: 1,
    ...declareOptions(forgery, patienceDefaultUs),
    ...(refuses && { refuses }),
    start,
    speak: point.speak,
    hear: point.hear,
    notice: (memory, event) => (event.type === 'overheard' ? overhear : notice)(point, memory, event),
  });
}
