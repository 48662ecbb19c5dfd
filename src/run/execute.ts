/**
 * Executes a scenario in the simulator: scenario × seed → trace → findings.
 *
 * It is the only place that awaits between slices of the loop (for signals, progress, and results of
 * compute threads), and it turns an `InvariantViolation` into the verdict `crash`. It imports nothing of
 * Node: clock, yielding, hashing, threads and folder are ports, so it runs in a browser too.
 */
import { sha256Pure } from '../crypto/digest.ts';
import { ed25519Pure } from '../crypto/ed25519.ts';
import type { SignatureScheme } from '../crypto/identity.ts';
import { primitivesPure } from '../crypto/primitives-pure.ts';
import type { Primitives } from '../crypto/primitives.ts';
import { SimulatedIdentities } from '../crypto/simulated-identities.ts';
import type { CallPlan } from '../faults/calls/plan.ts';
import { locateThrown, describeThrown } from '../host/describe-thrown.ts';
import type { IntentWatch } from '../host/intent.ts';
import type { SignerPort } from '../host/ports.ts';
import type { TaskRunner } from '../host/task-runner.ts';
import { withRunClock } from '../host/tripwires.ts';
import { calledWords, concludedWords, type Finding } from '../judge/verdict.ts';
import { assert, InvariantViolation, present } from '../kernel/assert.ts';
import { compareNodeIds, parseNodeId, type NodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import type { Observation } from '../kernel/properties.ts';
import { BlobStore, diskBytesFor, largestBlobBytesIn, type Sha256 } from '../kernel/storage/blobs.ts';
import { printable } from '../kernel/text/plain-words.ts';
import { dimensions, writeQuantity } from '../kernel/text/units.ts';
import { microsPerSecond } from '../kernel/time.ts';
import { createAbort, findAbort, showsLackOfMemory, type Abort } from '../kernel/verdicts/aborts.ts';
import { figuresOf } from '../scenario/machines/carry.ts';
import { watchRunner, type MergeWatch } from '../scenario/merge-watch.ts';
import { prepare, type Prepared, type Supplies } from '../scenario/prepare.ts';
import { listFinalReads, loadJudges } from '../scenario/properties/ready-properties.ts';
import type { Registry } from '../scenario/registry.ts';
import { startSeedOf, taskLimitOf, type ResolvedScenario } from '../scenario/resolved.ts';
import { fitVirtualTime } from '../scenario/run-limits.ts';
import { hasAttacker } from '../simulator/faults/attackers.ts';
import { CachingSigner } from '../simulator/node/signing.ts';
import { decodeRecording, recordingName, type Recording } from '../simulator/playback/recording.ts';
import type { WaitingNode } from '../simulator/watching/chart-states.ts';
import type { Witness } from '../simulator/watching/recorder.ts';
import type { SimWorldOptions, WireForm } from '../simulator/world-options.ts';
import { SimWorld, type AdvanceResult, type RunningWorld } from '../simulator/world.ts';
import { withCorruptionRemark, withInterruptionRemark } from './fault-remarks.ts';
import { JudgedRun, type FinishedRun, type JudgedRunPorts } from './judged-run.ts';
import { requireMemory } from './machine-memory.ts';
import type { RunRecorder, RunWatch } from './recorder.ts';
import type { RunProgress } from './result.ts';
import type { StartSlot } from './warm-starts.ts';

/** What a run takes from its surroundings. */
export interface ExecutePorts extends Omit<Supplies, 'sha256' | 'publicKeyOf'> {
  /** The memory of the machine, where it is known. */
  readonly memoryBytes?: number;
  /**
   * SHA-256; defaults to the pure implementation, for platforms without a native one, such as a browser. Results are
   * equal.
   */
  readonly sha256?: Sha256;
  /**
   * Ed25519; defaults to the pure implementation, for platforms without a native one. Signatures and verification
   * results are equal.
   */
  readonly signatures?: SignatureScheme;
  /** Real cryptography, for runs that need it; defaults to the pure implementation. Results are equal. */
  readonly primitives?: Primitives;
  /** Creates the task runner that stores its results in `blobs`. */
  readonly runnerFor: (blobs: BlobStore) => TaskRunner;
  /** Trouble of the real machine that has failed a task. A run that does not pass in spite of it is aborted. */
  readonly taskTrouble?: () => Abort | undefined;
  /** Seconds of a monotonic clock. */
  readonly wallSeconds: () => number;
  /** How long the loop runs before it yields to the event loop; 0.02 by default. */
  readonly sliceSecondsMax?: number;
  /** Yields to the event loop, so that signals and messages from threads are handled. */
  readonly yieldTurn: () => Promise<void>;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: RunProgress) => void;
  readonly recorder?: RunRecorder;
  /** Takes measurements during the run. */
  readonly watch?: RunWatch;
  /** Is shown the tasks of the run, to measure its merges. */
  readonly mergeWatch?: MergeWatch | undefined;
  /** Is notified of everything that happens, so that the run can be explained. */
  readonly witness?: Witness;
  /** Runs a slice of the loop and ends it when a step is stuck (see watchdog.ts); without it, just runs it. */
  readonly watched?: <T>(slice: () => T) => T;
  /** Steps each input twice and compares, which finds state outside of snapshots. */
  readonly pure: boolean;
  readonly wire?: WireForm | undefined;
  readonly digest?: JudgedRunPorts['digest'];
  /**
   * Where the start of a warm run is loaded from, or saved. Not with a recorder, watch or witness, which would miss its
   * events.
   */
  readonly start?: StartSlot | undefined;
  /** The watch behind `honestRole`, whose coverage marks are saved with a warm start. */
  readonly coverage?: Pick<IntentWatch, 'save' | 'load'>;
  /** @internal Makes the world of a direct run (direct.ts) in place of the simulator. */
  readonly makeWorld?: (options: SimWorldOptions) => RunningWorld;
  /** @internal The properties whose findings a direct run discards, as the keys of this map. */
  readonly unjudgeable?: ReadonlyMap<string, unknown>;
}

