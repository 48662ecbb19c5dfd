/**
 * The devices of a run (device.ts). At every step they heat or cool, an empty battery stops its node, and roles that
 * sense their device learn what has changed. A run without the scenario key `devices` has none of this.
 */
import type { DeviceFault, DeviceGroup } from '../../faults/device-model.ts';
import type { Value } from '../../kernel/codec.ts';
import { drawUniform, purposes } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { MachineRoutes } from '../../kernel/network/machines.ts';
import { isSameReading, plainDevice, type DeviceReading } from '../../kernel/node/device.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Chance } from '../chance.ts';
import type { WorldExtension } from '../extension.ts';
import type { InputIntake } from '../node/intake.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { Timeline } from '../timeline.ts';
import type { Recorder } from '../watching/recorder.ts';
import { Device, type DeviceState } from './device.ts';

const stepUs = 100_000;

export interface DevicesParts {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly byIndex: readonly SimNode[];
  readonly recorder: Recorder;
  readonly intake: InputIntake;
  readonly ways?: MachineRoutes | undefined;
  /** The battery of the radio on a node's machine. */
  readonly radioReading?: (node: SimNode) => DeviceReading | undefined;
  powerOff(node: NodeId): void;
}

type Saved = { devices: (DeviceState | null)[]; told: (DeviceReading | null)[]; hasEnded: boolean };

/** Gives a reading to a node whose role asks for it. */
export function tellDevice(
  { chance, intake, timeline, radioReading }: Pick<DevicesParts, 'chance' | 'intake' | 'timeline' | 'radioReading'>,
  node: SimNode,
  reading: DeviceReading = plainDevice,
): void {
  const { role, config, incarnation } = node.hosted;
  if (role.sensesDevice?.(config) !== true) return;
  const device = (reading === plainDevice ? radioReading?.(node) : undefined) ?? reading;
  intake.inform(node, { type: 'deviceRead', device }, chance.ofNode(node.id, incarnation, 'device', timeline.now));
}

export class Devices implements WorldExtension {
  readonly name = 'devices';
  readonly #parts: DevicesParts;
  /** By the index of their node; undefined for a node that no group names. The nodes of a machine share one. */
  readonly #devices: readonly (Device | undefined)[];
  /** The indices of the nodes of each device. */
  readonly #users = new Map<Device, number[]>();
  /** The last reading of each node that is up. */
  #lastReadings: (DeviceReading | null)[];
  #hasEnded = false;

  /** `ids` are those of all nodes, in order. */
  constructor(groups: readonly DeviceGroup[], ids: readonly NodeId[], parts: DevicesParts) {
    const models = new Map(groups.flatMap(({ nodes, model }) => nodes.map((node) => [node, model] as const)));
    this.#parts = parts;
    const made = new Map<NodeId, Device>();
    this.#devices = ids.map((id, index) => {
      const model = models.get(id);
      const first = parts.ways?.firstOf(id) ?? id;
      if (model === undefined) return undefined;
      const device =
        made.get(first) ?? new Device(model, drawUniform(parts.chance.fixedKey(`${first} charge`), purposes.device));
      made.set(first, device);
      this.#users.set(device, [...(this.#users.get(device) ?? []), index]);
      return device;
    });
    this.#lastReadings = ids.map(() => null);
  }

  of(index: number): Device | undefined {
    return this.#devices[index];
  }

  /** Steps are taken only where something can change, so that other runs can become quiet. */
  begin(): void {
    const changes = ({ model }: Device): boolean =>
      (model.batteryJoules ?? model.throttleCelsius ?? model.allowanceBytes) !== null;
    if (this.#devices.some((device) => device !== undefined && changes(device))) this.#scheduleStep();
  }

  #scheduleStep(): void {
    const { timeline, chance } = this.#parts;
    timeline.push(timeline.now + stepUs, chance.named('devices step'), { kind: 'devices' });
  }

  step(): void {
    const { byIndex, recorder, timeline } = this.#parts;
    for (const [device, users] of this.#users) {
      device.step(timeline.now, stepUs);
      if (device.isEmpty) {
        const running = users.map((index) => byIndex[index]!).filter(({ up }) => up);
        for (const { id } of running) recorder.observe(id, 'world-battery-emptied', {});
        for (const { id } of running) this.#parts.powerOff(id);
      }
      for (const index of users) this.tell(byIndex[index]!);
    }
    this.#scheduleStep();
  }

  /** A node starts or stops. A device is on while any of its nodes runs. */
  setRunning(node: SimNode, { isOn }: { readonly isOn: boolean }): void {
    const { byIndex, timeline } = this.#parts;
    const device = this.#devices[node.index];
    this.#lastReadings[node.index] = null;
    if (device === undefined) return;
    const staysOn = this.#users.get(device)!.some((index) => index !== node.index && byIndex[index]!.up);
    if (staysOn) device.endTasks(timeline.now, this.#nameOf(node, ''));
    else device.turn(timeline.now, isOn);
  }

  /** The name by which a device knows a task of a node. */
  #nameOf({ id }: SimNode, task: string): string {
    return this.#parts.ways === undefined ? task : `${id} ${task}`;
  }

  beginTask(node: SimNode, task: string, durationUs: Micros): void {
    this.#devices[node.index]?.beginTask(this.#parts.timeline.now, this.#nameOf(node, task), durationUs);
  }

  /** Observes the reading of a node's device and tells the node, unless it is the same as the last. */
  tell(node: SimNode): void {
    if (!node.up) return;
    const device = this.#devices[node.index];
    const told = this.#lastReadings[node.index] ?? null;
    const reading = device?.reading ?? plainDevice;
    if (told !== null && isSameReading(told, reading)) return;
    this.#lastReadings[node.index] = reading;
    if (device !== undefined) this.#parts.recorder.observe(node.id, 'world-device-read', device.gauges);
    tellDevice(this.#parts, node, reading);
  }

  /**
   * Advances a task that throttling may have slowed. Returns when to look at it again, or undefined if it has ended.
   * That is no later than the next step, at which the speed may change.
   */
  continueTask(node: SimNode, task: string): Micros | undefined {
    const { now } = this.#parts.timeline;
    const leftUs = this.#devices[node.index]?.continueTask(now, this.#nameOf(node, task)) ?? 0;
    return leftUs === 0 ? undefined : now + Math.min(leftUs, stepUs - (now % stepUs));
  }

  /** Begins a fault of the node's device; null ends it. Returns whether the node has a device. */
  setFault(node: SimNode, id: string, fault: DeviceFault | null): boolean {
    const device = this.#devices[node.index];
    device?.fault(this.#parts.timeline.now, id, fault);
    this.tell(node);
    return device !== undefined;
  }

  /** The run is over: the first node of each device observes what it has used. */
  finish(): void {
    const { byIndex, recorder, timeline } = this.#parts;
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    for (const [device, [first]] of this.#users) {
      recorder.observe(byIndex[first!]!.id, 'world-device-used', device.useUntil(timeline.now));
    }
  }

  roots(): Value[] {
    return [];
  }

  save(): Value {
    return {
      devices: this.#devices.map((device) => device?.save() ?? null),
      told: [...this.#lastReadings],
      hasEnded: this.#hasEnded,
    };
  }

  load(saved: Value): void {
    const { devices, told, hasEnded } = saved as Saved;
    for (const [index, device] of this.#devices.entries()) device?.load(devices[index]!);
    this.#lastReadings = [...told];
    this.#hasEnded = hasEnded;
  }
}
