/**
 * Draws the faults of one seed: a concrete list, which a resolved scenario then holds as data.
 *
 * Each seed leaves some kinds out, which makes the others meet more often (A. Groce, C. Zhang, E. Eide,
 * Y. Chen, J. Regehr, "Swarm Testing", ISSTA 2012), and strikes each role in a manner of its own: any
 * node, the same few over and over, the nodes in a state, by time or at observations, or the nodes that
 * make an observation. Every draw has a name, so that one strike more or less changes no other. Nothing
 * here knows a role by name.
 */
import type { ChaosField, StrikeDraws } from '../../faults/drawn-kind.ts';
import { effectOf } from '../../faults/effects.ts';
import type { Fault, FaultEffect, Selection, Trigger } from '../../faults/faults.ts';
import { drawKillPoint } from '../../faults/kinds/kill.ts';
import { observerSelection } from '../../faults/selector-words.ts';
import { assert } from '../../kernel/assert.ts';
import { childKey, drawUniform, purposes, type DrawKey } from '../../kernel/draws.ts';
import { firstEdition, isEnabled, type Edition } from '../../kernel/editions.ts';
import { inIdOrder, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { rankedByHash } from '../faults/selectors.ts';
import { allNodes, type ResolveContext } from '../resolve-context.ts';
import { chaosFromUs, stopsNodes, type ChaosPlan, type StruckRole } from './read.ts';
import type { ChaosKind } from './words.ts';

/** How a seed strikes a role. */
type Manner = 'anybody' | 'the same' | 'by state' | 'by state at observations' | 'observers';

/** Whether it lasts as long as chaos does, and strikes only with a crash. */
const stands = ({ begins }: ChaosKind): boolean => begins === 'with chaos';
const mayAwait = ({ begins }: ChaosKind): boolean => begins === 'by observation too';
/** Whether it can strike a node that is known only during the run. */
const mayStrikeObserver = (kind: ChaosKind): boolean => !stands(kind) && kind.strikesLinks !== true;

/** Which observation of its kind begins a strike. */
type Match = Pick<Extract<Trigger, { kind: 'record' }>, 'where' | 'occurrence' | 'sinceUs'>;

/** When a strike begins, how long it lasts, and whether it is a death. */
interface Begun {
  readonly trigger: Trigger;
  readonly forUs: Micros;
  readonly dies: boolean;
}

/** Before edition 3, strikes at observations are brief, so that many rounds can have one. */
const awaitedLastingUsMax: Micros = 1_000_000;
/** How often a strike begins at an observation, in the manners that leave it open. */
const awaitingChance = { anybody: 0.25, 'the same': 0.5 } as const;
/** Bounds of the occurrence that a strike awaits. Low ones are likelier, since an observation may be rare. */
const occurrenceBounds = { fromStart: [1, 4, 16, 64], fromDrawnTime: [1, 1, 4, 16] } as const;
/** How often a crash that may be a death is one. */
const deathChance = 0.15;
/** From edition 4 on: how often a timed crash of a program falls inside a file call. */
const inWriteChance = 0.5;
/** How often a seed strikes the observers of a role that has `chaos.observers`. */
const observersChance = 0.5;
/** The observation at which a single fault strikes its observer. The very first one often belongs to a set-up. */
const singleOccurrence = 2;

/** The faults of the seed whose key the context holds, in the order of their numbers. None is timed before `fromUs`. */
export function drawChaos(
  plan: ChaosPlan,
  context: ResolveContext,
  fromUs: Micros = 0,
  edition: Edition = firstEdition,
): Fault[] {
  return new Drawing(plan, context, fromUs, edition).faults();
}

/** The one fault that a seed has under `chaos.singles`; undefined for later seeds. */
export function drawSingle(
  plan: ChaosPlan,
  context: ResolveContext,
  { seed, fromUs, version }: { readonly seed: number; readonly fromUs: Micros; readonly version: Edition },
): Fault[] | undefined {
  const kinds = plan.kinds.filter((one) => !stands(one));
  const kind = [...kinds, ...kinds][seed - 1];
  const roles = plan.roles.filter(({ nodes }) => nodes.length > 0);
  if (kind === undefined || roles.length === 0) return undefined;

  const isWide = seed > kinds.length;
  const { nodes, atOnceMax, observation } = new ChaosDraws(context.key, version).pick('role', roles);
  const struck = rankedByHash(nodes, context.key).slice(0, isWide && plan.fate === undefined ? atOnceMax : 1);
  const isAimed = observation !== undefined && struck.length === 1 && mayStrikeObserver(kind);
  const who: Selection = isAimed ? observerSelection : { kind: 'nodes', nodes: inIdOrder(struck) };

  // An early fault and a quick restart leave most of the run to show what follows.
  const { min, max } = plan.lastingUs;
  const beginUs = Math.max(chaosFromUs, fromUs);
  const atUs = beginUs + Math.floor((plan.untilUs - beginUs) / (isWide ? 4 : 16));
  const wantedUs =
    stopsNodes(kind) && !isWide ? min : Math.floor(Math.min((min + max) / 2, plan.untilUs / (isWide ? 2 : 6)));
  const forUs = Math.min(Math.max(min, wantedUs), plan.untilUs - atUs);
  const field = { ...chaosFieldOf(plan, context), draws: new GreatestDraws(context.key, version), version };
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
  readonly #edition: Edition;
  readonly #draws: ChaosDraws;
  readonly #field: ChaosField;
  readonly #kinds: readonly ChaosKind[];
  readonly #occupied: ReadonlyMap<string, Occupancy>;
  readonly #dead = new Map<string, number>();
  readonly #sameNodes = new Map<string, readonly NodeId[]>();
  readonly #roles: ResolveContext['vocabulary']['roles'];
  readonly #awaited = new Set<string>();

  constructor(plan: ChaosPlan, context: ResolveContext, fromUs: Micros, edition: Edition) {
    this.#edition = edition;
    this.#fromUs = fromUs;
    this.#plan = plan;
    this.#roles = context.vocabulary.roles;
    this.#draws = new ChaosDraws(context.key, edition);
    this.#kinds = this.#swarm();
    this.#field = { ...chaosFieldOf(plan, context), draws: this.#draws, version: edition };
    this.#occupied = new Map(plan.roles.map(({ role, atOnceMax }) => [role, new Occupancy(atOnceMax)]));
  }

  faults(): Fault[] {
    const { min, max } = this.#plan.strikes;
    const numbers = Array.from({ length: this.#draws.between('strikes', min, max) }, (_, index) => index + 1);
    const standing = this.#kinds
      .filter(stands)
      .sort((a, b) => a.number - b.number)
      .map((kind) => this.#standing(kind));
    const strikes = numbers.flatMap((number) => this.#strike(number));
    const aimsAtWrites = isEnabled('killsInsideFileCalls', this.#edition);
    return [...standing, ...(aimsAtWrites ? strikes.map((one) => this.#aimAtWrite(one, strikes)) : strikes)];
  }

  /**
   * Sometimes lets the crash of a program wait for a file call, from some time before it was due. The longest wait
   * begins before the process starts, and so covers what it writes to set itself up or to recover.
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
      if (!this.#occupied.get(role)!.take(nodes, id, { fromUs: atUs, toUs: trigger.atUs })) continue;
      const inWrite = drawKillPoint(this.#draws, id);
      return { ...fault, trigger: { kind: 'time', atUs }, effect: { ...effect, forUs, inWrite } };
    }
    return fault;
  }

  /** The kinds of this seed. They always include a kind that strikes. */
  #swarm(): readonly ChaosKind[] {
    const { kinds, swarm } = this.#plan;
    const kept = kinds.filter((kind) => !this.#draws.chance(`without ${kind.name}`, swarm));
    const strikes = (kind: ChaosKind): boolean => !stands(kind);
    if (kept.some(strikes) || !kinds.some(strikes)) return kept;
    return [...kept, this.#draws.pick('the only kind', kinds.filter(strikes))];
  }

  #standing(kind: ChaosKind): Fault {
    const nodes = inIdOrder(
      this.#plan.roles.flatMap((role) => (kind.sameNodes === true ? this.#same(role) : role.nodes)),
    );
    const who: Selection = { kind: 'nodes', nodes };
    const trigger: Trigger = { kind: 'time', atUs: this.#fromUs };
    const effect = this.#effect(kind.name, kind, who, {
      trigger,
      forUs: this.#plan.untilUs - this.#fromUs,
      dies: false,
    })!;
    return { id: `chaos-${kind.name}`, drawn: true, trigger, effect };
  }

  /** The nodes of a role that this seed strikes over and over: as many as may be struck at one time. */
  #same({ role, nodes, atOnceMax }: StruckRole): readonly NodeId[] {
    const known = this.#sameNodes.get(role);
    if (known !== undefined) return known;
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
      const more = same.includes(node) ? same : fate.ways.withMates([...same, node]);
      if (fate.fits(more)) same = more;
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

  /** One fault, or none where it would strike too many. */
  #strike(number: number): Fault[] {
    const name = `strike ${number}`;
    const kinds = this.#kinds.filter((kind) => !stands(kind));
    if (kinds.length === 0) return [];
    const role = this.#draws.pick(`${name} role`, this.#plan.roles);
    const manner = this.#mannerOf(role);
    if (manner === 'the same' && this.#same(role).length === 0) return [];
    const awaiting = this.#awaits(name, role, manner, kinds);
    const fitsAwaiting = manner === 'observers' ? mayStrikeObserver : mayAwait;
    const kind = this.#draws.pick(`${name} kind`, awaiting ? kinds.filter(fitsAwaiting) : kinds);
    const who = this.#victim(name, role, manner);
    const begun = awaiting ? this.#atObservation(name, role, manner, kind) : this.#atTime(name, role, kind, who);
    if (begun === undefined) return [];
    const effect = this.#effect(name, kind, who, begun);
    if (effect === undefined) return [];
    return [
      { id: `chaos-${kind.name}-${String(number).padStart(2, '0')}`, drawn: true, trigger: begun.trigger, effect },
    ];
  }

  /** What a strike does, as strong as its draws say; undefined where its kind can do nothing here. */
  #effect(name: string, kind: ChaosKind, who: Selection, { trigger, forUs, dies }: Begun): FaultEffect | undefined {
    const fields = kind.draw({ name, who, atRecord: trigger.kind === 'record' }, this.#field);
    const lasting = stopsNodes(kind) ? (dies ? {} : { restartAfterUs: forUs }) : { forUs };
    return fields === undefined ? undefined : effectOf(kind.of, fields, lasting);
  }

  /**
   * Whether a strike begins at an observation: its time is unknown, so not where others of the role may be struck then.
   */
  #awaits(name: string, { role, atOnceMax }: StruckRole, manner: Manner, kinds: readonly ChaosKind[]): boolean {
    if (manner === 'observers') return true;
    if (this.#plan.records.length === 0 || !kinds.some(mayAwait)) return false;
    if (manner === 'by state at observations') return true;
    const isLimited = atOnceMax < Infinity || this.#isCoupled(role);
    if (manner === 'by state' || (manner === 'anybody' && isLimited)) return false;
    return this.#draws.chance(`${name} awaits`, awaitingChance[manner]);
  }

  #victim(name: string, role: StruckRole, manner: Manner): Selection {
    if (manner === 'observers') return observerSelection;
    if (manner === 'by state' || manner === 'by state at observations') {
      return { kind: 'state', role: role.role, state: role.aim! };
    }
    const nodes = manner === 'the same' ? this.#same(role) : role.nodes;
    const { together } = this.#plan;
    if (together !== undefined && this.#draws.chance(`${name} together`, together)) {
      return { kind: 'nodes', nodes: this.#group(name, nodes, Math.min(nodes.length, role.atOnceMax)) };
    }
    return { kind: 'nodes', nodes: [this.#draws.pick(`${name} victim`, nodes)] };
  }

  /** Several nodes. Groups that leave none or one are likely at any size, because code tends to forget those cases. */
  #group(name: string, nodes: readonly NodeId[], most: number): NodeId[] {
    const some = this.#draws.between(`${name} some`, Math.min(2, most), most);
    const count = this.#draws.pick(`${name} group`, [most, Math.max(1, most - 1), some]);
    return inIdOrder(this.#ranked(name, nodes).slice(0, count));
  }

  #lasting(name: string, maxUs: Micros): Micros {
    const { min, max } = this.#plan.lastingUs;
    // Half of the faults are short, or brief ones would hardly occur in a wide range.
    const longest = Math.max(min, this.#draws.chance(`${name} short`, 0.5) ? Math.floor(max / 4) : max);
    return Math.max(1, Math.min(this.#draws.between(`${name} for`, min, longest), maxUs));
  }

  /** A strike by time, unless too many are struck then. */
  #atTime(name: string, role: StruckRole, kind: ChaosKind, who: Selection): Begun | undefined {
    const { untilUs, lastingUs, recoveryUs } = this.#plan;
    const atUs = this.#draws.between(`${name} at`, Math.max(chaosFromUs, this.#fromUs), untilUs - lastingUs.min);
    const forUs = this.#lasting(name, untilUs - atUs);
    const trigger: Trigger = { kind: 'time', atUs };
    if (kind.strikesLinks === true) return { trigger, forUs, dies: false };
    const struck = this.#plan.roles
      .map((one) => ({ ...one, names: this.#namesOf(name, who, role.role, one.role) }))
      .filter(({ names }) => names.length > 0);
    const deadWith = (one: (typeof struck)[number]): number => (this.#dead.get(one.role) ?? 0) + one.names.length;
    const mayDie = stopsNodes(kind) && struck.every((one) => deadWith(one) <= one.deadMax);
    const dies = mayDie && this.#draws.chance(`${name} dies`, deathChance);
    const toUs = dies ? Infinity : atUs + forUs + (stopsNodes(kind) ? recoveryUs : 0);
    const span = { fromUs: atUs, toUs };
    if (!struck.every((one) => this.#occupied.get(one.role)!.hasRoom(one.names, kind.name, span))) return undefined;
    for (const one of struck) {
      this.#occupied.get(one.role)!.take(one.names, kind.name, span);
      if (dies) this.#dead.set(one.role, deadWith(one));
    }
    return { trigger, forUs, dies };
  }

  /** The names that a strike at one role holds among the nodes of a role, be it the same or one on its machines. */
  #namesOf(name: string, who: Selection, aimedAt: string, role: string): readonly string[] {
    const { fate } = this.#plan;
    if (fate === undefined && role !== aimedAt) return [];
    if (who.kind === 'nodes') {
      return fate?.ways.withMates(who.nodes).filter((node) => parseNodeId(node)!.role === role) ?? who.nodes;
    }
    // The nodes in a state may be others at the next strike.
    const count = 2 * (fate?.mostBeside(aimedAt, role) ?? 1);
    return Array.from({ length: count }, (_, index) => `${name}: in the state ${index}`);
  }

  /** A strike at an observation, unless none is left to await. */
  #atObservation(name: string, struck: StruckRole, manner: Manner, kind: ChaosKind): Begun | undefined {
    const { role, atOnceMax, observation } = struck;
    const { records, untilUs, recoveryUs, lastingUs } = this.#plan;
    const record = manner === 'observers' ? observation! : this.#draws.pick(`${name} record`, records);
    const soon = this.#draws.between(`${name} soon`, 1, 60_000);
    const offsetUs = this.#draws.pick(`${name} offset`, [0, soon, this.#draws.between(`${name} later`, 1, 500_000)]);
    const longestUs = Math.max(lastingUs.min, Math.floor((untilUs - this.#fromUs) / 2));
    const lastsAsWritten = isEnabled('awaitedFaultsLastAsWritten', this.#edition);
    const forUs = this.#lasting(name, lastsAsWritten ? longestUs : awaitedLastingUsMax);
    const beforeUs = untilUs - offsetUs - forUs;
    if (beforeUs < 0) return undefined;
    const match =
      manner === 'observers' || isEnabled('chaosAwaitsAnyOccurrence', this.#edition)
        ? this.#anyMatch(name, beforeUs)
        : this.#firstOfRound(name, role, manner, record);
    if (match === undefined) return undefined;
    // Rounds may follow each other faster than strikes end, and the struck nodes are known only then.
    const isOpen = (manner === 'by state at observations' || manner === 'observers') && atOnceMax < Infinity;
    const atOnce = { nodes: atOnceMax, forUs: forUs + (stopsNodes(kind) ? recoveryUs : 0) };
    const trigger: Trigger = { kind: 'record', record, ...match, offsetUs, beforeUs, ...(isOpen ? { atOnce } : {}) };
    return { trigger, forUs, dies: false };
  }

  /**
   * The first observation of a drawn round, or of the run if no role counts rounds. Strikes by state take one a round.
   */
  #firstOfRound(name: string, role: string, manner: Manner, record: string): Match | undefined {
    const { rounds } = this.#plan;
    const round = rounds === null ? null : this.#draws.between(`${name} round`, rounds.min, rounds.max);
    const moment = `${role} ${round === null ? record : `round ${round}`}`;
    if (manner === 'by state at observations' && this.#awaited.has(moment)) return undefined;
    this.#awaited.add(moment);
    return { where: round === null ? {} : { [rounds!.field]: round } };
  }

  /** Any occurrence of an observation: a drawn time reaches the late ones, and a drawn count those within a burst. */
  #anyMatch(name: string, beforeUs: Micros): Match | undefined {
    if (beforeUs < this.#fromUs) return undefined;
    const isFromStart = this.#draws.chance(`${name} from the start`, 0.5);
    const sinceUs = isFromStart ? this.#fromUs : this.#draws.between(`${name} since`, this.#fromUs, beforeUs);
    const bound = this.#draws.pick(`${name} bound`, occurrenceBounds[isFromStart ? 'fromStart' : 'fromDrawnTime']);
    const occurrence = this.#draws.between(`${name} occurrence`, 1, bound);
    return { where: {}, ...(occurrence > 1 && { occurrence }), ...(sinceUs > 0 && { sinceUs }) };
  }
}

// Draws of chaos, each by a name of its own, so that one more or less changes no other. Holds no state.

export class ChaosDraws implements StrikeDraws {
  /** What further keys are derived from. */
  readonly key: DrawKey;
  readonly #edition: Edition;

  /** `run` is the key of seed and salt. */
  constructor(run: DrawKey, edition: Edition = firstEdition) {
    this.#edition = edition;
    this.key = childKey(run, 'chaos');
  }

  /** In [0, 1). */
  uniform(name: string): number {
    return drawUniform(childKey(this.key, name), purposes.selection);
  }

  /** A whole number from `min` to `max`, both included; `min` where they are the wrong way round. */
  between(name: string, min: number, max: number): number {
    // A bound of strength may be a fraction.
    const width = isEnabled('chaosKeepsStrength', this.#edition) ? Math.floor(max - min) : max - min;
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

// Which nodes are struck when, so that never more nodes of a role are struck at one time than a scenario allows.
//
// Strikes ask in the order of their numbers; one that would be too many is refused and changes nothing.

export interface Span {
  readonly fromUs: Micros;
  /** Infinity for a death. */
  readonly toUs: Micros;
}

interface Held extends Span {
  readonly names: readonly string[];
  readonly kind: string;
}

/** One role's nodes. A strike on the nodes in a state holds two names that no node has. */
export class Occupancy {
  readonly #atOnceMax: number;
  readonly #held: Held[] = [];

  constructor(atOnceMax: number) {
    this.#atOnceMax = atOnceMax;
  }

  /** Takes names for a span, unless that would be too many, or the same kind twice on one of them. */
  take(names: readonly string[], kind: string, span: Span): boolean {
    return this.hasRoom(names, kind, span) && this.#held.push({ names, kind, ...span }) > 0;
  }

  hasRoom(names: readonly string[], kind: string, span: Span): boolean {
    const beside = this.#held.filter(({ fromUs, toUs }) => fromUs < span.toUs && span.fromUs < toUs);
    if (beside.some((other) => other.kind === kind && other.names.some((name) => names.includes(name)))) return false;
    // The most are struck at the moment in which some strike begins.
    const moments = [span.fromUs, ...beside.map(({ fromUs }) => fromUs).filter((fromUs) => fromUs > span.fromUs)];
    const most = Math.max(...moments.map((moment) => new Set([...names, ...namesAt(beside, moment)]).size));
    return most <= this.#atOnceMax;
  }
}

function namesAt(held: readonly Held[], moment: Micros): string[] {
  return held.filter(({ fromUs, toUs }) => fromUs <= moment && moment < toUs).flatMap(({ names }) => names);
}
