/**
 * Fits the time-outs that sections declare (protocols/carried-timeouts.ts) to the carriers of a scenario. It works on
 * prepared sections, because only they know the size of the model and of the data.
 */
import type { CarrierFigures } from '../../actors/carrier.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { Ways, type CarryRule } from '../../kernel/machines.ts';
import { grouped } from '../../kernel/plain-words.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { CarriedTimeout, TimedTransfer } from '../../protocols/carried-timeouts.ts';
import { SectionRefused } from '../../protocols/define.ts';
import { stepsOf, valueAt } from '../../protocols/idle-keys.ts';
import type { KeyPath } from '../problems.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { countsOf, figuresOf, mayTalk, nodesOf } from './carry.ts';

type Sections = Record<string, ValueMap>;

/** What the user should know of a carrier. A note with a path is a warning about that key. */
export interface CarrierNote {
  readonly path?: KeyPath;
  readonly message: string;
}

/** The error for a section that cannot work over its carrier, on whichever machine it is prepared. */
export class CarrierRefused extends SectionRefused {}

/** A time-out between nodes that one carrier joins. */
interface Wait {
  readonly timeout: CarriedTimeout;
  /** Where the time-out is in the scenario, and in the prepared sections. */
  readonly path: string;
  readonly preparedPath: string;
  /** `Infinity` if the time-out or its feature is off. */
  readonly valueUs: Micros;
  readonly peers: number;
  readonly transfer: TimedTransfer | undefined;
}

/** What a piece adds to its share of a message, about (host/carriage/pieces.ts). */
const pieceOverheadBytes = 130;
/** Half of a link's window: how many pieces are usually under way in one round trip. */
const usualWindowPieces = 32;
const raisedUsMax = 86_400 * microsPerSecond;

const seconds = (us: number): string => `${Math.ceil(us / 100_000) / 10}s`;

/**
 * Raises default time-outs to what their carriers need, and checks the stated ones. Sections that it has fitted before,
 * such as those of a deployment's summary, stay as they are. Throws `CarrierRefused`.
 */
export function fitTimeouts(
  scenario: ResolvedScenario,
  registry: Registry,
  prepared: Sections,
): { sections: Sections; notes: CarrierNote[] } {
  const notes: CarrierNote[] = [];
  let sections = prepared;
  for (const rule of scenario.carry ?? []) {
    const figures = figuresOf(rule, scenario, registry);
    checkFigures(rule.over, figures);

    const waits = listWaits(rule, scenario, registry, sections);
    const stated = waits.filter(({ path }) => rule.keepTimeouts?.includes(path));
    notes.push(...checkStated(stated, rule.over, figures));

    const usual = slowByLowerCarrier(figures, rule, scenario, registry);
    const raised = new Map<string, Micros>();
    for (const wait of waits.filter((one) => !stated.includes(one))) {
      const us = recommendedTimeoutUs(wait, usual);
      if (us <= (raised.get(wait.path) ?? wait.valueUs)) continue;
      const value = wait.timeout.defaultSeconds === undefined ? us : us / microsPerSecond;
      sections = withValueAt(sections, stepsOf(wait.preparedPath), value) as Sections;
      raised.set(wait.path, us);
    }

    const values = Array.from(raised, ([path, us]) => `${path} ${seconds(us)}`);
    if (values.length > 0) notes.push({ message: `Defaults raised for ${rule.over}: ${values.join(', ')}.` });
  }
  return { sections, notes };
}

function withValueAt(map: ValueMap, [key, ...rest]: readonly string[], value: number): ValueMap {
  return { ...map, [key!]: rest.length === 0 ? value : withValueAt(map[key!] as ValueMap, rest, value) };
}

/** A user's role may be a carrier. */
function checkFigures(over: string, figures: CarrierFigures): void {
  const least = { pieceBytesMax: 256, bytesPerSecond: 1, roundTripUs: 1, patienceUs: 4 * figures.roundTripUs };
  for (const [name, bound] of Object.entries(least)) {
    const value = figures[name as keyof typeof least];
    if (value >= bound) continue;
    throw new CarrierRefused(`the carrier ${over} has a ${name} of ${value}, and needs at least ${bound}`, ['carry']);
  }
}

