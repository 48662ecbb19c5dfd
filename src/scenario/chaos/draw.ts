/**
 * Draws the chaos faults of one seed as a concrete list, which a resolved scenario then holds as data.
 *
 * Each seed leaves out some kinds of fault, so that the remaining kinds coincide more often (A. Groce, C. Zhang, E.
 * Eide, Y. Chen, J. Regehr, "Swarm Testing", ISSTA 2012). A *strike* is one drawn fault, and a seed chooses the victims
 * of each role's strikes in one `Manner`. Every draw has a name, so that adding or removing a strike changes no other
 * strike. Nothing here knows a role by name.
 */
import type { ChaosField, StrikeDraws } from '../../faults/drawn-kind.ts';
import { effectOf } from '../../faults/effects.ts';
import type { Fault, FaultEffect, Selection, Trigger } from '../../faults/faults.ts';
import { drawKillPoint } from '../../faults/kinds/kill.ts';
import { observerSelection } from '../../faults/selector-words.ts';
import { assert } from '../../kernel/assert.ts';
import { childKey, drawUniform, purposes, type DrawKey } from '../../kernel/draws.ts';
import { inIdOrder, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { rankedByHash } from '../faults/selectors.ts';
import { allNodes, type ResolveContext } from '../resolve-context.ts';
import { chaosFromUs, stopsNodes, type ChaosPlan, type StruckRole } from './read.ts';
import type { ChaosKind } from './words.ts';

/**
 * How a seed chooses victims in a role: any node, the same few nodes repeatedly, the nodes in a state at a drawn time
 * or at an observation, or the node that makes an observation.
 */
type Manner = 'anybody' | 'the same' | 'by state' | 'by state at observations' | 'observers';

/** Whether a kind is *standing*: it lasts as long as chaos does, and takes effect only with a crash. */
const isStanding = ({ begins }: ChaosKind): boolean => begins === 'with chaos';
const mayAwait = ({ begins }: ChaosKind): boolean => begins === 'by observation too';
/** Whether a kind can strike a node that is known only during the run. */
const mayStrikeObserver = (kind: ChaosKind): boolean => !isStanding(kind) && kind.strikesLinks !== true;

/** Selects the observation, among all of its kind, that triggers a strike. */
type Match = Pick<Extract<Trigger, { kind: 'record' }>, 'where' | 'occurrence' | 'sinceUs'>;

/** When a strike begins, how long it lasts, and whether its victim stays down for good. */
interface Timing {
  readonly trigger: Trigger;
  readonly forUs: Micros;
  readonly dies: boolean;
}

/** The chance that a strike begins at an observation, for the manners that allow both triggers. */
const awaitingChance = { anybody: 0.25, 'the same': 0.5 } as const;
/**
 * Upper bounds of the occurrence that a strike awaits. Low occurrences are likelier, since an observation may be rare.
 */
const occurrenceBounds = { fromStart: [1, 4, 16, 64], fromDrawnTime: [1, 1, 4, 16] } as const;
/** The chance that a crash is permanent, where the scenario allows that. */
const deathChance = 0.15;
/** How often a timed crash of a program falls inside a file call. */
const inWriteChance = 0.5;
/** How often a seed strikes the observers of a role that has `chaos.observers`. */
const observersChance = 0.5;
/**
 * The occurrence of the observation at which a single fault strikes its observer. The first often belongs to a set-up.
 */
const singleOccurrence = 2;

/**
 * The faults of the seed whose key the context holds, in the order of their numbers. No fault is timed before `fromUs`.
 */
export function drawChaos(plan: ChaosPlan, context: ResolveContext, fromUs: Micros = 0): Fault[] {
  return new Drawing(plan, context, fromUs).faults();
}

/** The one fault that a seed has under `chaos.singles`; undefined for later seeds. */
export function drawSingle(
  plan: ChaosPlan,
  context: ResolveContext,
  { seed, fromUs }: { readonly seed: number; readonly fromUs: Micros },
): Fault[] | undefined {
  const kinds = plan.kinds.filter((candidate) => !isStanding(candidate));
  const kind = [...kinds, ...kinds][seed - 1];
  const roles = plan.roles.filter(({ nodes }) => nodes.length > 0);
  if (kind === undefined || roles.length === 0) return undefined;

  const isWide = seed > kinds.length;
  const { nodes, atOnceMax, observation } = new ChaosDraws(context.key).pick('role', roles);
  const victims = rankedByHash(nodes, context.key).slice(0, isWide && plan.fate === undefined ? atOnceMax : 1);
  const isAimed = observation !== undefined && victims.length === 1 && mayStrikeObserver(kind);
  const who: Selection = isAimed ? observerSelection : { kind: 'nodes', nodes: inIdOrder(victims) };

  // An early fault and a quick restart leave most of the run to show what follows.
  const { min, max } = plan.lastingUs;
  const beginUs = Math.max(chaosFromUs, fromUs);
  const atUs = beginUs + Math.floor((plan.untilUs - beginUs) / (isWide ? 4 : 16));
  const wantedUs =
    stopsNodes(kind) && !isWide ? min : Math.floor(Math.min((min + max) / 2, plan.untilUs / (isWide ? 2 : 6)));
  const forUs = Math.min(Math.max(min, wantedUs), plan.untilUs - atUs);
  const field = { ...chaosFieldOf(plan, context), draws: new GreatestDraws(context.key) };
  const fields = kind.draw({ name: 'single', who, atRecord: isAimed }, field);
  if (fields === undefined) return undefined;

  const effect = effectOf(kind.of, fields, stopsNodes(kind) ? { restartAfterUs: forUs } : { forUs });
  const match = { where: {}, occurrence: singleOccurrence, ...(fromUs > 0 && { sinceUs: fromUs }) };
  const trigger: Trigger = isAimed
    ? { kind: 'record', record: observation, ...match, offsetUs: 0, beforeUs: plan.untilUs - forUs }
    : { kind: 'time', atUs };
  return [{ id: `chaos-${kind.name}-01`, drawn: true, trigger, effect }];
}

/** The nodes and links that a plan may strike. */
export function chaosFieldOf({ strength, roles, fate }: ChaosPlan, context: ResolveContext): Omit<ChaosField, 'draws'> {
  return {
    ...(fate && { ways: fate.ways }),
    strength,
    roles,
    struck: inIdOrder(roles.flatMap(({ nodes }) => nodes)),
    all: allNodes(context),
    nodesByRole: [...context.nodes.values()],
    transports: new Set([...context.vocabulary.protocols.values()].map(({ transport }) => transport)),
  };
}

/** The times of the timed faults that stop a node and restart it. */
function stopTimesOf(node: NodeId, faults: readonly Fault[]): Micros[] {
  return faults.flatMap(({ trigger, effect }) => {
    const stopsNode = 'restartAfterUs' in effect && effect.who.kind === 'nodes' && effect.who.nodes.includes(node);
    return stopsNode && trigger.kind === 'time' ? [trigger.atUs] : [];
  });
}

class Drawing {
  readonly #plan: ChaosPlan;
  readonly #fromUs: Micros;
  readonly #draws: ChaosDraws;
  readonly #field: ChaosField;
  readonly #kinds: readonly ChaosKind[];
  readonly #occupancyByRole: ReadonlyMap<string, Occupancy>;
  readonly #deadCountByRole = new Map<string, number>();
  readonly #sameNodes = new Map<string, readonly NodeId[]>();
  readonly #roles: ResolveContext['vocabulary']['roles'];

  constructor(plan: ChaosPlan, context: ResolveContext, fromUs: Micros) {
    this.#fromUs = fromUs;
    this.#plan = plan;
    this.#roles = context.vocabulary.roles;
    this.#draws = new ChaosDraws(context.key);
    this.#kinds = this.#drawKinds();
    this.#field = { ...chaosFieldOf(plan, context), draws: this.#draws };
    this.#occupancyByRole = new Map(plan.roles.map(({ role, atOnceMax }) => [role, new Occupancy(atOnceMax)]));
  }

  faults(): Fault[] {
    const { min, max } = this.#plan.strikes;
    const numbers = Array.from({ length: this.#draws.between('strikes', min, max) }, (_, index) => index + 1);
    const standing = this.#kinds
      .filter(isStanding)
      .sort((a, b) => a.number - b.number)
      .map((kind) => this.#drawStandingFault(kind));
    const strikes = numbers.flatMap((number) => this.#drawStrike(number));
    return [...standing, ...strikes.map((strike) => this.#aimAtWrite(strike, strikes))];
  }

  /**
   * With some chance, changes a program's crash so that it happens inside a file call. The fault then starts to wait
   * for such a call some time before the crash was due. The longest wait begins before the process starts, and so
   * covers the writes of its set-up or recovery.
   */
  #aimAtWrite(fault: Fault, strikes: readonly Fault[]): Fault {
    const { id, trigger, effect } = fault;
    if (trigger.kind !== 'time' || (effect.kind !== 'kill' && effect.kind !== 'powerOff')) return fault;
    if (effect.who.kind !== 'nodes' || effect.restartAfterUs === undefined) return fault;
    const { nodes } = effect.who;
    const { role } = parseNodeId(nodes[0]!)!;
    if (this.#roles.get(role)?.isProgram !== true || this.#isCoupled(role)) return fault;
    if (!this.#draws.chance(`${id} in a write`, inWriteChance)) return fault;

    const earlierStopsUs = stopTimesOf(nodes[0]!, strikes).filter((atUs) => atUs < trigger.atUs);
    const longestUs = trigger.atUs - Math.max(this.#fromUs, ...earlierStopsUs.map((atUs) => atUs + 1));
    const isLongest = this.#draws.chance(`${id} from the start`, 0.25);
    const wantedUs = isLongest ? longestUs : this.#draws.between(`${id} wait`, 0, longestUs);

    // The node counts as struck during all of the wait, which is halved until `atOnce` allows that.
    for (let forUs = wantedUs; forUs > 0; forUs = Math.floor(forUs / 2)) {
      const atUs = trigger.atUs - forUs;
      if (!this.#occupancyByRole.get(role)!.take(nodes, id, { fromUs: atUs, toUs: trigger.atUs })) continue;
      const inWrite = drawKillPoint(this.#draws, id);
      return { ...fault, trigger: { kind: 'time', atUs }, effect: { ...effect, forUs, inWrite } };
    }
    return fault;
  }

  /**
   * Draws the subset of kinds that this seed uses. It includes a kind that is not standing, if the plan has such a
   * kind.
   */
  #drawKinds(): readonly ChaosKind[] {
    const { kinds, swarm } = this.#plan;
    const kept = kinds.filter((kind) => !this.#draws.chance(`without ${kind.name}`, swarm));
    const strikes = (kind: ChaosKind): boolean => !isStanding(kind);
    if (kept.some(strikes) || !kinds.some(strikes)) return kept;
    return [...kept, this.#draws.pick('the only kind', kinds.filter(strikes))];
  }

  #drawStandingFault(kind: ChaosKind): Fault {
    const nodes = inIdOrder(
      this.#plan.roles.flatMap((role) => (kind.sameNodes === true ? this.#sameNodesOf(role) : role.nodes)),
    );
    const who: Selection = { kind: 'nodes', nodes };
    const trigger: Trigger = { kind: 'time', atUs: this.#fromUs };
    const effect = this.#drawEffect(kind.name, kind, who, {
      trigger,
      forUs: this.#plan.untilUs - this.#fromUs,
      dies: false,
    })!;
    return { id: `chaos-${kind.name}`, drawn: true, trigger, effect };
  }

  /** The nodes of a role that this seed strikes repeatedly: as many as may be struck at one time. */
  #sameNodesOf({ role, nodes, atOnceMax }: StruckRole): readonly NodeId[] {
    const cached = this.#sameNodes.get(role);
    if (cached !== undefined) return cached;
    const together = this.#isCoupled(role) ? this.#sameMachines() : undefined;
    const same = together?.filter((node) => nodes.includes(node)) ?? this.#ranked(role, nodes).slice(0, atOnceMax);
    this.#sameNodes.set(role, same);
    return same;
  }

  #ranked(role: string, nodes: readonly NodeId[]): NodeId[] {
    return rankedByHash(nodes, childKey(this.#draws.key, `the same ${role}`));
  }

  #isCoupled(role: string): boolean {
    return this.#plan.fate?.coupled.has(role) === true;
  }

  /** The nodes of as many machines of the coupled roles as may be struck at one time. */
  #sameMachines(): readonly NodeId[] {
    const fate = this.#plan.fate!;
    const candidates = this.#plan.roles.flatMap(({ role, nodes }) => (this.#isCoupled(role) ? nodes : []));
    let same: readonly NodeId[] = [];
    for (const node of this.#ranked('machines', candidates)) {
      const extended = same.includes(node) ? same : fate.ways.withMates([...same, node]);
      if (fate.fits(extended)) same = extended;
    }
    return same;
  }

  #mannerOf({ role, atOnceMax, aim, observation }: StruckRole): Manner {
    const mayAim = observation !== undefined && this.#kinds.some(mayStrikeObserver);
    const keepsToSameNodes = this.#kinds.some(({ sameNodes }) => sameNodes === true);
    if (mayAim && !keepsToSameNodes && this.#draws.chance(`observers of ${role}`, observersChance)) return 'observers';
    if (atOnceMax === Infinity && aim === null && !this.#isCoupled(role)) return 'anybody';
    // A lying disk may lose records at any later time, so this kind strikes only the same few nodes.
    if (keepsToSameNodes) return 'the same';
    if (this.#isCoupled(role)) {
      // Strikes at observations stay within the limits only if all these roles keep to the same machines.
      if (this.#draws.chance('the same machines', 0.5)) return 'the same';
      return aim !== null && this.#draws.chance(`manner of ${role}`, 0.5) ? 'by state' : 'anybody';
    }
    const byState: readonly Manner[] =
      this.#plan.records.length === 0 ? ['by state'] : ['by state', 'by state at observations'];
    const aimed = aim === null ? [] : byState;
    return this.#draws.pick(`manner of ${role}`, ['anybody', 'the same', ...aimed] as const);
  }

  /** Draws one strike. The list is empty if the strike would exceed a limit, or does not apply. */
  #drawStrike(number: number): Fault[] {
    const name = `strike ${number}`;
    const kinds = this.#kinds.filter((kind) => !isStanding(kind));
    if (kinds.length === 0) return [];
    const role = this.#draws.pick(`${name} role`, this.#plan.roles);
    const manner = this.#mannerOf(role);
    if (manner === 'the same' && this.#sameNodesOf(role).length === 0) return [];
    const awaiting = this.#drawIsAwaiting(name, role, manner, kinds);
    const fitsAwaiting = manner === 'observers' ? mayStrikeObserver : mayAwait;
    const kind = this.#draws.pick(`${name} kind`, awaiting ? kinds.filter(fitsAwaiting) : kinds);
    const who = this.#drawVictims(name, role, manner);
    const timing = awaiting
      ? this.#drawObservedTiming(name, role, manner, kind)
      : this.#drawFixedTiming(name, role, kind, who);
    if (timing === undefined) return [];
    const effect = this.#drawEffect(name, kind, who, timing);
    if (effect === undefined) return [];
    return [
      { id: `chaos-${kind.name}-${String(number).padStart(2, '0')}`, drawn: true, trigger: timing.trigger, effect },
    ];
  }

  /** Draws the effect of a strike; undefined if its kind can do nothing here. */
  #drawEffect(
    name: string,
    kind: ChaosKind,
    who: Selection,
    { trigger, forUs, dies }: Timing,
  ): FaultEffect | undefined {
    const fields = kind.draw({ name, who, atRecord: trigger.kind === 'record' }, this.#field);
    const lasting = stopsNodes(kind) ? (dies ? {} : { restartAfterUs: forUs }) : { forUs };
    return fields === undefined ? undefined : effectOf(kind.of, fields, lasting);
  }

  /**
   * Draws whether a strike begins at an observation. The time of such a strike is unknown, so it is ruled out if it
   * could overlap with strikes on other nodes and exceed the role's limit.
   */
  #drawIsAwaiting(name: string, { role, atOnceMax }: StruckRole, manner: Manner, kinds: readonly ChaosKind[]): boolean {
    if (manner === 'observers') return true;
    if (this.#plan.records.length === 0 || !kinds.some(mayAwait)) return false;
    if (manner === 'by state at observations') return true;
    const isLimited = atOnceMax < Infinity || this.#isCoupled(role);
    if (manner === 'by state' || (manner === 'anybody' && isLimited)) return false;
    return this.#draws.chance(`${name} awaits`, awaitingChance[manner]);
  }

  #drawVictims(name: string, role: StruckRole, manner: Manner): Selection {
    if (manner === 'observers') return observerSelection;
    if (manner === 'by state' || manner === 'by state at observations') {
      return { kind: 'state', role: role.role, state: role.aim! };
    }
    const nodes = manner === 'the same' ? this.#sameNodesOf(role) : role.nodes;
    const { together } = this.#plan;
    if (together !== undefined && this.#draws.chance(`${name} together`, together)) {
      return { kind: 'nodes', nodes: this.#drawGroup(name, nodes, Math.min(nodes.length, role.atOnceMax)) };
    }
    return { kind: 'nodes', nodes: [this.#draws.pick(`${name} victim`, nodes)] };
  }

  /**
   * Draws a group of up to `sizeMax` victims. Groups that spare one node or none are likely at any size, because code
   * tends to forget those cases.
   */
  #drawGroup(name: string, nodes: readonly NodeId[], sizeMax: number): NodeId[] {
    const anySize = this.#draws.between(`${name} some`, Math.min(2, sizeMax), sizeMax);
    const count = this.#draws.pick(`${name} group`, [sizeMax, Math.max(1, sizeMax - 1), anySize]);
    return inIdOrder(this.#ranked(name, nodes).slice(0, count));
  }

  #drawDuration(name: string, maxUs: Micros): Micros {
    const { min, max } = this.#plan.lastingUs;
    // Half of the faults are drawn from the lowest quarter, since short faults would otherwise be rare in a wide range.
    const longest = Math.max(min, this.#draws.chance(`${name} short`, 0.5) ? Math.floor(max / 4) : max);
    return Math.max(1, Math.min(this.#draws.between(`${name} for`, min, longest), maxUs));
  }

  /** Draws the timing of a strike at a fixed time; undefined if too many nodes would be struck then. */
  #drawFixedTiming(name: string, role: StruckRole, kind: ChaosKind, who: Selection): Timing | undefined {
    const { untilUs, lastingUs, recoveryUs } = this.#plan;
    const atUs = this.#draws.between(`${name} at`, Math.max(chaosFromUs, this.#fromUs), untilUs - lastingUs.min);
    const forUs = this.#drawDuration(name, untilUs - atUs);
    const trigger: Trigger = { kind: 'time', atUs };
    if (kind.strikesLinks === true) return { trigger, forUs, dies: false };
    const affectedRoles = this.#plan.roles
      .map((affected) => ({ ...affected, names: this.#namesOf(name, who, role.role, affected.role) }))
      .filter(({ names }) => names.length > 0);
    const deadWith = (affected: (typeof affectedRoles)[number]): number =>
      (this.#deadCountByRole.get(affected.role) ?? 0) + affected.names.length;
    const mayDie = stopsNodes(kind) && affectedRoles.every((affected) => deadWith(affected) <= affected.deadMax);
    const dies = mayDie && this.#draws.chance(`${name} dies`, deathChance);
    const toUs = dies ? Infinity : atUs + forUs + (stopsNodes(kind) ? recoveryUs : 0);
    const span = { fromUs: atUs, toUs };
    if (
      !affectedRoles.every((affected) =>
        this.#occupancyByRole.get(affected.role)!.hasRoom(affected.names, kind.name, span),
      )
    ) {
      return undefined;
    }
    for (const affected of affectedRoles) {
      this.#occupancyByRole.get(affected.role)!.take(affected.names, kind.name, span);
      if (dies) this.#deadCountByRole.set(affected.role, deadWith(affected));
    }
    return { trigger, forUs, dies };
  }

  /**
   * The names that a strike on the role `aimedAt` reserves in the `Occupancy` of `role`, which is either the same role
   * or a role on the same machines.
   */
  #namesOf(name: string, who: Selection, aimedAt: string, role: string): readonly string[] {
    const { fate } = this.#plan;
    if (fate === undefined && role !== aimedAt) return [];
    if (who.kind === 'nodes') {
      return fate?.ways.withMates(who.nodes).filter((node) => parseNodeId(node)!.role === role) ?? who.nodes;
    }
    // The nodes in a state may differ from strike to strike, so each strike reserves names of its own.
    const count = 2 * (fate?.mostBeside(aimedAt, role) ?? 1);
    return Array.from({ length: count }, (_, index) => `${name}: in the state ${index}`);
  }

  /** Draws the timing of a strike at an observation; undefined if it could not end before chaos does. */
  #drawObservedTiming(name: string, struckRole: StruckRole, manner: Manner, kind: ChaosKind): Timing | undefined {
    const { atOnceMax, observation } = struckRole;
    const { records, untilUs, recoveryUs, lastingUs } = this.#plan;
    const record = manner === 'observers' ? observation! : this.#draws.pick(`${name} record`, records);
    const soon = this.#draws.between(`${name} soon`, 1, 60_000);
    const offsetUs = this.#draws.pick(`${name} offset`, [0, soon, this.#draws.between(`${name} later`, 1, 500_000)]);
    const longestUs = Math.max(lastingUs.min, Math.floor((untilUs - this.#fromUs) / 2));
    const forUs = this.#drawDuration(name, longestUs);
    const beforeUs = untilUs - offsetUs - forUs;
    if (beforeUs < this.#fromUs) return undefined;
    const match = this.#drawMatch(name, beforeUs);
    // Rounds may follow each other faster than strikes end, and the struck nodes are known only then.
    const isOpen = (manner === 'by state at observations' || manner === 'observers') && atOnceMax < Infinity;
    const atOnce = { nodes: atOnceMax, forUs: forUs + (stopsNodes(kind) ? recoveryUs : 0) };
    const trigger: Trigger = { kind: 'record', record, ...match, offsetUs, beforeUs, ...(isOpen ? { atOnce } : {}) };
    return { trigger, forUs, dies: false };
  }

  /**
   * Selects any occurrence of an observation. A drawn start time reaches late occurrences, and a drawn count reaches
   * occurrences within a burst.
   */
  #drawMatch(name: string, beforeUs: Micros): Match {
    const isFromStart = this.#draws.chance(`${name} from the start`, 0.5);
    const sinceUs = isFromStart ? this.#fromUs : this.#draws.between(`${name} since`, this.#fromUs, beforeUs);
    const bound = this.#draws.pick(`${name} bound`, occurrenceBounds[isFromStart ? 'fromStart' : 'fromDrawnTime']);
    const occurrence = this.#draws.between(`${name} occurrence`, 1, bound);
    return { where: {}, ...(occurrence > 1 && { occurrence }), ...(sinceUs > 0 && { sinceUs }) };
  }
}

/** The random draws of chaos. Each is keyed by its name, so that adding or removing a draw changes no other draw. */
export class ChaosDraws implements StrikeDraws {
  /** The key from which the key of each draw is derived. */
  readonly key: DrawKey;

  /** `run` is the key of seed and salt. */
  constructor(run: DrawKey) {
    this.key = childKey(run, 'chaos');
  }

  /** In [0, 1). */
  uniform(name: string): number {
    return drawUniform(childKey(this.key, name), purposes.selection);
  }

  /** A whole number from `min` to `max`, both included. It is `min` if `max` is smaller. */
  between(name: string, min: number, max: number): number {
    // A bound of strength may be a fraction.
    const width = Math.floor(max - min);
    return min + Math.floor(this.uniform(name) * Math.max(1, width + 1));
  }

  chance(name: string, probability: number): boolean {
    return this.uniform(name) < probability;
  }

  pick<Item>(name: string, items: readonly Item[]): Item {
    assert(items.length > 0, `there is nothing to draw "${name}" from`);
    return items[this.between(name, 0, items.length - 1)]!;
  }
}

/** Draws the upper end of every range. */
class GreatestDraws extends ChaosDraws {
  override between(_name: string, min: number, max: number): number {
    return Math.max(min, Math.floor(max));
  }
}

export interface Span {
  readonly fromUs: Micros;
  /** Infinity for a death. */
  readonly toUs: Micros;
}

interface Reservation extends Span {
  readonly names: readonly string[];
  readonly kind: string;
}

/**
 * Tracks which nodes of one role are struck when, so that never more are struck at one time than the scenario allows.
 *
 * Strikes reserve the names of their victims in the order of their numbers. A strike that would exceed the limit is
 * refused and reserves nothing. A strike on the nodes in a state reserves two names that no node has.
 */
export class Occupancy {
  readonly #atOnceMax: number;
  readonly #reservations: Reservation[] = [];

  constructor(atOnceMax: number) {
    this.#atOnceMax = atOnceMax;
  }

  /**
   * Reserves names for a span. Returns false if that would exceed the limit, or put the same kind twice on one name.
   */
  take(names: readonly string[], kind: string, span: Span): boolean {
    return this.hasRoom(names, kind, span) && this.#reservations.push({ names, kind, ...span }) > 0;
  }

  hasRoom(names: readonly string[], kind: string, span: Span): boolean {
    const overlapping = this.#reservations.filter(({ fromUs, toUs }) => fromUs < span.toUs && span.fromUs < toUs);
    if (overlapping.some((other) => other.kind === kind && other.names.some((name) => names.includes(name)))) {
      return false;
    }
    // The number of struck nodes is highest at a moment at which some strike begins.
    const moments = [span.fromUs, ...overlapping.map(({ fromUs }) => fromUs).filter((fromUs) => fromUs > span.fromUs)];
    const struckCountMax = Math.max(
      ...moments.map((moment) => new Set([...names, ...namesAt(overlapping, moment)]).size),
    );
    return struckCountMax <= this.#atOnceMax;
  }
}

function namesAt(reservations: readonly Reservation[], moment: Micros): string[] {
  return reservations.filter(({ fromUs, toUs }) => fromUs <= moment && moment < toUs).flatMap(({ names }) => names);
}
