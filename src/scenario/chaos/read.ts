/**
 * Resolves the key `chaos` into a `ChaosPlan` for the nodes of a scenario. It fills in defaults, and reports each
 * setting from which no fault could be drawn. draw.ts draws the faults.
 */
import { checkDrift, checkSpan, networkSpanUsMax } from '../../faults/bounds.ts';
import type { Strength } from '../../faults/drawn-kind.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { dimensions, writeQuantity } from '../../kernel/text/units.ts';
import type { Micros } from '../../kernel/time.ts';
import { resolveSelector } from '../faults/selectors.ts';
import { isObservable } from '../registry.ts';
import { reportUnknownKind, type ResolveContext } from '../resolve-context.ts';
import { SharedFate } from './shared-fate.ts';
import { chaosKinds, chaosKindsDefault, type ChaosKind, type DecodedChaos, type Range } from './words.ts';

/** One role that chaos strikes. */
export interface StruckRole {
  readonly role: string;
  /** Without those on machines that chaos must spare. */
  readonly nodes: readonly NodeId[];
  /** Infinity for all. */
  readonly atOnceMax: number;
  readonly deadMax: number;
  /** A state whose holders some seeds strike; null where the file names none. */
  readonly aim: string | null;
  /** An observation whose observers some seeds strike; absent where the file names none. */
  readonly observation?: string;
}

export interface ChaosPlan {
  readonly untilUs: Micros;
  /** In role order. */
  readonly roles: readonly StruckRole[];
  readonly kinds: readonly ChaosKind[];
  readonly swarm: number;
  readonly strikes: Range;
  /** The chance that a fault strikes several nodes; absent for none. */
  readonly together?: number;
  readonly lastingUs: Range;
  readonly recoveryUs: Micros;
  readonly records: readonly string[];
  readonly strength: Strength;
  /** Absent where no nodes share a machine. */
  readonly fate?: SharedFate;
}

/** The first drawn fault begins no earlier: nodes have started by then. */
export const chaosFromUs: Micros = 100_000;

/** Whether nodes crash by it. */
export const stopsNodes = ({ of }: ChaosKind): boolean => of.lasts === 'restart';

const spanText = (us: number): string => writeQuantity(us, dimensions.duration);

/** The plan that the words mean; what is wrong with them is reported. */
export function readChaos(words: DecodedChaos, virtualTimeMaxUs: Micros, context: ResolveContext): ChaosPlan {
  const known = chaosKinds();
  const kinds = words.kinds?.map((name) => known.find((kind) => kind.name === name)!) ?? chaosKindsDefault();
  checkTimes(words, virtualTimeMaxUs, context);
  checkKinds(words, kinds, context);
  checkRoles(words, context);
  checkObservers(words, context);
  const { records } = context.vocabulary;
  for (const [index, record] of (words.at ?? []).entries()) {
    if (isObservable(context.vocabulary, record)) continue;
    reportUnknownKind(context, ['chaos', 'at', index], 'observation', record, records.keys());
  }
  const fate = context.machines && new SharedFate(words, context);
  return {
    ...(fate && { fate }),
    untilUs: words.until,
    roles: Object.keys(words.atOnce)
      .sort()
      .map((role) => struckRole(role, words, fate?.struckOf(role) ?? context.nodes.get(role) ?? [])),
    kinds,
    swarm: words.swarm,
    strikes: words.strikes,
    ...(words.together !== undefined && { together: words.together }),
    lastingUs: words.lasting,
    recoveryUs: words.recovery,
    records: words.at ?? [],
    strength: words.strength,
  };
}

function checkTimes(
  { until, lasting, strength, strikes }: DecodedChaos,
  virtualTimeMaxUs: Micros,
  { report }: ResolveContext,
): void {
  if (until > virtualTimeMaxUs) {
    report(['chaos', 'until'], `is after the end of the run: limits.virtualTime is ${spanText(virtualTimeMaxUs)}`);
  }
  if (lasting.min < 1) report(['chaos', 'lasting'], 'a fault must last longer than 0us');
  if (strikes.min < 1) report(['chaos', 'strikes'], 'at least 1 fault must be drawn: expected a range such as 4..12');
  if (until < chaosFromUs + lasting.min) {
    report(
      ['chaos', 'until'],
      `leaves no time for a fault of ${spanText(lasting.min)}: the first begins after ${spanText(chaosFromUs)}`,
    );
  }
  checkSpan(strength.delay, networkSpanUsMax, ['chaos', 'strength', 'delay'], report);
  checkSpan(strength.jump, limits.virtualTimeUsMax, ['chaos', 'strength', 'jump'], report);
  checkDrift(strength.drift, ['chaos', 'strength', 'drift'], report);
  if (strength.drift < 0) {
    report(['chaos', 'strength', 'drift'], 'is the largest drift in either direction: write it without a sign');
  }
}

