/**
 * Runs branches: restores a simulation at a point of an earlier run, lets a mutator add faults, and reports the
 * coverage to the archive.
 *
 * A run is a generator, so that many runs fit into one slice of the watchdog. It yields a promise when it must wait for
 * a task.
 */
import { withRunClock } from '../../host/tripwires.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { logKind, lineTemplateOf } from '../../kernel/user-code/program-lines.ts';
import { shapeOfPayload } from '../../kernel/user-code/program-payloads.ts';
import { judgeNotePrefix } from '../../kernel/verdicts/notes.ts';
import type { ChaosKind } from '../../scenario/chaos/words.ts';
import type { Witness } from '../../simulator/watching/recorder.ts';
import type { AdvanceResult } from '../../simulator/world.ts';
import type { Archive, Situation } from './archive.ts';
import type { Bounds } from './bounds.ts';
import { CoverageTracker, type SavedCoverage, type WatchedStep } from './coverage.ts';
import { families } from './families.ts';
import { hashOfName, mixHash } from './hashes.ts';
import { healAndIsolate } from './isolation.ts';
import type { Mutator, MutatorContext } from './mutator.ts';
import { strikingKinds } from './node-faults.ts';
import { beginOf, healedAt, type Path, type Point } from './paths.ts';
import { RandomMutator } from './random-mutator.ts';
import type { Random } from './random.ts';
import { RecoveryFaults } from './recovery-faults.ts';
import { activeMutations, FaultSchedule, type Delayed } from './schedule.ts';
import { Simulation, type EndReason, type SavedSimulation, type SimulationOptions } from './simulation.ts';
import { Frequencies, Timeouts } from './statistics.ts';
import { createSweep } from './sweep.ts';
import { TargetedMutator } from './targeted-mutator.ts';
import { isolationTuning, tuning } from './tuning.ts';
import { endOfWriteCrashes } from './write-crashes.ts';

/** Work that pauses by yielding. The caller must await a yielded promise before it resumes the work. */
export type Coroutine<Result = void> = Generator<Promise<unknown> | undefined, Result, void>;

interface Checkpoint {
  readonly simulation: SavedSimulation;
  readonly coverage: SavedCoverage;
  readonly delayed: readonly Delayed[];
  readonly bytes: number;
}

const checkpointBytesMax = 160 * 1024 * 1024;
/** A run pauses after this many events, so that the caller can check whether its time is over. */
const batchEvents = 500;
/** A long path gets evenly spaced checkpoints, its *waypoints*. The whole fault window has this many. */
const waypointsMax = 10;
const eventsPerRunMax = 20_000;

/** Executes one run at a time, and keeps the simulations and checkpoints from which later runs begin. */
export class BranchRunner {
  /** How many inputs the nodes have handled, by role and by the type of the input. */
  readonly inputs = new Map<string, Map<string, number>>();
  readonly timeouts: Timeouts;
  /** The number of all inputs that nodes have handled, including replayed ones. */
  events = 0;
  /** Why the world of the current run has ended, if it has. */
  endReason: EndReason | undefined;
  readonly #bounds: Bounds;
  readonly #kinds: readonly ChaosKind[];
  readonly #random: Random;
  readonly #archive: Archive;
  readonly #coverage: CoverageTracker;
  readonly #simulations = new Map<number, Simulation>();
  /** A cache of restorable states, in which the least recently used comes first. */
  readonly #checkpoints = new Map<Point, Checkpoint>();
  readonly #waypoints = new WeakMap<Path, Point[]>();
  readonly #steps = new Frequencies();
  readonly #sends = new Frequencies();
  #checkpointBytes = 0;
  #simulation: Simulation | undefined;
  #schedule: FaultSchedule | undefined;
  #mutator: Mutator | undefined;
  #recoveryFaults: RecoveryFaults | undefined;
  #step: WatchedStep | undefined;
  /** Whether the current run stopped adding faults early, because it met a rare hazard. */
  #isAtRareHazard = false;
  #isSweeping = false;
  /** How much of the fault window a run without faults is active in. It is undefined until that run has been made. */
  #activeUs: Micros | undefined;
  #isReplaying = false;
  #commonSteps = 0;
  #endUs: Micros = 0;
  #timeoutUs: Micros = 0;

