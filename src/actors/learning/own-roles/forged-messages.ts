/**
 * Where the forger (adversaries/forger.ts) acts in a user's own roles: it holds a message back, and sends it with forged
 * vectors. A whole model is forged through its difference from the weights with which the node began its work.
 */
import {
  announceToColluders,
  ownPrefix,
  type AdversaryCommand,
  type AdversaryDefinition,
  type AdversaryReaction,
} from '../../../authoring/actors/adversaries/define.ts';
import { compute, observe, type IssuedCommand } from '../../../authoring/actors/define.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { InputEvent, Message, SendCommand } from '../../../kernel/contract.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { forEachBlobRef } from '../../../kernel/storage/blobs.ts';
import type { Weakening } from '../../../ml/attacks/forge.ts';
import type { Compression } from '../../../ml/compression/compression.ts';
import { forgePartsTask } from '../../../ml/own-jobs/forge-parts.ts';
import type { OwnJobInput } from '../../../ml/own-jobs/job-input.ts';
import { isOfModel, type Stored } from '../../../ml/own-jobs/job-values.ts';
import { isPackedRef } from '../../../ml/own-jobs/packed.ts';
import { forgePackedTask } from '../../../ml/own-jobs/packing-tasks.ts';
import { shortNameOf, type JobDone, type MadeVector } from '../../../protocols/learning/own-roles/observations.ts';
import type { PreparedTraining } from '../../../protocols/learning/own-roles/section.ts';
import type { Packed, Vector } from '../../../protocols/learning/own-roles/vector.ts';
import { drawNameOf } from '../../../protocols/learning/training/dealt-rows.ts';
import {
  forgeTaskName,
  hold,
  isSharedByColluders,
  knowsDefence,
  makeForger,
  makeRankField,
  noteWeakening,
  type Forged,
  type Forger,
  type Forgery,
  type ForgingPoint,
  type Held,
  type Senders,
} from '../adversaries/forger.ts';
import { isOwnJob } from '../adversaries/own-training.ts';
import {
  claimRows,
  findAttackedMessage,
  findVectorBlob,
  listStored,
  readRound,
  readSent,
  replaceSent,
  type AttackedMessage,
  type Sent,
} from './attacked-messages.ts';
import { findBlob } from './wiring-notes.ts';

/**
 * `weights` is the model from which the node began the work that it will send next, and `round` is the latest round of
 * that work. `before` is the base of an earlier round, or null. Attacks that know the defence get both models.
 */
type Base = {
  readonly round: number;
  readonly weights: Vector | Packed;
  readonly before: Vector | Packed | null;
  /** The `Tensors`, plain or packed, that the node's own jobs have been given during that work, the earliest first. */
  readonly tensors?: readonly Stored[];
};

/** A model that is sent as `Tensors` is among the first this many that the node's jobs take in a round. */
const baseTensorsMax = 16;

/** A message that waits for its forgery. */
type HeldMessage = Held & {
  readonly command: SendCommand & ValueMap;
  readonly target: AttackedMessage;
  readonly base: Base;
};

type Own = {
  readonly training: { readonly model: Value; readonly seed: number; readonly compression?: Compression };
  readonly base: Base;
  /** Whether the node has sent the result of the work that began with `base`. */
  readonly hasSent: boolean;
  /** The SHA-256 of each vector in the last received message that had vectors and is not of an attacked kind. */
  readonly received: readonly string[];
  /** How many messages the node has held in this incarnation. */
  readonly count: number;
};

type Memory = Forger<HeldMessage, Own>;
type Point = ForgingPoint<HeldMessage, Own>;

const readTraining = (config: ValueMap): ValueMap & PreparedTraining =>
  config['training'] as ValueMap & PreparedTraining;

/** Notes the vectors that another node gives this node to work on. */
function noteReceived(
  memory: Memory,
  event: InputEvent,
  attacked: readonly AttackedMessage[],
): AdversaryReaction<Memory> {
  if (!('from' in event) || attacked.some(({ kind }) => kind === event.type)) return {};
  const received: string[] = [];
  forEachBlobRef(event, ({ blob }) => received.push(blob));
  return received.length === 0 ? {} : { memory: { ...memory, own: { ...memory.own, received } } };
}

const hasReceived = ({ own }: Memory, weights: Base['weights']): boolean =>
  own.received.includes(findVectorBlob(weights)!.blob);

