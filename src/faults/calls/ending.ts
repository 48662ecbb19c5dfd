/**
 * Takes a run with `finally` through its last phases, in any world: heal, settle, verify, probe.
 *
 * The fault engine ends the faults by itself. This class observes where each phase ends, and makes the calls of the
 * last two phases, one at a time.
 */
import { isRateLimited, readStatus } from '../../authoring/protocols/http-callers.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { microsPerMs, microsPerSecond, backOff, type Micros } from '../../kernel/time.ts';
import type { CallOptions, CallWorld } from './call-world.ts';
import type { Callers } from './callers.ts';
import type { Clients } from './clients.ts';
import { FinalCalls, type SavedFinalCalls } from './final-calls.ts';
import {
  callerOf,
  isFinalCall,
  isProbe,
  limitedTriesMax,
  type CallEnd,
  type EndingPlan,
  type NextCall,
} from './plan.ts';
import { Probes, type SavedProbes } from './probes.ts';

/** The name under which an ending schedules its next step. */
export const endingMoment = 'ending';

const pauseAfterAnswerUs = microsPerMs;
const pauseAfterFailureUs = 100 * microsPerMs;
/** A service that has become slow, as a growing list does, has not failed for good. */
const serviceTimeoutUs = 60 * microsPerSecond;
/** Rate limits are waited out until this time of a run, which leaves room for the longest pause within an hour. */
const limitsAwaitedUntilUs = 1_800 * microsPerSecond;

/** The state of the final calls and probes of services. */
type ServiceCalls = {
  /** The final call or probe that is open. */
  readonly call: NextCall | null;
  /** How many in a row have met a rate limit. */
  readonly limited: number;
  /** The callers that were made to log in again. */
  readonly loggedOut: readonly string[];
};
const noServiceCalls: ServiceCalls = { call: null, limited: 0, loggedOut: [] };

/** While `watching`, the run only goes on, so that nodes can show their progress. */
type Phase = 'faulty' | 'settling' | 'verifying' | 'probing' | 'watching' | 'over';

/** What a checkpoint keeps of an `Ending`. */
export type SavedEnding = {
  readonly phase: Phase;
  readonly finalCalls: SavedFinalCalls;
  readonly probes: SavedProbes;
  readonly service?: ServiceCalls;
};

/** What an ending asks of the driver of calls. */
export interface EndingDriver {
  readonly clients: Clients;
  readonly callers: Callers;
  /** When the last ordinary call ended; undefined while one is open or scheduled. */
  idleSince(): Micros | undefined;
  call(call: NextCall): void;
}

/** The state machine of the phases. The driver calls `advance` at each `endingMoment`. */
export class Ending {
  readonly #plan: EndingPlan;
  readonly #world: CallWorld;
  readonly #nodes: readonly NodeId[];
  readonly #driver: EndingDriver;
  readonly #finalCalls: FinalCalls;
  readonly #probes: Probes;
  #phase: Phase = 'faulty';
  #service = noServiceCalls;

  constructor(plan: EndingPlan, world: CallWorld, options: CallOptions, driver: EndingDriver) {
    this.#plan = plan;
    this.#world = world;
    this.#nodes = options.nodes;
    this.#driver = driver;
    this.#finalCalls = new FinalCalls(options.plan, world, options.finalReads);
    this.#probes = new Probes(options.plan, world, driver.clients, driver.callers);
  }

  get isOver(): boolean {
    return this.#phase === 'over';
  }

  begin(): void {
    // One microsecond later, the faults that end at `healAtUs` have ended.
    this.#world.schedule(this.#plan.healAtUs + 1, endingMoment);
  }

  /** Takes note of a valid call, from which final reads and probes get their inputs. */
  noteCall(call: NextCall): void {
    this.noteKeys(call);
    if (!isProbe(call.id)) this.#probes.noteCall(call);
  }

