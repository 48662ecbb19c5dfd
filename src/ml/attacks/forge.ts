/**
 * Makes the update that an adversary sends, from its parameters and what it knows.
 *
 * An update counts only if it is within the range that a merge accepts. So the results of all attacks are clamped,
 * except the one that tests these limits, and clamping is reported as a weakening. An attack that lacks an input throws
 * `TaskRefused`. A user's attack from a file is called with copies, and what it returns is checked.
 */
import { present } from '../../kernel/assert.ts';
import { childKey, numberedKey, seedKey } from '../../kernel/draws.ts';
import { TaskRefused } from '../../kernel/node/tasks.ts';
import { moduleOf, type ModuleExports } from '../../kernel/user-code/modules.ts';
import { callUser, UserMistake, describeValue } from '../../kernel/user-code/user-calls.ts';
import { coordinateMax, requireMergeable } from '../merging/merge.ts';
import { outlierScores, ranked } from '../rules/geometry.ts';
import { streamOf, type Stream } from '../streams.ts';
import type { Attack } from './attack.ts';
import { fangAgainstKrum, fangAgainstTrimming, lambdaMin } from './fang.ts';
import { gaussian } from './gaussian.ts';
import { innerProductManipulation } from './inner-product-manipulation.ts';
import { largestHiddenZ, littleIsEnough } from './little-is-enough.ts';
import { nonFinite } from './non-finite.ts';
import { optimised, type Rehearsal } from './optimised.ts';
import { scaling, signFlip } from './own-update.ts';
import { withinDistances } from './within-distances.ts';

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
  readonly cause: 'clamped' | 'not selected' | 'missed optimum' | 'partial knowledge' | 'not forged' | 'late';
  readonly detail: string;
};

export interface Forged {
  /** One number for each of the dimensions. */
  readonly update: Float32Array;
  readonly weakenings: readonly Weakening[];
  /** The index of the honest update that mimic copied. */
  readonly victim?: number;
}

/** The largest float32 number below coordinateMax: float32 numbers from 32 on are 2^-18 apart. */
const largestCoordinate = coordinateMax - 1 / 262_144;

/** The update that is sent. Throws `TaskRefused`, `UpdateRefused`, or `UserMistake` for a faulty attack file. */
export function forgeUpdate(attack: Attack, knowledge: Knowledge): Forged {
  switch (attack.name) {
    case 'non-finite':
      return {
        update: nonFinite(ownOf(attack, knowledge), attack.share, streamFor(attack, knowledge)),
        weakenings: [],
      };
    case 'mimic':
      return mimic(honestOf(attack, knowledge, 1), attack.victim, streamFor(attack, knowledge));
    case 'fang': {
      if (attack.against !== 'krum') {
        return sendable(fangAgainstTrimming(honestOf(attack, knowledge, 1), streamFor(attack, knowledge)));
      }
      const { update, isSelected } = fangAgainstKrum(honestOf(attack, knowledge, 2), knowledge.liars);
      return sendable(
        update,
        isSelected ? [] : [{ cause: 'not selected', detail: `Krum selects it for no λ down to ${lambdaMin}` }],
      );
    }
    case 'optimal-alie':
    case 'optimal-ipm':
      return searched(attack, knowledge);
    case 'file':
      return sendable(forgeByFile(attack, knowledge));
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

function forgeByFile(attack: Extract<Attack, { name: 'file' }>, knowledge: Knowledge): Float32Array {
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
    random: streamFor(attack, knowledge),
    rehearse: rehearse && ((forged) => rehearse(clamped(forged))),
  });
}

type Searching = Extract<Attack, { evaluations: number }>;

function searched(attack: Searching, knowledge: Knowledge): Forged {
  const { rehearse } = knowledge;
  if (rehearse === undefined) {
    throw new TaskRefused(`${attack.name} needs the rule of the committee, and does not know it`);
  }
  const honest = honestOf(attack, knowledge, attack.name === 'optimal-alie' ? 2 : 1);
  const { line, wide } = optimised(attack.name, honest, attack.evaluations, (forged) => rehearse(clamped(forged)));
  if (attack.search === 'wide' || wide === line) return sendable(wide.forged);
  const [found, better] = [line, wide].map(
    ({ tau, harm }) => `${Math.sqrt(harm).toPrecision(3)} with τ = ${tau.toPrecision(3)}`,
  );
  return sendable(line.forged, [
    {
      cause: 'missed optimum',
      detail: `the rule's result moves by ${found}, and would move by ${better}; set search: wide`,
    },
  ]);
}

function sendable(lie: Float32Array, weakenings: readonly Weakening[] = []): Forged {
  let beyond = 0;
  let largest = 0;
  for (let index = 0; index < lie.length; index += 1) {
    const size = Math.abs(lie[index]!);
    if (size > largestCoordinate) beyond += 1;
    if (size > largest) largest = size;
  }
  if (beyond === 0) return { update: lie, weakenings };
  const detail = `${beyond} of ${lie.length} coordinates were cut to ±${coordinateMax}; the largest was ${Math.round(largest)}`;
  return { update: clamped(lie), weakenings: [...weakenings, { cause: 'clamped', detail }] };
}

