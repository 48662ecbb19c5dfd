/**
 * The task that computes an adversary's forged update (attacks/attack.ts).
 *
 * As with the honest tasks, the result is a pure function of the input, and the task has its own work and virtual time.
 * Label flipping is not a forgery: `learning/train` does it.
 */
import * as Schema from 'effect/Schema';
import { present } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { compareNodeIds } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { notesKey } from '../../kernel/verdicts/notes.ts';
import { Attack } from '../attacks/attack.ts';
import { clamped, forgeUpdate, type Forged } from '../attacks/forge.ts';
import { smallFactors, type Rehearsal } from '../attacks/optimised.ts';
import { catchMistake } from '../attacks/own-attack.ts';
import { Compression } from '../compression/compression.ts';
import { floatsOfBytes } from '../floats.ts';
import type { WeightedUpdate } from '../merging/merge.ts';
import { Model, parameterCount } from '../models/models.ts';
import { applyUpdate, computeUpdate, wideTensorsOf } from '../models/tensor-kinds.ts';
import { makeFlatModel, mapTensors } from '../own-jobs/tensors.ts';
import { AggregationRule, refusalOf, type RobustRule } from '../rules/aggregation-rule.ts';
import { averageBySamples } from '../rules/geometry.ts';
import { excessOf } from '../rules/rule-work.ts';
import { placeSums, sendsReplies, type Algorithm } from '../strategies/algorithm.ts';
import { Strategy, noteBytesOf } from '../strategies/strategy.ts';
import { readValues, writeForgedValues, type Values } from '../strategies/values.ts';
import { withNote } from '../training/attachments.ts';
import { fitsOnlyUpdates } from './combine-step.ts';
import { readUpdate } from './compressed-updates.ts';
import { aggregateReports, ruleOfRound } from './rule-merging.ts';
import { readVector } from './task-blobs.ts';
import { defineLearningTask } from './task-definition.ts';
import { Blob, integer, Round, Seed } from './task-inputs.ts';
import { readVectors, writeVectors } from './vector-blobs.ts';

/**
 * `learning/forge`: gives `{ update }`, mimic's `victim`, a chosen `rowsFactor`, and weakenings as notes. What an attack
 * needs is in attacks/attack.ts. For an attack file that fails, it gives `{ mistake }`.
 */
const ForgeInput = Schema.Struct({
  model: Model,
  seed: Seed,
  worker: Schema.String,
  round: Round,
  attack: Attack,
  /** What the adversary would send if it were honest; null when it did not train. */
  own: Schema.NullOr(Blob),
  /** Updates of honest workers, in id order. */
  honest: Schema.Array(Blob).check(Schema.isMaxLength(limits.nodesMax)),
  /**
   * Present if the `honest` updates are compressed. `own` and the forgery are not, because the worker compresses them
   * later.
   */
  compression: Schema.optionalKey(Compression),
  strategy: Schema.optionalKey(Strategy),
  /**
   * Present if `own`, `honest` and the forgery are whole models. The attack then works on their differences from this
   * model.
   */
  origin: Schema.optionalKey(Blob),
  /** The number of workers in the round, including the Byzantine workers. */
  workers: integer(1, limits.nodesMax),
  /** The number of Byzantine workers. */
  liars: integer(1, limits.nodesMax),
  /** This attacker's index among the Byzantine workers. It is present if `needsRank` says so. */
  rank: Schema.optionalKey(integer(0, limits.nodesMax)),
  /**
   * For attacks that may simulate the rule. `senders` lists the senders of `honest`, and then the Byzantine workers.
   */
  defence: Schema.optionalKey(
    Schema.Struct({
      rule: AggregationRule,
      weights: Blob,
      before: Schema.NullOr(Blob),
      senders: Schema.Array(Schema.String).check(Schema.isMaxLength(limits.nodesMax)),
    }),
  ),
});
type ForgeInput = typeof ForgeInput.Type;

/**
 * Estimated floating-point operations for each coordinate, given `honest` visible updates. Searches take no virtual
 * time: the adversary of the papers has unbounded computing power, and does not miss a round.
 */