  constructor(bounds: Bounds, random: Random, archive: Archive) {
    this.#bounds = bounds;
    this.#kinds = strikingKinds(bounds);
    this.#random = random;
    this.#archive = archive;
    this.timeouts = new Timeouts(bounds.untilUs);
    for (const role of bounds.nodesByRole.keys()) this.inputs.set(role, new Map());
    this.#coverage = new CoverageTracker(
      bounds.nodesByRole,
      (node) => this.#conditionOf(node),
      (family, hash, within) => this.#meet(family, hash, within),
      archive,
    );
  }

  simulationOf(seed: number): Simulation | undefined {
    return this.#simulations.get(seed);
  }

  addSimulation(scenario: Simulation['scenario'], options: Omit<SimulationOptions, 'witness'>): void {
    this.#simulations.set(scenario.seed, new Simulation(scenario, { ...options, witness: this.#witness() }));
  }

  removeSimulation(seed: number): void {
    this.#simulations.delete(seed);
  }

  /** The point that the current run has reached. */
  get point(): Point | undefined {
    return this.#schedule && { path: this.#schedule.path, atUs: this.#schedule.nextUs };
  }

  /** Restores the simulation at the point where a new path begins, and returns what its mutators need. */
  *begin(path: Path): Coroutine<MutatorContext> {
    const schedule = yield* this.#enter(path, 0);
    const timeoutUs = (this.#timeoutUs = this.timeouts.usualUs);
    this.#archive.beginRun();
    return {
      schedule,
      simulation: this.#simulation!,
      bounds: this.#bounds,
      kinds: this.#kinds,
      random: this.#random,
      timeoutUs,
    };
  }

  /** Runs a branch: follows a new path for a short while, and records in the path the faults that a mutator adds. */
  *explore(path: Path): Coroutine {
    const context = yield* this.begin(path);
    const { schedule, bounds, random, timeoutUs } = context;
    // The first run has no mutations and covers the whole fault window, so that late phases get points too.
    if (this.events === 0) {
      yield* this.#advance(bounds.untilUs + 4 * timeoutUs);
      this.#activeUs = Math.min(bounds.untilUs, schedule.nextUs + timeoutUs);
      return;
    }

    this.#recoveryFaults = new RecoveryFaults(context);
    const mutatorKinds = this.#archive.isAtHazard(path.from) ? tuning.mutatorKindsAtHazard : tuning.mutatorKinds;
    const mutatorKind = path.from === undefined ? 'random' : random.pick(mutatorKinds);
    if (mutatorKind === 'isolate') {
      yield* this.#advance(schedule.nextUs + random.pick([2, Math.ceil(timeoutUs / 20)]));
    } else {
      this.#mutator = mutatorKind === 'targeted' ? new TargetedMutator(context) : new RandomMutator(context);
      yield* this.#advance(this.#mutator.busyUntilUs);
      this.#mutator = undefined;
      const recoveredUs = endOfWriteCrashes(context);
      if (recoveredUs > schedule.nextUs) yield* this.#advance(recoveredUs);
      if (!this.#isAtRareHazard && !random.chance(isolationTuning.chance)) return;
    }
    healAndIsolate(context, this.#coverage.rarestHazard?.holders ?? []);
    yield* this.#awaitProgress(schedule.nextUs);
  }

  /** Runs a sweep (sweep.ts): follows a new path to the end of the fault window, and adds faults all the way. */
  *sweep(path: Path): Coroutine {
    const context = yield* this.begin(path);
    this.#isSweeping = true;
    this.#recoveryFaults = new RecoveryFaults(context);
    this.#mutator = createSweep(context, this.#activeUs ?? this.#bounds.untilUs);
    yield* this.#advance(this.#mutator.busyUntilUs);
  }

  /** Continues the current run without further mutations until its world ends, but for at most `eventsMax` events. */
  *finish(eventsMax: number): Coroutine {
    this.#mutator = undefined;
    yield* this.#advance(Infinity, { events: eventsMax });
  }

  /** Continues the run until properties have had something to judge, but for at most about five time-outs. */
  *#awaitProgress(fromUs: Micros): Coroutine {
    const simulation = this.#simulation!;
    const timeoutUs = this.#timeoutUs;
    const enough = simulation.observations.length + isolationTuning.observations;
    for (let part = 1; part <= 12; part += 1) {
      yield* this.#advance(fromUs + Math.ceil(0.4 * part * timeoutUs));
      if (simulation.observations.length >= enough && simulation.progressUs >= fromUs + timeoutUs) return;
    }
  }

  /** Replays a known path up to a point and the step that follows it, and records the coverage. */
  *revisit({ path, atUs }: Point): Coroutine {
    yield* this.#enter(path, Infinity);
    this.#archive.beginRun();
    yield* this.#advance(atUs + 2);
  }

  /**
   * Restores the simulation at the beginning of a path, and schedules the path's mutations that begin before
   * `beforeUs`.
   */
  *#enter(path: Path, beforeUs: Micros): Coroutine<FaultSchedule> {
    const { from } = path;
    const checkpoint = from && (yield* this.#checkpointAt(from));
    const open = from === undefined ? [] : activeMutations(from.path, from.atUs, this.#bounds);
    const simulation = (this.#simulation = this.#simulations.get(path.seed)!);
    this.#isSweeping = this.#isAtRareHazard = false;
    this.endReason = undefined;
    this.#mutator = this.#recoveryFaults = this.#step = this.#schedule = undefined;
    for (const { fault } of open) simulation.parts.faults.define(fault);
    simulation.load(checkpoint?.simulation);
    this.#schedule = new FaultSchedule(path, simulation, this.#bounds, checkpoint?.delayed ?? []);
    this.#schedule.replay(open, beforeUs);
    this.#coverage.load(checkpoint?.coverage);
    return this.#schedule;
  }

  /** Returns the checkpoint of a point. If the cache has none, the path is replayed from an earlier checkpoint. */
  *#checkpointAt(point: Point): Coroutine<Checkpoint> {
    let checkpoint = this.#checkpoints.get(point);
    if (checkpoint === undefined) {
      const schedule = yield* this.#enter(this.#pathFromWaypoint(point), point.atUs);
      yield* this.#advance(point.atUs, { isReplaying: true });
      const open = new Set(activeMutations(point.path, point.atUs, this.#bounds).map(({ fault }) => fault.id));
      const delayed = schedule.delayed.filter(({ fault }) => open.has(fault));
      checkpoint = {
        simulation: this.#simulation!.save(),
        coverage: this.#coverage.save(),
        delayed,
        bytes: this.#simulation!.bytes,
      };
      this.#checkpointBytes += checkpoint.bytes;
    }
    this.#checkpoints.delete(point);
    this.#checkpoints.set(point, checkpoint);
    for (const [oldest, { bytes }] of this.#checkpoints) {
      if (this.#checkpointBytes <= checkpointBytesMax) break;
      this.#checkpoints.delete(oldest);
      this.#checkpointBytes -= bytes;
    }
    return checkpoint;
  }

  /**
   * The rest of a point's path, from the last waypoint before it. Starting there saves replaying all of a long path.
   */
  #pathFromWaypoint({ path, atUs }: Point): Path {
    const fromUs = path.from?.atUs ?? 0;
    const spacingUs = Math.ceil(this.#bounds.untilUs / waypointsMax);
    const index = Math.floor((atUs - fromUs - 1) / spacingUs);
    if (index < 1) return path;

    const waypoints = this.#waypoints.get(path) ?? [];
    this.#waypoints.set(path, waypoints);
    const from = (waypoints[index] ??= { path, atUs: fromUs + index * spacingUs });
    const later = path.mutations.filter((mutation) => beginOf(mutation) >= from.atUs);
    return { ...path, from, salt: undefined, mutations: [...activeMutations(path, from.atUs, this.#bounds), ...later] };
  }

  /** Simulates up to a time, for at most `events` further events. A replay has no limit of events. */
  *#advance(beforeUs: Micros, { isReplaying = false, events = eventsPerRunMax } = {}): Coroutine {
    const { world, scenario } = this.#simulation!;
    const clock = { seed: scenario.seed, nowUs: () => world.now };
    const eventsMax = isReplaying ? Infinity : this.events + events;
    this.#endUs = beforeUs;
    this.#commonSteps = 0;
    this.#isReplaying = isReplaying;
    while (this.endReason === undefined) {
      const progress = withRunClock(clock, () => this.#batch(eventsMax));
      if (progress === undefined) return;
      if (progress.kind === 'done') this.endReason = progress.why;
      else yield progress.kind === 'waiting' ? progress.job.ready() : undefined;
    }
  }

  /** Simulates up to `batchEvents` events. Returns undefined once the run has reached its limit of time or events. */
  #batch(eventsMax: number): AdvanceResult | undefined {
    const { world } = this.#simulation!;
    for (let count = 0; count < batchEvents; count += 1) {
      const isDue = this.#endUs === Infinity || (world.nextAt ?? Infinity) < this.#endUs;
      if (!isDue || this.events >= eventsMax) return undefined;
      const progress = world.advance(1);
      this.#endStep();
      if (progress.kind !== 'budget') return progress;
    }
    return { kind: 'budget' };
  }

  #endStep(): void {
    const step = this.#step;
    if (step === undefined) return;
    this.#step = undefined;
    this.events += 1;
    const hash = this.#coverage.recordStep(step, this.#isReplaying);
    if (this.#isReplaying) return;
    const inputs = this.inputs.get(step.node.role)!;
    inputs.set(step.event.type, (inputs.get(step.event.type) ?? 0) + 1);
    const eventClass = step.effects.reduce((sum, effect) => (sum + effect) | 0, hashOfName(step.event.type));
    const rarity = this.#steps.rarityOf(hash);
    this.#recoveryFaults?.afterStep(step);
    const mutator = this.#mutator;
    if (mutator === undefined) return;
    if (this.#isSweeping) return mutator.afterStep(step, eventClass, rarity);
    this.#isAtRareHazard = this.#stopsAtHazard(step);
    if (!this.#isAtRareHazard) mutator.afterStep(step, eventClass, rarity);
    this.#commonSteps = rarity === 1 ? 0 : this.#commonSteps + 1;
    this.#endUs = Math.max(this.#endUs, mutator.busyUntilUs);
    if (this.#isAtRareHazard || this.#isUneventful()) {
      this.#endUs = 0;
      this.#mutator = undefined;
    }
  }

  /** Whether all faults have healed and only common steps have followed, so that the branch can end. */
  #isUneventful(): boolean {
    const { path, nextUs } = this.#schedule!;
    return (
      this.#commonSteps >= tuning.commonStepsMax && path.mutations.every((mutation) => healedAt(mutation) < nextUs)
    );
  }

  /** Whether a step has met a hazard so rare that the run should stop adding faults, and isolate nodes at once. */
  #stopsAtHazard({ sequence }: WatchedStep): boolean {
    const { rarestHazard } = this.#coverage;
    const { path, nextUs } = this.#schedule!;
    if (rarestHazard?.step !== sequence || nextUs <= (path.from?.atUs ?? 0) + 2) return false;
    const isRare = rarestHazard.hazard.runs <= 3 + isolationTuning.rareHazardShare * this.#archive.runs;
    return isRare && this.#random.chance(isolationTuning.chanceAtHazard);
  }

  #meet(family: number, hash: number, within?: Situation): Situation {
    const { now } = this.#simulation!.world;
    const situation = this.#archive.meet(family, hash, now, within);
    // A rare fact may take a time-out or two to do its damage, so the run is extended.
    if (situation.runs <= 3 && this.#mutator !== undefined && family === families.fact) {
      this.#endUs = Math.max(this.#endUs, now + 2 * this.#timeoutUs);
    }
    return situation;
  }

  /**
   * A code for a node: 0 if it is down, 1 if it is up, and a hash while a message from before its restart is delayed.
   */
  #conditionOf(id: NodeId): number {
    if (this.#simulation?.nodes.get(id)?.up !== true) return 0;
    // Looks for the latest delayed message that an earlier incarnation of this node has sent.
    const start = this.#coverage.startOf(id);
    const late = this.#schedule!.delayed.findLast(({ from, frame }) => from === id && frame < start);
    return late === undefined || !this.#schedule!.isDelaying(late) ? 1 : hashOfName(late.kind);
  }

  /** Listens to the simulation, collects what each step does, and shows each outgoing frame to the mutator. */
  #witness(): Witness {
    const note = (hash: number): boolean => {
      const effects = this.#step?.effects;
      return effects !== undefined && !effects.includes(hash) && effects.push(hash) > 0;
    };
    return {
      input: (sequence, _at, node, { event }, cause) => {
        this.#endStep();
        this.#step = {
          node: this.#simulation!.nodes.get(node)!,
          event,
          cause,
          sequence,
          effects: [],
          observed: 0,
          timer: 0,
          hasSent: false,
        };
      },
      command: (_step, _node, command, frame) => {
        if (this.#step === undefined) return;
        this.#step.hasSent ||= frame !== undefined;
        if (command.type === 'arm') this.#step.timer = hashOfName(command.event);
        if (this.#isReplaying) return;
        if (command.type === 'arm') return this.timeouts.armed(command.event, command.delayUs);
        const shape = frame === undefined ? '' : shapeOfPayload(frame.message);
        const kind = hashOfName((frame?.kind ?? command.type) + shape);
        note(kind);
        const eventClass = mixHash(kind, hashOfName(this.#step.event.type));
        if (frame !== undefined) {
          this.#mutator?.beforeSend(this.#step, frame, eventClass, this.#sends.rarityOf(eventClass));
        }
      },
      observed: ({ kind, node, data }) => {
        if (kind.startsWith(judgeNotePrefix)) return;
        // A fault's hit describes the search's own doing and not the system, so it must not count as coverage.
        if (kind === 'world-fault-hit') return;
        const hash = hashOfName(kind === logKind ? lineTemplateOf(String(data['line'])) : kind);
        if (node === this.#step?.node.id && note(hash)) this.#step.observed ^= hash;
      },
      hit: (_at, _node, fault, what, frame) => {
        if (what !== 'delay' || frame === undefined) return;
        this.#schedule!.delayed.push({ fault, frame: frame.number!, from: frame.from, kind: frame.kind });
      },
      fate: () => {},
    };
  }
}
