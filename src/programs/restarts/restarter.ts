/**
 * Carries out the restart policies of a simulated world.
 *
 * The machine of a process that has ended stays up during the back-off: it refuses connections, and faults can strike
 * it. The next process is a new incarnation of the node, on the same files.
 */
import type { FaultEffect } from '../../faults/faults.ts';
import { waitsForWrite } from '../../faults/kinds/kill.ts';
import type { NodeSpecification } from '../../host/node.ts';
import type { ExitJudge } from '../../judge/tally.ts';
import { present } from '../../kernel/assert.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { RestartPolicy } from '../../kernel/user-code/program-chart.ts';
import type { SimNode } from '../../simulator/node/sim-node.ts';
import type { SimEvent } from '../../simulator/timeline.ts';
import type { RestartedRole, RestartParts, Restarts } from '../../simulator/world-options.ts';
import type { Program } from '../program.ts';
import { crashKind, exitKind } from '../protocol.ts';
import { ExitTally } from './exit-tally.ts';
import {
  backOffUsOf,
  extendStreak,
  loopFailuresMin,
  readRestartPolicy,
  stableUs,
  startedUs,
  type Streak,
} from './policy.ts';

type History = {
  /** When the node's latest process started. */
  readonly startUs: Micros;
  /** The restarts since a process last ran for `stableUs`, and the wait before the latest. */
  readonly retries: number;
  readonly backOffUs: Micros;
  readonly streak: Streak | null;
};

type State = {
  readonly histories: Readonly<Record<NodeId, History>>;
  /** When a fault last ended, or a node came back from one. */
  healedUs: Micros;
  /** When all processes that a fault has ended run again. Until then, others may fail for want of them. */
  backUs: Micros;
};

const noHistory: History = { startUs: 0, retries: 0, backOffUs: 0, streak: null };
/** A program may depend on one that is restarted too, so it may fail for this many of the other's back-offs. */
const awaitedBackOffs = 3;

/** Whether a fault that is in force can make a sound process fail. Some do nothing until their node is stopped. */
function canFailProcess(effect: FaultEffect): boolean {
  if (effect.kind !== 'disk') return !waitsForWrite(effect);
  const { full = false, stall = false, slowFactor = 1, bitRot = 0 } = effect.disk;
  return full || stall || slowFactor > 1 || bitRot > 0;
}

/** The supervisor of all programs of one world. */
class Restarter implements Restarts {
  readonly name = 'restarts';
  readonly #parts: RestartParts;
  #state: State = { histories: {}, healedUs: 0, backUs: 0 };

  constructor(parts: RestartParts) {
    this.#parts = parts;
  }

