/**
 * Chooses the attack of a seed for `as: any`, or for a list of attacks, under `wrap`.
 *
 * A system's *ladder* lists attacks on learning, beginning with the attacks that break most rules. Seed 1 takes the
 * first *rung* of the ladder, seed 2 the second, and so on. Seeds beyond the ladder draw an attack, its strength, its
 * attackers and its first round. The result is one ordinary entry of `wrap`, so a stored run names its attack and needs
 * no ladder.
 */
import type { OptionValues } from '../../authoring/actors/adversaries/options.ts';
import type { AttackLadder, AttackerPlacement, Rung, AttackStrength } from '../../authoring/actors/system.ts';
import { pow } from '../../kernel/arithmetic.ts';
import { childKey, drawUniform, purposes, type DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { isModulePath } from '../../kernel/user-code/modules.ts';
import type { KeyPath } from '../problems.ts';
import { findAdversary, type Registry } from '../registry.ts';
import type { ResolvedScenario, Wrap } from '../resolved.ts';
import { nodeAt, plainValue, type SourceNode } from '../text/source.ts';
import { listFirstAttackRounds } from './attack-plans.ts';

/** The value of `as` that selects all attacks of the ladder. */
export const anyAttack = 'any';

const drawnPlacements: readonly AttackerPlacement[] = ['neighbours', 'spread', 'drawn'];
/** The share of drawn attacks that begin after the first round. */
const lateShare = 0.25;

type Systems = Pick<Registry, 'systems'>;
type Adversaries = Pick<Registry, 'roles' | 'adversaries' | 'systems'>;

const noLadder: AttackLadder = { rungs: [], strengths: new Map() };

function findLadder({ systems }: Systems): AttackLadder {
  return systems.find(({ ladder }) => ladder !== undefined)?.ladder ?? noLadder;
}

/** How the strength of an attack is set; undefined if the attack has no strength, or searches for it itself. */
export function findStrength(registry: Systems, as: string): AttackStrength | undefined {
  return findLadder(registry).strengths.get(as);
}

/** Whether `any` applies to a role, which it does if the first attack of the ladder can wrap its nodes. */
export function takesLadder(registry: Adversaries, role: string): boolean {
  const [first] = findLadder(registry).rungs;
  return first !== undefined && canWrap(registry, role, first.as);
}

/** Whether an adversary of this name exists, and can wrap the nodes of a role. */
export function canWrap(registry: Adversaries, role: string, name: string): boolean {
  const adversary = findAdversary(registry, role, name);
  return adversary !== undefined && (adversary.roles?.includes(role) ?? true);
}

/** Whether `as` is an attack of the ladder. A role that does not learn may have an adversary of the same name. */
function isOnLadder(registry: Adversaries, { role, as }: Pick<Wrap, 'role' | 'as'>): boolean {
  return findLadder(registry).rungs.some((rung) => rung.as === as) && takesLadder(registry, role);
}

/**
 * Whether `as` is an attack of the ladder, the file of a user's attack, or an attack with a measure of its own. Such
 * attacks can begin late, and get control runs. An attack with its own measure has no rung, because a bound on accuracy
 * would not detect it.
 */
export function isAttackOnLearning(registry: Adversaries, wrap: Pick<Wrap, 'role' | 'as'>): boolean {
  const hasMeasure = findAdversary(registry, wrap.role, wrap.as)?.measure !== undefined;
  return hasMeasure || isModulePath(wrap.as) || isOnLadder(registry, wrap);
}

/** The entries of a scenario's `wrap` in which some node attacks the learning. */
export function listAttacksOnLearning({ wrap }: ResolvedScenario, registry: Adversaries): Wrap[] {
  return wrap.filter((entry) => entry.nodes.length > 0 && isAttackOnLearning(registry, entry));
}

/** The rungs of `any`, or of a list. A listed adversary that the ladder lacks comes last, with its defaults. */
export function listRungs(as: typeof anyAttack | readonly string[], registry: Systems): readonly Rung[] {
  const { rungs } = findLadder(registry);
  if (as === anyAttack) return rungs;
  // A user who lists attacks has not asked for a lie about rows.
  const ladder = rungs.filter(({ options }) => options?.rowsFactor === undefined);
  const offLadder = [...new Set(as)].filter((name) => ladder.every((rung) => rung.as !== name));
  return [
    ...ladder.filter((rung) => as.includes(rung.as)),
    ...offLadder.map((name): Rung => ({ as: name, placement: 'drawn' })),
  ];
}

/**
 * The rungs of each entry of a file's `wrap` that leaves the attack to the seed, including the rungs that a run may
 * leave out.
 */
export function listLadders(root: SourceNode, registry: Systems): (readonly Rung[])[] {
  const wrap = nodeAt(root, ['wrap']);
  if (wrap?.kind !== 'map') return [];
  const entries = Object.values(plainValue(wrap) as Record<string, { readonly as?: unknown } | null>).flat();
  const names = entries.map((entry) => entry?.as);
  return names.flatMap((as) => (as === anyAttack || Array.isArray(as) ? [listRungs(as, registry)] : []));
}

/** The first entry of a file's `wrap` that has `as: any` and some nodes, with its path in the file. */
export function findAnyAttack(
  root: SourceNode,
  { wrap }: ResolvedScenario,
  registry: Adversaries,
): { readonly attack: Wrap; readonly path: KeyPath } | undefined {
  for (const attack of wrap.filter(({ nodes }) => nodes.length > 0)) {
    const rolePath = ['wrap', attack.role];
    const index = wrap.filter(({ role }) => role === attack.role).indexOf(attack);
    const path = nodeAt(root, rolePath)?.kind === 'map' ? rolePath : [...rolePath, index];
    const as = nodeAt(root, [...path, 'as']);
    if (as !== undefined && plainValue(as) === anyAttack && isOnLadder(registry, attack)) return { attack, path };
  }
  return undefined;
}

/** The seeds from 1 to this number try every rung of a file. It is 0 if no attack is left to the seed. */
export function countLadderSeeds(root: SourceNode, registry: Systems): number {
  return Math.max(0, ...listLadders(root, registry).map(({ length }) => length));
}

/** What decides the attack of one entry. */
export interface AttackDraw {
  readonly seed: number;
  /** A key that only this entry draws from. */
  readonly key: DrawKey;
  /** How many rounds the scenario has; 1 if it does not say. */
  readonly rounds: number;
}

/** The attack of one seed. */
export interface ChosenAttack extends Omit<Rung, 'isLate'> {
  readonly fromRound: number;
}

const drawShare = (key: DrawKey, name: string): number => drawUniform(childKey(key, name), purposes.selection);

function drawItem<Item>(key: DrawKey, name: string, items: readonly Item[]): Item {
  return items[Math.floor(drawShare(key, name) * items.length)]!;
}

/** The seed's own rung, or else a drawn attack of one of the rungs. */
export function chooseAttack(
  rungs: readonly Rung[],
  { seed, key, rounds }: AttackDraw,
  registry: Systems,
): ChosenAttack {
  const seedRung = rungs[seed - 1];
  if (seedRung !== undefined) {
    return { ...seedRung, fromRound: seedRung.isLate === true ? Math.floor(rounds / 2) + 1 : 1 };
  }

  const { as, options } = drawItem(key, 'rung', rungs);
  const isLate = rounds > 1 && drawShare(key, 'late') < lateShare;
  return {
    as,
    options: { ...options, ...drawStrength(findStrength(registry, as), key) },
    placement: drawItem(key, 'placement', drawnPlacements),
    fromRound: isLate ? 2 + Math.floor(drawShare(key, 'round') * (rounds - 1)) : 1,
  };
}

/** Draws on a logarithmic scale, and keeps two digits, so that the number is easy to read. */
function drawStrength(strength: AttackStrength | undefined, key: DrawKey): OptionValues {
  if (strength === undefined) return {};
  const { option, min, max } = strength;
  return { [option]: Number((min * pow(max / min, drawShare(key, 'strength'))).toPrecision(2)) };
}

/**
 * Chooses the attackers among the `free` nodes. `drawn` are the nodes that a fixed attack would wrap, and give their
 * number.
 */
export function placeAttackers(
  placement: AttackerPlacement,
  drawn: readonly NodeId[],
  free: readonly NodeId[],
  key: DrawKey,
): readonly NodeId[] {
  const count = drawn.length;
  switch (placement) {
    case 'first':
      return free.slice(0, count);
    case 'last':
      return free.slice(free.length - count);
    case 'spread':
      return drawn.map((_, index) => free[Math.floor(((index + 0.5) * free.length) / count)]!);
    case 'neighbours': {
      const first = Math.floor(drawShare(key, 'neighbours') * (free.length - count + 1));
      return free.slice(first, first + count);
    }
    case 'drawn':
      return drawn;
  }
}

/** An attack with its strength, such as `ipm with factor 100`. */
export function nameAttack({ as, options }: Wrap, registry: Systems): string {
  const option = findStrength(registry, as)?.option ?? 'search';
  const value = options[option] ?? null;
  const settings = [
    ...(value === null ? [] : [`${option} ${value}`]),
    ...((options.rowsFactor ?? 1) === 1 ? [] : [`rowsFactor ${options.rowsFactor}`]),
  ];
  return settings.length === 0 ? as : `${as} with ${settings.join(' and ')}`;
}

const namedAttackersMax = 5;

/** `ipm with factor 100 on worker-00, worker-01 from round 1` */
export function describeAttack(wrap: Wrap, registry: Systems): string {
  const firstRounds = listFirstAttackRounds(wrap);
  const forging = wrap.nodes.filter((_, rank) => firstRounds[rank] !== Infinity);
  const nodes = forging.length > 0 ? forging : wrap.nodes;
  const fromRound = firstRounds.find((round) => round !== Infinity) ?? wrap.fromRound ?? 1;
  const more = nodes.length > namedAttackersMax ? ` and ${nodes.length - namedAttackersMax} more` : '';
  const data = wrap.holdsData === false ? ', without data' : '';
  return `${nameAttack(wrap, registry)} on ${nodes.slice(0, namedAttackersMax).join(', ')}${more} from round ${fromRound}${data}`;
}
