/**
 * Runs one life (incarnation) of one node in real time: the hosted actor, and the parts that carry out its commands.
 *
 * The host is the same as in the simulator. The environment differs: the clock of the machine, a transport over
 * libp2p, a folder on disk, threads that compute. Each input is written to the journal before its step is
 * taken, and the effects of the step follow after it, in order.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { usesVault, type Vault } from '../../../crypto/vault.ts';
import { NodeClock } from '../../../faults/clocks.ts';
import type { Environment } from '../../../faults/environment.ts';
import { hearsOfLeaving, reachesLeavingNode, versionField } from '../../../host/actor.ts';
import { locateThrown, describeThrown } from '../../../host/describe-thrown.ts';
import type { Frame } from '../../../host/frames.ts';
import { HostedNode, type NodeSpecification } from '../../../host/node.ts';
import type { OwnerOperation, OperationOutcome } from '../../../host/operations.ts';
import type { HostPorts, SignerPort } from '../../../host/ports.ts';
import { rosterEventFor } from '../../../host/roster-event.ts';
import type { TaskLimit, TaskRunner } from '../../../host/task-runner.ts';
import { installTripwires, withRunClock } from '../../../host/tripwires.ts';
import { InvariantViolation, assert } from '../../../kernel/assert.ts';
import { encode, type Value, type ValueMap } from '../../../kernel/codec.ts';
import type { RosterState, Stamp } from '../../../kernel/contract.ts';
import type { Dice, DrawKey } from '../../../kernel/draws.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import type { TaskDefinition } from '../../../kernel/node/tasks.ts';
import { tolerateStrayViolations } from '../../../kernel/properties.ts';
import type { BlobStore, Sha256 } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import { findAbort, type Abort } from '../../../kernel/verdicts/aborts.ts';
import { countDroppedBytes } from '../../../platform/memory.ts';
import type { NodeFolder } from '../storage/node-folder.ts';
import type { MayTalk, Transport, TransportEvents, TransportHost } from '../transport/transport.ts';
import { Arrivals } from './arrivals.ts';
import type { JournalEntry } from './journal-entry.ts';
import { livePorts } from './live-ports.ts';
import { Mailbox } from './mailbox.ts';
import { NodeDevice, type LiveDevice } from './node-device.ts';
import { NodeJournal, type NodeCounters } from './node-journal.ts';
import { NodeRecords } from './node-records.ts';
import { NodeTasks } from './node-tasks.ts';
import { NodeTimers } from './node-timers.ts';
import { NodeOperations, openLiveVault, signaturesOf } from './node-vault.ts';
import type { NodeOrder, NodeReport, Standing } from './orders.ts';
import { Outbox } from './outbox.ts';
import type { Inform, Origin, Pending } from './pending.ts';
import { SenderPort, type SenderWorld } from './sender-port.ts';
import { ShownObservations } from './shown-observations.ts';
import type { NodeWatcher } from './watcher.ts';

export interface LiveNodeOptions {
  readonly specification: NodeSpecification;
  readonly folder: NodeFolder;
  readonly startTransport: (events: TransportEvents, mayTalk: MayTalk, host: TransportHost) => Promise<Transport>;
  /** Whether frames to a peer use a link, and are neither local nor carried; all do by default. */
  readonly isDirect?: ((peer: NodeId) => boolean) | undefined;
  readonly blobs: BlobStore;
  /** Values whose blobs are kept although no actor refers to them: the data set. */
  readonly pinned: readonly Value[];
  readonly tasks: ReadonlyMap<string, TaskDefinition>;
  readonly runner: TaskRunner;
  readonly taskLimit?: TaskLimit;
  readonly signer: SignerPort;
  readonly sha256: Sha256;
  /**
   * The root key for random draws. It is the scenario's key, so that faults affect the same frames as in the simulator.
   */
  readonly root: DrawKey;
  /** µs since the run began, on a clock that all processes of a machine share. */
  readonly now: () => Micros;
  /** Random numbers from the operating system. */
  readonly dice: () => Dice;
  readonly environment: Pick<Environment, 'network' | 'disk'>;
  /** For a role that senses its device. */
  readonly device?: LiveDevice;
  /** Identifies the code version in the journal. */
  readonly code: string;
  readonly standing: Standing;
  /** Whether it runs outside of a test, so that its vault refuses keys that anyone can derive. */
  readonly isDeployed?: boolean;
  /** Whether the process is a user's program, whose globals get no tripwires. */
  readonly isEmbedded?: boolean;
  /** Receives the error that ends the node, before the report of its end. */
  readonly thrown?: ((error: unknown) => void) | undefined;
  /** Receives trouble of the machine in spite of which the node goes on. */
  readonly warn?: ((line: string) => void) | undefined;
  readonly watcher?: NodeWatcher;
  readonly isJournaled?: ((entry: JournalEntry) => boolean) | undefined;
  readonly report: (report: NodeReport) => void;
}

