/**
 * Searches the plan with the highest score: draws plans of several shapes, and then improves the best few by small changes.
 * Distances are drawn and changed on a logarithmic scale, because a flaw may show at any size.
 */
import { exp, pow } from '../../../kernel/arithmetic.ts';
import type { Stream } from '../../streams.ts';
import {
  directions,
  listMoves,
  mapMoves,
  partsMax,
  placements,
  rowsFactorMax,
  starts,
  type Direction,
  type ForgeryPlan,
  type PlanPart,
} from './plan.ts';

/** The plans among which a search chooses. */
export interface PlanSpace {
  readonly attackers: number;
  /** The longest move, in spreads. */
  readonly reach: number;
  /** For how many rounds a plan is applied. With more than one, attackers may wait, or let their forgeries grow. */
  readonly rounds: number;
}

/** One search. `known` are plans to try first. The search calls `score` `trials` times. */
export interface Climb extends PlanSpace {
  readonly known: readonly ForgeryPlan[];
  readonly trials: number;
  readonly random: Stream;
  readonly score: (plan: ForgeryPlan) => number;
}

/** The share of the trials that go to known and drawn plans. */
const drawnShare = 0.45;
/** From this share of the trials on, only the best plan is improved. */
const finalShare = 0.75;
const climbersMax = 3;
const movesMax = 2;

/** Draws plans and their changes. */
class PlanDrawer {
  readonly #space: PlanSpace;
  readonly #random: Stream;

