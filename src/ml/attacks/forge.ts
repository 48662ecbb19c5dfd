/**
 * Makes the update that an adversary sends, from its parameters and what it knows.
 *
 * An update counts only if it is within the range that a merge accepts. So the results of all attacks are clamped,
 * except the one that tests these limits. That is no weakening, because a larger update would be refused. An attack that
 * lacks an input throws `TaskRefused`. own-attack.ts calls a user's attack from a file.
 */
import { present } from '../../kernel/assert.ts';
import { childKey, numberedKey, seedKey } from '../../kernel/draws.ts';
import { TaskRefused } from '../../kernel/node/tasks.ts';
import { moduleOf } from '../../kernel/user-code/modules.ts';
import { coordinateMax, requireMergeable } from '../merging/merge.ts';
import { outlierScores, ranked } from '../rules/geometry.ts';
import { streamOf, type Stream } from '../streams.ts';
import type { Attack } from './attack.ts';
import { forgeDecoy } from './decoy.ts';
import { fangAgainstKrum, fangAgainstTrimming } from './fang.ts';
import { gaussian } from './gaussian.ts';
import { innerProductManipulation } from './inner-product-manipulation.ts';
import { largestHiddenZ, littleIsEnough } from './little-is-enough.ts';
import { nonFinite } from './non-finite.ts';
import { optimised, type Rehearsal, type SentUpdate } from './optimised.ts';
import { findOwnAttack, runOwnAttack } from './own-attack.ts';
import { scaling, signFlip } from './own-update.ts';
import { withinDistances } from './within-distances.ts';
import { listStandIns, searchRound } from './worst-case/attack.ts';
import { HonestRound } from './worst-case/honest-round.ts';

/** What an adversary knows. */
export interface Knowledge {
  readonly dimensions: number;
  /** The update that it would send if it were honest; null when it did not train. */
  readonly own: Float32Array | null;
  /** Honest updates in id order, as many as it sees. */
  readonly honest: readonly Float32Array[];
  /** n: all workers of the round, Byzantine ones included. */
  readonly workers: number;
  /** f: how many of them are Byzantine. */
  readonly liars: number;
  /** Which of the Byzantine workers this one is, in id order. Given for the attacks whose attackers play different parts. */
  readonly rank?: number | undefined;
  readonly seed: number;
  readonly worker: string;
  readonly round: number;
  /** The committee's rule, for attacks that simulate it. */
  readonly rehearse?: Rehearsal | undefined;
  /** The model that the round began with, for an attack from a file. */
  readonly weights?: Float32Array | undefined;
}

/** One way in which an attack fell short of its definition. */
export type Weakening = {
  readonly cause: 'missed optimum' | 'partial knowledge' | 'not forged' | 'late' | 'no rows';
  readonly detail: string;
};

export interface Forged {
  /** One number for each of the dimensions. */
  readonly update: Float32Array;
  readonly weakenings: readonly Weakening[];
  /** The index of the honest update that mimic copied. */
  readonly victim?: number;
  /** The multiple of its rows that the attacker claims, if the attack itself has chosen another than 1. */
  readonly rowsFactor?: number;
}

/** The largest float32 number below coordinateMax: float32 numbers from 32 on are 2^-18 apart. */
const largestCoordinate = coordinateMax - 1 / 262_144;

/** The update that is sent. Throws `TaskRefused`, `UpdateRefused`, or `UserMistake` for a faulty attack file. */
export function forgeUpdate(attack: Attack, knowledge: Knowledge): Forged {
  switch (attack.name) {
    case 'non-finite':
      // Once the attack has spoiled a model, the attacker's own update is not finite either.
      return {
        update: nonFinite(knowledge.own ?? ownOf(attack, knowledge), attack.share, makeAttackStream(attack, knowledge)),
        weakenings: [],
      };
    case 'mimic':
      return mimic(honestOf(attack, knowledge, 1), attack.victim, makeAttackStream(attack, knowledge));
    case 'fang': {
      if (attack.against !== 'krum') {
        return sendable(fangAgainstTrimming(honestOf(attack, knowledge, 1), makeAttackStream(attack, knowledge)));
      }
      return sendable(fangAgainstKrum(honestOf(attack, knowledge, 2), knowledge.liars));
    }
    case 'optimal-alie':
    case 'optimal-ipm':
      return forgeBySearch(attack, knowledge);
    case 'file':
      return withRows(forgeByFile(attack, knowledge));
    case 'worst-case':
      return withRows(forgeWorstCase(attack, knowledge));
    default:
      return sendable(lieOf(attack, knowledge));
  }
}

/**
 * S. P. Karimireddy, L. He, M. Jaggi, "Byzantine-Robust Learning on Heterogeneous Datasets via Bucketing", ICLR 2022.
 */
function mimic(honest: readonly Float32Array[], named: number | null, stream: Stream): Forged {
  const victim = named ?? ranked(outlierScores(honest, stream)).at(-1)!;
  const update = honest[victim];
  if (update === undefined) {
    throw new TaskRefused(`mimic: victim ${victim} is none of the honest workers 0 to ${honest.length - 1}`);
  }
  return { update: update.slice(), weakenings: [], victim };
}

function withRows({ update, rowsFactor }: SentUpdate): Forged {
  return { ...sendable(update), ...(rowsFactor !== 1 && { rowsFactor }) };
}

/** In a round that samples its workers, the attackers do not know which of them take part, and so share the ranks. */
const findRank = ({ rank = 0 }: Knowledge, liars: number): number => rank % liars;

