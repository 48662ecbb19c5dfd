/**
 * Applies the limits of `chaos` to nodes that share machines, where a fault (a *strike*) hits all nodes of a machine.
 *
 * A strike counts against the limit of every role on its machine. A role that `atOnce` does not name gets no fault, so
 * its machines are spared. The exception is a carrier, which may be struck with its machine without being named.
 */
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import type { MachineNodes, MachineRoutes } from '../../kernel/network/machines.ts';
import { waysOf, type ResolveContext } from '../resolve-context.ts';
import type { DecodedChaos } from './words.ts';

const roleOf = (node: NodeId): string => parseNodeId(node)!.role;

export class SharedFate {
  readonly ways: MachineRoutes;
  /** The roles whose strikes may use up a limit together, so that they cannot be drawn each by itself. */
  readonly coupled: ReadonlySet<string>;
  readonly #words: DecodedChaos;
  readonly #context: ResolveContext;

  constructor(words: DecodedChaos, context: ResolveContext) {
    this.#words = words;
    this.#context = context;
    this.ways = waysOf(context);
    const named = (context.machines ?? [])
      .filter((machine) => this.fits(machine))
      .map((machine) => machine.map(roleOf).filter((role) => words.atOnce[role] !== undefined));
    const isLimited = (role: string): boolean => words.atOnce[role] !== 'all';
    this.coupled = new Set(named.filter((roles) => roles.length > 1 && roles.some(isLimited)).flat());
  }

  #goesAlong(role: string): boolean {
    return this.#words.atOnce[role] === undefined && this.#context.vocabulary.roles.get(role)?.carrier !== undefined;
  }

  /** The first role of which these are more nodes than `most` allows, with their number. */
  #excess(nodes: readonly NodeId[], most: DecodedChaos['atOnce']): readonly [role: string, count: number] | undefined {
    const counts = [...Map.groupBy(nodes, roleOf)].map(([role, { length }]) => [role, length] as const);
    return counts.find(([role, count]) => !this.#goesAlong(role) && most[role] !== 'all' && count > (most[role] ?? 0));
  }

  /** Whether these nodes may be struck at one time. */
  fits(nodes: readonly NodeId[]): boolean {
    return this.#excess(nodes, this.#words.atOnce) === undefined;
  }

  /** Whether these nodes may stay dead together. */
  mayDie(nodes: readonly NodeId[]): boolean {
    return this.#excess(nodes, this.#words.dead ?? {}) === undefined;
  }

  /** The nodes of a role whose machines may be struck. Reports a role whose entries could have no effect. */
  struckOf(role: string): readonly NodeId[] {
    const { atOnce, dead = {}, aim = {} } = this.#words;
    const nodes = this.#context.nodes.get(role) ?? [];
    const machines = nodes.map((node) => this.ways.machineOf(node));
    const spared = machines.filter((machine) => machine.length > 1 && !this.fits(machine));
    if (spared.length === nodes.length) this.#report(['atOnce', role], spared[0], 'atOnce', atOnce);
    else if (aim[role] !== undefined) this.#report(['aim', role], spared[0], 'atOnce', atOnce);
    const isImmortal = (machine: MachineNodes): boolean => machine.length > 1 && !this.mayDie(machine);
    if ((dead[role] ?? 0) > 0 && machines.every(isImmortal)) this.#report(['dead', role], machines[0], 'dead', dead);
    return nodes.filter((_, index) => !spared.includes(machines[index]!));
  }

  #report(path: readonly string[], machine: MachineNodes | undefined, key: string, most: DecodedChaos['atOnce']): void {
    if (machine === undefined) return;
    const [role, count] = this.#excess(machine, most)!;
    this.#context.report(
      ['chaos', ...path],
      `a fault strikes the whole machine of ${machine.join(', ')}, which ${key} does not allow: ` +
        `give it at least "${role}: ${count}"`,
    );
  }

  /** The most nodes of one role that share a machine with a node of another, itself included. */
  mostBeside(role: string, other: string): number {
    const machines = (this.#context.nodes.get(role) ?? []).map((node) => this.ways.machineOf(node));
    return Math.max(0, ...machines.map((machine) => machine.filter((node) => roleOf(node) === other).length));
  }
}