/** The result of a simulated run, with figures that only a simulator has. */
export interface Execution extends FinishedRun {
  readonly bytesByKind: Readonly<Record<string, number>>;
  readonly blobBytesPeak: number;
  /** The peak length of the event queue, sampled after each batch of events. */
  readonly pendingPeak: number;
  /** Why the verdict is `aborted`. */
  readonly abort?: Abort;
}

/** Runs a resolved scenario. Throws `SectionRefused` before anything has happened, and nothing after. */
export async function execute(scenario: ResolvedScenario, registry: Registry, ports: ExecutePorts): Promise<Execution> {
  const loading = loadJudges(scenario, registry);
  if (loading !== undefined) await loading;
  const calls = scenario.calls && (await ownerFor(scenario.calls, scenario, registry, ports));
  const carriage = scenario.carry && (await loadCarriage(scenario, registry));
  return new RunningScenario(scenario, registry, ports, { calls, carriage }).run();
}

/** Loads the part of a world that acts as the owner of its nodes, and makes the scenario's calls. */
export async function ownerFor(
  plan: CallPlan,
  scenario: ResolvedScenario,
  registry: Registry,
  { pure, witness }: Pick<ExecutePorts, 'pure' | 'witness'>,
): Promise<SimWorldOptions['calls']> {
  const { SimCalls } = await import('../simulator/faults/calls.ts');
  await loadJudges(scenario, registry);
  const { stalledAfterUs, virtualTimeMaxUs } = scenario;
  const finalReads = listFinalReads(scenario, registry);
  const options = { plan, finalReads, modules: registry.modules, pure, stalledAfterUs, virtualTimeMaxUs };
  return (parts) => new SimCalls(parts, { ...options, onMade: (call) => witness?.called?.(call) });
}

/** Loads the factory of simulated carriages, which a scenario with `carry` needs. */
export async function loadCarriage(scenario: ResolvedScenario, registry: Registry): Promise<Owners['carriage']> {
  const { SimCarriage } = await import('../simulator/network/carriage.ts');
  const { machines, carry = [] } = scenario;
  const figures = new Map(carry.map((rule) => [rule.over, figuresOf(rule, scenario, registry)]));
  return (parts) => new SimCarriage(parts, { machines, carry, figures });
}

