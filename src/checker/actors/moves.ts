/**
 * Computes the *moves* of one node: each event that may happen at it next, with its result.
 *
 * A move that handles a frame depends only on the node's state and that frame, and any other move only on the state. So
 * each move is computed once and cached, and the inbox is updated separately.
 *
 * A delivery that changes nothing and has no output is not a move. The frame stays in flight, as in Stateright, unless
 * other frames wait behind it.
 */
import type { InputEvent } from '../../kernel/contract.ts';
import { firingOf } from '../../kernel/node/timer-names.ts';
import { anArray, callUser } from '../../kernel/user-code/user-calls.ts';
import { copyOf } from '../../kernel/values/plain-values.ts';
import { richAs, toPlain } from '../../kernel/values/rich-values.ts';
import { callsAt, type ListedCall } from './calls.ts';
import type { Inboxes } from './network.ts';
import { unborn, withSaved, type NodeState, type NodeStates } from './node-states.ts';
import { NodeSteps, idle, isIdle, withCalls, type NodeStep, type SharedParts } from './node-steps.ts';
import { vaultAfterCrash } from './node-vault.ts';
import { PairMemory } from './pair-memory.ts';
import { fitted } from './parts.ts';
import { CheckRefused } from './refused.ts';
import type { PlannedCall } from './run-rules.ts';
import type { BudgetName, CheckedNode, RichTaskAnswer } from './system.ts';

export type MoveKind = 'deliver' | 'duplicate' | 'lose' | 'fire' | 'saved' | 'computed' | 'crash' | 'restart' | 'call';

/** One thing that may happen at a node. */
export interface NodeMove extends NodeStep {
  readonly kind: MoveKind;
  readonly node: number;
  /** The frame that is delivered, duplicated or lost; −1 for other moves. */
  readonly frame: number;
  /** The sender of that frame; −1 without a frame. */
  readonly from: number;
  /** The timer's id, the task, the saved key, the call's id, or how many saves a crash keeps. */
  readonly about: string;
  readonly cost: BudgetName | undefined;
  /** The operation and input of a call. It is absent for the move in which a client stops waiting. */
  readonly asked?: ListedCall;
}

/**
 * A node's *own moves* need no frame, and are computed in parts. These are the parts besides timers, which count from
 * 0.
 */
export const ownParts = { restart: -1, saved: -2, computed: -3, crash: -4 } as const;

/** The moves of one node. */
export class NodeMoves {
  readonly states: NodeStates;
  readonly steps: NodeSteps;
  readonly #place: number;
  readonly #node: CheckedNode;
  readonly #shared: SharedParts;
  /** By node state and frame. */
  readonly #frameMoves = new PairMemory<readonly NodeMove[]>();
  /** Moves that need no frame, by node state. */
  readonly #ownMovesByState: (readonly NodeMove[] | undefined)[] = [];
  /** Moves that need no frame, by node state and part. */
  readonly #ownParts = new PairMemory<readonly NodeMove[]>();
  /** By the call and the node state. */
  readonly #plannedCallMoves = new Map<PlannedCall, Map<number, readonly NodeMove[]>>();
  readonly #listedCalls: readonly ListedCall[];
  /** By node state and the number of the call. */
  readonly #callMoves = new PairMemory<readonly NodeMove[]>();

  constructor(place: number, node: CheckedNode, shared: SharedParts) {
    this.#place = place;
    this.#node = node;
    this.#shared = shared;
    this.#listedCalls = callsAt(shared.system, node);
    this.steps = new NodeSteps(place, node, shared);
    this.states = this.steps.states;
  }

  /** The possible first steps of the node's first incarnation. */
  births(): readonly NodeStep[] {
    return this.steps.begin(unborn);
  }

  /** The moves that deliver, duplicate or lose a frame in the node state with this number. */
  onFrame(number: number, frame: number): readonly NodeMove[] {
    return this.#frameMoves.of(number, frame, () => fitted(this.#computeFrameMoves(number, frame)));
  }