/** A carrier is slower than its figures if all nodes of a role that it needs, such as gateways, are passengers. */
function slowByLowerCarrier(
  own: CarrierFigures,
  rule: CarryRule,
  scenario: ResolvedScenario,
  registry: Registry,
): CarrierFigures {
  const roles = new Set(rule.carriers.flatMap((node) => registry.roles.get(parseNodeId(node)!.role)!.knows));
  const needed = [...roles].map((role) => nodesOf(scenario, role)).filter(({ length }) => length > 0);
  const below = scenario.carry!.find(({ nodes }) => needed.some((all) => all.every((node) => nodes.includes(node))));
  if (below === undefined || below.over === rule.over) return own;

  const lower = figuresOf(below, scenario, registry);
  const slower = lower.bytesPerSecond < own.bytesPerSecond ? lower : own;
  // A piece may cross the lower carrier twice: to a relay, and from it.
  return { ...slower, roundTripUs: own.roundTripUs + 2 * lower.roundTripUs };
}

function partnersOf(name: string, { roles }: Registry): string[] {
  const role = roles.get(name);
  return [...roles.values()].filter((other) => role !== undefined && mayTalk(role, other)).map((other) => other.name);
}

/** How many nodes of the roles `to` a node of the role `from` reaches over a carrier. */
function countPeers(
  from: string,
  to: readonly string[],
  over: string,
  ways: Ways,
  scenario: ResolvedScenario,
): { readonly ofFirst: number; readonly most: number } {
  const isCarried = (sender: NodeId, receiver: NodeId): boolean => {
    const way = ways.between(sender, receiver);
    return way.kind === 'carried' && way.over === over;
  };
  const all = nodesOf(scenario, from);
  const receivers = to.flatMap((role) => nodesOf(scenario, role));

  // Nodes of a role differ little, so these few stand for all.
  const senders = [all[0], all.at(-1), all.find((node) => ways.carrierOver(node) === over)].filter(
    (node) => node !== undefined,
  );
  const counts = senders.map((sender) => receivers.filter((node) => isCarried(sender, node)).length);
  return { ofFirst: counts[0] ?? 0, most: Math.max(0, ...counts) };
}

function listWaits(
  { over, keepTimeouts = [] }: CarryRule,
  scenario: ResolvedScenario,
  registry: Registry,
  sections: Sections,
): Wait[] {
  const ways = new Ways(scenario);
  return Object.keys(sections).flatMap((section) =>
    (registry.sections.get(section)?.timeouts ?? []).flatMap((timeout): Wait[] => {
      const { key, preparedKey = key, defaultSeconds, unlessStated } = timeout;
      const [path, preparedPath] = [`${section}.${key}`, `${section}.${preparedKey}`];
      if (unlessStated !== undefined && keepTimeouts.includes(`${section}.${unlessStated}`)) return [];

      const { from, to = partnersOf(from, registry) } = timeout;
      const { ofFirst, most } = countPeers(from, to, over, ways, scenario);
      // Only the first node decides a refusal, so that every scenario of an earlier release still runs.
      const mayRefuse = timeout.ifTooShort === 'refusal' && keepTimeouts.includes(path);
      const peers = mayRefuse ? ofFirst : most;
      if (peers === 0 || timeout.isUsed?.(sections[section]!) === false) return [];

      const value = (valueAt(sections, preparedPath) ?? defaultSeconds ?? Infinity) as number;
      const valueUs = defaultSeconds === undefined ? value : value * microsPerSecond;
      const transfer = timeout.transfer?.({ sections, counts: countsOf(scenario), peers });
      if (timeout.ifTooShort === 'refusal') checkSize(transfer, section, over);
      return [{ timeout, path, preparedPath, valueUs, peers, transfer }];
    }),
  );
}

