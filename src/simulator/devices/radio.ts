/**
 * A short-range radio: it decides which nodes are linked, and drains their batteries.
 *
 * At every step it moves the devices, ends the links that cannot go on, and lets each scanning device open one.
 * Datagrams cross only these links; their latency, loss and bandwidth are the network's, unless the radio has its own.
 *
 * Beside `machines`, `carry` or fixed links, the devices are the nodes whose roles use a radio. Otherwise all nodes are.
 */
import { radioUseOf } from '../../authoring/actors/define.ts';
import type { RadioEnvironment } from '../../faults/environment.ts';
import type { Frame } from '../../host/frames.ts';
import type { NodeSpecification } from '../../host/node.ts';
import type { Value } from '../../kernel/codec.ts';
import type { InputEvent } from '../../kernel/contract.ts';
import { drawUniform, numberedKey, purposes } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { MachineRoutes } from '../../kernel/network/machines.ts';
import { plainDevice, type DeviceReading } from '../../kernel/node/device.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Chance } from '../chance.ts';
import type { WorldExtension } from '../extension.ts';
import type { InputIntake } from '../node/intake.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { Timeline } from '../timeline.ts';
import type { Recorder } from '../watching/recorder.ts';
import type { SimWorldOptions } from '../world-options.ts';
import { tellDevice, type Devices } from './devices.ts';
import { firstLeg, SpatialGrid, nextLeg, positionOn, squaredDistance, type Leg, type Coordinates } from './movement.ts';

export interface RadioParts {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly byIndex: readonly SimNode[];
  readonly recorder: Recorder;
  readonly intake: InputIntake;
  /** A node that has a device there has no battery here: its device pays for its frames and scans. */
  readonly devices: Devices | undefined;
  /** Undefined where no nodes share a machine. */
  readonly ways: MachineRoutes | undefined;
  cutBy(a: NodeId, b: NodeId): string;
  /** Stops the node's whole machine. */
  powerOff(node: NodeId): void;
}

/** One end of a link. `incarnation` is that of this end's node when the link was opened. */
type End = { readonly peer: number; readonly incarnation: number; readonly isOpener: boolean };

/** `percent` is the charge that the machine was last told. */
type Device = { leg: Leg; joules: number; percent: number; ends: readonly End[]; readonly scanPhaseUs: Micros };

/** For fixed links in a scenario without the key `radio`. Only `stepUs` has an effect. */
const unplaced: RadioEnvironment = {
  widthMeters: 0,
  heightMeters: 0,
  rangeMeters: 1,
  places: [],
  strays: 0,
  walk: null,
  linksMax: 0,
  opensMax: 0,
  scanOnUs: 1_000_000,
  scanOffUs: 0,
  stepUs: 1_000_000,
  battery: null,
};

export class SimRadio implements WorldExtension {
  readonly name = 'radio';
  readonly #environment: RadioEnvironment;
  readonly #parts: RadioParts;
  /** By the index of each node: whether it is a device. */
  readonly #isDevice: readonly boolean[];
  /** By the index of each node: those of its fixed neighbours; undefined where links follow from positions. */
  readonly #fixed: readonly (readonly number[] | undefined)[];
  /** For each node, the index of the device whose battery it shares: the first on its machine. */
  readonly #batteries: readonly (number | undefined)[];
  /** The devices, by the index of their node. The entries of other nodes stay unused. */
  #devices: Device[] = [];

  /** Undefined for a run without a radio. `nodes` are in id order. */
  static of(
    { environment: { radio }, machines, carriage }: SimWorldOptions,
    nodes: readonly NodeSpecification[],
    parts: RadioParts,
  ): SimRadio | undefined {
    const fixed = nodes.map(({ id, role, config }) => radioUseOf(role)?.neighboursOf(config, id));
    const isPlaced = fixed.every((one) => one === undefined);
    if (radio === undefined && isPlaced) return undefined;
    const isForAll = isPlaced && machines === undefined && carriage === undefined;
    return new SimRadio(radio ?? unplaced, nodes, { fixed, isForAll }, parts);
  }

  private constructor(
    environment: RadioEnvironment,
    nodes: readonly NodeSpecification[],
    { fixed, isForAll }: { fixed: readonly (readonly NodeId[] | undefined)[]; isForAll: boolean },
    parts: RadioParts,
  ) {
    this.#environment = environment;
    this.#parts = parts;
    const indices = new Map(nodes.map(({ id }, index) => [id, index]));
    const indicesOf = (ids: readonly NodeId[]): number[] => ids.flatMap((id) => indices.get(id) ?? []);
    this.#isDevice = nodes.map(({ role }) => isForAll || radioUseOf(role) !== undefined);
    this.#fixed = fixed.map((ids) => ids && indicesOf(ids));
    this.#batteries = nodes.map(({ id }) =>
      indicesOf(parts.ways?.machineOf(id) ?? [id]).find((index) => this.#isDevice[index]),
    );
  }

  /** What its links have in place of the network's. */
  get link(): RadioEnvironment['link'] {
    return this.#environment.link;
  }