function checkKinds(
  { kinds: given, dead = {} }: DecodedChaos,
  kinds: readonly ChaosKind[],
  { report }: ResolveContext,
): void {
  if (kinds.length === 0) report(['chaos', 'kinds'], 'is empty, so nothing would be drawn');
  for (const [index, kind] of (given ?? []).entries()) {
    if (given!.indexOf(kind) < index) report(['chaos', 'kinds', index], `"${kind}" appears twice`);
  }
  if (Object.keys(dead).length > 0 && !kinds.some(stopsNodes)) {
    const deadly = chaosKinds()
      .filter((kind) => stopsNodes(kind) && kind.byNameOnly !== true)
      .map(({ name }) => name);
    report(['chaos', 'dead'], `no node can die: kinds has neither ${deadly.join(' nor ')}`);
  }
}

function checkRoles({ atOnce, dead = {}, aim = {} }: DecodedChaos, context: ResolveContext): void {
  const { report } = context;
  if (Object.keys(atOnce).length === 0) report(['chaos', 'atOnce'], 'names no role, so no node would get a fault');
  for (const [role, count] of Object.entries(atOnce)) {
    const there = context.nodes.get(role)?.length ?? 0;
    if (there === 0) report(['chaos', 'atOnce', role], `matches nothing: this scenario has no node of role ${role}`);
    else if (typeof count === 'number' && count > there) {
      report(['chaos', 'atOnce', role], `asks for ${count} nodes of role ${role}, but there are only ${there}`);
    }
  }
  for (const [role, count] of Object.entries(dead)) {
    const limit = atOnce[role];
    if (limit === undefined) {
      report(['chaos', 'dead', role], `atOnce does not name the role ${role}, so none of its nodes gets a fault`);
    } else if (typeof limit === 'number' && count! > limit) {
      report(['chaos', 'dead', role], `lets ${count} die, but atOnce allows faults on only ${limit} at a time`);
    }
  }
  for (const [role, state] of Object.entries(aim)) {
    const limit = atOnce[role];
    const path = ['chaos', 'aim', role];
    if (limit === undefined) report(path, `atOnce does not name the role ${role}, so none of its nodes gets a fault`);
    else if (limit === 1) {
      report(path, 'may affect two nodes at a time, the old and the new holder of the state: atOnce must allow 2');
    } else if (/^(?:all|\d.*)$/u.test(state!)) {
      report(path, `"${state}" is not a state: expected a state of the role's statechart`);
    } else resolveSelector({ [role]: state! }, { path: ['chaos', 'aim'], drawName: '', taken: new Set() }, context);
  }
}

function checkObservers({ atOnce, observers = {} }: DecodedChaos, context: ResolveContext): void {
  const { report, vocabulary } = context;
  for (const [role, observation] of Object.entries(observers)) {
    const path = ['chaos', 'observers', role];
    if (atOnce[role] === undefined) {
      report(path, `atOnce does not name the role ${role}, so none of its nodes gets a fault`);
    } else if (context.machines !== undefined) {
      report(path, 'cannot keep to atOnce where nodes share machines: remove it, or remove machines');
    } else if (!isObservable(vocabulary, observation!)) {
      reportUnknownKind(context, path, 'observation', observation!, vocabulary.records.keys());
    }
  }
}

function struckRole(role: string, words: DecodedChaos, nodes: readonly NodeId[]): StruckRole {
  const { atOnce, dead = {}, aim = {}, observers = {} } = words;
  const limit = atOnce[role]!;
  const observation = observers[role];
  return {
    role,
    nodes,
    atOnceMax: limit === 'all' ? Infinity : limit,
    deadMax: dead[role] ?? 0,
    aim: aim[role] ?? null,
    ...(observation !== undefined && { observation }),
  };
}