/**
 * The weights that a task trains or merges. For a user's own job, they are its field `weights`, or else the input
 * `Vector` that the node has received, or else the first input `Vector`.
 */
function findWork(memory: Memory, task: string, input: Value): Omit<Base, 'before'> | undefined {
  if (['learning/train', 'learning/train-privately', 'learning/combine'].includes(task)) {
    return input as Omit<Base, 'before'>;
  }
  if (!isOwnJob(task)) return undefined;
  const { round, given } = input as OwnJobInput;
  const fields = [given['weights'] ?? null, ...Object.values(given)];
  const vectors = fields.filter((field): field is Base['weights'] => findVectorBlob(field) !== undefined);
  const isFirstChoice = (vector: Base['weights']): boolean =>
    vector === given['weights'] || hasReceived(memory, vector);
  return {
    round,
    weights: vectors.find(isFirstChoice) ?? vectors[0] ?? memory.own.base.weights,
    tensors: listStored(given).filter((stored) => !isOfModel(stored)),
  };
}

/**
 * Follows the weights that the node trains or merges. Its work begins anew after it has sent a result, and when it takes
 * up weights that it has received. So if an intermediate aggregator merges several rounds before it sends one model,
 * the forgery replaces the change of all those rounds.
 *
 * A message that is still held when the next round begins has missed its own round.
 */
function followBase(memory: Memory, command: IssuedCommand): AdversaryReaction<Memory> | undefined {
  const work = command.type === 'compute' ? findWork(memory, command.task, command.input) : undefined;
  if (command.type !== 'compute' || work === undefined) return undefined;
  const { round, weights } = work;
  // A peer merges its own trained model with other peers' models. The trained model is not the base of its round.
  if (round === memory.own.base.round && command.task === 'learning/combine') return undefined;

  const before =
    round === memory.own.base.round
      ? memory.own.base.before
      : memory.own.base.round === 0
        ? null
        : memory.own.base.weights;
  const beginsAnew = memory.own.hasSent || hasReceived(memory, weights);
  const earlierTensors = memory.own.hasSent || round !== memory.own.base.round ? [] : (memory.own.base.tensors ?? []);
  const tensors = [...earlierTensors, ...(work.tensors ?? [])].slice(0, baseTensorsMax);
  const base = {
    ...(beginsAnew ? { weights, before } : memory.own.base),
    round,
    ...(tensors.length > 0 && { tensors }),
  };
  const lateWeakening: Weakening = {
    cause: 'late',
    detail: 'its next round began before the forgery was ready; lower patience',
  };
  const missedMessages = memory.held.filter(
    (held) => held.sources === null && held.round > 0 && held.round === round - 1,
  );
  return {
    memory: { ...memory, own: { ...memory.own, base, hasSent: false } },
    say: [command, ...missedMessages.map((held) => noteWeakening(memory, held.round, lateWeakening))],
  };
}

function holdMessage(
  point: Point,
  memory: Memory,
  command: SendCommand,
  target: AttackedMessage,
): AdversaryReaction<Memory> {
  const { count, base } = memory.own;
  const { message, to } = command;
  const exchange = { kind: target.kind, round: readRound(message, target), to };
  const id = `${ownPrefix}forgery-${count}`;
  const vector = readSent(message, target);
  const held = { ...exchange, id, vector, sources: null, command: { ...command }, target, base };
  const reaction = hold(point, { ...memory, own: { ...memory.own, hasSent: true, count: count + 1 } }, held);
  if (memory.patienceUs === null) return reaction;

  // Colluders hold their messages too. Without an announcement, they would not know that they send to the same receiver.
  const announced = { kind: target.kind, [target.roundField ?? 'round']: exchange.round };
  return { ...reaction, say: [announceToColluders(to, announced), ...reaction.say!] };
}

function overhear(
  { self, honest, liars, held, own }: Memory,
  event: InputEvent,
  attacked: readonly AttackedMessage[],
): ReturnType<Point['overhear']> {
  const { from, to, message } = event as InputEvent & { from: NodeId; to: NodeId; message: Message };
  const isColluder = liars.includes(from);
  const isOfOtherRole = parseNodeId(from)?.role !== parseNodeId(self)?.role;
  if (!isColluder && !isOfOtherRole && !honest.includes(from)) return undefined;

  const target = attacked.find(({ kind }) => kind === message.kind)!;
  const vector = isColluder ? null : readSent(message, target);
  const roundMin = Math.min(own.base.round, ...held.map(({ round }) => round)) - 1;
  return { kind: message.kind, round: readRound(message, target), from, to, vector, roundMin };
}

