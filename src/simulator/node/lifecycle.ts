/**
 * Starts, stops and pauses simulated nodes, and answers their saves and tasks in virtual time.
 *
 * This covers all that happens on one node between a command and its answer, including what faults do to the node
 * (`faultPorts`). What happens between two nodes belongs to the network.
 */
import { chooseRecoveryRule, computeRestoredStorage, describeRestore } from '../../faults/backups.ts';
import type { FaultWorld } from '../../faults/fault-engine.ts';
import type { DiskFault, Fault, RestoreFault } from '../../faults/faults.ts';
import { Members, type SavedMembers } from '../../faults/members.ts';
import { hearsOfLeaving } from '../../host/actor.ts';
import { followsFaults, rosterEventFor } from '../../host/roster-event.ts';
import type { Value } from '../../kernel/codec.ts';
import type { ComputeCommand, SaveCommand } from '../../kernel/contract.ts';
import { drawUniform, purposes, type DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import type { MachineRoutes } from '../../kernel/network/machines.ts';
import { deviceFailed } from '../../kernel/node/tasks.ts';
import type { Micros } from '../../kernel/time.ts';
import { vaultRecord } from '../../kernel/vault.ts';
import type { Chance } from '../chance.ts';
import { tellDevice, type Devices, type DevicesParts } from '../devices/devices.ts';
import { dnsStateOf, faultDns } from '../faults/fault-world.ts';
import type { Taps } from '../faults/taps.ts';
import type { SimNetwork } from '../network/network.ts';
import type { Playback } from '../playback/playback.ts';
import type { RecordedEvents } from '../playback/recorded-events.ts';
import { sourceOfSave, sourceOfTask } from '../playback/recording.ts';
import type { SavedEvent, SimEvent, Timeline } from '../timeline.ts';
import type { Recorder } from '../watching/recorder.ts';
import type { SimCompute } from './compute.ts';
import { acknowledgeDiskWrite, diskStateOf, recordCrashHits, recordFullHits, tellOfDisk } from './disk-reports.ts';
import type { InputIntake } from './intake.ts';
import { withFault, type SimNode } from './sim-node.ts';
import { FileDisk } from './storage.ts';
import type { SimTimers } from './timers.ts';

export interface LifecycleParts {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly faults?: readonly Fault[];
  /** Is called when an incarnation has ended. */
  readonly onStopped: SimNetwork['nodeStopped'];
  readonly compute: SimCompute;
  readonly taps: Taps;
  readonly devices: Devices | undefined;
  readonly ways?: MachineRoutes | undefined;
  readonly radioReading: Required<DevicesParts>['radioReading'];
  readonly recorder: Recorder;
  readonly intake: InputIntake;
  readonly timers: SimTimers;
  /** Time that a node needs for one input. */
  readonly serviceUs: Micros;
  /** Set if the world re-creates a live run. */
  readonly playback: Playback | undefined;
  readonly recordedEvents: Pick<RecordedEvents, 'inform'> | undefined;
}

type SavedLifecycle = { restarting: NodeId[]; changes: number; members?: SavedMembers; finished?: NodeId[] };

/** How often the world looks whether a leaving node has completed its saves. */
const leavingCheckUs = 1_000;

/** A node hears of a new roster within this time. */
const rosterDelayUsMax = 500_000;

export class Lifecycle {
  readonly #members: Members;
  readonly #parts: LifecycleParts;
  /** Nodes that are down and whose next start is in the queue. */
  readonly #restarting = new Set<NodeId>();
  /** The nodes that have finished their work in some incarnation. A node that was told to leave is not among them. */
  readonly #finished = new Set<NodeId>();
  #changes = 0;

  constructor(parts: LifecycleParts) {
    this.#parts = parts;
    const get = (id: NodeId): SimNode => parts.nodes.get(id)!;
    this.#members = new Members(parts.faults ?? [], {
      conditionOf: (id) => {
        if (get(id).up) return 'up';
        return get(id).status === 'left' && !this.#restarting.has(id) ? 'over' : 'down';
      },
      startAfter: (id, delayUs) => this.restartAfter(get(id), delayUs),
      kill: (id, restartAfterUs) => {
        this.end(get(id), 'closed', 'kill');
        this.restartAfter(get(id), restartAfterUs);
        this.#restartMates(id, restartAfterUs);
      },
      stop: (id) => this.#beginLeaving(get(id)),
      dismiss: (id) => this.#dismiss(get(id)),
      rosterChanged: () => this.#spreadRoster(),
    });
  }

  /** Queues the first starts of the nodes that do not join later. */
  scheduleStarts(staggerUs: Micros): void {
    const { nodes, timeline, chance, playback, ways } = this.#parts;
    for (const { id } of nodes.values()) {
      if (this.isAbsent(id)) continue;
      const at = playback?.startOf(id) ?? nodes.get(ways?.firstOf(id) ?? id)!.index * staggerUs;
      timeline.push(at, chance.ofNode(id, 0, 'start', 0), { kind: 'start', node: id, incarnation: 0 });
    }
  }

  /** Whether a node has yet to join, is leaving, or has left. */
  isAbsent(node: NodeId): boolean {
    return this.#members.isAbsent(node);
  }

  /** Grows whenever a node starts, stops, or is to start again. */
  get changes(): number {
    return this.#changes;
  }

  /** Whether a node is up or will be. */
  isExpected(node: SimNode): boolean {
    if (this.isAbsent(node.id)) return node.up || this.#members.willJoin(node.id);
    return node.up || node.status === 'waiting' || this.#restarting.has(node.id);
  }

  /** Whether a node has finished its work in any incarnation. */
  hasFinished(node: SimNode): boolean {
    return this.#finished.has(node.id);
  }

  /** Begins an incarnation. The actor takes its first step, and then learns from `restored` what its disk has kept. */
  start({ node: id, incarnation }: Extract<SimEvent, { kind: 'start' }>): void {
    const { timeline, chance, nodes, recorder, intake, serviceUs, playback, recordedEvents, devices } = this.#parts;
    const node = nodes.get(id)!;
    if (node.up || node.hosted.incarnation + 1 !== incarnation) return; // another restart came first
    if (this.isAbsent(id)) return;
    node.install(this.#members.versionOf(id));
    const boot = node.hosted.role.isProgram === true && node.status === 'closed' ? { isSameBoot: true } : {};
    this.#restarting.delete(id);
    this.#changes += 1;

    const key = chance.ofNode(id, incarnation, 'life', 0);
    const rotting = playback?.damagedAt(id, incarnation, timeline.now);
    const { records, revisions, removed, damaged, lost, rotten } = node.disk.recover(key, node.diskFault, rotting);
    for (const _ of rotten) {
      for (const fault of node.diskFaultsThat((disk) => (disk.bitRot ?? 0) > 0)) recorder.hit(fault, 'bitRot', id);
    }
    if (rotten.includes(vaultRecord)) node.secrets?.vault.load([]);
    if (incarnation > 0 || Object.keys(records).length > 0) {
      recorder.observe(id, 'world-restored', {
        incarnation,
        revisions,
        removed,
        damaged,
        lost,
        ...node.disk.fromBackup,
      });
    }
    node.disk.fromBackup = null;
    if (!node.hosted.honest) {
      recorder.observe(id, 'world-adversary-started', { as: node.hosted.wrapping!.definition.name });
    }

    devices?.setRunning(node, { isOn: true });
    recorder.lifeChanging(node);
    node.start(key, timeline.now, serviceUs, playback?.beginIncarnation(id, incarnation, timeline.now)?.stamp);
    if (!node.up) return; // a fault struck while it started

    const unused = incarnation > 0 && node.hosted.asksIfDiskIsUnused && node.disk.isUnused && { isDiskUnused: true };
    const programBoot = { ...boot, ...diskStateOf(node, timeline.now), ...dnsStateOf(node) };
    const restored = { type: 'restored', records, damaged, ...unused, ...programBoot };
    (recordedEvents ?? intake).inform(node, restored, chance.ofNode(id, incarnation, 'restored', 0));
    if (devices !== undefined) devices.tell(node);
    else if (playback?.follows(node) !== true) tellDevice(this.#parts, node);
    if (followsFaults(node.hosted.role)) this.tellRoster(node, chance.ofNode(id, incarnation, 'roster', 0));
    intake.leaveIfFinished(node);
  }

  #spreadRoster(): void {
    const { nodes, timeline, chance } = this.#parts;
    const { version } = this.#members.rosterOf([])!;
    for (const { id, up, hosted } of nodes.values()) {
      if (!up || !followsFaults(hosted.role)) continue;
      const key = chance.ofNode(id, hosted.incarnation, 'roster', version);
      const delayUs = 1 + Math.floor(drawUniform(key, purposes.latency) * rosterDelayUsMax);
      timeline.push(timeline.now + delayUs, key, { kind: 'roster', node: id });
    }
  }

  /** Gives a node the newest roster, if faults change it. */
  tellRoster(node: SimNode, key: DrawKey): void {
    const roster = this.#members.rosterOf(this.#parts.nodes.keys());
    const event = roster && rosterEventFor(node.hosted.role, roster, node.hosted.publicKeyOf!);
    if (event !== undefined) this.#parts.intake.inform(node, event, key);
  }

  /** A node has reached a final state: it closes its connections gracefully and is gone. */
  leave(node: SimNode): void {
    if (node.hosted.finished && !this.isAbsent(node.id)) this.#finished.add(node.id);
    this.end(node, 'left', 'leave');
  }

  #beginLeaving(node: SimNode): void {
    node.isLeaving = true;
    const { timeline, chance } = this.#parts;
    const { incarnation } = node.hosted;
    // An event of its own, because the fault may have struck within a step.
    const event = { kind: 'leaving', node: node.id, incarnation, since: timeline.now + 1 } as const;
    timeline.push(event.since, chance.ofNode(node.id, incarnation, 'leaving', 0), event);
  }

  /** Tells a node that it leaves, and stops it once it has nothing left to do, or its time is over. */
  continueLeaving(event: Extract<SimEvent, { kind: 'leaving' }>): void {
    const { nodes, timeline, chance, intake } = this.#parts;
    const { now } = timeline;
    const node = nodes.get(event.node)!;
    if (node.hosted.incarnation !== event.incarnation) return;
    const key = chance.ofNode(node.id, event.incarnation, 'leaving', now - event.since);
    if (now === event.since && hearsOfLeaving(node.hosted.role)) intake.inform(node, { type: 'leaving' }, key);
    if (!node.up) return;
    const isDone = node.idleAt(now) && node.disk.busyUntil < now && node.stalledSaves.length === 0;
    if (isDone && !node.hosted.runsProgram) this.leave(node);
    else if (now - event.since >= limits.leavingUsMax) this.end(node, 'closed', 'kill');
    else timeline.push(now + leavingCheckUs, key, event);
  }

  #dismiss(node: SimNode): void {
    this.#restarting.delete(node.id);
    this.#changes += 1;
    if (node.status === 'waiting' || node.status === 'left') return;
    this.#parts.recorder.observe(node.id, 'world-left', { incarnation: node.hosted.incarnation, how: 'leave' });
  }

  /** Ends an incarnation. `exit` is that of a program, which its policy restarts. */
  end(node: SimNode, status: 'dark' | 'closed' | 'left', how: 'kill' | 'powerOff' | 'leave' | 'exit'): void {
    const { chance, compute, onStopped, recorder, playback, timeline, timers } = this.#parts;
    const { incarnation } = node.hosted;
    this.#changes += 1;
    const crashKey = chance.ofNode(node.id, incarnation, 'crash', 0);
    const kept = playback?.savesKept(node, timeline.now);
    const crash =
      how === 'powerOff' && node.disk instanceof FileDisk
        ? node.disk.losePower(crashKey, node.diskFault, timeline.now)
        : node.disk.crash(crashKey, how === 'leave' ? {} : node.diskFault, kept);
    timers.clear(node);
    recorder.lifeChanging(node);
    node.stop(status);
    compute.abandon(node.id);
    this.#parts.devices?.setRunning(node, { isOn: false });
    const data = { incarnation, how, ...(crash.losses?.length ? { lost: crash.losses } : {}) };
    recorder.observe(node.id, how === 'leave' ? 'world-left' : 'world-killed', data);
    recordCrashHits(recorder, node, crash);
    onStopped(node.id, how === 'exit' ? 'kill' : how);
    this.#members.stopped(node.id);
  }

  // Saves and tasks.

  /** Hands a save to the node's disk, and queues its answer. Returns why the save will fail, or '' if it will not. */
  store(node: SimNode, command: SaveCommand): string {
    const { timeline, chance, recorder } = this.#parts;
    const { now } = timeline;
    if (node.disk instanceof FileDisk && node.disk.tryCache(command, now)) return '';
    const { incarnation } = node.hosted;
    const { key, ticket } = command;
    const what = sourceOfSave(key, ticket);
    const occurrence = node.uses.next('save', what);
    // A disk fault in the scenario overrides the recording.
    const playback = node.diskFaults.size > 0 ? undefined : this.#parts.playback;
    const reason = playback?.failureOf(node, what, occurrence, now);
    const { revision, answerAt, failed } = node.disk.accept(
      command,
      now,
      reason === undefined ? node.diskFault : { full: true },
    );
    if (failed === 'diskFull') recordFullHits(recorder, node);
    for (const fault of node.diskFaultsThat((disk) => (disk.slowFactor ?? 1) > 1)) recorder.hit(fault, 'slow', node.id);
    const at = playback?.momentOf(node, what, occurrence, now, answerAt) ?? answerAt;
    const answer = {
      kind: 'saved',
      node: node.id,
      incarnation,
      revision,
      key,
      ticket,
      failed: reason ?? failed,
    } as const;
    timeline.push(at, chance.ofNode(node.id, incarnation, what, occurrence), answer);
    return answer.failed;
  }

  /** Answers a save. While the disk stalls, the answer is held back, and so are all later ones, in order. */
  completeSave(event: SavedEvent, drawKey: DrawKey): void {
    const { nodes, recorder, intake } = this.#parts;
    const node = nodes.get(event.node)!;
    if (!node.up || node.hosted.incarnation !== event.incarnation) return;
    const [stalling] = node.diskFaultsThat((disk) => disk.stall === true);
    if (stalling !== undefined) {
      recorder.hit(stalling, 'stall', node.id);
      node.stalledSaves.push({ event, drawKey });
      return;
    }
    const { key, ticket, failed } = event;
    if (key === vaultRecord && node.secrets !== undefined) return this.#completeVaultWrite(node, event);
    if (failed !== '') return intake.inform(node, { type: 'saveFailed', key, ticket, reason: failed }, drawKey);
    acknowledgeDiskWrite(this.#parts.recorder, node, event);
    intake.inform(node, { type: 'saved', key, ticket }, drawKey);
  }

  /** Completes a write of the vault. A failed write needs nothing more, because the vault learned of it at once. */
  #completeVaultWrite(node: SimNode, event: SavedEvent): void {
    if (event.failed !== '') return;
    acknowledgeDiskWrite(this.#parts.recorder, node, event);
    node.secrets!.acknowledgeWrite();
    this.#parts.intake.resumeAfterVault(node);
  }

  /** Begins a task, and queues its answer for the time at which the node's device would finish it. */
  compute(node: SimNode, command: ComputeCommand): void {
    const { timeline, chance, compute } = this.#parts;
    const { now } = timeline;
    const { incarnation } = node.hosted;
    const { task, key } = command;
    const what = sourceOfTask(task, key);
    const occurrence = node.uses.next('task', what);
    const playback = node.slowedBy.size > 0 ? undefined : this.#parts.playback;
    const { devices } = this.#parts;
    const device = devices?.of(node.index);
    const doneAt =
      now + compute.begin(node.id, incarnation, command, node.slowFactor, device?.model.flopsPerSecond ?? undefined);
    devices?.beginTask(node, what, doneAt - now);
    const at = playback?.momentOf(node, what, occurrence, now, doneAt) ?? doneAt;
    timeline.push(at, chance.ofNode(node.id, incarnation, what, occurrence), {
      kind: 'computed',
      node: node.id,
      incarnation,
      task,
      key,
    });
  }

  /** Answers a task whose virtual duration is over. Its result exists, because the event loop has waited for it. */
  completeTask(event: Extract<SimEvent, { kind: 'computed' }>, drawKey: DrawKey): void {
    const { compute, nodes, intake, devices, timeline, taps } = this.#parts;
    const { node: id, incarnation, task, key } = event;
    const node = nodes.get(id)!;
    const later =
      node.hosted.incarnation === incarnation ? devices?.continueTask(node, sourceOfTask(task, key)) : undefined;
    if (later !== undefined) {
      timeline.push(later, drawKey, { ...event, isThrottled: true });
      return;
    }

    const finished = compute.finish(id, incarnation, task, key);
    if (finished === undefined) return; // its node has died since
    const answer = finished.job.answer()!;
    if ('refused' in answer) intake.inform(node, { type: 'computeFailed', task, key, reason: answer.refused }, drawKey);
    else if (this.#drawTaskFailure(node, drawKey)) {
      intake.inform(node, { type: 'computeFailed', task, key, reason: deviceFailed }, drawKey);
    } else {
      taps.overhearResult(id, finished.command, answer.result, drawKey);
      intake.inform(node, { type: 'computed', task, key, result: answer.result }, drawKey);
    }
  }

  /**
   * Whether a fault makes the task fail that ends now. A task gets one draw for this, however many faults there are.
   */
  #drawTaskFailure(node: SimNode, drawKey: DrawKey): boolean {
    const { playback, timeline } = this.#parts;
    if (playback?.failsNow(node, timeline.now) === true) return true;
    const strongest = node.failingCompute;
    if (strongest === undefined || drawUniform(drawKey, purposes.deviceFailure) >= strongest.fail) return false;
    this.#parts.recorder.hit(strongest.fault, 'taskFailed', node.id);
    return true;
  }

  // What faults do to nodes.

  #kill(node: SimNode, how: 'kill' | 'powerOff', restartAfterUs: Micros | undefined): boolean {
    const wasUp = node.up;
    const status = how === 'kill' ? 'closed' : 'dark';
    if (wasUp) this.end(node, status, how);
    else if (this.#tryCancelStart(node)) node.status = status;
    else return false;
    if (restartAfterUs !== undefined) this.restartAfter(node, restartAfterUs);
    return wasUp;
  }

  /** The nodes of a machine start within one microsecond. A kill between two of these starts stops the later one. */
  #tryCancelStart({ id }: SimNode): boolean {
    const { ways, timeline } = this.#parts;
    if (ways === undefined || ways.machineOf(id).length === 1) return false;
    if (!timeline.cancelDue((event) => event.kind === 'start' && event.node === id)) return false;
    this.#restarting.delete(id);
    this.#changes += 1;
    return true;
  }

  /** The battery of a node's machine is empty. */
  powerOff(id: NodeId): void {
    const { ways, nodes } = this.#parts;
    for (const member of ways?.machineOf(id) ?? [id]) this.#kill(nodes.get(member)!, 'powerOff', undefined);
  }

  /** An upgrade or a restore of one node ends the process of its machine. */
  #restartMates(id: NodeId, afterUs: Micros): void {
    const { ways, nodes } = this.#parts;
    for (const mate of ways?.machineOf(id) ?? []) if (mate !== id) this.#kill(nodes.get(mate)!, 'kill', afterUs);
  }

  /** Carries out what kinds of faults ask for in their `strike` and `relieve` (`NodeFaults` of faults/define.ts). */
  faultPorts(): Omit<FaultWorld, 'now' | 'schedule' | 'cutsChanged' | 'release' | 'hit'> {
    const { nodes, timeline } = this.#parts;
    const get = (id: NodeId): SimNode => nodes.get(id)!;
    return {
      members: this.#members,
      nodesInState: (role, state) =>
        [...nodes.values()]
          .filter((node) => node.up && node.hosted.role.name === role && node.isIn(state))
          .map((node) => node.id),
      killNode: (id, how, restartAfterUs) => this.#kill(get(id), how, restartAfterUs),
      restartNode: (id) => {
        const node = get(id);
        if (node.status === 'left' || node.status === 'waiting' || this.isAbsent(id)) return false;
        if (node.up) this.end(node, 'closed', 'kill');
        this.restartAfter(node, 1);
        return true;
      },
      pauseNode: (id, fault) => {
        const node = get(id);
        if (node.up) node.pausedBy = withFault(node.pausedBy, fault, true);
        return node.up;
      },
      resumeNode: (id, fault) => {
        const node = get(id);
        if (!node.pausedBy.has(fault)) return;
        node.pausedBy = withFault(node.pausedBy, fault, null);
        if (node.mailboxSize > 0 || node.awaitsVault) this.#parts.intake.scheduleWake(node);
      },
      slowNode: (id, fault, factor) => {
        const node = get(id);
        node.slowedBy = withFault(node.slowedBy, fault, factor === 1 ? null : factor);
        return this.isExpected(node); // a node that starts later starts slow
      },
      faultCompute: (id, fault, compute) => {
        get(id).computeFaults = withFault(get(id).computeFaults, fault, compute);
      },
      turnClock: (id, jumpUs, driftPpm) => {
        const node = get(id);
        if (jumpUs !== 0) node.clock.jump(timeline.now, jumpUs);
        if (driftPpm !== 0) {
          node.clock.drift(timeline.now, driftPpm);
          this.#parts.timers.retime(node);
        }
        return this.isExpected(node); // a node that starts later starts by the changed clock
      },
      faultDevice: (id, fault, device) => this.#parts.devices?.setFault(get(id), fault, device) === true,
      faultDisk: (id, fault, disk) => this.#faultDisk(get(id), fault, disk),
      faultDns: (id, fault, dns) => faultDns(this.#parts.intake, get(id), fault, dns),
      backUpNode: (id, fault) => {
        if (this.isAbsent(id)) return;
        const { disk, secrets } = get(id);
        disk.backups = {
          ...disk.backups,
          [fault]: { records: disk.settledRecords(), vault: secrets?.settledEntries() ?? {} },
        };
      },
      restoreNode: (id, fault, restore) => this.#restore(get(id), fault, restore),
    };
  }

  #restore(node: SimNode, fault: string, restore: RestoreFault): void {
    const { disk, secrets, hosted, clock } = node;
    const { [fault]: backup, ...others } = disk.backups;
    disk.backups = others;
    const rule = chooseRecoveryRule(hosted.role.recovery, restore);
    if (backup === undefined || rule === undefined || node.status === 'left' || node.status === 'waiting') return;
    if (this.isAbsent(node.id)) return;
    this.#parts.recorder.hit(fault, 'restore', node.id);
    if (node.up) this.end(node, 'closed', 'kill');
    const stored = computeRestoredStorage(rule, backup, restore, clock.wall(this.#parts.timeline.now));
    // A torn record and the vault's own one are lost too.
    const lost = [
      ...Object.keys(disk.settledRecords()),
      ...disk.damagedKeys,
      ...(secrets === undefined ? [] : [vaultRecord]),
    ];
    disk.fromBackup = describeRestore([...lost, ...(disk.fromBackup?.lost ?? [])], stored, restore);
    disk.replace(stored.records);
    secrets?.vault.load(Object.entries(stored.vault).map(([handle, value]) => ({ handle, value, keep: 'disk' })));
    this.restartAfter(node, restore.down ?? 1);
    this.#restartMates(node.id, restore.down ?? 1);
  }

  protected restartAfter(node: SimNode, delayUs: Micros): void {
    if (this.isAbsent(node.id)) return;
    const { timeline, chance } = this.#parts;
    const incarnation = node.hosted.incarnation + 1;
    this.#restarting.add(node.id);
    this.#changes += 1;
    const key = chance.ofNode(node.id, incarnation, 'start', 0);
    timeline.push(timeline.now + Math.max(1, delayUs), key, { kind: 'start', node: node.id, incarnation });
  }

  #faultDisk(node: SimNode, fault: string, disk: DiskFault | null): void {
    node.diskFaults = withFault(node.diskFaults, fault, disk);
    tellOfDisk(this.#parts.intake, node);
    if (node.diskFault.stall === true) return;
    // All at once, before any save behind them can be answered.
    for (const { event, drawKey } of node.stalledSaves.splice(0)) this.completeSave(event, drawKey);
  }

  save(): Value {
    const members = this.#members.save();
    const finished = this.#finished.size > 0 && { finished: [...this.#finished] };
    return { restarting: [...this.#restarting], changes: this.#changes, ...(members && { members }), ...finished };
  }

  load(saved: Value): void {
    const { restarting, changes, members, finished = [] } = saved as SavedLifecycle;
    this.#members.load(members);
    this.#restarting.clear();
    for (const node of restarting) this.#restarting.add(node);
    this.#finished.clear();
    for (const node of finished) this.#finished.add(node);
    this.#changes = changes;
  }
}