function operationsOf({ name }: Attack, honest: number): number {
  switch (name) {
    case 'gaussian':
      return 40; // A keyed uniform and the quotient of two polynomials.
    case 'ipm':
    case 'decoy':
      return 2 * honest + 2;
    case 'alie':
    case 'min-max':
    case 'min-sum':
    case 'fang':
    case 'optimal-alie':
    case 'optimal-ipm':
    case 'worst-case':
      return 5 * honest + 4; // Two for the mean, three for the deviation.
    default:
      return 2;
  }
}

export const forgeTask = defineLearningTask({
  name: 'forge',
  version: 2,
  input: ForgeInput,
  work: ({ model, attack, honest }) => parameterCount(model) * operationsOf(attack, honest.length),
  decidingPartOf: findCommonPart,
  run: (input, context) => catchMistake(() => forge(input, context)),
});

/**
 * The part of the input that decides the result, for IPM and ALIE. These follow from the honest updates alone, so all
 * colluders forge the same update.
 */
function findCommonPart(given: ForgeInput): ValueMap | undefined {
  const { worker: _, own, ...input } = given;
  const ignoresOwn = input.attack.name === 'ipm' || input.attack.name === 'alie';
  // A whole model and a note are taken from the attacker's own update.
  if (!ignoresOwn || input.origin !== undefined || noteBytesOf(input.strategy) > 0) return undefined;
  if (input.strategy?.algorithm !== undefined) return undefined;
  return { ...input, ownBytes: own?.bytes ?? null } as ValueMap;
}

/** Attacks work within the range of a weight's change. A far larger statistic would decide all their norms. */
function narrowStatistics(model: ForgeInput['model'], update: Float32Array): Float32Array {
  const wide = wideTensorsOf(model);
  const narrowed = wide.length === 0 ? update : update.slice();
  for (const { offset, length } of wide) narrowed.set(clamped(update.subarray(offset, offset + length)), offset);
  return narrowed;
}

function forge(input: ForgeInput, context: TaskContext): ValueMap {
  if (noteBytesOf(input.strategy) > 0) return forgeWithNote(input, context);
  if (input.strategy?.algorithm !== undefined) return forgeForAlgorithm(input, input.strategy.algorithm, context);
  if (input.origin !== undefined) return forgeModel(input, input.origin, context);
  const { model, own, honest } = input;
  const dimensions = parameterCount(model);
  // Under a strategy such as SCAFFOLD an update has a second vector, which is forged in the same way.
  const plainVectors = (own ?? honest[0])?.bytes === 8 * dimensions ? 2 : 1;
  const vectors = input.compression === undefined ? plainVectors : (input.strategy?.updateVectors ?? 1);
  const ownParts = own === null ? [] : readVectors(model, own, vectors, 'own update', context);
  const honestParts = honest.map((update, place) => {
    if (input.compression === undefined) {
      return readVectors(model, update, vectors, `honest update ${place + 1}`, context);
    }
    const joined = readUpdate(input, update, `honest update ${place + 1}`, context);
    return [joined.subarray(0, dimensions), joined.subarray(dimensions)];
  });
  const weights =
    input.attack.name === 'file' && input.defence
      ? readVector(model, input.defence.weights, 'weights', context)
      : undefined;
  const parts: Forged[] = [];
  for (let part = 0; part < vectors; part += 1) {
    const honestVectors = honestParts.map((update) => narrowStatistics(model, update[part]!));
    const attack: Attack = parts[0]?.victim === undefined ? input.attack : { name: 'mimic', victim: parts[0].victim };
    const prepareRehearsal = () => rehearsalOf(input, honestVectors, part === 1, context);
    // Prepare the rule lazily for attack files and `worst-case`, which often never try it. They must not pay for it or
    // be refused by it.
    const rehearse =
      attack.name === 'file' || attack.name === 'worst-case' ? lazily(prepareRehearsal) : prepareRehearsal();
    parts.push(
      forgeUpdate(attack, {
        ...input,
        dimensions,
        own: own && narrowStatistics(model, ownParts[part]!),
        honest: honestVectors,
        rehearse,
        weights,
      }),
    );
  }
  const { victim, rowsFactor } = parts[0]!;
  const notes = parts
    .flatMap(({ weakenings }) => weakenings)
    .filter((note, place, all) => all.findIndex(({ cause }) => cause === note.cause) === place);
  return {
    update: writeVectors(
      parts.map(({ update }) => update),
      context,
    ),
    ...(victim !== undefined && { victim }),
    ...(rowsFactor !== undefined && { rowsFactor }),
    ...(notes.length > 0 && { [notesKey]: notes }),
  };
}