function checkSize(transfer: TimedTransfer | undefined, section: string, over: string): void {
  if (transfer === undefined || transfer.largestBytes <= limits.carriedBytesMax) return;
  const limit = `a carried message has at most ${grouped(limits.carriedBytesMax)} bytes`;
  throw new CarrierRefused(`${transfer.what} cannot go over ${over}: ${limit}`, [section]);
}

const bytesOf = ({ transfer }: Wait): number => transfer?.bytes ?? 0;

const bestBytesPerSecond = ({ bytesPerSecond, pieceBytesMax }: CarrierFigures): number =>
  Math.max(1, Math.floor(bytesPerSecond * (1 - pieceOverheadBytes / pieceBytesMax)));

/** One round trip, and the transfer at the carrier's best rate. */
const minimumTimeoutUs = (wait: Wait, figures: CarrierFigures): Micros =>
  figures.roundTripUs + (bytesOf(wait) / bestBytesPerSecond(figures)) * microsPerSecond;

/** A time that suffices without faults, with a margin for queues and repeated pieces. */
function recommendedTimeoutUs(wait: Wait, figures: CarrierFigures): Micros {
  const { pieceBytesMax, bytesPerSecond, roundTripUs, startUs = 0 } = figures;
  const { roundTrips, transfers = 3, includesStart = false, defaultSeconds } = wait.timeout;

  // A message and an acknowledgement for each peer leave one after another.
  const queueUs = ((2 * wait.peers * pieceBytesMax) / bytesPerSecond) * microsPerSecond;
  const windowRate = (usualWindowPieces * pieceBytesMax * microsPerSecond) / roundTripUs;
  const transferUs = (bytesOf(wait) / Math.min(windowRate, bestBytesPerSecond(figures))) * microsPerSecond;
  const us = (includesStart ? startUs : 0) + roundTrips * (roundTripUs + queueUs) + transfers * transferUs;

  const stepUs = defaultSeconds === undefined ? 100_000 : microsPerSecond;
  return Math.min(raisedUsMax, Math.round(us / stepUs) * stepUs);
}

/** Gives a warning for each stated time-out that is too short, or throws if one of them calls for a refusal. */
function checkStated(stated: readonly Wait[], over: string, figures: CarrierFigures): CarrierNote[] {
  const allowedUs = ({ valueUs, transfer }: Wait): Micros => valueUs + (transfer?.allowanceUs ?? 0);
  const checked = stated.filter(({ timeout }) => timeout.ifTooShort !== undefined);
  const short = checked.filter((wait) => allowedUs(wait) < minimumTimeoutUs(wait, figures));

  const advise = ({ path, timeout }: Wait): string => {
    const us = Math.max(
      ...stated.filter((wait) => wait.path === path).map((wait) => recommendedTimeoutUs(wait, figures)),
    );
    return `${path} to ${Math.ceil(us / microsPerSecond)}${timeout.defaultSeconds === undefined ? 's' : ''}`;
  };
  const describe = (wait: Wait, toRaise: readonly Wait[]): string => {
    const what = bytesOf(wait) > 0 ? wait.transfer!.what : 'a request and its answer';
    const need = `${what} need at least ${seconds(minimumTimeoutUs(wait, figures))} over ${over}`;
    const rate = `${grouped(bestBytesPerSecond(figures))} bytes a second`;
    const pace = `${rate}, with a round trip of ${seconds(figures.roundTripUs)}`;
    const remedy = `raise ${toRaise.map(advise).join(' and ')}, or use the default, which follows from the carrier`;
    return `allows ${seconds(allowedUs(wait))}, but ${need} (${pace}): ${remedy}`;
  };

  const refused = short.find((wait) => wait.timeout.ifTooShort === 'refusal' && bytesOf(wait) > 0);
  if (refused !== undefined) throw new CarrierRefused(describe(refused, short), stepsOf(refused.path));
  return short.map((wait) => ({ path: stepsOf(wait.path), message: describe(wait, [wait]) }));
}
