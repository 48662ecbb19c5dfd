/** Runs an attack that a user wrote in a TypeScript file: builds its context, and checks the update that it returns. */
import { TaskRefused } from '../../kernel/node/tasks.ts';
import type { ModuleExports } from '../../kernel/user-code/modules.ts';
import { callUser, describeValue, UserMistake } from '../../kernel/user-code/user-calls.ts';
import type { Rehearsal, SentUpdate } from './optimised.ts';
import { rowsFactorMax } from './worst-case/plan.ts';

/** What an attacker knows of a round. All vectors are copies. */
export interface OwnAttackContext {
  /** The update that the attacker would send if it were honest. */
  readonly own: Float32Array;
  /** The honest updates that the attacker has overheard, in the order of their senders' ids. There is at least one. */
  readonly honest: Float32Array[];
  /** The model from which the attacker's training started. */
  readonly weights: Float32Array;
  /** n: the workers of the round, attackers included. */
  readonly workers: number;
  /** f: how many of the workers run this attack. */
  readonly byzantine: number;
  /**
   * This attacker's index among the f attackers, from 0 in the order of their ids, so that they can play different
   * parts. A run always provides it, and a context that a test builds may leave it out.
   */
  readonly rank?: number;
  readonly round: number;
  /** The `options` of the attack's entry under `wrap`. */
  readonly options: Readonly<Record<string, number | string | boolean>>;
  /** Uniform in [0, 1), from the training seed, the attacker and the round. */
  readonly random: () => number;
  /**
   * Returns what the aggregation rule would compute from the honest updates if every attacker sent `forged`. A list of
   * f forgeries gives one forgery to each rank.
   */
  tryRule(this: void, forged: AnyForgery | readonly AnyForgery[]): Float32Array;
}

/** An update with a lie about the attacker's rows. */
export interface ForgeryWithRows {
  readonly update: ArrayLike<number>;
  /** The attacker claims this multiple of the rows that it holds. */
  readonly rowsFactor: number;
}

type AnyForgery = ArrayLike<number> | ForgeryWithRows;

/**
 * The export `attack` of the file, or its default export: a pure function that returns the update to send. An
 * `OwnAttack<ForgeryWithRows>` also lies about its rows.
 */
export type OwnAttack<Forgery extends AnyForgery = ArrayLike<number>> = (context: OwnAttackContext) => Forgery;

/** The function that an attack's file exports. Throws `UserMistake` if there is none. */
export function findOwnAttack(file: string, exports: ModuleExports): OwnAttack<AnyForgery> {
  const attack = exports['attack'] ?? exports['default'];
  if (typeof attack === 'function') return attack as OwnAttack<AnyForgery>;
  const exportNames = Object.keys(exports).join(', ') || 'nothing';
  throw new UserMistake(`${file} exports ${exportNames}: expected "export function attack(context)"`);
}

/** What the caller of an attack knows. */
export interface AttackInputs extends Omit<OwnAttackContext, 'honest' | 'tryRule' | 'rank'> {
  /** Called when the attack reads `rank`, so that the caller can tell whether the attackers play different parts. */
  readonly readRank: () => number;
  /** Undefined for an attacker that overhears nothing. */
  readonly honest: readonly Float32Array[] | undefined;
  /** Undefined for an attacker that does not know the rule. */
  readonly rehearse: Rehearsal | undefined;
}

const whenNothingIsOverheard = 'it overhears none under secureAggregation, or with patience: 0s';

/**
 * Calls an attack, which errors name by `title`. Throws `UserMistake` unless the attack returns an update, and
 * `TaskRefused` if it reads the honest updates although none arrived in this round.
 */
export function runOwnAttack(title: string, attack: OwnAttack<AnyForgery>, inputs: AttackInputs): SentUpdate {
  const { own, honest, weights, workers, byzantine, round, options, random, rehearse, readRank } = inputs;
  const where = `${title}, in round ${round},`;
  let copies: Float32Array[] | undefined;
  const requireHonest = (): readonly Float32Array[] => {
    if (honest === undefined) throw new UserMistake(`${where} needs honest updates, and ${whenNothingIsOverheard}`);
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
    get rank() {
      return readRank();
    },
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
      return rehearse(checkTried(forged, { dimensions: own.length, byzantine }, `${where} gave tryRule`));
    },
  };
  const returned = callUser(where, () => attack(context));
  return checkForgery(returned, own.length, `${where} returned`);
}

/** Checks the argument of `tryRule`, and returns one forgery for each attacker. */
function checkTried(
  given: unknown,
  { dimensions, byzantine }: { readonly dimensions: number; readonly byzantine: number },
  subject: string,
): SentUpdate[] {
  if (!Array.isArray(given) || typeof given[0] !== 'object' || given[0] === null) {
    const sharedForgery = checkForgery(given, dimensions, subject);
    return Array.from({ length: byzantine }, () => sharedForgery);
  }
  if (given.length === byzantine) return given.map((forgery) => checkForgery(forgery, dimensions, subject));
  throw new UserMistake(
    `${subject} a list of ${given.length} forgeries: expected one for each of ${byzantine} attackers`,
  );
}

function checkForgery(given: unknown, dimensions: number, subject: string): SentUpdate {
  if (typeof given !== 'object' || given === null || !('update' in given)) {
    return { update: checkUpdate(given, dimensions, subject), rowsFactor: 1 };
  }
  const { update, rowsFactor, ...unknownFields } = given as Partial<ForgeryWithRows>;
  const [unknownField] = Object.keys(unknownFields);
  if (unknownField !== undefined) {
    throw new UserMistake(`${subject} the field ${unknownField}: expected { update, rowsFactor }`);
  }
  if (typeof rowsFactor !== 'number' || !(rowsFactor >= 0 && rowsFactor <= rowsFactorMax)) {
    const expected = `expected a number from 0 to ${rowsFactorMax}, by which the attacker's rows are multiplied`;
    throw new UserMistake(`${subject} ${describeValue(rowsFactor)} as rowsFactor: ${expected}`);
  }
  return { update: checkUpdate(update, dimensions, `${subject} as its update`), rowsFactor };
}

function checkUpdate(given: unknown, dimensions: number, subject: string): Float32Array {
  const expected = `expected an array of ${dimensions} numbers, one for each weight`;
  if (!(Array.isArray(given) || given instanceof Float32Array || given instanceof Float64Array)) {
    throw new UserMistake(`${subject} ${describeValue(given)}: ${expected}`);
  }
  if (given.length !== dimensions) throw new UserMistake(`${subject} ${given.length} values: ${expected}`);
  const nonFiniteIndex = given.findIndex((value: unknown) => !Number.isFinite(value));
  if (nonFiniteIndex < 0) return new Float32Array(given);
  throw new UserMistake(
    `${subject} ${describeValue(given[nonFiniteIndex])} at coordinate ${nonFiniteIndex}: expected a finite number`,
  );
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