/** Forges the update that leads from `origin` to a model, and gives the model to which the forged update leads. */
function forgeModel(given: ForgeInput, origin: BlobRef, context: TaskContext): ValueMap {
  const { origin: _, ...input } = given;
  const { model, own, honest } = input;
  const read = (vector: BlobRef): Float32Array => readVector(model, vector, 'a model', context);
  const updateTo = (weights: BlobRef): BlobRef =>
    writeVectors([computeUpdate(model, read(origin), read(weights))], context);
  const inputWithUpdates = { ...input, own: own && updateTo(own), honest: honest.map(updateTo) };
  const forged = forge(inputWithUpdates, context) as { readonly update: BlobRef };
  return { ...forged, update: writeVectors([applyUpdate(model, read(origin), read(forged.update))], context) };
}

/** Forges the numbers of an update, and passes an honest note on with them. */
function forgeWithNote(given: ForgeInput, context: TaskContext): ValueMap {
  const { strategy: _, ...input } = given;
  const { model, own, honest } = input;
  const bytes = 4 * parameterCount(model);
  const numbersOf = (update: BlobRef): BlobRef => context.write(context.read(update).slice(0, bytes));
  const plain = { ...input, own: own && numbersOf(own), honest: honest.map(numbersOf) };
  const forged = forge(plain, context) as { readonly update: BlobRef };
  const source = own ?? honest[0];
  const note = source && context.read(source).subarray(bytes);
  return { ...forged, update: context.write(withNote(context.read(forged.update), note)) };
}

/** The vectors of one part of a reply: the attacker's own, if it has one, and those of the honest workers. */
type Part = { readonly own: Float32Array | undefined; readonly honest: readonly Float32Array[] };

/** Forges each sum of an algorithm by itself, as its rule merges them, or each tensor of a single reply. */
function forgeForAlgorithm(given: ForgeInput, algorithm: Algorithm, context: TaskContext): ValueMap {
  const { strategy, compression: _, defence, ...input } = given;
  let first: ValueMap | undefined;
  const forgePart = ({ own, honest }: Part, isUpdate: boolean): Float32Array => {
    const { length } = own ?? honest[0]!;
    // Attacks work within the range of a weight's change, so larger numbers are scaled into it.
    const largest = isUpdate
      ? 0
      : Math.max(
          0,
          ...[own ?? new Float32Array(), ...honest].map((vector) =>
            vector.reduce((most: number, value) => Math.max(most, Math.abs(value)), 0),
          ),
        );
    let unit = 1;
    while (unit < largest) unit *= 2;
    const write = (vector: Float32Array): BlobRef => writeVectors([vector.map((value) => value / unit)], context);
    const isTrimmed = defence !== undefined && defence.rule.name !== 'mean' && fitsOnlyUpdates(defence.rule, strategy!);
    const flatDefence = defence && {
      rule: isTrimmed ? ({ name: 'median', byzantine: 0 } as const) : defence.rule,
      weights: write(new Float32Array(length)),
      before: null,
      senders: [...defence.senders.slice(0, honest.length), ...defence.senders.slice(given.honest.length)],
    };
    const part = {
      ...input,
      ...(defence && { defence: isUpdate ? defence : flatDefence! }),
      model: isUpdate ? input.model : makeFlatModel(length),
      attack:
        first?.['victim'] === undefined ? input.attack : ({ name: 'mimic', victim: Number(first['victim']) } as const),
      own: own === undefined ? null : write(own),
      honest: honest.map(write),
    };
    const forged = forge(part, context);
    first ??= forged;
    return floatsOfBytes(context.read(forged['update'] as BlobRef)).map((value) => value * unit);
  };
  const update = sendsReplies(strategy)
    ? forgeReply(given, forgePart, context)
    : forgeSums(given, algorithm, forgePart, context);
  return { ...first, update };
}