/** The options of a world that follow from its scenario. */
export function worldOptionsOf(
  scenario: ResolvedScenario,
  { tasks }: Registry,
  { specifications, pinned, invited }: Prepared,
  { primitives = primitivesPure, pure, wire }: Pick<ExecutePorts, 'primitives' | 'pure' | 'wire'>,
): Omit<SimWorldOptions, 'runner' | 'blobs' | 'signer' | 'watcher'> {
  const { seed, warm, salt, faults, reseed, buggify, virtualTimeMaxUs, eventsMax, stalledAfterUs } = scenario;
  const { disk } = scenario.weather;
  const largestBlobBytes = largestBlobBytesIn(pinned);
  const bytesMax = diskBytesFor(disk.bytesMax, largestBlobBytes);
  return {
    seed: startSeedOf(scenario),
    branch: warm === undefined ? undefined : { atUs: warm.untilUs, seed },
    salt,
    environment: { ...scenario.weather, disk: { ...disk, bytesMax } },
    faults,
    healAtUs: scenario.calls?.ending?.healAtUs,
    reseed,
    buggify,
    virtualTimeMaxUs: fitVirtualTime(virtualTimeMaxUs, largestBlobBytes),
    eventsMax,
    taskLimit: taskLimitOf(scenario),
    stalledAfterUs,
    stallsWhenCertain: scenario.stallsWhenCertain,
    ownRoles: new Set(Object.keys(scenario.roles)),
    nodes: specifications,
    machines: (invited?.placing ?? scenario).machines,
    invited,
    tasks,
    primitives: scenario.cryptography === 'real' || hasAttacker(faults) ? primitives : undefined,
    pinned,
    pure,
    wire,
  };
}

/** The parts of a world that call operations of its nodes. They are loaded on demand. */
type Owners = Pick<SimWorldOptions, 'calls' | 'carriage'>;

/** A place in a run: its virtual time, and the number of its event. */
type Moment = Pick<Finding, 'at' | 'event'>;

type EndReason = Extract<AdvanceResult, { kind: 'done' }>['why'];

/** Why a run ended, as the end of a sentence. */
const endWords: Readonly<Record<Exclude<EndReason, 'stalled'>, string>> = {
  concluded: concludedWords,
  called: calledWords,
  quiet: 'nothing more could happen',
  virtualTime: 'its virtual time was over',
  events: 'it had used up its events',
};

/** Events between two clock checks. */
const batchEvents = 100;

/**
 * A slice is also limited by its number of events, whatever the clock says. With slices of 20 ms, the first may have
 * 500 events, and each later one 500 more, up to `sliceEventsMax`.
 */
const sliceEventsPerSecond = 25_000;
const sliceEventsMax = 50_000;

class RunningScenario {
  readonly #scenario: ResolvedScenario;
  readonly #ports: ExecutePorts;
  readonly #blobs: BlobStore;
  readonly #prepared: Prepared;
  readonly #judged: JudgedRun;
  readonly #world: RunningWorld;
  readonly #began: number;
  readonly #findings: Finding[] = [];
  readonly #signer: SignerPort;
  #abort: Abort | undefined;
  /** When trouble of the real machine first failed a task. */
  #taskTroubleMoment: Moment | undefined;
  #pendingPeak = 0;
  #sliceEvents = 0;
  /** Set while the run is in a warm start that it will save. */
  #saving: { readonly slot: StartSlot; readonly untilUs: number; readonly observations: Observation[] } | undefined;

  constructor(scenario: ResolvedScenario, registry: Registry, ports: ExecutePorts, owners: Owners) {
    this.#scenario = scenario;
    this.#ports = ports;
    this.#began = ports.wallSeconds();
    const { recorder, sha256 = sha256Pure, signatures: scheme = ed25519Pure } = ports;
    const identities = new SimulatedIdentities({ seed: startSeedOf(scenario), sha256, scheme });
    // Bound rather than a closure: a saved start retains this function, and a closure would retain the whole run.
    const publicKeyOf = identities.publicKeyOf.bind(identities);
    this.#blobs = new BlobStore(sha256, bytesBeforeCollectionOf(scenario));
    const saved = ports.start?.saved;
    this.#prepared = saved?.prepared ?? prepare(scenario, registry, { ...ports, sha256, publicKeyOf }, this.#blobs);
    if (ports.memoryBytes !== undefined) requireMemory(scenario, registry, this.#prepared, ports.memoryBytes);
    const { watch, witness, digest } = ports;
    this.#judged = new JudgedRun(scenario, registry, this.#prepared, {
      sha256,
      digest,
      blobs: this.#blobs,
      ...(recorder === undefined ? {} : { recorder }),
      ...(witness === undefined ? {} : { witness }),
      onState: (one) => this.#saving?.observations.push(one),
      onObservation: (one) => {
        this.#saving?.observations.push(one);
        watch?.observe(one, this.#world.counters);
      },
    });
    this.#signer = saved?.signer ?? new CachingSigner(identities, sha256);
    this.#world = this.#makeWorld(registry, this.#signer, owners);
  }