export class LiveNode {
  readonly #options: LiveNodeOptions;
  readonly #hosted: HostedNode;
  readonly #clock = new NodeClock(0, 0);
  readonly #journal: NodeJournal;
  readonly #outbox = new Outbox();
  readonly #mailbox: Mailbox<Pending>;
  readonly #timers: NodeTimers;
  readonly #records: NodeRecords;
  readonly #tasks: NodeTasks;
  readonly #sender: SenderPort;
  readonly #arrivals: Arrivals;
  readonly #device: NodeDevice | undefined;
  readonly #vault: Vault | undefined;
  readonly #operations: NodeOperations;
  readonly #shown: ShownObservations;
  /** The origin of the current input. */
  #origin: Origin = { at: 0, cause: null, frame: undefined };
  #transport: Transport | undefined;
  #roster: RosterState | undefined;
  #ended = false;
  #wasKilled = false;
  #windingDown: Promise<void> | undefined;
  /** Settles when the node's graceful shutdown is complete. */
  #leaving: Promise<void> | undefined;

  constructor(options: LiveNodeOptions) {
    if (options.isEmbedded !== true) installTripwires();
    this.#options = options;
    const { specification, folder, now, blobs, environment, standing, root, isDeployed } = options;
    const fault = (): string | undefined => this.#records.faultOfVault((until) => this.#outbox.hold(until));
    this.#vault = usesVault(specification)
      ? openLiveVault(
          specification.role,
          folder.path,
          blobs,
          fault,
          isDeployed,
          signaturesOf(specification.id, options.signer, isDeployed === true ? folder.secret : undefined),
        )
      : undefined;
    this.#operations = new NodeOperations(this.#vault, folder.lives, (event) => this.#inform(event, null));
    this.#shown = new ShownObservations({ ...options, outbox: this.#outbox, keep: () => this.#journal.flush() });
    this.#journal = this.#openJournal();
    const journal = this.#journal;
    const failed = (error: unknown) => this.#crashed(error);
    const runStep = isDeployed === true ? tolerateStrayViolations : (step: () => void) => step();
    this.#mailbox = new Mailbox((pending) => runStep(() => this.#handle(pending)), failed);
    this.#timers = new NodeTimers(this.#clock, now, (timer) => void this.#mailbox.put(timer));
    const store = folder.records;
    this.#records = new NodeRecords({
      store,
      folder: folder.path,
      warn: options.warn,
      blobs,
      journal,
      inform: this.#inform,
      failed,
      root,
      saveMs: environment.disk.saveUs / 1_000,
    });
    this.#tasks = new NodeTasks({
      ...options,
      ...versionField(specification.role),
      journal,
      inform: this.#inform,
      failed,
    });
    this.#sender = new SenderPort(this.#senderWorld(), environment.network);
    this.#hosted = new HostedNode(specification, this.#ports(), root);
    this.#hosted.setEarlierIncarnations(folder.lives - 1);
    this.#arrivals = new Arrivals({
      hosted: this.#hosted,
      journal,
      mailbox: this.#mailbox,
      hasBlob: (ref, peer) => (peer === specification.id ? blobs.has(ref) : !blobs.mustFetch(ref, peer)),
      transport: () => this.#transport,
      received: (bytes) => this.#device?.count(bytes),
      abandoned: () => this.#collectIfIdle(),
    });
    const sensed = specification.role.sensesDevice?.(specification.config) === true ? options.device : undefined;
    this.#device = sensed && new NodeDevice(sensed, (device) => this.#inform({ type: 'deviceRead', device }, null));
    for (const order of standing.orders) this.obey(order);
  }

  #openJournal(): NodeJournal {
    const { folder, specification, sha256, code, now, watcher } = this.#options;
    const { id, role, config } = specification;
    const configuration = toHex(sha256(encode(config)));
    const incarnation = folder.lives;
    const life = { entry: 'life', node: id, role: role.name, incarnation, configuration, code } as const;
    return new NodeJournal(
      folder.beginLife(),
      now,
      { ...life, ...versionField(role) },
      watcher,
      this.#options.isJournaled,
    );
  }

  /** Passes an event of the node's own host to its actor. */
  readonly #inform: Inform = (event, cause) => void this.#mailbox.put({ kind: 'host', event, cause });

  #senderWorld(): SenderWorld {
    return {
      now: this.#options.now,
      isConnected: (peer) => this.#transport?.connected.includes(peer) ?? false,
      isDirect: this.#options.isDirect,
      launch: (frame) => this.#launch(frame),
      refuse: (frame, reason) => this.#refuse(frame, reason),
      disconnect: (peer) => this.#transport?.disconnect(peer),
      fate: (frame, fate) => this.#journal.fate(frame, fate),
      hit: (fault, what) => this.#journal.hit(fault, what),
    };
  }

  #ports(): HostPorts {
    const { blobs, signer, specification } = this.#options;
    const ports = livePorts({
      outbox: this.#outbox,
      journal: this.#journal,
      timers: this.#timers,
      records: this.#records,
      tasks: this.#tasks,
      blobs,
      signer,
      origin: () => this.#origin,
      step: () => ({ node: specification.id, incarnation: this.#hosted.incarnation, number: this.#journal.lastInput }),
      send: (frame) => this.#sender.send(frame),
      refuse: (frame, reason) => this.#refuse(frame, reason),
      observed: (kind, data) => {
        if (this.#hosted.honest) this.#shown.observed(kind, data, this.#hosted);
      },
    });
    const answered = (id: string, outcome: OperationOutcome, shown?: Value): void => {
      this.#outbox.add(() => this.#operations.answered(id, outcome));
      this.#shown.answered(id, outcome, shown, this.#hosted);
    };
    return { ...ports, vault: this.#vault, owner: { answered } };
  }

  /**
   * Gives the actor an operation of the node's owner, and waits for its outcome. The actor and the journal get
   * references in place of the `privateFields` of the input. `signal` ends the wait, and not the operation.
   */
  async operate(
    name: string,
    input: ValueMap,
    privateFields: readonly string[] = [],
    signal?: AbortSignal,
  ): Promise<OperationOutcome> {
    if (this.#ended || this.#transport === undefined) return { declined: 'nodeStopped' };
    const definition = this.#hosted.role.operations?.[name];
    const operation = { name, input, privateFields: definition?.privateFields ?? privateFields };
    return this.#operations.begin(operation, signal, definition?.isTyped);
  }

  /** Whether it takes no more inputs. */
  get hasEnded(): boolean {
    return this.#ended;
  }

  get counters(): NodeCounters {
    return this.#journal.counters;
  }

  /** The context of its chart; undefined while the actor does not run. */
  get context(): unknown {
    return this.#hosted.charts[0]?.context;
  }

  get mailboxSize(): number {
    return this.#mailbox.size;
  }

  /** Its addresses, and the peers that it reaches through a relay; undefined before the start. */
  get endpoints(): Pick<Transport, 'addresses' | 'connected' | 'relayed' | 'ask'> | undefined {
    return this.#transport;
  }

  /** Starts the transport, and lets the actor take its first step. */
  async start(): Promise<void> {
    this.#transport = await this.#options.startTransport(
      {
        arrived: (frame, gone) => this.#arrivals.take(frame, gone),
        isUrgent: (frame) => this.#arrivals.isUrgent(frame),
        withRoom: (...request) => this.#arrivals.withRoom(...request),
        linkUp: (peer) => this.#inform({ type: 'linkUp', peer }, null),
        linkDown: (peer, reason) => this.#inform({ type: 'linkDown', peer, reason }, null),
        refused: (frame, reason) => this.#refuse(frame, reason),
        turnedAway: (reason, peer) =>
          peer === undefined ? this.#journal.rejectedStranger(reason) : this.#journal.rejected(reason),
      },
      this.#sender.mayTalk,
      this.#transportHost(),
    );
    const { folder, report, now } = this.#options;
    this.#clock.restart(now());
    const { incarnation, asksIfDiskIsUnused } = this.#hosted;
    const restored = this.#records.restore(incarnation + 1, this.#options.standing.fromBackup, asksIfDiskIsUnused);
    this.#journal.flush(); // The fault injector may end the node as soon as it sees the start, and the judge needs both.
    report({ kind: 'started', incarnation: folder.lives - 1, addresses: this.#transport.addresses });
    void this.#mailbox.put({ kind: 'start' });
    this.#inform(restored, null);
    this.#tellRoster();
    this.#transport.begin?.();
    void this.#device?.watch();
  }

  #transportHost(): TransportHost {
    return {
      specification: this.#options.specification,
      blobsOf: (kind) => this.#hosted.blobsOf(kind),
      operate: (...operation) => this.operate(...operation),
      observed: (kind, data) => this.#journal.observed(kind, data),
    };
  }

  #tellRoster(): void {
    if (this.#roster === undefined || this.#transport === undefined) return;
    const event = rosterEventFor(this.#hosted.role, this.#roster, this.#hosted.publicKeyOf!);
    if (event !== undefined) this.#inform(event, null);
  }

  #stamp(now: Micros): Stamp {
    return { at: this.#clock.wall(now), mono: this.#clock.mono(now), dice: this.#options.dice() };
  }

  /** Handles an input, and then the answers of the vault. */
  #handle(first: Pending | undefined): void | Promise<void> {
    for (
      let next = first?.kind === 'message' ? this.#arrivals.opened(first) : first;
      next !== undefined;
      next = this.#nextAnswer()
    ) {
      const held = this.#step(next);
      if (held !== undefined) return held.then(() => this.#handle(this.#nextAnswer()));
    }
  }

  #nextAnswer(): Pending | undefined {
    const event = this.#ended ? undefined : this.#hosted.nextAnswer();
    const { id, incarnation } = this.#hosted;
    return event && { kind: 'host', event, cause: { node: id, incarnation, number: this.#journal.lastInput } };
  }

  /** Takes one step, and carries out its commands. */
  #step(pending: Pending): void | Promise<void> {
    const at = this.#options.now();
    const clock = { nowUs: () => at };
    if (pending.kind === 'start') {
      this.#origin = { at, cause: null, frame: undefined };
      withRunClock(clock, () => this.#hosted.start({ ...this.#stamp(at), mono: 0 }));
    } else {
      const event = pending.kind === 'timer' ? this.#timers.fire(this.#hosted, pending) : pending.event;
      if (event === undefined) return;
      this.#origin = { at, cause: pending.cause, frame: pending.kind === 'message' ? pending.frame : undefined };
      withRunClock(clock, () => this.#hosted.handle({ ...this.#stamp(at), event }));
    }
    this.#journal.stepped(() => this.#hosted.persisted!);
    this.#shown.stepped(this.#hosted);
    const released = this.#outbox.release();
    if (released !== undefined) return released.then(() => this.#settled());
    return this.#settled();
  }

  #settled(): void {
    if (this.#ended) return;
    this.#journal.settled();
    if (this.#options.blobs.collectionDue) this.#collectBlobs();
    if (this.#hosted.finished) void this.stop('finished');
  }

  /** Blobs are collected after steps, but a peer can fill the store without causing a step. */
  #collectIfIdle(): void {
    if (!this.#ended && this.#mailbox.isIdle && this.#options.blobs.collectionDue) this.#collectBlobs();
  }

  #collectBlobs(): void {
    const { blobs } = this.#options;
    const before = blobs.residentBytes;
    blobs.collect(this.#roots());
    const droppedBytes = before - blobs.residentBytes;
    // A smaller total includes no blob in shared memory, and V8 counts ordinary memory by itself.
    if (droppedBytes >= limits.liveBlobBytesBeforeCollection) countDroppedBytes(droppedBytes);
  }

  #launch(frame: Frame): void {
    if (frame.to === frame.from) return void this.#arrivals.take(frame);
    this.#device?.count(frame.sizeBytes); // With all blobs that it names, also those that its receiver has.
    // A declared key consists of fields of the message, so the envelope of a sealed frame has none.
    this.#transport?.send(frame.plain === undefined ? frame : { ...frame, key: '' });
  }

  #refuse({ to, kind }: Frame, reason: string): void {
    this.#inform({ type: 'sendRefused', to, kind, reason }, null);
  }

  *#roots(): Generator<Value> {
    yield* this.#options.pinned;
    yield* this.#hosted.values;
    yield* this.#sender.values();
    yield* this.#records.values();
    yield* this.#tasks.values();
    yield* this.#arrivals.values();
    for (const pending of this.#mailbox.pending()) if ('event' in pending) yield pending.event;
  }

  /** Carries out an order of the fault injector. */
  obey(order: NodeOrder): void {
    switch (order.kind) {
      case 'frames':
        return this.#sender.apply(order.faults);
      case 'release':
        return this.#sender.release(order.fault);
      case 'compute':
        return this.#tasks.fault(order.fault, order.compute);
      case 'disk':
        return this.#records.fault(order.fault, order.disk);
      case 'clock':
        return this.#timers.turnClock(this.#hosted, order.jumpUs, order.driftPpm);
      case 'pause':
        this.#transport?.pause();
        return this.#mailbox.pause();
      case 'resume':
        this.#transport?.resume();
        return this.#mailbox.resume();
      case 'leave':
        return void this.leave();
      case 'roster':
        this.#roster = order.roster;
        return this.#tellRoster();
      case 'operate':
        return this.#takeCall(order.operation);
      case 'carryOn':
        return this.#shown.carryOn(order.number);
    }
  }

  /** The run waits for the calls of its scenario itself, and bounds their number. */
  #takeCall(operation: OwnerOperation): void {
    const declined = this.#ended ? 'nodeDown' : this.#operations.deliver(operation);
    if (declined === undefined) return;
    this.#options.report({ kind: 'answered', call: operation.id, outcome: { declined }, awaits: null });
  }

  /** Leaves the network: tells the actor, takes no input but the answers to its saves, and stops after the last. */
  async leave(): Promise<void> {
    if (this.#windDown() !== undefined) await this.#windingDown;
    const hears = this.#mailbox.admits === undefined && hearsOfLeaving(this.#hosted.role);
    this.#mailbox.admits = (pending) => pending.kind === 'host' && reachesLeavingNode(pending.event);
    if (hears) this.#inform({ type: 'leaving' }, null);
    while (!this.#ended && (this.#records.isSaving || !this.#mailbox.isIdle)) await delay(1);
    await this.stop();
  }

  /**
   * Shuts down gracefully: sends the queued frames, and completes all saves. Every caller's promise resolves when
   * that is done.
   */
  async stop(how: 'finished' | 'stopped' = 'stopped'): Promise<void> {
    if (how === 'stopped' && this.#windDown() !== undefined) await this.#windingDown;
    if (!this.#ended) this.#leaving = this.#leave(how);
    await this.#leaving;
  }

  /** A carrier first sends the last frames of its passengers. */
  #windDown(): Promise<void> | undefined {
    return this.#ended ? undefined : (this.#windingDown ??= this.#transport?.windDown?.());
  }

  async #leave(how: 'finished' | 'stopped'): Promise<void> {
    this.#ended = true;
    this.#mailbox.close();
    this.#timers.close();
    await this.#transport?.close();
    if (!this.#wasKilled) this.#end(how, '');
  }

  /** Ends as a killed process does: it sends nothing and writes nothing more. */
  async kill(): Promise<void> {
    this.#ended = true;
    this.#wasKilled = true;
    this.#journal.cut();
    this.#outbox.clear();
    this.#mailbox.close();
    this.#timers.close();
    this.#sender.close();
    this.#forgetAll();
    await this.#transport?.abort();
  }

  #crashed(error: unknown): void {
    if (this.#ended) return;
    this.#ended = true;
    const words =
      error instanceof InvariantViolation ? error.message : `${describeThrown(error)}${locateThrown(error)}`;
    this.#mailbox.close();
    this.#timers.close();
    void this.#transport?.abort();
    this.#options.thrown?.(error);
    // A role may throw because a save or a trainer has failed for lack of room or time.
    const abort = findAbort(error) ?? this.#records.trouble ?? this.#options.runner.trouble?.();
    this.#end('crashed', abort?.message ?? words, abort);
  }

  #end(how: 'finished' | 'stopped' | 'crashed', words: string, abort?: Abort): void {
    assert(this.#ended, 'a life ends once');
    this.#journal.end(how, words, how === 'crashed' ? undefined : this.#hosted.persisted);
    this.#sender.close();
    this.#forgetAll();
    this.#options.report({ kind: 'ended', how, words, ...(abort && { abort }) });
  }

  #forgetAll(): void {
    this.#hosted.stop();
    this.#operations.close();
    this.#device?.close();
    this.#vault?.load([]);
  }
}