  /** Whether a frame between two machines needs a link of the radio. */
  carries({ sender, transport }: Frame): boolean {
    return transport === 'datagram' && this.#isDevice[sender!]!;
  }

  begin(): void {
    const { battery, scanOnUs, scanOffUs } = this.#environment;
    this.#devices = this.#parts.byIndex.map(({ id }) => {
      const key = this.#parts.chance.fixedKey(`${id} radio`);
      const { leastJoules = 0, mostJoules = 0 } = battery ?? {};
      const joules = leastJoules + drawUniform(key, purposes.device) * (mostJoules - leastJoules);
      const scanPhaseUs = Math.floor(drawUniform(key, purposes.clock) * (scanOnUs + scanOffUs));
      return { leg: firstLeg(this.#environment, key), joules, percent: this.#percentOf(joules), ends: [], scanPhaseUs };
    });
    this.#scheduleStep();
  }

  #scheduleStep(): void {
    const { timeline, chance } = this.#parts;
    timeline.push(timeline.now + this.#environment.stepUs, chance.named('radio step'), { kind: 'radio' });
  }

  /** Returns whether a frame has a link to leave on. If so, its sender's battery pays for it. */
  tryTransmit(frame: Frame): boolean {
    const { sender, receiver, sizeBytes } = frame;
    if (!this.carries(frame)) return true;
    return this.#trySpend(sender!, receiver!, sizeBytes * (this.#environment.battery?.sendJoulesPerByte ?? 0));
  }

  /** Returns whether an arriving frame still has its link. If so, its receiver's battery pays for it. */
  tryReceive(frame: Frame): boolean {
    const { sender, receiver, sizeBytes } = frame;
    if (!this.carries(frame)) return true;
    return this.#trySpend(receiver!, sender!, sizeBytes * (this.#environment.battery?.receiveJoulesPerByte ?? 0));
  }

