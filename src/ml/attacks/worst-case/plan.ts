/**
 * A plan says what each attacker sends, in terms of the honest updates of a round. It has no coordinates, so a plan that
 * was found on drawn updates of eight numbers can be played on the updates of any model.
 */
import * as Schema from 'effect/Schema';
import { limits } from '../../../kernel/limits.ts';
import { counted, groupDigits } from '../../../kernel/text/plain-words.ts';

/** The updates from which a forgery can start, with their names in a sentence. */
const startWords = {
  mean: 'the honest mean',
  opposite: 'the negated honest mean',
  zero: 'zero',
  own: 'its honest update',
  innermost: 'the honest update nearest to the mean',
  outermost: 'the honest update farthest from the mean',
  barycentre: 'the mean of the honest updates and the forgeries before it',
} as const;

/** The directions in which a forgery can move away from its start, with their names in a sentence. */
const directionWords = {
  mean: 'the honest mean',
  signs: 'the signs of the honest mean',
  deviation: 'the standard deviations of the coordinates',
  signedDeviation: 'the standard deviations with the signs of the mean',
  principal: 'the axis of most honest variance',
  outermost: 'the honest update farthest from the mean',
  widestCoordinate: 'the coordinate that varies most',
  largestCoordinate: 'the largest coordinate of the mean',
  ones: 'all coordinates alike',
  sharedNoise: 'a random direction',
  ownNoise: 'a random direction of its own',
} as const;

export type Start = keyof typeof startWords;
export type Direction = keyof typeof directionWords;

export const starts = Object.keys(startWords) as readonly Start[];
export const directions = Object.keys(directionWords) as readonly Direction[];
export const placements = ['first', 'last', 'spread'] as const;

/** With this many parts, one can mislead the rule, one can do the harm, and one can back either of them. */
export const partsMax: number = 3;
export const rowsFactorMax: number = 10_000;

const optional = Schema.optionalKey;
const count = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }));
const Spreads = Schema.Finite.check(Schema.isBetween({ minimum: -1e9, maximum: 1e9 }));
const Moves = Object.fromEntries(directions.map((direction) => [direction, optional(Spreads)]));

/** What some of the attackers send. */
export interface PlanPart {
  /** How many attackers play this part. The last part also takes all attackers that are left. */
  readonly attackers: number;
  readonly start: Start;
  /** How far the forgery lies from its start. The unit is the spread: the root of the honest updates' variance. */
  readonly along?: Readonly<Partial<Record<Direction, number>>>;
  /** The attackers claim this multiple of their rows; 1 by default. */
  readonly rowsFactor?: number;
}

/** What all attackers send, and when. */
export interface ForgeryPlan {
  /** Which workers attack, in the order of their ids. */
  readonly placement: (typeof placements)[number];
  /** The attackers take these parts in the order of their ids. */
  readonly parts: readonly PlanPart[];
  /** The attackers are honest for this many rounds at first, to earn a rule's trust; 0 by default. */
  readonly honestRounds?: number;
  /**
   * The forgeries then grow to their full size over this many rounds, to shift what a rule takes for usual; 1 by
   * default.
   */
  readonly growingRounds?: number;
}

export const ForgeryPlan = Schema.Struct({
  placement: Schema.Literals(placements),
  parts: Schema.Array(
    Schema.Struct({
      attackers: count(1, limits.nodesMax),
      start: Schema.Literals(starts),
      along: optional(Schema.Struct(Moves)),
      rowsFactor: optional(Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: rowsFactorMax }))),
    }),
  ).check(Schema.isMinLength(1), Schema.isMaxLength(partsMax)),
  honestRounds: optional(count(0, 1_000_000)),
  growingRounds: optional(count(1, 1_000_000)),
}) as unknown as Schema.Codec<ForgeryPlan>;

/** The directions of a part, each with its distance. */
export function listMoves({ along = {} }: PlanPart): [Direction, number][] {
  // A stored plan has its keys in another order, and the order of additions decides how a sum is rounded.
  return directions.flatMap((direction) => (along[direction] === undefined ? [] : [[direction, along[direction]]]));
}

/** The longest move of a plan, in spreads. */
export function findReach({ parts }: ForgeryPlan): number {
  return Math.max(0, ...parts.flatMap(listMoves).map(([, spreads]) => Math.abs(spreads)));
}

/** The same part with each distance changed. */
export function mapMoves(part: PlanPart, change: (spreads: number) => number): PlanPart {
  if (part.along === undefined) return part;
  return { ...part, along: Object.fromEntries(listMoves(part).map(([name, spreads]) => [name, change(spreads)])) };
}

/** The same plan with each distance multiplied. */
export function scalePlan(plan: ForgeryPlan, factor: number): ForgeryPlan {
  return { ...plan, parts: plan.parts.map((part) => mapMoves(part, (spreads) => factor * spreads)) };
}

/** The positions of the attackers among all workers, as `wrap` places them. */
export function listPlaces({ placement }: ForgeryPlan, workers: number, attackers: number): number[] {
  return Array.from({ length: attackers }, (_, rank) => {
    if (placement === 'spread') return Math.floor(((rank + 0.5) * workers) / attackers);
    return placement === 'first' ? rank : workers - attackers + rank;
  });
}

const formatNumber = (value: number): string => (Math.abs(value) < 1_000 ? `${value}` : groupDigits(Math.round(value)));

function describePart(part: PlanPart): string {
  const { attackers, start, rowsFactor = 1 } = part;
  const moves = listMoves(part).map(([direction, spreads]) => {
    const distance = `${formatNumber(Math.abs(spreads))} ${Math.abs(spreads) === 1 ? 'spread' : 'spreads'}`;
    return `${distance} ${spreads < 0 ? 'against' : 'along'} ${directionWords[direction]}`;
  });
  const subject = attackers === 1 ? '1 attacker sends' : `each of ${attackers} attackers sends`;
  const moved = moves.length === 0 ? '' : `, moved ${moves.join(' and ')}`;
  const claim = rowsFactor === 1 ? '' : `, and claims ${formatNumber(rowsFactor)} times its rows`;
  return `${subject} ${startWords[start]}${moved}${claim}`;
}

/** Whether the attackers of a part do what honest workers do. */
export const isHonestPart = (part: PlanPart): boolean =>
  part.start === 'own' && listMoves(part).length === 0 && (part.rowsFactor ?? 1) === 1;

/** A plan as a sentence without its full stop, such as `1 attacker sends zero, and claims 100 times its rows`. */
export function describePlan({ parts, honestRounds = 0, growingRounds = 1 }: ForgeryPlan): string {
  const forging = parts.filter((part) => !isHonestPart(part));
  if (forging.length === 0) return 'no attacker needs to forge anything';
  const wait = honestRounds === 0 ? '' : `after ${counted(honestRounds, 'honest round')}, `;
  const growth = growingRounds === 1 ? '' : `; the forgeries grow to this size in ${growingRounds} rounds`;
  return `${wait}${forging.map(describePart).join('; ')}${growth}`;
}
