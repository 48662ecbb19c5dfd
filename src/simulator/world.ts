/**
 * The simulated world: a value that advances.
 *
 * `advance` pops events in order, gives inputs to actors and carries their commands out. It never
 * awaits: when a task's result is due and not there yet it says so, and its caller waits. Where it
 * is sliced leaves no mark on the trace. `checkpoint` gives the whole world as canonical bytes.
 */
import { standInPrimitives } from '../crypto/stand-in-primitives.ts';
import { isAwaited } from '../faults/calls/plan.ts';
import { drawnClock } from '../faults/clocks.ts';
import { FaultEngine } from '../faults/fault-engine.ts';
import type { NodeSpecification } from '../host/node.ts';
import type { Job } from '../host/task-runner.ts';
import { installTripwires } from '../host/tripwires.ts';
import { blobsForActs } from '../host/vault-ports.ts';
import { assert } from '../kernel/assert.ts';
import { decode, encode, type Value, type ValueMap } from '../kernel/codec.ts';
import { seedKey, type DrawKey } from '../kernel/draws.ts';
import { compareNodeIds, type NodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import { Ways } from '../kernel/network/machines.ts';
import type { Micros } from '../kernel/time.ts';
import { Chance } from './chance.ts';
import { checkpointOf, restoreCheckpoint, type WorldParts } from './checkpoint.ts';
import { Devices } from './devices/devices.ts';
import { Radio } from './devices/radio.ts';
import { Attackers, hasAttacker } from './faults/attackers.ts';
import type { SimCalls } from './faults/calls.ts';
import { faultWorldOf, makeRestarts } from './faults/fault-world.ts';
import { Floods } from './faults/floods.ts';
import { Taps } from './faults/taps.ts';
import type { SimCarriage } from './network/carriage.ts';
import { NetworkWorld } from './network/network-parts.ts';
import { Network } from './network/network.ts';
import { Proxying } from './network/proxying.ts';
import { recordHitsOfThrown } from './node/acknowledge-save.ts';
import { SimCompute } from './node/compute.ts';
import { Intake } from './node/intake.ts';
import { Lifecycle, type LifecycleParts } from './node/lifecycle.ts';
import { hasVault, SimNode, type NodeSurroundings } from './node/sim-node.ts';
import { diskFor } from './node/storage.ts';
import { SimTimers } from './node/timers.ts';
import { Playback, type Recreation } from './playback/playback.ts';
import { RecordedEvents } from './playback/recorded-events.ts';
import type { Supervisor } from './supervisor/supervisor.ts';
import { Timeline, type SimEvent } from './timeline.ts';
import { statesOfRoles, waitOf, type WaitingNode } from './watching/chart-states.ts';
import { Recorder, type Counters } from './watching/recorder.ts';
import { Standstill } from './watching/standstill.ts';
import type { Restarts, SimWorldOptions } from './world-options.ts';

/** Where `advance` stopped. */
export type Progress =
  | { readonly kind: 'done'; readonly why: 'concluded' | 'called' | 'quiet' | 'stalled' | 'virtualTime' | 'events' }
  | { readonly kind: 'waiting'; readonly job: Job }
  | { readonly kind: 'budget' };

export class SimWorld {
  readonly #options: SimWorldOptions;
  readonly #timeline = new Timeline();
  readonly #chance: Chance;
  /** Undefined where no nodes share a machine. */
  readonly #ways: Ways | undefined;
  readonly #nodes = new Map<NodeId, SimNode>();
  readonly #byIndex: SimNode[] = [];
  readonly #concluding: readonly SimNode[];
  readonly #recorder: Recorder;
  readonly #network: Network;
  readonly #compute: SimCompute;
  readonly #faults: FaultEngine;
  readonly #timers: SimTimers;
  readonly #lifecycle: Lifecycle;
  /** The same as `#lifecycle`, in a run with `invite`. */
  readonly #supervisor: Supervisor | undefined;
  readonly #restarts: Restarts | undefined;
  readonly #intake: Intake;
  readonly #attackers: Attackers | undefined;
  readonly #proxying: Proxying | undefined;
  readonly #radio: Radio | undefined;
  readonly #devices: Devices | undefined;
  readonly #floods: Floods | undefined;
  readonly #calls: SimCalls | undefined;
  readonly #carriage: SimCarriage | undefined;
  readonly #playback: Playback | undefined;
  readonly #told: RecordedEvents | undefined;
  readonly #standstill: Standstill | undefined;
  /** Whether the nodes whose end ends the run were over, at the lifecycle's count of changes. */
  #conclusion = { changes: -1, reached: false };
  /** When the run leaves its shared start; undefined where it has left it, or has none. */
  #branchAt: Micros | undefined;

  constructor(options: SimWorldOptions) {
    installTripwires();
    this.#options = options;
    this.#branchAt = options.branch?.atUs;
    this.#playback = options.recording === undefined ? undefined : new Playback(options.recording);
    const specifications = [...options.nodes].sort((a, b) => compareNodeIds(a.id, b.id));
    assert(specifications.length <= limits.nodesMax, `more than ${limits.nodesMax} nodes`);
    this.#chance = new Chance(options.seed, options.salt, options.buggify);
    const ways = (this.#ways = options.machines && new Ways({ machines: options.machines }));
    const index = specifications.map(({ id, role }) => ({ id, role: role.name }));
    this.#recorder = new Recorder(options.watcher, index, 'follow from the seed', this.#timeline);
    const versionOf = (id: NodeId): string | undefined => this.#node(id).hosted.role.versionFile;
    const { device } = options.environment;
    this.#compute = new SimCompute(device, this.#chance, options.tasks, options.runner, versionOf, ways);
    const timeline = this.#timeline;
    const nodes = this.#nodes;
    const byIndex = this.#byIndex;
    const recorder = this.#recorder;
    const playback = this.#playback;
    const chance = this.#chance;
    const compute = this.#compute;
    const { serviceUs } = device;
    const { wire } = options;
    const onFinished = (node: SimNode): void => this.#lifecycle.leave(node);
    const intake = (this.#intake = new Intake({ timeline, byIndex, recorder, serviceUs, wire, onFinished, playback }));
    const timers = (this.#timers = new SimTimers({ timeline, chance, byIndex, recorder, intake, playback }));
    const powerOff = (node: NodeId): void => this.#lifecycle.powerOff(node);
    const radioReading = (node: SimNode) => this.#radio?.readingAt(node);
    // The devices of a re-created run were real, and its recording has their readings.
    const groups = playback === undefined ? options.environment.devices : undefined;
    const ids = index.map(({ id }) => id);
    const devices = (this.#devices =
      groups &&
      new Devices(groups, ids, { timeline, chance, byIndex, recorder, intake, powerOff, ways, radioReading }));
    // Faults, lifecycle and network depend on each other, so the two parts built last are looked up lazily.
    const early = { timeline, chance, nodes, compute, recorder, intake, timers, serviceUs, playback, devices, ways };
    const ofLifecycle: LifecycleParts = {
      ...early,
      radioReading,
      faults: options.faults,
      network: { nodeStopped: (node, how) => this.#nodeStopped(node, how) },
      told: playback && { inform: (node, restored, key) => this.#told!.inform(node, restored, key) },
    };
    const { blobs, primitives = standInPrimitives } = options;
    const later = () => ({ network: this.#network, faults: this.#faults, calls: this.#calls, world: this });
    const supervisor = (this.#supervisor = options.invited?.supervise({ ...ofLifecycle, blobs, primitives, later }));
    this.#lifecycle = supervisor ?? new Lifecycle(ofLifecycle);
    this.#faults = this.#makeFaults();
    this.#proxying = Proxying.of(specifications, { nodes, recorder, faults: this.#faults, ways });
    const faults = this.#faults;
    const lifecycle = this.#lifecycle;
    const cutBy: FaultEngine['cutBy'] = (a, b) => faults.cutBy(a, b);
    const aroundRadio = { timeline, chance, byIndex, recorder, intake, devices, powerOff, cutBy, ways };
    this.#radio = Radio.of(options, specifications, aroundRadio);
    this.#floods = Floods.of(options, { timeline, chance, nodes, recorder, intake, links: () => this.#network.links });
    const optional = { playback, proxying: this.#proxying, radio: this.#radio, devices, floods: this.#floods };
    const shared = { timeline, nodes, recorder, intake, faults, supervisor };
    const ofCarriage = { ...options, ...options.environment.network, ...shared, chance };
    const carriage = (this.#carriage = options.carriage?.(ofCarriage));
    const around = new NetworkWorld({ ...shared, ...optional, carriage, ways });
    const taps = new Taps(specifications, timeline);
    this.#network = new Network(around, options.environment.network, chance, specifications.length, taps);
    this.#told = playback && new RecordedEvents({ playback, timeline, chance, nodes, network: this.#network, intake });
    const states = () => [...statesOfRoles(byIndex, options.ownRoles), ...(supervisor?.work?.listTimedWaits() ?? [])];
    this.#standstill = Standstill.of(options, timeline, states);
    const forActs = { primitives, blobs: blobsForActs(blobs) };
    const attacked = { ...forActs, timeline, chance, recorder, nodes, network: this.#network };
    this.#attackers = hasAttacker(options.faults) ? new Attackers(attacked) : undefined;
    this.#addNodes(specifications, forActs, taps);
    this.#attackers?.add(options.faults);
    this.#calls = options.calls?.({ ...shared, chance, lifecycle, world: this });
    this.#restarts = makeRestarts(specifications, { ...shared, chance, lifecycle });
    this.#concluding = [...this.#nodes.values()].filter(({ hosted }) => isAwaited(hosted, options.calls !== undefined));
    options.steer?.({ timeline, chance, faults, nodes: byIndex });
  }

  #makeFaults(): FaultEngine {
    const { faults } = this.#supervisor ?? this.#options;
    const { branch, seed, salt, healAtUs } = this.#options;
    const timeline = this.#timeline;
    const chance = this.#chance;
    const recorder = this.#recorder;
    const lifecycle = this.#lifecycle;
    const world = faultWorldOf({ timeline, chance, recorder, lifecycle, playback: this.#playback }, () => {
      return { network: this.#network, proxying: this.#proxying, attackers: this.#attackers, floods: this.#floods };
    });
    return new FaultEngine(world, faults, seedKey(branch?.seed ?? seed, salt), this.#ways, healAtUs);
  }

  #addNodes(
    specifications: readonly NodeSpecification[],
    forActs: Pick<NodeSurroundings['vaults'], 'primitives' | 'blobs'>,
    taps: Taps,
  ): void {
    const { blobs, signer, pure, environment } = this.#options;
    const attackers = this.#attackers;
    const transport = attackers ?? this.#network;
    const store: NodeSurroundings['vaults']['store'] = (id, command) => this.#lifecycle.store(this.#node(id), command);
    const surroundings: NodeSurroundings = {
      attackers,
      taps,
      floods: this.#floods,
      vaults: { ...forActs, pure, transport, store, keepsMarks: attackers !== undefined },
      ports: {
        blobs,
        signer,
        transport,
        store: { save: store },
        compute: {
          compute: (id, command) => this.#lifecycle.compute(this.#node(id), command),
          clear: (id) => this.#compute.clear(id),
        },
      },
      pure,
      chance: this.#chance,
      recorder: this.#recorder,
      timers: this.#timers,
      standstill: this.#standstill,
      triggers: this,
      ownerOf:
        (this.#options.calls ?? this.#carriage ?? this.#supervisor) &&
        ((id) => ({ answered: (...end) => this.#answered(id, ...end) })),
    };
    for (const specification of specifications) {
      const first = this.#ways?.firstOf(specification.id) ?? specification.id;
      const clock = drawnClock(this.#chance.standing(`${first} clock`), environment.clock);
      const disk = diskFor(environment.disk, hasVault(specification), specification.role.fileDamage);
      const node = new SimNode(specification, this.#byIndex.length, clock, disk, surroundings);
      this.#nodes.set(node.id, node);
      this.#byIndex.push(node);
    }
    assert(this.#nodes.size === specifications.length, 'two nodes have the same id');
  }

  /** Queues what is known from the start. Called once, and not on a restored world. */
  begin(): void {
    this.#lifecycle.begin(this.#options.environment.startStaggerUs);
    for (const { atUs, salt } of this.#options.reseed) {
      this.#timeline.push(atUs, this.#chance.named(`reseed ${salt}`), { kind: 'reseed', salt });
    }
    this.#faults.schedule(0, this.#branchAt);
    this.#attackers?.begin();
    this.#radio?.begin();
    this.#devices?.begin();
    this.#calls?.driver.begin();
  }

  #branch(): void {
    const { atUs, seed } = this.#options.branch!;
    this.#branchAt = undefined;
    this.#chance.branch(seed);
    this.#reseedNodes();
    this.#faults.schedule(atUs);
  }

  #reseedNodes(): void {
    for (const node of this.#nodes.values()) node.reseed(this.#chance.root);
  }

  // What the parts of the world ask of each other.

  /** An honest node has observed something. */
  recorded(kind: string, data: ValueMap, node: NodeId): void {
    this.#supervisor?.recorded(kind, data, node);
    this.#restarts?.recorded(kind, node);
    this.#calls?.driver.recorded(kind, data, node);
    this.triggerFaults(kind, data, node);
  }

  /** Within a shared start an observation triggers no fault. */
  triggerFaults(kind: string, data: ValueMap, node: NodeId): void {
    if (this.#branchAt === undefined) this.#faults.recorded(kind, data, node);
  }

  #answered(...[node, call, outcome, shown]: Parameters<SimCalls['answered']>): void {
    this.#carriage?.answered(node, call, outcome);
    this.#supervisor?.answered(node, call, outcome, shown);
    this.#calls?.answered(node, call, outcome, shown);
  }

  #nodeStopped(...[node, how]: Parameters<Network['nodeStopped']>): void {
    this.#network.nodeStopped(node, how);
    this.#supervisor?.nodeStopped(node);
    this.#calls?.driver.nodeStopped(node);
  }

  #node(id: NodeId): SimNode {
    const node = this.#nodes.get(id);
    assert(node !== undefined, () => `there is no node ${id}`);
    return node;
  }

  // The loop.

  /** Handles events until `limit` of them are done, nothing is left before `beforeUs`, or a result must be awaited. */
  advance(limit: number, beforeUs?: Micros): Progress {
    try {
      const progress = this.#advance(limit, beforeUs);
      if (progress.kind === 'done') for (const part of [this.#devices, this.#floods]) part?.end();
      return progress;
    } catch (error) {
      recordHitsOfThrown(this.#recorder, this.#byIndex, error);
      throw error;
    }
  }

  #advance(limit: number, beforeUs?: Micros): Progress {
    const { virtualTimeMaxUs, eventsMax, blobs } = this.#options;
    for (let count = 0; count < limit; count += 1) {
      if (beforeUs !== undefined && (this.nextAt ?? Infinity) >= beforeUs) break;
      if (this.#branchAt !== undefined && (this.nextAt ?? Infinity) >= this.#branchAt) this.#branch();
      const at = this.#timeline.nextAt;
      // Live nodes may have been given something after the end that the run had awaited.
      if (this.#concluded() && (at ?? Infinity) > (this.#playback?.lastInputAt ?? -1) && !this.#calls?.driver.isBusy) {
        return { kind: 'done', why: 'concluded' };
      }
      if (this.#recorder.counters.inputs >= eventsMax) return { kind: 'done', why: 'events' };
      if (at === undefined) return { kind: 'done', why: 'quiet' };
      if (this.#branchAt === undefined && this.#calls?.endsBefore(at) === true) return { kind: 'done', why: 'called' };
      if (at > virtualTimeMaxUs) {
        this.#timeline.skipTo(virtualTimeMaxUs);
        return { kind: 'done', why: 'virtualTime' };
      }
      // Faults that could end a standstill are queued at the branch.
      if (this.#branchAt === undefined && this.#standstill?.isReached(at) === true) {
        return { kind: 'done', why: 'stalled' };
      }
      const event = this.#timeline.peek()!;
      const { kind } = event;
      const job = kind === 'computed' ? this.#jobToAwait(event) : undefined;
      if (job !== undefined && blobs.holdsLargeBlobs) blobs.collect(this.#roots());
      if (job !== undefined) return { kind: 'waiting', job };
      const key = this.#timeline.nextKey!;
      this.#timeline.next();
      if (kind === 'frame') this.#network.arrive(event);
      else this.#dispatch(event, key);
      if (blobs.collectionDue) blobs.collect(this.#roots());
    }
    return { kind: 'budget' };
  }

  /** Whether every node whose end ends the run is over; looked at again after each start and stop. */
  #concluded(): boolean {
    const { changes } = this.#lifecycle;
    if (this.#conclusion.changes !== changes) {
      const reached = this.#concluding.length > 0 && !this.#concluding.some((node) => this.#lifecycle.isExpected(node));
      this.#conclusion = { changes, reached };
    }
    return this.#conclusion.reached && this.#supervisor?.isBusy !== true;
  }

  /** The job behind a due result that is not ready yet. */
  #jobToAwait(event: Extract<SimEvent, { kind: 'computed' }>): Job | undefined {
    const job = this.#compute.due(event.node, event.incarnation, event.task, event.key);
    return job === undefined || job.answer() !== undefined ? undefined : job;
  }

  /** Carries out one event. Its subject draws from `key`, also after later reseeds. */
  #dispatch(event: Exclude<SimEvent, { kind: 'frame' }>, key: DrawKey): void {
    this.#restarts?.before(event);
    switch (event.kind) {
      case 'timer':
        return this.#timers.due(event, key);
      case 'wake':
        return this.#intake.wake(this.#byIndex[event.node]!, event.incarnation);
      case 'computed':
        return this.#lifecycle.computed(event, key);
      case 'saved':
        return this.#lifecycle.saved(event, key);
      case 'start':
        return this.#start(event);
      case 'restart':
        return this.#restarts!.restart(event);
      case 'leaving':
        return this.#lifecycle.leaving(event);
      case 'roster':
        return this.#lifecycle.tellRoster(this.#node(event.node), key);
      case 'connect':
        return this.#network.connect(event);
      case 'viewDown':
        return this.#network.viewDown(event, key);
      case 'keepAlive':
        return this.#network.keepAlive(event);
      case 'resume':
        return this.#network.resume(event);
      case 'giveUp':
        return this.#network.giveUp(event, key);
      case 'told':
        return this.#told!.tell(event, key);
      case 'overheard':
        return this.#intake.inform(this.#node(event.node), event.event, key);
      case 'faultBegin':
        return this.#faults.begin(event.fault);
      case 'faultEnd':
        this.#faults.end(event.fault);
        return this.#retryDials();
      case 'attacker':
        return this.#attackers?.of(event.fault)?.wake?.();
      case 'call':
        return this.#calls!.driver.due(event.moment);
      case 'carriage':
        return this.#carriage!.due(event.carrier, event.incarnation, event.turn);
      case 'supervisor':
        return this.#supervisor!.due(event, key);
      case 'radio':
        return this.#radio!.step();
      case 'devices':
        return this.#devices!.step();
      case 'floods':
        return this.#floods!.step();
      case 'reseed':
        this.#chance.reseed(event.salt);
        this.#reseedNodes();
    }
  }

  #start(event: Extract<SimEvent, { kind: 'start' }>): void {
    const wasDark = this.#node(event.node).status === 'dark';
    this.#lifecycle.start(event);
    this.#carriage?.nodeStarted(event.node);
    if (wasDark) this.#retryDials();
  }

  #retryDials(): void {
    if (this.#options.retriesDials === true) this.#network.retryDials();
  }

  get now(): Micros {
    return this.#timeline.now;
  }

  /** When the next event is due; undefined where none is left. */
  get nextAt(): Micros | undefined {
    return this.#timeline.nextAt;
  }

  get counters(): Counters {
    return this.#recorder.counters;
  }

  /** How much of a recording has happened again; undefined where there is none. */
  get recreation(): Recreation | undefined {
    return this.#playback?.recreationOf(this.counters.inputs);
  }

  /** How many events wait in the queue. */
  get pending(): number {
    return this.#timeline.size;
  }

  nodesUp(): number {
    return [...this.#nodes.values()].filter(({ up }) => up).length;
  }

  activeFaults(): string[] {
    return this.#faults.activeFaults();
  }

  /** Nodes whose end a run awaits and that have not finished. */
  unfinished(): NodeId[] {
    return this.#concluding.filter((node) => this.#lifecycle.isExpected(node)).map((node) => node.id);
  }

  /** The awaited nodes if all of them are gone for good and none has finished; otherwise an empty list. */
  listAbandoned(): NodeId[] {
    const mayComplete = (node: SimNode): boolean =>
      this.#lifecycle.hasFinished(node) || this.#lifecycle.isExpected(node);
    return this.#concluding.some(mayComplete) ? [] : this.#concluding.map((node) => node.id);
  }

  /** The time of the last progress; undefined if the run has no stall limit. */
  get newsAt(): Micros | undefined {
    return this.#standstill?.newsAt;
  }

  /** In which states the nodes that are up wait, the innermost ones of their charts. */
  waits(): readonly WaitingNode[] {
    const living = [...this.#nodes.values()].filter(({ up }) => up);
    return living.map(({ hosted }) => waitOf(hosted));
  }

  *#roots(): Generator<Value> {
    yield* this.#options.pinned;
    for (const node of this.#nodes.values()) yield* node.values();
    yield* this.#timeline.values();
    yield* this.#network.values();
    yield* this.#compute.values();
    yield* this.#carriage?.values() ?? [];
    yield* this.#supervisor?.values() ?? [];
    if (this.#attackers !== undefined) yield this.#attackers.save();
  }

  #parts(): WorldParts {
    const timeline = this.#timeline;
    const network = this.#network;
    const compute = this.#compute;
    const faults = this.#faults;
    const own = { timeline, network, compute, faults, lifecycle: this.#lifecycle, recorder: this.#recorder };
    const links = { proxying: this.#proxying, radio: this.#radio, devices: this.#devices, floods: this.#floods };
    const others = { attackers: this.#attackers, playback: this.#playback, standstill: this.#standstill };
    const last = { carriage: this.#carriage, restarts: this.#restarts };
    const all = Object.entries({ ...own, calls: this.#calls, ...links, ...others, ...last });
    const rest = Object.fromEntries(all.flatMap(([name, part]) => (part === undefined ? [] : [[name, part]])));
    return { blobs: this.#options.blobs, chance: this.#chance, nodes: this.#nodes, rest };
  }

  /** Canonical bytes of everything; a world built with the same options and restored goes on alike. */
  checkpoint(): Uint8Array {
    return encode(this.save());
  }

  restore(bytes: Uint8Array): void {
    const saved = decode(bytes);
    assert(saved !== undefined, 'a checkpoint is not canonical');
    this.load(saved);
  }

  /** Everything as a plain value, which any number of worlds may load and none changes. */
  save(): Value {
    this.#options.blobs.collect(this.#roots());
    return { ...checkpointOf(this.#parts()), branchAt: this.#branchAt ?? null };
  }

  load(saved: Value): void {
    restoreCheckpoint(this.#parts(), saved);
    this.#branchAt = (saved as { branchAt: Micros | null }).branchAt ?? undefined;
    this.#timers.find();
    this.#conclusion = { changes: -1, reached: false };
  }
}