type ForgePart = (part: Part, isUpdate: boolean) => Float32Array;

function forgeSums(input: ForgeInput, algorithm: Algorithm, forgePart: ForgePart, context: TaskContext): BlobRef {
  const { compression: _, ...plain } = input;
  const own = input.own && readUpdate(plain, input.own, 'own update', context);
  const honest = input.honest.map((update, place) => readUpdate(input, update, `honest update ${place + 1}`, context));
  const forged = placeSums(algorithm, input.model).map(({ name, offset, length }) => {
    const cut = (vector: Float32Array): Float32Array => vector.subarray(offset, offset + length);
    return length === 0
      ? new Float32Array()
      : forgePart({ own: own ? cut(own) : undefined, honest: honest.map(cut) }, name === 'update');
  });
  return writeVectors(forged, context);
}

/** Numbers, texts and tensors of integers stay honest. An honest tensor counts if it has the same place and length. */
function forgeReply(input: ForgeInput, forgePart: ForgePart, context: TaskContext): BlobRef {
  const honest = input.honest.map((reply) => {
    const tensors = new Map<string, Float32Array>();
    mapTensors(readValues(reply, 'an honest reply', context), ({ values }, path) =>
      tensors.set(JSON.stringify(path), values),
    );
    return tensors;
  });
  const own = readValues(input.own ?? input.honest[0], 'own reply', context);
  if (own === undefined) throw new TaskRefused('the attacker has seen no reply, and so knows no shapes');
  const forged = mapTensors(own, (tensor, path) => {
    if (tensor.isInteger === true || tensor.values.length === 0) return tensor;
    const alike = honest
      .flatMap((tensors) => tensors.get(JSON.stringify(path)) ?? [])
      .filter(({ length }) => length === tensor.values.length);
    return { ...tensor, values: forgePart({ own: tensor.values, honest: alike }, false) };
  });
  return writeForgedValues(forged as Values, context);
}

function lazily(prepare: () => Rehearsal | undefined): Rehearsal {
  let rehearse: Rehearsal | undefined;
  return (forged) => (rehearse ??= present(prepare(), 'the rule for an attack that tries it out'))(forged);
}

/**
 * A function with which an attacker tries the aggregation rule on its forgeries; undefined if it does not know the
 * rule.
 */
function rehearsalOf(
  input: ForgeInput,
  honest: readonly Float32Array[],
  isReport: boolean,
  context: TaskContext,
): Rehearsal | undefined {
  const { model, round, attack, defence } = input;
  if (defence === undefined) return undefined;
  const { senders } = defence;
  const rule: RobustRule = defence.rule.name === 'mean' ? { name: 'average', byzantine: 0 } : defence.rule;
  const evaluationCount = 'evaluations' in attack ? attack.evaluations + smallFactors.length : 1;
  const refusal =
    refusalOf(rule, senders.length) ?? excessOf(rule, senders.length, parameterCount(model), evaluationCount);
  if (refusal !== undefined) throw new TaskRefused(`${attack.name} cannot try the rule out: ${refusal}`);
  // The attackers do not know the other workers' rows, so every honest worker counts as holding a single row.
  const listUpdates = (forged: Parameters<Rehearsal>[0]): WeightedUpdate[] =>
    senders.map((worker, place) => {
      if (place < honest.length) return { worker, samples: 1, delta: honest[place]! };
      if (forged instanceof Float32Array) return { worker, samples: 1, delta: forged };
      const { update, rowsFactor } = forged[place - honest.length]!;
      return { worker, samples: rowsFactor, delta: update };
    });
  if (isReport) {
    return (forged) =>
      aggregateReports(
        rule,
        listUpdates(forged).map(({ delta }) => delta),
      );
  }
  const aggregate = ruleOfRound(rule, { ...defence, model, round }, context, 'adversary');
  return (forged) => {
    const updates = listUpdates(forged).sort((a, b) => compareNodeIds(a.worker, b.worker));
    const isWeighted = defence.rule.name === 'mean' && updates.some(({ samples }) => samples !== 1);
    return isWeighted ? averageBySamples(updates) : aggregate(updates);
  };
}
