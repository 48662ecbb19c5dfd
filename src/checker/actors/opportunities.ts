/**
 * Lists the events that are possible in a state of a system of actors, as the `Opportunity`s of
 * ../walks/opportunities.ts. No role is stepped until the actions of an opportunity are asked for.
 */
import type { Opportunity } from '../walks/opportunities.ts';
import type { ActorSystem, CheckedAction } from './actor-model.ts';
import { ownParts, type MoveKind, type NodeMove } from './moves.ts';
import type { NodeState } from './node-states.ts';
import type { CheckedState } from './state-layout.ts';
import type { BudgetName } from './system.ts';

type Entry = Opportunity<CheckedAction>;

/** Whether a partition separates two nodes. `side` is the bit set of the nodes on one of its sides. */
export const isAcross = (side: number, a: number, b: number): boolean => ((side >> a) & 1) !== ((side >> b) & 1);

export class Opportunities {
  readonly list: Entry[] = [];
  readonly #system: ActorSystem;
  readonly #state: CheckedState;
  readonly #nodes: readonly NodeState[];
  readonly #nowUs: number;

  constructor(system: ActorSystem, state: CheckedState) {
    this.#system = system;
    this.#state = state;
    this.#nodes = system.nodes.map(({ states }, place) => states.stateOf(state[place]!));
    this.#nowUs = this.#nodes.reduce((latest, { time }) => Math.max(latest, time?.nowUs ?? 0), 0);
    for (const place of this.#nodes.keys()) {
      for (const frame of system.inboxes.deliverable(state[system.layout.inboxAt(place)]!)) {
        this.#addFrame(place, frame);
      }
      this.#addOwn(place);
    }
    this.#addCalls();
    for (const cut of system.cutsIn(state)) {
      this.#add(cut.kind === 'cut' ? 'fault' : 'repair', -1, cut.kind, cut.side, () => [cut]);
    }
  }

  #add(
    kind: Entry['kind'],
    node: number,
    label: string,
    identity: Entry['identity'],
    actions: Entry['actions'],
    timer?: Entry['timer'],
  ): void {
    this.list.push({ kind, node, from: -1, label, identity, timer, actions });
  }

  #has(budget: BudgetName): boolean {
    return this.#system.layout.budgetOf(this.#state, budget) > 0;
  }

  #mayFire(): boolean {
    const { system, rules } = this.#system;
    if (system.budgets?.firings === undefined || this.#has('firings')) return true;
    if (rules !== undefined) rules.simplifications.hasSpentFirings = true;
    return false;
  }

  /** The number of a node's state, with its clock at the present. */
  #present(place: number): number {
    return this.#system.nodes[place]!.states.numberAt(this.#state[place]!, this.#nowUs);
  }

  #addFrame(node: number, frame: number): void {
    const { frames, nodes, layout } = this.#system;
    const moves = nodes[node]!;
    const { from, message } = frames.frameOf(frame);
    const identity = frames.hashOf(frame);
    const add = (kind: Entry['kind'], actions: Entry['actions']): void => {
      this.list.push({ kind, node, from, label: message.kind, identity, timer: undefined, actions });
    };
    const movesOfKind = (wanted: MoveKind) => (): NodeMove[] =>
      moves.onFrame(this.#present(node), frame).filter(({ kind }) => kind === wanted);
    if (this.#nodes[node]!.snapshot >= 0 && !isAcross(layout.cutOf(this.#state), from, node)) {
      add('message', movesOfKind('deliver'));
      if (this.#has('duplications') && moves.mayDuplicate(frame)) add('duplicate', movesOfKind('duplicate'));
    }
    const loss = moves.lossCost(this.#nodes[node]!, frame);
    if (loss === 'free' || (loss === 'losses' && this.#has(loss))) {
      add(loss === 'free' ? 'step' : 'loss', () => moves.losses(this.#state[node]!, frame));
    }
  }

  #addOwn(place: number): void {
    const { failure, snapshot, timers, time, saves, tasks } = this.#nodes[place]!;
    const part = (index: number) => () => this.#system.nodes[place]!.ownPart(this.#present(place), index);
    if (failure !== '') return;
    if (snapshot < 0) return this.#add('repair', place, 'restart', 0, part(ownParts.restart));
    for (const [index, [id, event]] of timers.entries()) {
      const timer = time?.timers[index];
      if (timer !== undefined && timer.behind.length > 0) continue;
      if (timer?.longestUs === 0) this.#add('step', place, event, id, part(index));
      else if (this.#mayFire()) this.#add('timer', place, event, id, part(index), timer);
    }
    if (saves.length > 0) this.#add('step', place, 'saved', 0, part(ownParts.saved));
    if (tasks.length > 0) this.#add('step', place, 'computed', 0, part(ownParts.computed));
    if (this.#mayCrash(place)) this.#add('fault', place, 'crash', 0, part(ownParts.crash));
  }

  #mayCrash(place: number): boolean {
    const { system, rules } = this.#system;
    if (!this.#has('crashes') || system.crashing?.includes(system.nodes[place]!.id) === false) return false;
    const group = rules?.atOnce.find(({ places }) => places.includes(place));
    return (
      group === undefined || group.places.filter((other) => this.#nodes[other]!.snapshot < 0).length < group.downMax
    );
  }

  #addCalls(): void {
    const { nodes, frames } = this.#system;
    const count = this.#system.nextCall(this.#state);
    const { calls, timeouts } = this.#system.clientMovesIn(this.#state);
    for (const [index, planned] of calls.entries()) {
      const place = frames.placeOf(planned.node);
      this.#add('call', place, planned.name, index, () => nodes[place]!.onPlannedCall(this.#present(place), planned));
    }
    for (const [place, node] of nodes.entries()) {
      if (count !== undefined) this.#add('call', place, 'call', 0, () => node.onCall(this.#state[place]!, count));
      for (const { call } of this.#nodes[place]!.calls ?? []) {
        if (!timeouts.includes(call) || !this.#mayFire()) continue;
        this.#add('call', place, 'time-out', call, () => [node.timeOut(this.#present(place), call)]);
      }
    }
  }
}