  #trySpend(index: number, peer: number, joules: number): boolean {
    const isLinked = this.#hasLinkEnd(index, peer);
    if (isLinked) this.#devices[this.#batteries[index]!]!.joules -= joules;
    return isLinked;
  }

  /** Whether a node has its end of a link: it has not stopped since the link was opened. */
  #hasLinkEnd(index: number, peer: number): boolean {
    const { up, hosted } = this.#parts.byIndex[index]!;
    return up && this.#devices[index]!.ends.some((end) => end.peer === peer && end.incarnation === hosted.incarnation);
  }

  step(): void {
    const points = this.#devices.map((_, index) => this.#move(index));
    const indices = [...points.keys()].filter((index) => this.#isDevice[index]);
    for (const index of indices) this.#drain(index);
    for (const index of indices) this.#endLinks(index, points);
    const grid = new SpatialGrid(points, this.#environment.rangeMeters);
    for (const index of indices) {
      if (this.#fixed[index] === undefined) this.#openLink(index, grid);
      else this.#openFixedLinks(index);
    }
    this.#scheduleStep();
  }

  #move(index: number): Coordinates {
    const { timeline, chance, byIndex } = this.#parts;
    const { now } = timeline;
    const device = this.#devices[index]!;
    while (device.leg.arriveAt <= now) {
      device.leg = nextLeg(
        this.#environment,
        device.leg,
        numberedKey(chance.named(`${byIndex[index]!.id} leg`), device.leg.number),
      );
    }
    return positionOn(device.leg, now);
  }

  #isScanning(index: number): boolean {
    const { scanOnUs, scanOffUs } = this.#environment;
    return (this.#parts.timeline.now + this.#devices[index]!.scanPhaseUs) % (scanOnUs + scanOffUs) < scanOnUs;
  }

  #drain(index: number): void {
    const { battery, stepUs } = this.#environment;
    const device = this.#devices[this.#batteries[index]!]!;
    const node = this.#parts.byIndex[index]!;
    if (battery === null || !node.up) return;
    const own = this.#parts.devices?.of(index);
    if (own !== undefined) return own.spend(this.#isScanning(index) ? (battery.scanWatts * stepUs) / 1_000_000 : 0);
    device.joules -= ((battery.idleWatts + (this.#isScanning(index) ? battery.scanWatts : 0)) * stepUs) / 1_000_000;
    if (device.joules > 0) return this.#tellCharge(this.#batteries[index]!);
    this.#parts.recorder.observe(node.id, 'world-battery-emptied', {});
    this.#parts.powerOff(node.id);
  }

  /** A full battery holds the greatest charge. */
  #percentOf(joules: number): number {
    const mostJoules = this.#environment.battery?.mostJoules ?? 0;
    return mostJoules === 0 ? 0 : Math.floor((100 * joules) / mostJoules);
  }

  /** The battery that a node shares with a device of its machine; undefined if there is none. */
  readingAt({ id, index }: SimNode): DeviceReading | undefined {
    const battery = this.#batteries[index];
    const { ways } = this.#parts;
    if (this.#environment.battery === null || battery === undefined) return undefined;
    if (ways === undefined || ways.machineOf(id).length === 1) return undefined;
    return { ...plainDevice, batteryPercent: this.#devices[battery]!.percent, isPlugged: false };
  }

  #tellCharge(battery: number): void {
    const device = this.#devices[battery]!;
    const percent = this.#percentOf(device.joules);
    if (percent === device.percent || this.#parts.ways === undefined) return;
    device.percent = percent;
    for (const node of this.#parts.byIndex.filter(({ index }) => this.#batteries[index] === battery)) {
      const reading = this.readingAt(node);
      if (node.up && reading !== undefined) tellDevice(this.#parts, node, reading);
    }
  }

  #endLinks(index: number, points: readonly Coordinates[]): void {
    const { byIndex, recorder } = this.#parts;
    for (const { peer, isOpener } of this.#devices[index]!.ends) {
      const reason = isOpener ? this.#whyLinkEnds(index, peer, points) : '';
      if (reason === '') continue;
      recorder.observe(byIndex[index]!.id, 'world-radio-unlinked', { peer: byIndex[peer]!.id, reason });
      for (const [own, other] of [
        [index, peer],
        [peer, index],
      ] as const) {
        const wasHeld = this.#hasLinkEnd(own, other);
        this.#devices[own]!.ends = this.#devices[own]!.ends.filter((end) => end.peer !== other);
        if (wasHeld) this.#inform(own, other, { type: 'linkDown', peer: byIndex[other]!.id, reason });
      }
    }
  }

  /** Empty if the link goes on. */
  #whyLinkEnds(a: number, b: number, points: readonly Coordinates[]): string {
    const { rangeMeters } = this.#environment;
    const { byIndex, recorder } = this.#parts;
    if (!this.#hasLinkEnd(a, b) || !this.#hasLinkEnd(b, a)) return 'stopped';
    const isPlaced = this.#fixed[a] === undefined;
    if (isPlaced && squaredDistance(points[a]!, points[b]!) > rangeMeters * rangeMeters) return 'outOfRange';
    const fault = this.#parts.cutBy(byIndex[a]!.id, byIndex[b]!.id);
    if (fault === '') return '';
    recorder.hit(fault, 'cut', byIndex[a]!.id);
    return 'cut';
  }

  #openLink(index: number, grid: SpatialGrid): void {
    const { linksMax, opensMax } = this.#environment;
    const { byIndex, chance, timeline } = this.#parts;
    const { ends } = this.#devices[index]!;
    const { id } = byIndex[index]!;
    const hasRoom = (other: number): boolean =>
      this.#isListening(other) && this.#devices[other]!.ends.length < linksMax;
    if (!this.#isScanning(index) || !hasRoom(index) || ends.filter(({ isOpener }) => isOpener).length >= opensMax) {
      return;
    }
    const found = grid.near(index).filter((other) => hasRoom(other) && ends.every(({ peer }) => peer !== other));
    if (found.length === 0) return;

    const uniform = drawUniform(numberedKey(chance.named(`${id} scan`), timeline.now), purposes.selection);
    this.#link(index, found[Math.floor(uniform * found.length)]!);
  }

  #isListening(index: number): boolean {
    const { up, paused } = this.#parts.byIndex[index]!;
    return up && !paused && this.#isDevice[index]!;
  }

  /** The earlier of two neighbours opens their link. */
  #openFixedLinks(index: number): void {
    for (const other of this.#fixed[index]!) {
      const isLinked = this.#devices[index]!.ends.some(({ peer }) => peer === other);
      if (other > index && !isLinked && this.#isListening(index) && this.#isListening(other)) this.#link(index, other);
    }
  }

  #link(index: number, peer: number): void {
    const { byIndex, recorder } = this.#parts;
    const { id } = byIndex[index]!;
    const fault = this.#parts.cutBy(id, byIndex[peer]!.id);
    if (fault !== '') return recorder.hit(fault, 'cut', id);
    const pairs = [
      [index, peer],
      [peer, index],
    ] as const;
    for (const [own, other] of pairs) {
      const device = this.#devices[own]!;
      device.ends = [
        ...device.ends,
        { peer: other, incarnation: byIndex[own]!.hosted.incarnation, isOpener: own === index },
      ];
    }
    recorder.observe(id, 'world-radio-linked', { peer: byIndex[peer]!.id });
    for (const [own, other] of pairs) this.#inform(own, other, { type: 'linkUp', peer: byIndex[other]!.id });
  }

  #inform(index: number, peer: number, event: InputEvent): void {
    const { byIndex, chance, intake, timeline } = this.#parts;
    const node = byIndex[index]!;
    intake.inform(
      node,
      event,
      chance.ofNode(node.id, node.hosted.incarnation, `link ${byIndex[peer]!.id} ${event.type}`, timeline.now),
    );
  }

  roots(): Value[] {
    return [];
  }

  save(): Value {
    return this.#devices.map((device) => ({ ...device }));
  }

  load(saved: Value): void {
    this.#devices = (saved as readonly Device[]).map((device) => ({ ...device }));
  }
}
