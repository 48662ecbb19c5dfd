/** What may go wrong in the check of a scenario, and how often: from `chaos`, from defaults and from `--budget`. */
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import type { CheckedNode } from '../../../checker/actors/system.ts';
import { isObserver } from '../../../faults/selector-words.ts';
import { parseNodeId } from '../../../kernel/ids.ts';
import { chaosKindsDefault, type DecodedChaos } from '../../../scenario/chaos/words.ts';
import type { ResolvedScenario } from '../../../scenario/resolved.ts';

export const budgetNames = ['crashes', 'losses', 'duplications', 'firings', 'calls'] as const;
export type ScenarioBudgets = Readonly<Record<(typeof budgetNames)[number], number>>;

const budgetMax = 1_000_000;

/** The budgets of `--budget` flags such as `crashes=2,calls=3`, or what is wrong with one. */
export function readBudgets(flags: readonly string[]): Partial<ScenarioBudgets> | string {
  const budgets: Record<string, number> = {};
  for (const text of flags.flatMap((flag) => flag.split(','))) {
    const [, given, count] = /^\s*(\w+)=(\d+)\s*$/u.exec(text) ?? [];
    const name = budgetNames.find((known) => known === given);
    if (name === undefined || Number(count) > budgetMax) {
      return `--budget ${text}: expected NAME=N, with N from 0 to ${budgetMax} and one of ${budgetNames.join(', ')}`;
    }
    budgets[name] = Number(count);
  }
  return budgets;
}

export const budgetsText = (budgets: ScenarioBudgets): string =>
  budgetNames.map((name) => `${name}=${budgets[name]}`).join(',');

const crashKinds = new Set(['kill', 'powerOff']);
const networkKinds = new Set(['link', 'partition', 'gate']);
/** These only change the order of events. */
const delayKinds = new Set(['pause', 'slow']);

export interface FaultModel {
  /** By role, how many nodes may be down at once. */
  readonly atOnce: ReadonlyMap<string, number>;
  readonly crashes: boolean;
  readonly breaksStreams: boolean;
  readonly hasStreams: boolean;
  readonly hasDatagrams: boolean;
  readonly duplicates: boolean;
  /** The roles that react to `linkUp` or `linkDown`, which a check never gives them. */
  readonly linkWatchers: readonly string[];
  /** The kinds of chaos that no action of the check stands for. */
  readonly otherKinds: readonly string[];
}

export function faultModelOf(
  scenario: ResolvedScenario,
  chaos: DecodedChaos | undefined,
  nodes: readonly CheckedNode[],
): FaultModel {
  const roles = [...new Set(nodes.map(({ role }) => role))];
  const kinds = chaos?.kinds ?? chaosKindsDefault().map(({ name }) => name);
  const transports = new Set(roles.flatMap(({ protocols }) => protocols.map(({ transport }) => transport)));
  const hasStreams = transports.has('stream');
  const hasDatagrams = transports.has('datagram');
  const watchers = roles.filter(({ machine }) =>
    ['linkUp', 'linkDown'].some((event) => machine.events.includes(event)),
  );
  const killed = killedRoles(scenario);
  const assumed = [...killed, ...(chaos === undefined ? serversOf(roles) : [])].map((role) => [role, 1] as const);
  const stated = Object.entries(chaos?.atOnce ?? {}).map(
    ([role, most]) => [role, typeof most === 'number' ? most : Infinity] as const,
  );
  const hasBadLinks = kinds.includes('link') && chaos?.strength.loss !== 0;
  return {
    atOnce: new Map([...assumed, ...stated]),
    crashes: killed.length > 0 || kinds.some((kind) => crashKinds.has(kind)),
    breaksStreams: hasStreams && watchers.length === 0 && kinds.some((kind) => networkKinds.has(kind)),
    hasStreams,
    hasDatagrams,
    duplicates: hasDatagrams && (hasBadLinks || scenario.weather.network.duplicate > 0),
    linkWatchers: hasStreams ? watchers.map(({ name }) => name) : [],
    otherKinds: kinds.filter((kind) => ![crashKinds, networkKinds, delayKinds].some((known) => known.has(kind))),
  };
}

/** A role that concludes is taken for a client, unless all do. */
function serversOf(roles: readonly RoleDefinition[]): string[] {
  const servers = roles.filter(({ concludes }) => concludes !== true);
  return (servers.length > 0 ? servers : roles).map(({ name }) => name);
}

function killedRoles({ faults, nodes }: ResolvedScenario): string[] {
  return faults.flatMap(({ effect, drawn }) => {
    if (drawn || (effect.kind !== 'kill' && effect.kind !== 'powerOff')) return [];
    if (isObserver(effect.who)) return Object.keys(nodes);
    return effect.who.kind === 'state' ? [effect.who.role] : effect.who.nodes.map((id) => parseNodeId(id)!.role);
  });
}

/** An exhaustive search needs no lost datagram, because one may also stay in flight for ever. */
export function defaultBudgets(faults: FaultModel, { calls }: ResolvedScenario, isWalk: boolean): ScenarioBudgets {
  const { crashes, breaksStreams, hasDatagrams, duplicates } = faults;
  const hasWorkload = (calls?.workloads.length ?? 0) > 0;
  const most = isWalk
    ? { crashes: 8, losses: 10_000, duplications: 20, firings: 10_000, calls: 40 }
    : { crashes: 1, losses: 1, duplications: 1, firings: 2, calls: 2 };
  return {
    crashes: crashes ? most.crashes : 0,
    losses: breaksStreams || (isWalk && hasDatagrams) ? most.losses : 0,
    duplications: duplicates ? most.duplications : 0,
    firings: most.firings,
    calls: hasWorkload ? most.calls : 0,
  };
}

/** Why a given budget could never be spent; undefined if all can. */
export function idleBudget(
  given: Partial<ScenarioBudgets>,
  faults: FaultModel,
  { calls }: ResolvedScenario,
): string | undefined {
  if (given.calls && !calls?.workloads.length) return '--budget calls counts the calls of a `workload`: add one';
  if (faults.hasDatagrams) return undefined;
  if (given.duplications) return '--budget duplications needs a protocol with datagrams: a stream doubles nothing';
  if (!given.losses || faults.breaksStreams) return undefined;
  return faults.linkWatchers.length > 0
    ? `--budget losses cannot break streams, because ${faults.linkWatchers.join(', ')} would get no linkDown`
    : '--budget losses breaks streams, which `chaos.kinds` rules out: add link to it';
}
