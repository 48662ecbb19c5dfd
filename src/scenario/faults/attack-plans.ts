/**
 * What the framework reads of the option `plan` of an attack: when each attacker begins, and how far the forgeries move.
 * The adversary has checked the plan, and ml/attacks/worst-case/plan.ts defines all of it.
 */
import type { ValueMap } from '../../kernel/codec.ts';
import type { Wrap } from '../resolved.ts';

type Part = {
  readonly attackers: number;
  readonly start: string;
  readonly along?: Readonly<Record<string, number>>;
  readonly rowsFactor?: number;
};
type Plan = { readonly parts: readonly Part[]; readonly honestRounds?: number };

const readPlan = ({ options }: Wrap): Plan | undefined => (options.plan ?? undefined) as Plan | undefined;
const listDistances = ({ along = {} }: Part): number[] => Object.values(along);

function replaceParts(wrap: Wrap, parts: readonly Part[]): Wrap {
  return { ...wrap, options: { ...wrap.options, plan: { ...(wrap.options.plan as ValueMap), parts } } } as Wrap;
}

/** The part of each attacker. The last part takes all attackers that are left. */
function listPartsByRank({ parts }: Plan, attackers: number): Part[] {
  const written = parts.flatMap((part) => Array.from({ length: Math.min(part.attackers, attackers) }, () => part));
  return Array.from({ length: attackers }, (_, rank) => written[rank] ?? parts.at(-1)!);
}

/**
 * The round in which each node of `wrap` begins to attack: undefined if it does so from the start, and Infinity if its
 * plan leaves it honest. A node without data cannot be honest, and so always attacks.
 */
export function listFirstAttackRounds(wrap: Wrap): (number | undefined)[] {
  const { nodes, fromRound, holdsData, options } = wrap;
  const plan = readPlan(wrap);
  if (plan === undefined || holdsData === false || (options.rowsFactor ?? 1) !== 1) return nodes.map(() => fromRound);

  const first = Math.max(fromRound ?? 1, 1 + (plan.honestRounds ?? 0));
  return listPartsByRank(plan, nodes.length).map((part) => {
    const isHonest = part.start === 'own' && listDistances(part).length === 0 && (part.rowsFactor ?? 1) === 1;
    if (isHonest) return Infinity;
    return first === 1 ? undefined : first;
  });
}

/** The longest move of the attack's plan, in spreads; 0 without a plan. */
export function findLongestMove(wrap: Wrap): number {
  return Math.max(0, ...(readPlan(wrap)?.parts ?? []).flatMap(listDistances).map(Math.abs));
}

/** The same attack with all moves of its plan scaled, so that the longest has this many spreads. */
export function scaleMoves(wrap: Wrap, longest: number): Wrap {
  const factor = longest / findLongestMove(wrap);
  const scalePart = (part: Part): Part => {
    if (part.along === undefined) return part;
    const moves = Object.entries(part.along).map(([name, spreads]) => [
      name,
      Number((factor * spreads).toPrecision(3)),
    ]);
    return { ...part, along: Object.fromEntries(moves) as Record<string, number> };
  };
  return replaceParts(wrap, readPlan(wrap)!.parts.map(scalePart));
}

/** The same attack with a plan that has exactly its attackers; undefined if the plan has them already, or there is none. */
export function fitPlanToAttackers(wrap: Wrap): Wrap | undefined {
  const plan = readPlan(wrap);
  if (plan === undefined || plan.parts.reduce((sum, part) => sum + part.attackers, 0) <= wrap.nodes.length) {
    return undefined;
  }
  const groups = Map.groupBy(listPartsByRank(plan, wrap.nodes.length), (part) => part);
  return replaceParts(
    wrap,
    Array.from(groups, ([part, players]) => ({ ...part, attackers: players.length })),
  );
}