  /** The moves that need no frame, in the node state with this number. */
  own(number: number): readonly NodeMove[] {
    return (this.#ownMovesByState[number] ??= fitted(this.#computeOwnMoves(number)));
  }

  /**
   * The moves in which the node, in the state with this number, gets the path's call number `count`, counted from 1.
   */
  onCall(number: number, count: number): readonly NodeMove[] {
    return this.#callMoves.of(number, count, () =>
      fitted(this.#computeCallMoves(this.states.stateOf(number), `c${count}`)),
    );
  }

  /** The moves of one part of `own`, without computing the other parts. */
  ownPart(number: number, part: number): readonly NodeMove[] {
    return this.#ownParts.of(number, part, () => fitted(this.#computePartMoves(number, part)));
  }

  /** The moves in which a client of a scenario calls the node in the state with this number. */
  onPlannedCall(number: number, planned: PlannedCall): readonly NodeMove[] {
    const { call, client, name, input } = planned;
    const movesByState = this.#plannedCallMoves.get(planned) ?? new Map<number, readonly NodeMove[]>();
    const moves =
      movesByState.get(number) ?? this.#computeCallMoves(this.states.stateOf(number), call, client, [{ name, input }]);
    this.#plannedCallMoves.set(planned, movesByState.set(number, moves));
    return moves;
  }

  /** The client of an open call stops waiting. */
  timeOut(number: number, call: string): NodeMove {
    const before = this.states.stateOf(number);
    const open = before.calls!.find((other) => other.call === call)!;
    const after = withCalls(
      before,
      before.calls!.filter((other) => other !== open),
    );
    const observations = this.steps.told(
      'world-operation-ended',
      { ...open, outcome: 'unknown', reason: 'timedOut' },
      before,
    );
    return this.#ownMove('call', call, { ...idle(this.states.numberOf(after)), observations }, this.#firingCost);
  }

  #computeCallMoves(
    before: NodeState,
    call: string,
    client: string = call,
    listed: readonly ListedCall[] = this.#listedCalls,
  ): NodeMove[] {
    // A node that is down declines, which changes nothing.
    if (before.snapshot < 0 || this.states.snapshotOf(before.snapshot).status !== 'active') return [];
    return listed.flatMap((asked) => {
      const called = this.steps.told('world-operation-called', { call, client, ...asked }, before);
      const serving = { ...before, calls: [...(before.calls ?? []), { call, name: asked.name }] };
      // The clients of a scenario count their calls themselves.
      const cost = this.#shared.rules === undefined ? 'calls' : undefined;
      const move = { kind: 'call', node: this.#place, frame: -1, from: -1, about: call, cost, asked } as const;
      return this.steps
        .give(serving, { type: 'operation', id: call, ...asked })
        .map((step) => ({ ...step, ...move, observations: [...called, ...step.observations] }));
    });
  }

  #computeFrameMoves(number: number, frame: number): NodeMove[] {
    const before = this.states.stateOf(number);
    const steps = before.snapshot < 0 ? [] : this.steps.give(before, this.#shared.frames.eventOf(frame));
    const changes = steps.filter((step) => this.#isOrdered(frame) || !isIdle(step, number));
    const duplicated = this.mayDuplicate(frame) ? changes : [];
    return [
      ...changes.map((step) => this.#frameMove('deliver', frame, step)),
      ...duplicated.map((step) => this.#frameMove('duplicate', frame, step, 'duplications')),
      ...this.losses(number, frame),
    ];
  }

  #isOrdered(frame: number): boolean {
    return this.#shared.system.network === 'ordered' && this.#shared.frames.channelOf(frame) >= 0;
  }

  mayDuplicate(frame: number): boolean {
    const { network, budgets } = this.#shared.system;
    return (budgets?.duplications ?? 0) > 0 && network !== 'unordered-duplicating' && !this.#isOrdered(frame);
  }

  /** What it costs to lose a frame; undefined if it cannot be lost. A stream to a node that is down breaks for free. */
  lossCost({ snapshot }: NodeState, frame: number): 'losses' | 'free' | undefined {
    const { system, frames, rules } = this.#shared;
    if (rules !== undefined && this.#isOrdered(frame)) {
      if (snapshot < 0) return 'free';
      if (!rules.breaksStreams || frames.frameOf(frame).from === this.#place) return undefined;
    }
    return (system.budgets?.losses ?? 0) > 0 ? 'losses' : undefined;
  }

  losses(number: number, frame: number): NodeMove[] {
    const cost = this.lossCost(this.states.stateOf(number), frame);
    return cost === undefined ? [] : [this.#frameMove('lose', frame, idle(number), cost === 'free' ? undefined : cost)];
  }

  #frameMove(kind: MoveKind, frame: number, step: NodeStep, cost?: BudgetName): NodeMove {
    return moveOf(step, {
      kind,
      node: this.#place,
      frame,
      from: this.#shared.frames.frameOf(frame).from,
      about: '',
      cost,
    });
  }

  #ownMove(kind: MoveKind, about: string, step: NodeStep, cost?: BudgetName): NodeMove {
    return moveOf(step, { kind, node: this.#place, frame: -1, from: -1, about, cost });
  }

  #computeOwnMoves(number: number): NodeMove[] {
    const { failure, snapshot, timers } = this.states.stateOf(number);
    if (failure !== '') return [];
    const fired = this.#shared.system.budgets?.firings === 0 ? [] : timers.keys();
    const parts = snapshot < 0 ? [ownParts.restart] : [...fired, ownParts.saved, ownParts.computed, ownParts.crash];
    return parts.flatMap((part) => this.#computePartMoves(number, part));
  }

  #computePartMoves(number: number, part: number): NodeMove[] {
    const before = this.states.stateOf(number);
    switch (part) {
      case ownParts.restart:
        return this.steps.begin(before).map((step) => this.#ownMove('restart', '', step));
      case ownParts.saved:
        return this.acknowledgements(before).map((step) => this.#ownMove('saved', before.saves[0]!.key, step));
      case ownParts.computed:
        return before.tasks.flatMap(({ task, key }, index) =>
          this.#answers(before, index).map((step) => this.#ownMove('computed', `${task} ${key}`, step)),
        );
      case ownParts.crash:
        return this.#crashes(before).map((step, kept) => this.#ownMove('crash', String(kept), step, 'crashes'));
      default:
        return this.#firings(before, part).filter((move) => !isIdle(move, number));
    }
  }

  get #firingCost(): BudgetName | undefined {
    return this.#shared.system.budgets?.firings === undefined ? undefined : 'firings';
  }

  #firings(before: NodeState, index: number): NodeMove[] {
    const { time, timers } = before;
    const [id, event] = timers[index]!;
    const after = { ...before, timers: timers.toSpliced(index, 1) };
    if (time !== undefined && this.#shared.rules?.hasClock === true) {
      after.time = { ...time, nowUs: Math.max(time.nowUs, time.timers[index]!.dueUs) };
    }
    // A timer without a delay only defers work, and is no time-out.
    const cost = time?.timers[index]!.longestUs === 0 ? undefined : this.#firingCost;
    return this.steps.give(after, firingOf({ id, event })).map((step) => this.#ownMove('fire', id, step, cost));
  }

  /** The oldest unanswered save reaches the disk. */
  acknowledgements(before: NodeState): readonly NodeStep[] {
    const [oldest] = before.saves;
    if (oldest === undefined) return [];
    const after = { ...before, records: withSaved(before.records, [oldest]), saves: before.saves.slice(1) };
    const { key, ticket, refused } = oldest;
    if (refused !== undefined) return this.steps.give(after, { type: 'saveFailed', key, ticket, reason: refused });
    return this.steps.give(after, { type: 'saved', key, ticket });
  }

  #answers(before: NodeState, index: number): readonly NodeStep[] {
    const { task, key, input } = before.tasks[index]!;
    const declared = this.#shared.system.computes?.[task];
    const what = `\`computes\` of the task ${task}`;
    const answers = declared && callUser(what, () => declared(richAs(copyOf(input)), this.#node.id), anArray);
    if (answers === undefined) {
      throw new CheckRefused(`the task ${task} has no declared answers: computes: { '${task}': … }`);
    }
    const after = { ...before, tasks: before.tasks.toSpliced(index, 1) };
    const eventOf = (answer: RichTaskAnswer): InputEvent =>
      'result' in answer
        ? { type: 'computed', task, key, result: toPlain(answer.result) }
        : { type: 'computeFailed', task, key, reason: answer.failed };
    return answers.flatMap((answer) => this.steps.give(after, eventOf(answer)));
  }

  /** The results of a crash, one for each prefix of the unanswered saves that the disk may keep. */
  #crashes(before: NodeState): readonly NodeStep[] {
    const { budgets = {}, crashing } = this.#shared.system;
    const mayCrash = (budgets.crashes ?? 0) > 0 && crashing?.includes(this.#node.id) !== false;
    // A node that has finished has left the network gracefully.
    if (!mayCrash || this.states.snapshotOf(before.snapshot).status !== 'active') return [];
    const { incarnation, saves } = before;
    const vault = before.vault === undefined ? {} : { vault: vaultAfterCrash(before.vault) };
    const time = before.time && { time: { ...before.time, timers: [] } };
    const crashObservations = this.steps.told('world-killed', { incarnation, how: 'powerOff' }, before);
    for (const open of before.calls ?? []) {
      crashObservations.push(
        ...this.steps.told('world-operation-ended', { ...open, outcome: 'unknown', reason: 'nodeStopped' }, before),
      );
    }
    return Array.from({ length: saves.length + 1 }, (_, kept) => {
      const records = withSaved(before.records, saves.slice(0, kept));
      return {
        ...idle(this.states.numberOf({ ...unborn, incarnation, records, ...vault, ...time })),
        observations: crashObservations,
      };
    });
  }
}

/** Builds a move by naming each field, so that all moves have the same hidden class in V8. */
function moveOf(step: NodeStep, { kind, node, frame, from, about, cost }: Omit<NodeMove, keyof NodeStep>): NodeMove {
  const { nodeAfter, sends, observations, choices, armed } = step;
  return { nodeAfter, sends, observations, choices, armed, kind, node, frame, from, about, cost };
}

/** The node's inbox after a move. */
export function inboxAfter(inboxes: Inboxes, inbox: number, { kind, frame }: NodeMove): number {
  switch (kind) {
    case 'deliver':
      return inboxes.afterDelivery(inbox, frame);
    case 'lose':
      return inboxes.afterLoss(inbox, frame);
    case 'crash':
      return inboxes.afterCrash(inbox);
    default:
      return inbox;
  }
}