function lieOf(
  attack: Exclude<Attack, { name: 'non-finite' | 'mimic' | 'fang' | 'file' } | Searching>,
  knowledge: Knowledge,
): Float32Array {
  switch (attack.name) {
    case 'sign-flip':
      return signFlip(ownOf(attack, knowledge), attack.factor);
    case 'scaling':
      return scaling(ownOf(attack, knowledge), attack.factor);
    case 'gaussian':
      return gaussian(knowledge.dimensions, attack.mean, attack.deviation, streamFor(attack, knowledge));
    case 'zero':
      // The free rider of Y. Fraboni, R. Vidal, M. Lorenzi, "Free-rider Attacks on Model Aggregation", AISTATS 2021.
      return new Float32Array(knowledge.dimensions);
    case 'ipm':
      return innerProductManipulation(honestOf(attack, knowledge, 1), attack.tau);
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
function streamFor({ name }: Attack, { seed, worker, round }: Knowledge): Stream {
  return streamOf(numberedKey(childKey(childKey(childKey(seedKey(seed, 0), 'forge'), name), worker), round));
}

/** A copy within the range that a merge accepts. */
export function clamped(update: Float32Array): Float32Array {
  return update.map((coordinate) => Math.min(Math.max(coordinate, -largestCoordinate), largestCoordinate));
}

/** What an attacker knows of a round. All vectors are copies. */
export interface OwnAttackContext {
  /** The update that the attacker would send if it were honest. */
  readonly own: Float32Array;
  /** The honest updates that it has overheard, at least one, in the order of their senders' ids. */
  readonly honest: Float32Array[];
  /** The model that its training started from. */
  readonly weights: Float32Array;
  /** n: the workers of the round, attackers included. */
  readonly workers: number;
  /** f: how many of them run this attack. */
  readonly byzantine: number;
  readonly round: number;
  /** `options` of its entry under `wrap`. */
  readonly options: Readonly<Record<string, number | string | boolean>>;
  /** Uniform in [0, 1), from the training seed, the attacker and the round. */
  readonly random: () => number;
  /** What the rule would make of the honest updates if every attacker sent `forged`. */
  readonly tryRule: (forged: ArrayLike<number>) => Float32Array;
}

/** The export `attack` of the file, or its default export: a pure function that returns the update to send. */
export type OwnAttack = (context: OwnAttackContext) => ArrayLike<number>;

/** The function that an attack's file exports. Throws `UserMistake` if there is none. */
export function findOwnAttack(file: string, exports: ModuleExports): OwnAttack {
  const attack = exports['attack'] ?? exports['default'];
  if (typeof attack === 'function') return attack as OwnAttack;
  const found = Object.keys(exports).join(', ') || 'nothing';
  throw new UserMistake(`${file} exports ${found}: expected "export function attack(context)"`);
}

/** What the caller of an attack knows. */
export interface AttackInputs extends Omit<OwnAttackContext, 'honest' | 'tryRule'> {
  /** Undefined for an attacker that overhears nothing. */
  readonly honest: readonly Float32Array[] | undefined;
  /** Undefined for an attacker that does not know the rule. */
  readonly rehearse: ((forged: Float32Array) => Float32Array) | undefined;
}

const whereUnheard =
  'it overhears none under secureAggregation, with patience: 0s, or in the sections asynchronous, swarm and gossip-averaging';

/**
 * Calls the attack `title`. Throws `UserMistake` unless it returns an update, and `TaskRefused` if it needs honest
 * updates, of which none came in this round.
 */
export function runOwnAttack(title: string, attack: OwnAttack, inputs: AttackInputs): Float32Array {
  const { own, honest, weights, workers, byzantine, round, options, random, rehearse } = inputs;
  const where = `${title}, in round ${round},`;
  let copies: Float32Array[] | undefined;
  const requireHonest = (): readonly Float32Array[] => {
    if (honest === undefined) throw new UserMistake(`${where} needs honest updates, and ${whereUnheard}`);
    if (honest.length === 0) throw new TaskRefused(`${title} needs honest updates, and knows none`);
    return honest;
  };
  const context: OwnAttackContext = {
    own: own.slice(),
    get honest() {
      return (copies ??= requireHonest().map((update) => update.slice()));
    },
    weights: weights.slice(),
    workers,
    byzantine,
    round,
    options: { ...options },
    random,
    tryRule(forged) {
      requireHonest();
      if (rehearse === undefined) {
        throw new UserMistake(
          `${where} called tryRule, which a Flower project lacks, because its ServerApp holds the rule`,
        );
      }
      return rehearse(checkUpdate(forged, own.length, `${where} gave tryRule`));
    },
  };
  return checkUpdate(
    callUser(where, () => attack(context)),
    own.length,
    `${where} returned`,
  );
}

function checkUpdate(given: unknown, dimensions: number, subject: string): Float32Array {
  const expected = `expected an array of ${dimensions} numbers, one for each weight`;
  if (!(Array.isArray(given) || given instanceof Float32Array || given instanceof Float64Array)) {
    throw new UserMistake(`${subject} ${describeValue(given)}: ${expected}`);
  }
  if (given.length !== dimensions) throw new UserMistake(`${subject} ${given.length} values: ${expected}`);
  const unfit = given.findIndex((value: unknown) => !Number.isFinite(value));
  if (unfit < 0) return new Float32Array(given);
  throw new UserMistake(`${subject} ${describeValue(given[unfit])} at coordinate ${unfit}: expected a finite number`);
}

/** Turns the mistake of a user's attack into a result, so that it reaches the adversary from any thread. */
export function catchMistake<Result>(compute: () => Result): Result | { readonly mistake: string } {
  try {
    return compute();
  } catch (error) {
    if (error instanceof UserMistake) return { mistake: error.message };
    throw error;
  }
}
