/**
 * Measures the coverage of charts, which the names here call *intent*: the states, transitions and guards of each role
 * that a run has exercised.
 *
 * A run gives one small plain value, an `IntentSeen`. An `IntentTally` adds up the values of many runs, in any order.
 * It counts in how many runs something was taken, and not how often within a run. Only honest nodes count, because only
 * they run a watched role (authoring/actors/chart/watched.ts).
 */
import type { ChartPlaces } from '../authoring/actors/chart/places.ts';
import { watchRole, type ChartMarks, type WatchedRole } from '../authoring/actors/chart/watched.ts';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import { fromHex, toHex } from '../kernel/encoding/bytes.ts';
import { roleTitleOf } from '../kernel/user-code/modules.ts';

/** What one run covered of one role's chart. The bits follow the order of the chart, and are written in hexadecimal. */
export interface RoleSeen {
  /** One bit per transition. */
  readonly taken: string;
  /** Two bits per transition: whether its guard was seen true, and whether it was seen false. */
  readonly answers: string;
  /** How often each buggify point fired that was enabled and passed. */
  readonly points: Readonly<Record<string, number>>;
  /** Kinds of the records that it saved. */
  readonly saves: readonly string[];
}

/** By role; roles that no honest node of the run had are left out. */
export type IntentSeen = Readonly<Record<string, RoleSeen>>;

/** A copy of the coverage of a run that is not over, from which other runs can continue. */
export type SavedCoverage = ReadonlyMap<
  ChartMarks,
  Pick<ChartMarks, 'taken' | 'answers' | 'starts' | 'points' | 'saves'>
>;

/** Watches the roles of runs that are made one after another. */
export class IntentWatch {
  readonly #watched = new Map<RoleDefinition, WatchedRole>();

  /** The role that honest nodes get in place of a registered one: the same, watched. */
  readonly honestRole = (role: RoleDefinition): RoleDefinition => {
    let watched = this.#watched.get(role);
    if (watched === undefined) this.#watched.set(role, (watched = watchRole(role)));
    return watched;
  };

  save(): SavedCoverage {
    return new Map(
      Array.from(this.#watched.values(), ({ watch }) => {
        const { taken, answers, starts, points, saves } = watch;
        return [
          watch,
          { taken: taken.slice(), answers: answers.slice(), starts, points: new Map(points), saves: new Set(saves) },
        ];
      }),
    );
  }

  /** Begins a run with the marks that this watch saved in another. */
  load(saved: SavedCoverage): void {
    for (const { watch } of this.#watched.values()) watch.clear();
    for (const [watch, { taken, answers, starts, points, saves }] of saved) {
      watch.taken.set(taken);
      watch.answers.set(answers);
      watch.starts = starts;
      for (const [point, fired] of points) watch.points.set(point, fired);
      for (const kind of saves) watch.saves.add(kind);
    }
  }

  /** Returns the coverage since the last call, and clears it. */
  take(): IntentSeen {
    const seen: Record<string, RoleSeen> = {};
    for (const [role, { watch }] of this.#watched) {
      if (watch.starts > 0) seen[roleTitleOf(role)] = seenOf(watch);
      watch.clear();
    }
    return seen;
  }
}

function seenOf({ taken, answers, points, saves }: ChartMarks): RoleSeen {
  return {
    taken: packBits(taken, 1),
    answers: packBits(answers, 2),
    points: Object.fromEntries(points),
    saves: [...saves].sort(),
  };
}

/** Small numbers side by side, the first in the lowest bits of the first byte. */
function packBits(values: Uint8Array, bitsEach: 1 | 2): string {
  const bytes = new Uint8Array(Math.ceil((values.length * bitsEach) / 8));
  for (let index = 0; index < values.length; index += 1) {
    const bit = index * bitsEach;
    bytes[bit >> 3]! |= values[index]! << (bit & 7);
  }
  return toHex(bytes);
}

/** One of the small numbers; 0 past the end. */
function unpackBits(bytes: Uint8Array, bitsEach: 1 | 2, index: number): number {
  const bit = index * bitsEach;
  return ((bytes[bit >> 3] ?? 0) >> (bit & 7)) & (bitsEach === 1 ? 1 : 3);
}

/** A transition, and in how many runs it was taken. */
export interface TransitionTally {
  readonly name: string;
  readonly runs: number;
  /** The timer that causes it, by name; null for any other. */
  readonly timer: string | null;
  /** In how many runs its guard was seen true and seen false; null without a guard. */
  readonly guard: { readonly name: string; readonly seenTrue: number; readonly seenFalse: number } | null;
}

