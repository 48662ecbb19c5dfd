/**
 * Divides a job among providers by local SGD (McMahan et al., "Communication-efficient learning of deep networks from
 * decentralized data", 2017).
 *
 * The batches are dealt out to *shards*, and the passes over them are grouped into *rounds*. One shard's steps in one
 * round are a *piece*, which is an ordinary job of the ledger. All pieces of a round begin with the mean of the results
 * of the round before. Together they take each step of the undivided job once, with its batch and its number.
 */
import { assert } from '../../../kernel/assert.ts';
import { assembled } from '../vm/assembler.ts';
import { decodeProgram, encodeProgram, type Program } from '../vm/bytecode.ts';
import { decodeTensors, encodeTensors } from '../vm/tensor-bytes.ts';
import { typeOf, type Tensor } from '../vm/tensors.ts';
import type { Bundle } from '../work-proof/terms.ts';

/** The product of both is the number of outcomes that the ledger keeps for a sponsor. */
export const shardsMax = 16;
export const roundsMax = 8;
/** Each round makes all providers wait for the slowest, so there are few. */
export const usualRounds = 2;
/** Covers what `bundleOfPiece` adds to the gas of a step. */
export const prologueGas = 2_000;

/** How a job of `steps` steps over `batches` batches is divided. */
export type Sharding = {
  readonly shards: number;
  readonly rounds: number;
  readonly steps: number;
  readonly batches: number;
};

/** The place of a piece in its job. Both numbers count from 0. */
export type Place = { readonly round: number; readonly shard: number };

/** The places of one round. */
export const placesIn = ({ shards }: Sharding, round: number): Place[] =>
  Array.from({ length: shards }, (_, shard) => ({ round, shard }));

/** All places, round by round. */
export const placesOf = (sharding: Sharding): Place[] =>
  Array.from({ length: sharding.rounds }, (_, round) => placesIn(sharding, round)).flat();

/** A ledger job begins with its first batch, so each round begins with a pass. */
function firstStepOf({ rounds, steps, batches }: Sharding, round: number): number {
  if (round === rounds) return steps;
  const passes = Math.floor(steps / batches);
  return Math.floor((round * passes) / rounds) * batches;
}

/** How many of the first `batches` batches a shard has. */
const countDealt = (batches: number, shards: number, shard: number): number =>
  Math.floor((batches + shards - 1 - shard) / shards);

/** How many steps a piece has. */
export function stepsOfPiece(sharding: Sharding, { round, shard }: Place): number {
  const { shards, batches } = sharding;
  const steps = firstStepOf(sharding, round + 1) - firstStepOf(sharding, round);
  const passes = Math.floor(steps / batches);
  assert(passes > 0 && shard < batches, 'every piece has a step');
  return passes * countDealt(batches, shards, shard) + countDealt(steps % batches, shards, shard);
}

function programOf(code: Uint8Array): Program {
  const program = decodeProgram(code);
  assert(!('trap' in program), 'a contract is tried before it is divided');
  return program;
}

/** Turns the piece's step number, which is on top of the stack, into that of the undivided job. */
function prologueOf(sharding: Sharding, { round, shard }: Place): Program {
  const { shards, batches } = sharding;
  const dealt = countDealt(batches, shards, shard);
  const passesCode = ['dup', `push ${dealt}`, 'div', `push ${batches}`, 'mul'];
  const withinPass = ['swap', `push ${dealt}`, 'mod', `push ${shards}`, 'mul', 'add'];
  const firstStepCode = [`push ${firstStepOf(sharding, round) + shard}`, 'add'];
  return programOf(assembled([...passesCode, ...withinPass, ...firstStepCode].join('\n')));
}

/** The contract and the batches of a piece, from those of the undivided job. */
export function bundleOfPiece({ code, batches }: Bundle, sharding: Sharding, place: Place): Bundle {
  const prologue = prologueOf(sharding, place);
  const relocated = programOf(code).map((instruction) =>
    instruction.kind.operand === 'target'
      ? { ...instruction, operand: instruction.operand + prologue.length }
      : instruction,
  );
  return {
    code: encodeProgram([...prologue, ...relocated]),
    batches: batches.filter((_, index) => index % sharding.shards === place.shard),
  };
}

const layoutOf = (tensors: readonly Tensor[]): string =>
  tensors.map(({ shape, values }) => `${typeOf(values)}:${shape.join()}`).join(' ');

function averageTensors(tensors: readonly Tensor[]): Tensor {
  const { shape, values } = tensors[0]!;
  const means = values.map((_, index) => {
    const sum = tensors.reduce((total, tensor) => total + tensor.values[index]!, 0);
    return Math.floor((2 * sum + tensors.length) / (2 * tensors.length));
  });
  return { shape, values: means };
}

/** ⌊mean + ½⌋ of each element. Undefined unless all states are tensors of the same types and shapes. */
export function averageStates(states: readonly Uint8Array[]): Uint8Array | undefined {
  const lists = states.map((state) => decodeTensors(state));
  if (!lists.every((list) => list !== undefined)) return undefined;
  if (new Set(lists.map(layoutOf)).size !== 1) return undefined;
  return encodeTensors(lists[0]!.map((_, index) => averageTensors(lists.map((list) => list[index]!))));
}