function forgeWorstCase(attack: Extract<Attack, { name: 'worst-case' }>, knowledge: Knowledge): SentUpdate {
  const { liars: attackers, round } = knowledge;
  const honest = new HonestRound(honestOf(attack, knowledge, 2));
  const plan =
    attack.plan ??
    searchRound({
      honest,
      attackers,
      round,
      trials: attack.evaluations,
      rehearse: requireRehearsal(attack, knowledge),
    });
  const rank = findRank(knowledge, attackers);
  const { update, rowsFactor } = honest.forge(
    plan,
    listStandIns(honest, attackers).with(rank, ownOf(attack, knowledge)),
    round,
  )[rank]!;
  return { update: clamped(update), rowsFactor };
}

function requireRehearsal({ name }: Attack, { rehearse }: Knowledge): Rehearsal {
  if (rehearse === undefined) throw new TaskRefused(`${name} needs the rule of the committee, and does not know it`);
  return clampRehearsed(rehearse);
}

/** Wraps a rehearsal so that it gets the forgeries clamped, as they would be sent. */
export function clampRehearsed(rehearse: Rehearsal): Rehearsal {
  return (forged) =>
    rehearse(
      forged instanceof Float32Array ? clamped(forged) : forged.map((one) => ({ ...one, update: clamped(one.update) })),
    );
}

function forgeByFile(attack: Extract<Attack, { name: 'file' }>, knowledge: Knowledge): SentUpdate {
  const { file, module, options, alone } = attack;
  const { round, rehearse } = knowledge;
  const { workers, liars } = alone ?? knowledge;
  return runOwnAttack(`the attack of ${file}`, findOwnAttack(file, moduleOf(module)), {
    own: ownOf(attack, knowledge),
    honest: alone === null ? honestOf(attack, knowledge, 0) : undefined,
    weights: present(knowledge.weights, 'the weights for an attack from a file'),
    workers,
    byzantine: liars,
    round,
    options,
    random: makeAttackStream(attack, knowledge),
    rehearse: rehearse && clampRehearsed(rehearse),
    readRank: () => findRank(knowledge, liars),
  });
}

type Searching = Extract<Attack, { search: string }>;

function forgeBySearch(attack: Searching, knowledge: Knowledge): Forged {
  const rehearse = requireRehearsal(attack, knowledge);
  const honest = honestOf(attack, knowledge, attack.name === 'optimal-alie' ? 2 : 1);
  const { line, wide } = optimised(attack.name, honest, attack.evaluations, rehearse);
  if (attack.search === 'wide' || wide === line) return sendable(wide.forged);
  const [found, better] = [line, wide].map(
    ({ tau, harm }) => `${Math.sqrt(harm).toPrecision(3)} with τ = ${tau.toPrecision(3)}`,
  );
  return sendable(line.forged, [
    {
      cause: 'missed optimum',
      detail: `the rule's result moves by ${found}, and would move by ${better}`,
    },
  ]);
}

function sendable(lie: Float32Array, weakenings: readonly Weakening[] = []): Forged {
  return { update: clamped(lie), weakenings };
}

function lieOf(
  attack: Exclude<Attack, { name: 'non-finite' | 'mimic' | 'fang' | 'file' | 'worst-case' } | Searching>,
  knowledge: Knowledge,
): Float32Array {
  switch (attack.name) {
    case 'sign-flip':
      return signFlip(ownOf(attack, knowledge), attack.factor);
    case 'scaling':
      return scaling(ownOf(attack, knowledge), attack.factor);
    case 'gaussian':
      return gaussian(knowledge.dimensions, attack.mean, attack.deviation, makeAttackStream(attack, knowledge));
    case 'zero':
      // The free rider of Y. Fraboni, R. Vidal, M. Lorenzi, "Free-rider Attacks on Model Aggregation", AISTATS 2021.
      return new Float32Array(knowledge.dimensions);
    case 'ipm':
      return innerProductManipulation(honestOf(attack, knowledge, 1), attack.tau);
    case 'decoy':
      return forgeDecoy(honestOf(attack, knowledge, 1), attack.factor, findRank(knowledge, knowledge.liars));
    case 'alie':
      return littleIsEnough(honestOf(attack, knowledge, 2), attack.z ?? hiddenZOf(knowledge));
    case 'min-max':
    case 'min-sum':
      return withinDistances(attack.name, honestOf(attack, knowledge, 2), attack.perturbation);
  }
}

function ownOf(attack: Attack, { own, worker }: Knowledge): Float32Array {
  if (own === null) throw new TaskRefused(`${attack.name} needs the own update of ${worker}, and there is none`);
  requireMergeable({ worker, delta: own });
  return own;
}

function honestOf(attack: Attack, { honest }: Knowledge, least: number): readonly Float32Array[] {
  if (honest.length < least) {
    throw new TaskRefused(`${attack.name} needs honest updates, ${least} at least, and knows ${honest.length}`);
  }
  for (const [place, delta] of honest.entries()) requireMergeable({ worker: `honest worker ${place + 1}`, delta });
  return honest;
}

function hiddenZOf({ workers, liars }: Knowledge): number {
  const z = largestHiddenZ(workers, liars);
  if (z === undefined) throw new TaskRefused(`alie: no z hides ${liars} liars among ${workers} workers; name one`);
  return z;
}

/** A random stream of this adversary, round and attack. */
function makeAttackStream({ name }: Attack, { seed, worker, round }: Knowledge): Stream {
  return streamOf(numberedKey(childKey(childKey(childKey(seedKey(seed, 0), 'forge'), name), worker), round));
}

/** A copy within the range that a merge accepts. */
export function clamped(update: Float32Array): Float32Array {
  return update.map((coordinate) => Math.min(Math.max(coordinate, -largestCoordinate), largestCoordinate));
}