  constructor(space: PlanSpace, random: Stream) {
    this.#space = space;
    this.#random = random;
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random() * items.length)]!;
  }

  /** A whole number from 0 to below `count`. */
  #drawBelow(count: number): number {
    return Math.floor(this.#random() * count);
  }

  /** A flaw without a bound shows most at the longest move, so that is drawn often. */
  #drawDistance(): number {
    const { reach } = this.#space;
    return this.#pick([-1, 1]) * (this.#random() < 0.35 ? reach : 0.1 * pow(10 * reach, this.#random()));
  }

  #drawDirection(): Direction {
    return this.#random() < 0.2 ? 'mean' : this.#pick(directions);
  }

  #drawRowsFactor(): number {
    return this.#pick([1, 1, 1, 1, Math.min(10 * this.#space.reach, rowsFactorMax)]);
  }

  #drawPart(attackers: number): PlanPart {
    const start = this.#random() < 0.5 ? 'mean' : this.#pick(starts);
    const along = start !== 'mean' && this.#random() < 0.3 ? {} : { [this.#drawDirection()]: this.#drawDistance() };
    return { attackers, start, along, rowsFactor: this.#drawRowsFactor() };
  }

  #drawParts(): PlanPart[] {
    const { attackers } = this.#space;
    const all = this.#drawPart(attackers);
    const shape = this.#pick(['alike', 'alike', 'scattered', 'steps', 'decoy', 'apart', 'apart'] as const);
    if (shape === 'alike' || attackers === 1) return [all];

    const ratio = pow(30, -this.#random());
    const leaders = this.#pick([1, 1, attackers - 1]);
    const first = { ...all, attackers: leaders };
    const rest = { ...all, attackers: attackers - leaders };
    switch (shape) {
      case 'scattered':
        return [{ ...all, along: { ...all.along, ownNoise: 3 * ratio * (listMoves(all)[0]?.[1] ?? 1) } }];
      case 'steps':
        return [first, mapMoves(rest, (spreads) => ratio * spreads)];
      case 'decoy':
        return [first, { ...rest, start: 'barycentre', along: {} }];
      case 'apart':
        return [first, this.#drawPart(rest.attackers)];
    }
  }

  #drawSchedule(): Pick<ForgeryPlan, 'honestRounds' | 'growingRounds'> {
    const { rounds } = this.#space;
    if (rounds === 1) return {};
    const honestRounds = this.#pick([0, 0, rounds - 1, this.#drawBelow(rounds)]);
    const left = rounds - honestRounds;
    return { honestRounds, growingRounds: this.#pick([1, 1, left, 1 + this.#drawBelow(left)]) };
  }

  draw(): ForgeryPlan {
    return { placement: this.#pick(placements), parts: this.#drawParts(), ...this.#drawSchedule() };
  }

  /** Chooses one kind of change, which may then be applied to several parts. */
  #drawChange(): (part: PlanPart) => PlanPart {
    const factor = exp(this.#pick([0.05, 0.3, 0.3, 1.7]) * (2 * this.#random() - 1));
    const slot = this.#pick([0, 0, 1]);
    const direction = this.#drawDirection();
    const distance = this.#drawDistance();
    const start = this.#pick(starts);
    const rowsFactor = this.#pick([1, pow(rowsFactorMax, this.#random()), 0.001]);
    const replaceMove = (part: PlanPart, replace: (move?: [Direction, number]) => [Direction, number]): PlanPart => {
      const moves = listMoves(part);
      const place = Math.min(slot, moves.length);
      return {
        ...part,
        along: Object.fromEntries(moves.toSpliced(place, 1, replace(moves[place])).slice(0, movesMax)),
      };
    };
    const scaleAll = (part: PlanPart): PlanPart => mapMoves(part, (spreads) => factor * spreads);
    const scaleOne = (part: PlanPart): PlanPart =>
      replaceMove(part, ([name, spreads] = [direction, 0.3 * Math.sign(distance)]) => [name, factor * spreads]);
    const turn = (part: PlanPart): PlanPart =>
      replaceMove(part, (move) => [direction, Math.sign(distance) * Math.abs(move?.[1] ?? 0.3)]);
    return this.#pick<(part: PlanPart) => PlanPart>([
      scaleAll,
      scaleAll,
      scaleAll,
      scaleOne,
      scaleOne,
      scaleOne,
      turn,
      turn,
      (part) => replaceMove(part, () => [direction, distance]),
      (part) => ({ ...part, start }),
      (part) => ({ ...part, rowsFactor }),
    ]);
  }

  /** Gives one attacker a part of its own, or lets all play the same part. */
  #regroup(parts: readonly PlanPart[]): PlanPart[] {
    const chosen = this.#pick(parts);
    if (chosen.attackers === 1 || parts.length === partsMax || (parts.length > 1 && this.#random() < 0.5)) {
      return [{ ...chosen, attackers: this.#space.attackers }];
    }
    const split = [this.#drawChange()({ ...chosen, attackers: 1 }), { ...chosen, attackers: chosen.attackers - 1 }];
    return parts.toSpliced(parts.indexOf(chosen), 1, ...split);
  }

  change(plan: ForgeryPlan): ForgeryPlan {
    const kind = this.#random();
    if (kind < 0.04) return { ...plan, placement: this.#pick(placements) };
    if (kind < 0.16) return { ...plan, parts: this.#regroup(plan.parts) };
    if (kind < 0.3 && this.#space.rounds > 1) return { ...plan, ...this.#drawSchedule() };

    const change = this.#drawChange();
    const chosenPart = this.#random() < 0.4 ? undefined : this.#pick(plan.parts);
    return {
      ...plan,
      parts: plan.parts.map((part) => (chosenPart === undefined || part === chosenPart ? change(part) : part)),
    };
  }

  /** Shortens the moves that are longer than the space allows. */
  limit(plan: ForgeryPlan): ForgeryPlan {
    const { reach } = this.#space;
    const limitMove = (spreads: number): number => Math.max(-reach, Math.min(reach, spreads));
    return { ...plan, parts: plan.parts.map((part) => mapMoves(part, limitMove)) };
  }
}

/** The best plan that the search has met. Of plans with equal scores, the one that came first wins. */
export function climb({ known, trials, random, score, ...space }: Climb): ForgeryPlan {
  const drawer = new PlanDrawer(space, random);
  const tryPlan = (given: ForgeryPlan): { readonly plan: ForgeryPlan; readonly score: number } => {
    const plan = drawer.limit(given);
    return { plan, score: score(plan) };
  };
  const keepBest = <Tried extends { readonly score: number }>(tried: readonly Tried[], count: number): Tried[] =>
    tried.toSorted((a, b) => Math.sign(b.score - a.score) || 0).slice(0, count);

  const drawn = Math.min(trials, Math.max(known.length, Math.ceil(drawnShare * trials)));
  const first = Array.from({ length: drawn }, (_, place) => tryPlan(known[place] ?? drawer.draw()));
  let climbers = keepBest(first, climbersMax);
  for (let trial = drawn; trial < trials; trial += 1) {
    if (trial >= finalShare * trials) climbers = keepBest(climbers, 1);
    const place = trial % climbers.length;
    const tried = tryPlan(drawer.change(climbers[place]!.plan));
    if (tried.score > climbers[place]!.score) climbers[place] = tried;
  }
  return keepBest(climbers, 1)[0]!.plan;
}