  observed(kind: string, _data: ValueMap, id: NodeId): void {
    if (kind !== crashKind && kind !== exitKind) return;
    const node = present(this.#parts.nodes.get(id), 'the node that has exited');
    const policy = node.hosted.role.restartPolicy;
    if (policy === undefined || node.isLeaving) return;
    if (kind === crashKind || policy.isAlways) this.#planRestart(node, policy, kind === crashKind);
  }

  noteEvent(event: SimEvent): void {
    const { timeline, nodes } = this.#parts;
    if (event.kind === 'faultEnd' || event.kind === 'start') this.#state.healedUs = timeline.now;
    if (event.kind !== 'start') return;

    const { up, hosted } = nodes.get(event.node)!;
    if (up || hosted.role.restartPolicy === undefined) return;
    this.#update(event.node, { ...noHistory, startUs: timeline.now });
  }

  restart({ node: id, incarnation }: Extract<SimEvent, { kind: 'restart' }>): void {
    const { nodes, lifecycle, timeline } = this.#parts;
    const node = nodes.get(id)!;
    // A fault that has stopped the node meanwhile decides when it comes back.
    if (!node.up || node.isLeaving || node.hosted.incarnation + 1 !== incarnation) return;

    this.#update(id, { startUs: timeline.now });
    lifecycle.end(node, 'closed', 'exit');
    lifecycle.start({ kind: 'start', node: id, incarnation });
  }

  #planRestart({ id, hosted }: SimNode, policy: RestartPolicy, hasCrashed: boolean): void {
    const { timeline, chance, recorder } = this.#parts;
    const { now } = timeline;
    const history = present(this.#state.histories[id], 'the start of a program');
    const ranUs = now - history.startUs;
    const retries = ranUs >= stableUs ? 0 : history.retries;
    const backOffUs = backOffUsOf(policy, retries);

    // Only a process that no fault has touched counts towards a crash loop.
    const hasFailed = hasCrashed || ranUs < startedUs;
    const isInFault = this.#isFaultInForce();
    const isDisturbed = isInFault || history.startUs < this.#state.healedUs;
    if (isDisturbed) this.#state.backUs = Math.max(this.#state.backUs, now + backOffUs);
    const counts = hasFailed && !isDisturbed && now >= this.#state.backUs;
    const streak = counts ? extendStreak(history.streak, now, ranUs) : null;
    this.#update(id, { retries: retries + 1, backOffUs, streak });

    const { failures = 0, sinceUs = now } = streak ?? {};
    const isLoop = failures >= loopFailuresMin && now - sinceUs >= this.#toleratedUs(id, policy);
    const data = { ranUs, failures, failingUs: now - sinceUs, backOffUs: isLoop ? null : backOffUs };
    recorder.observe(id, 'world-restart-decided', data);
    if (isLoop) return;

    // The run must end although a job repeats for ever, or a program fails under a fault that never ends.
    const isAwaited = isInFault ? this.#mayRecover(policy) : hasFailed || isDisturbed;
    const incarnation = hosted.incarnation + 1;
    const key = chance.ofNode(id, incarnation, 'restart', 0);
    timeline.push(now + backOffUs, key, { kind: 'restart', node: id, incarnation, isAwaited });
  }

  #isFaultInForce(): boolean {
    const { faults, nodes, lifecycle } = this.#parts;
    const hasFinished = (node: SimNode): boolean =>
      node.status === 'left' && !lifecycle.isAbsent(node.id) && !lifecycle.isExpected(node);
    const isStopped = (node: SimNode): boolean => node.isLeaving || (!node.up && !hasFinished(node));
    return faults.activeEffects().some(canFailProcess) || [...nodes.values()].some(isStopped);
  }

  /** Whether a fault is going to end, or has just ended. */
  #mayRecover({ loopUs }: RestartPolicy): boolean {
    const { timeline } = this.#parts;
    if (timeline.now < this.#state.healedUs + loopUs) return true;
    return timeline.entries().some(({ value }) => ['faultBegin', 'faultEnd', 'start'].includes(value.kind));
  }

  /** How long a node may keep failing. Its replicas fail in step with it, so only other roles lengthen this time. */
  #toleratedUs(id: NodeId, { loopUs }: RestartPolicy): Micros {
    const role = parseNodeId(id)?.role;
    const others = Object.entries(this.#state.histories).filter(([other]) => parseNodeId(other)?.role !== role);
    return Math.max(loopUs, ...others.map(([, { backOffUs }]) => awaitedBackOffs * backOffUs));
  }

  #update(id: NodeId, change: Partial<History>): void {
    const { histories } = this.#state;
    const history = { ...noHistory, ...histories[id], ...change };
    this.#state = { ...this.#state, histories: { ...histories, [id]: history } };
  }

  roots(): Value[] {
    return [];
  }

  save(): Value {
    return { ...this.#state };
  }

  load(saved: Value): void {
    this.#state = { ...(saved as State) };
  }
}

/** A role with a restart policy also brings the judge of its exits. */
export interface SupervisedRole extends RestartedRole {
  readonly makeExitJudge?: (nodes: readonly NodeSpecification[]) => ExitJudge;
}

/** What the key `restart` adds to the role of a program. */
export function restartPartsOf({
  options,
}: Program): Pick<SupervisedRole, 'restartPolicy' | 'makeRestarts' | 'makeExitJudge'> {
  const restartPolicy = readRestartPolicy(options);
  if (restartPolicy === undefined) return {};
  return {
    restartPolicy,
    makeRestarts: (parts) => new Restarter(parts),
    makeExitJudge: (nodes) => new ExitTally(nodes),
  };
}