/** What many runs took of one role's chart. */
export interface RoleTally {
  readonly role: string;
  /** Runs in which some honest node had this role. */
  readonly runs: number;
  readonly states: readonly { readonly name: string; readonly runs: number }[];
  readonly transitions: readonly TransitionTally[];
  /**
   * Declared points, and all others that were passed: in how many runs each was enabled and passed, and how often it
   * fired.
   */
  readonly points: readonly { readonly name: string; readonly runs: number; readonly fired: number }[];
  readonly saves: readonly string[];
}

/** Adds up what runs saw of one role. */
class RoleCounts {
  readonly #places: ChartPlaces;
  readonly #points = new Map<string, { runs: number; fired: number }>();
  readonly #saves = new Set<string>();
  readonly #taken: number[];
  readonly #seenTrue: number[];
  readonly #seenFalse: number[];
  readonly #entered: number[];
  #runs = 0;

  constructor(role: RoleDefinition) {
    this.#places = watchRole(role).watch.places;
    const { transitions, states } = this.#places;
    for (const name of Object.keys(role.buggifyPoints ?? {})) this.#points.set(name, { runs: 0, fired: 0 });
    this.#taken = zeros(transitions);
    this.#seenTrue = zeros(transitions);
    this.#seenFalse = zeros(transitions);
    this.#entered = zeros(states);
  }

  add({ taken, answers, points, saves }: RoleSeen): void {
    const takenBits = fromHex(taken);
    const answerBits = fromHex(answers);
    const { transitions, states, first } = this.#places;
    this.#runs += 1;
    const entered = new Set(first);
    for (const [index, { enters }] of transitions.entries()) {
      const answer = unpackBits(answerBits, 2, index);
      if ((answer & 1) !== 0) this.#seenTrue[index]! += 1;
      if ((answer & 2) !== 0) this.#seenFalse[index]! += 1;
      if (unpackBits(takenBits, 1, index) === 0) continue;
      this.#taken[index]! += 1;
      for (const state of enters) entered.add(state);
    }
    for (const [index, state] of states.entries()) if (entered.has(state)) this.#entered[index]! += 1;
    for (const [name, fired] of Object.entries(points)) {
      const known = this.#points.get(name) ?? { runs: 0, fired: 0 };
      this.#points.set(name, { runs: known.runs + 1, fired: known.fired + fired });
    }
    for (const kind of saves) this.#saves.add(kind);
  }

  tally(role: string, isWhole: boolean): RoleTally {
    const { states, transitions } = this.#places;
    // Bits are stored by a transition's index, so the transitions of jobs are counted, and left out only here.
    const isListed = (_: unknown, index: number): boolean => {
      const { jobPurpose } = transitions[index]!;
      return isWhole || jobPurpose === undefined || (jobPurpose === 'fallback' && this.#taken[index]! > 0);
    };
    return {
      role,
      runs: this.#runs,
      states: states.map((name, index) => ({ name, runs: this.#entered[index]! })),
      transitions: transitions
        .map(({ name, guard, timer }, index) => ({
          name,
          timer,
          runs: this.#taken[index]!,
          guard:
            guard === null
              ? null
              : { name: guard, seenTrue: this.#seenTrue[index]!, seenFalse: this.#seenFalse[index]! },
        }))
        .filter(isListed),
      points: [...this.#points]
        .map(([name, counts]) => ({ name, ...counts }))
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
      saves: [...this.#saves].sort(),
    };
  }
}

const zeros = (places: readonly unknown[]): number[] => places.map(() => 0);

/** What many runs took of the charts of all their roles. */
export class IntentTally {
  readonly #roles: ReadonlyMap<string, RoleDefinition>;
  readonly #counts = new Map<string, RoleCounts>();

  constructor(roles: ReadonlyMap<string, RoleDefinition>) {
    this.#roles = roles;
  }

  add(seen: IntentSeen): void {
    for (const [name, ofRole] of Object.entries(seen)) {
      const role = this.#roles.get(name);
      if (role === undefined) continue;
      let counts = this.#counts.get(name);
      if (counts === undefined) this.#counts.set(name, (counts = new RoleCounts(role)));
      counts.add(ofRole);
    }
  }

  /**
   * Of each role that was there, in order of their names. The end of a job is listed if the role handles it, or if a
   * run has raised it. `isWhole` also lists all other transitions that were added for jobs.
   */
  tallies({ isWhole = false } = {}): readonly RoleTally[] {
    return [...this.#counts].sort(([a], [b]) => (a < b ? -1 : 1)).map(([name, counts]) => counts.tally(name, isWhole));
  }
}