  /** Takes note of the keys or ids in an input. The first caller to name one makes its final reads. */
  noteKeys(call: NextCall): void {
    if (this.#phase !== 'faulty' && this.#phase !== 'settling') return;
    this.#finalCalls.noteCall(this.#driver.callers.traitsOf(call) ? { ...call, caller: callerOf(call) } : call);
  }

  /** Takes the end of any call. */
  noteEnd(end: CallEnd): void {
    if (!isProbe(end.call)) this.#probes.noteOtherEnd(end);
    if (!isFinalCall(end.call)) return;

    const { call, limited } = this.#service;
    const isLimited = call !== null && isRateLimited(end.reason);
    this.#service = { ...this.#service, call: null, limited: isLimited ? limited + 1 : 0 };
    if (call !== null && readStatus(end.reason) >= 500) this.#renewSession(call);
    (this.#phase === 'verifying' ? this.#finalCalls : this.#probes).noteEnd(end, isLimited);

    if (isLimited && limited + 1 < limitedTriesMax && this.#world.now < limitsAwaitedUntilUs) {
      return this.#continueAfter(backOff(microsPerSecond, 2 * limited, 2 * limitedTriesMax));
    }
    this.#continueAfter(end.outcome === 'answered' ? pauseAfterAnswerUs : pauseAfterFailureUs);
  }

  /** Some services answer an expired token with 500, so each caller logs in once more before that counts. */
  #renewSession(call: NextCall): void {
    const { loggedOut } = this.#service;
    const caller = callerOf(call);
    if (loggedOut.includes(caller) || this.#driver.callers.traitsOf(call)?.hasLogIn !== true) return;
    this.#service = { ...this.#service, loggedOut: [...loggedOut, caller] };
    this.#driver.callers.logOut(call.node, caller);
  }

  #call(call: NextCall): void {
    if (this.#driver.callers.traitsOf(call) === undefined) return this.#driver.call(call);
    this.#service = { ...this.#service, call };
    const isWritten = this.#phase === 'verifying' && this.#plan.verify !== undefined;
    this.#driver.call(isWritten ? call : { ...call, timeoutUs: Math.max(call.timeoutUs, serviceTimeoutUs) });
  }

  /** Takes the step that was scheduled as `endingMoment`. */
  advance(): void {
    switch (this.#phase) {
      case 'faulty':
        this.#phase = 'settling';
        this.#world.observe('', 'world-healed', {});
        return this.#settle();
      case 'settling':
        return this.#settle();
      case 'verifying':
        return this.#verify();
      case 'probing':
        return this.#probe();
      case 'watching':
      case 'over':
        this.#phase = 'over';
        return this.#world.observe('', 'world-probed', this.#probes.result());
    }
  }

  #continueAfter(delayUs: Micros): void {
    this.#world.schedule(this.#world.now + delayUs, endingMoment);
  }

  #living(): NodeId[] {
    const world = this.#world;
    return this.#nodes.filter((node) => world.isUp(node) && world.isAbsent?.(node) !== true && world.isHonest(node));
  }

  /** Waits until no fault, start or call has happened for `settleUs`. */
  #settle(): void {
    const world = this.#world;
    const { healAtUs, settleUs } = this.#plan;
    const calmSince = Math.max(healAtUs, world.lastChangeAt(), this.#driver.idleSince() ?? world.now);
    if (world.now < calmSince + settleUs) return world.schedule(calmSince + settleUs, endingMoment);

    const living = this.#living();
    this.#phase = 'verifying';
    world.observe('', 'world-settled', { living });
    this.#finalCalls.begin(living);
    this.#verify();
  }

  /**
   * A program may notice a dead connection only at a final call, and exit then. After its restart the system gets its
   * time to settle again. Returns whether the next call was put off.
   */
  #awaitRestarts(): boolean {
    const world = this.#world;
    if (this.#nodes.every((node) => world.roleOf(node).restartPolicy === undefined)) return false;

    const settledAt = world.lastChangeAt() + this.#plan.settleUs;
    if (world.now < settledAt) world.schedule(settledAt, endingMoment);
    return world.now < settledAt;
  }

  #verify(): void {
    if (this.#awaitRestarts()) return;
    const call = this.#finalCalls.next();
    if (call !== undefined) return this.#call(call);

    this.#phase = this.#plan.probes === undefined ? 'over' : 'probing';
    this.#world.observe('', 'world-verified', this.#finalCalls.isIncomplete ? { isIncomplete: true } : {});
    if (this.isOver) return;
    this.#probes.begin(this.#living());
    this.#probe();
  }

  #probe(): void {
    if (this.#awaitRestarts()) return;
    const call = this.#probes.next();
    if (call !== undefined) return this.#call(call);

    this.#phase = 'watching';
    this.#continueAfter(this.#plan.probes?.watchesProgress === true ? this.#plan.settleUs : 1);
  }

  save(): SavedEnding {
    return {
      phase: this.#phase,
      finalCalls: this.#finalCalls.save(),
      probes: this.#probes.save(),
      service: this.#service,
    };
  }

  load({ phase, finalCalls, probes, service = noServiceCalls }: SavedEnding): void {
    this.#service = service;
    this.#phase = phase;
    this.#finalCalls.load(finalCalls);
    this.#probes.load(probes);
  }
}