  #makeWorld(registry: Registry, signer: SignerPort, owners: Owners): RunningWorld {
    const { makeWorld = (options) => new SimWorld(options), mergeWatch } = this.#ports;
    const runner = this.#ports.runnerFor(this.#blobs);
    return makeWorld({
      ...worldOptionsOf(this.#scenario, registry, this.#prepared, this.#ports),
      ...owners,
      // A task that is stopped in the debugger may take any time.
      ...(this.#ports.watched === undefined && { taskLimit: undefined }),
      runner: mergeWatch === undefined ? runner : watchRunner(runner, this.#blobs, mergeWatch),
      blobs: this.#blobs,
      signer,
      watcher: this.#judged.watcher,
      recording: this.#readRecording(),
    });
  }

  /** The recording that the scenario names. The code that read its file has validated it. */
  #readRecording(): Recording | undefined {
    if (this.#scenario.recording === undefined) return undefined;
    return decodeRecording(present(this.#ports.files.get(recordingName), 'the recording of the scenario'));
  }

  async run(): Promise<Execution> {
    this.#reportProgress();
    const end = await this.#loop();
    const { now, counters, recreation } = this.#world;
    const isQuiet = this.#world.nextAt === undefined;
    const judged = this.#judged.finish(this.#blobs, {
      at: now,
      ...end,
      isQuiet,
      unfinished: this.#world.unfinished(),
      abandoned: this.#world.listAbandoned(),
    });
    const addRemarks = (finding: Finding): Finding =>
      withInterruptionRemark(
        withCorruptionRemark(finding, counters.corruptions, this.#scenario),
        counters.interruptions,
      );
    const { mergeWatch } = this.#ports;
    const { unusedRule } = judged.outcome;
    const execution: Execution = {
      ...judged,
      summary: { ...judged.summary, findings: judged.summary.findings.map(addRemarks) },
      findings: this.#findings.map(addRemarks),
      complete: end.complete,
      events: counters.inputs,
      messages: counters.messages,
      virtualUs: now,
      wallSeconds: this.#ports.wallSeconds() - this.#began,
      rejected: Object.fromEntries(counters.rejected),
      bytesByKind: Object.fromEntries(counters.bytesByKind),
      activeFaults: this.#world.activeFaults(),
      blobBytesPeak: this.#blobs.residentBytesPeak,
      pendingPeak: this.#pendingPeak,
      data: this.#prepared.data,
      ...(recreation === undefined ? {} : { recreation }),
      ...(mergeWatch && { merges: { ...mergeWatch.end(), ...(unusedRule !== undefined && { unusedRule }) } }),
    };
    const abort = this.#abort ?? this.#findTroubleBehind([...execution.findings, ...execution.summary.findings]);
    if (abort !== undefined && !this.#ports.signal.aborted) {
      return asAborted(execution, abort, this.#listViolationsBeforeTrouble(execution));
    }
    if (this.#judged.waitObservations.length === 0) return execution;
    return (await import('./unexplored.ts')).excuseDelays(execution, this.#judged.waitObservations);
  }

  /**
   * Looks for trouble of the real machine behind the findings, such as a lack of memory. Properties, tasks and programs
   * that restart catch their own errors, so such trouble may appear as an ordinary finding.
   */
  #findTroubleBehind(findings: readonly Finding[]): Abort | undefined {
    if (findings.length === 0) return undefined;
    const starved = findings.find(({ message }) => showsLackOfMemory(message));
    return starved === undefined ? this.#ports.taskTrouble?.() : createAbort('memory', starved.message.split('\n')[0]!);
  }

  #nextMoment(): Moment {
    return { at: this.#world.now, event: this.#judged.lastEvent + 1 };
  }

  /** Trouble of the real machine may have caused any later finding, so only these violations are sound. */
  #listViolationsBeforeTrouble({ findings, summary }: Execution): Finding[] {
    const starved = [...findings, ...summary.findings].filter(({ message }) => showsLackOfMemory(message));
    const troubles: Moment[] = [this.#taskTroubleMoment ?? this.#nextMoment(), ...starved];
    // All times of a direct run are 0, so only the numbers of its events tell their order.
    const order = this.#scenario.world === 'direct' ? 'event' : 'at';
    return summary.findings
      .filter((finding) => finding.class === 'fail' && this.#ports.unjudgeable?.has(finding.property) !== true)
      .filter((finding) => troubles.every((trouble) => finding[order] < trouble[order]));
  }

  /** Advances until the world is done; every way to end early becomes a finding. */
  async #loop(): Promise<{ complete: boolean; because: string }> {
    const { signal, yieldTurn, watched = (slice) => slice() } = this.#ports;
    const clock = { seed: this.#scenario.seed, nowUs: () => this.#world.now };
    try {
      this.#begin();
    } catch (error) {
      return this.#endAsCrashed(error);
    }
    for (;;) {
      if (signal.aborted) return this.#endAsInterrupted();
      if (this.#ports.taskTrouble?.() !== undefined) this.#taskTroubleMoment ??= this.#nextMoment();
      let progress: AdvanceResult;
      try {
        progress = withRunClock(clock, () => watched(() => this.#slice()));
        if (progress.kind === 'waiting') await orAborted(progress.job.ready(), signal);
      } catch (error) {
        return this.#endAsCrashed(error);
      }
      this.#reportProgress();
      if (progress.kind === 'done') return this.#endAsDone(progress.why);
      if (progress.kind === 'waiting') continue;
      await yieldTurn();
    }
  }

  #requireSimulator(): SimWorld {
    assert(this.#world instanceof SimWorld, 'only the simulator saves and loads warm starts');
    return this.#world;
  }

  #begin(): void {
    const { start: slot, coverage } = this.#ports;
    const { warm } = this.#scenario;
    const saved = slot?.saved;
    if (saved === undefined) {
      if (slot !== undefined && warm !== undefined) this.#saving = { slot, untilUs: warm.untilUs, observations: [] };
      return this.#world.begin();
    }
    this.#requireSimulator().load(saved.world);
    this.#judged.load(saved.judged);
    if (saved.coverage !== undefined) coverage?.load(saved.coverage);
  }

  /** Advances for the time of a slice. */
  #slice(): AdvanceResult {
    const { wallSeconds, sliceSecondsMax = 0.02 } = this.#ports;
    const end = wallSeconds() + sliceSecondsMax;
    this.#sliceEvents = Math.min(sliceEventsMax, this.#sliceEvents + sliceSecondsMax * sliceEventsPerSecond);
    for (let events = batchEvents; ; events += batchEvents) {
      const progress = this.#advance(batchEvents);
      this.#pendingPeak = Math.max(this.#pendingPeak, this.#world.pending);
      if (progress.kind !== 'budget' || events >= this.#sliceEvents || wallSeconds() >= end) return progress;
    }
  }

  /** Handles some events, and saves the warm start once the run reaches the end of that start. */
  #advance(events: number): AdvanceResult {
    const world = this.#world;
    if (this.#saving === undefined) return world.advance(events);
    const { slot, untilUs, observations } = this.#saving;
    const progress = world.advance(events, untilUs);
    const size = { inputs: world.counters.inputs, blobBytes: this.#blobs.residentBytesPeak };
    if (!slot.fits(size)) this.#saving = undefined;
    else if (progress.kind === 'budget' && (world.nextAt ?? Infinity) >= untilUs) {
      const judged = this.#judged.save(observations);
      const coverage = this.#ports.coverage?.save();
      const saved = this.#requireSimulator().save();
      slot.keep({ prepared: this.#prepared, signer: this.#signer, world: saved, judged, coverage }, size);
      this.#saving = undefined;
    }
    return progress;
  }

  #addFinding(verdict: Finding['class'], message: string, node: string): void {
    const event = this.#judged.lastEvent;
    this.#findings.push({ class: verdict, property: '', at: this.#world.now, node, event, message, facts: [] });
  }

  #endAsInterrupted(): { complete: boolean; because: string } {
    this.#addFinding('interrupted', 'the run was interrupted before its end', '');
    return { complete: false, because: 'it was interrupted' };
  }

  /** An error during a run is trouble of the real machine, or a programming error in a role, a task, or Orrery. */
  #endAsCrashed(error: unknown): { complete: boolean; because: string } {
    this.#abort = findAbort(error);
    if (this.#abort !== undefined && this.#ports.signal.aborted) return this.#endAsInterrupted();
    const known = error instanceof InvariantViolation;
    const node = known ? String(error.context['node'] ?? '') : '';
    const unavailable = error instanceof Error && (error as { kind?: unknown }).kind === 'unavailable';
    const words = known || unavailable ? error.message : `${describeThrown(error)}${locateThrown(error)}`;
    this.#addFinding(unavailable ? 'invalid' : 'crash', words, node);
    return { complete: false, because: 'it crashed' };
  }

  #endAsDone(why: EndReason): { complete: boolean; because: string } {
    const unfinished = this.#world.unfinished();
    if (why !== 'concluded' && unfinished.length > 0) {
      const message = `${unfinished.join(', ')} had not finished when ${this.#wordsOf(why)}`;
      const waits = this.#world.waits();
      const lines = [message, ...listAwaited(waits), ...waitingWords(waits, unfinished)];
      this.#addFinding('stalled', lines.join('\n'), unfinished[0]!);
    }
    return { complete: true, because: this.#wordsOf(why) };
  }

  #wordsOf(why: EndReason): string {
    if (why !== 'stalled') return endWords[why];
    const { stalledAfterUs } = this.#scenario;
    const since = ((this.#world.lastProgressAt ?? 0) / microsPerSecond).toFixed(1);
    if (stalledAfterUs === null) return `nothing could change any more, since ${since} s`;
    return `nothing new had happened for ${writeQuantity(stalledAfterUs, dimensions.duration)} (limits.stalledAfter), since ${since} s`;
  }

  #reportProgress(): void {
    const { inputs } = this.#world.counters;
    const judged = this.#judged.progress();
    const wallSeconds = this.#ports.wallSeconds() - this.#began;
    const standing = () => ({ nodesUp: this.#world.nodesUp(), activeFaults: this.#world.activeFaults() });
    this.#ports.onProgress({ virtualUs: this.#world.now, events: inputs, wallSeconds, standing, ...judged });
  }
}

/** Replaces the findings by the abort, and by the violations from before it. */
function asAborted(execution: Execution, abort: Abort, earlier: Finding[]): Execution {
  const { virtualUs: at, lastEvent: event = 0, summary } = execution;

  // A hunt shows only the abort's message, so the message names the first earlier violation.
  const remark = earlier[0] === undefined ? '' : `. Before that, the run violated "${earlier[0].property}"`;
  const message = abort.message + remark;
  return {
    ...execution,
    abort: { ...abort, message },
    complete: false,
    findings: [{ class: 'aborted', property: '', at, node: '', event, message, facts: [] }],
    summary: { ...summary, findings: earlier },
  };
}

/** Waits for a promise, or for the signal if that comes first. */
function orAborted(promise: Promise<void>, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve, reject) => {
    const stop = (): void => resolve();
    signal.addEventListener('abort', stop, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', stop));
  });
}

// Describes the states in which nodes were waiting when a run ended before they finished.

export type { WaitingNode };

/** Maximum number of node groups reported; there are seldom more than a few per role. */
const groupsMax = 12;

/** The distinct sentences in which nodes say for whom they wait. */
export function listAwaited(nodes: readonly Pick<WaitingNode, 'waiting'>[]): readonly string[] {
  return [...new Set(nodes.flatMap(({ waiting }) => waiting ?? []))].slice(0, groupsMax).map(printable);
}

/** A line for each group of nodes of a role that are in the same states, `unfinished` nodes first. */
export function waitingWords(waits: readonly WaitingNode[], unfinished: readonly NodeId[]): readonly string[] {
  const groups = new Map<string, { readonly states: string; readonly nodes: NodeId[] }>();
  const awaited = new Set(unfinished);
  const rank = ({ node }: WaitingNode): number => (awaited.has(node) ? 0 : 1);
  for (const wait of [...waits].sort((a, b) => rank(a) - rank(b) || compareNodeIds(a.node, b.node))) {
    const states = printable(wait.states.join(', '));
    const key = `${parseNodeId(wait.node)?.role ?? wait.node} ${states}`;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, { states, nodes: [wait.node] });
    else group.nodes.push(wait.node);
  }
  const lines = [...groups.values()].map(({ states, nodes }) => `${namesOf(nodes)} waited in ${states}`);
  return lines.length > groupsMax
    ? [...lines.slice(0, groupsMax), `and ${lines.length - groupsMax} more groups of nodes`]
    : lines;
}

function namesOf([first, ...others]: readonly NodeId[]): string {
  if (others.length === 0) return first!;
  return `${first} and ${others.length} ${others.length === 1 ? 'other' : 'others'}`;
}

/**
 * How many bytes of blobs may be written before the unused ones are collected. A collection visits every node, so a
 * larger world collects more rarely, which keeps the cost for each blob the same.
 */
function bytesBeforeCollectionOf({ nodes }: ResolvedScenario): number {
  const count = Object.values(nodes).flat().length;
  return Math.max(limits.blobBytesBeforeCollection, count * limits.blobBytesBeforeCollectionPerNode);
}