/** If the input has a `Packed`, a further task expands that, and packs the result. */
function requestForgery(memory: Memory, held: HeldMessage, common: ValueMap, senders: Senders): AdversaryCommand {
  const { self, attack, rule, own } = memory;
  const { honest, liars } = senders;
  const { id, vector, target, base } = held;
  // The round seeds the attack's random draws. In a protocol without rounds, the count of messages varies them.
  const round = held.round === 0 ? own.count : held.round;
  const defence = { rule, weights: base.weights, before: base.before, senders: [...honest, ...liars] };
  const forging = {
    ...common,
    model: own.training.model,
    seed: own.training.seed,
    round,
    worker: drawNameOf(isSharedByColluders(attack) ? memory.liars[0]! : self),
    workers: honest.length + liars.length,
    liars: liars.length,
    ...makeRankField(attack, liars, self),
    ...(target.isModel && { origin: base.weights }),
    ...(knowsDefence(attack) && { defence }),
    ...(!target.isOneVector && { parts: vector, origins: target.isModel ? (base.tensors ?? []) : [] }),
  };
  if (listStored(forging).some(isPackedRef)) {
    return compute(forgePackedTask.name, id, { ...own.training, worker: drawNameOf(self), round, forging });
  }
  return compute(target.isOneVector ? forgeTaskName : forgePartsTask.name, id, forging);
}

/** The forgery takes the place of the node's own vector in the lineage of the model. */
function listForgedVectors({ self }: Memory, { vector, target }: HeldMessage, forged: Message): MadeVector[] {
  const listNames = (sent: Value): string[] => listStored(sent).map((part) => shortNameOf(findBlob(part)!.blob));
  const ownNames = listNames(vector);
  return listNames(readSent(forged, target)).map((name, place) => ({
    name,
    terms: [[ownNames[place]!, 1, self]],
    isTrained: false,
  }));
}

function sendForgery(memory: Memory, held: HeldMessage, { update, rowsFactor = 1 }: Forged): AdversaryCommand[] {
  const { command, round, target } = held;
  const factor = (memory.rowsFactor ?? 1) * rowsFactor;
  const message = claimRows(replaceSent(command.message, target, update as Sent), target, factor);
  // Only an attack from a file gets here without a field for its lie. `worst-case` merely tries whether a lie helps.
  const lacksRows = factor !== 1 && target.rowsField === null && memory.attack['name'] !== 'worst-case';
  const noRows: Weakening = { cause: 'no rows', detail: `its message ${target.kind} states no rows` };
  const done: JobDone = { job: 'forge', round, made: listForgedVectors(memory, held, message) };
  return [
    observe('job-done', done),
    { ...command, message },
    // A message whose only vector is null has had nothing to forge.
    ...(listStored(update).length === 0 ? [] : [{ type: 'act', what: 'sent a forged update' } as const]),
    ...(lacksRows ? [noteWeakening(memory, round, noRows)] : []),
  ];
}

/** The adversary that sends this forgery in the `attacked` messages. */
export function makeMessageForger(forgery: Forgery, attacked: readonly AttackedMessage[]): AdversaryDefinition {
  const point: Point = {
    overhears: attacked.map(({ kind }) => kind),
    hearsColluders: true,
    skipsAbsent: true,
    findRule: (config) => readTraining(config).aggregate,
    start({ config }) {
      const { model, seed, compression, firstWeights } = readTraining(config);
      const base = { round: 0, weights: firstWeights, before: null };
      const training = { model, seed, ...(compression && { compression }) };
      return { training, base, hasSent: true, received: [], count: 0 };
    },
    hear: (memory, { event }) => noteReceived(memory, event, attacked),
    speak(memory, command) {
      const target = findAttackedMessage(attacked, command);
      const isAttacked = target !== undefined && command.type === 'send';
      return isAttacked ? holdMessage(point, memory, command, target) : followBase(memory, command);
    },
    overhear: (memory, event) => overhear(memory, event, attacked),
    request: requestForgery,
    release: (memory, held, forged) => ({ say: forged ? sendForgery(memory, held, forged) : [held.command] }),
  };
  return makeForger(forgery, point);
}
