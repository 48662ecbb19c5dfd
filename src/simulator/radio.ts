/**
 * A short-range radio: it decides which nodes are linked, and drains their batteries.
 *
 * At every step it moves the devices, ends the links that cannot go on, and lets each scanning device open one.
 * Datagrams cross only these links; their latency, loss, bandwidth and size are the network's.
 */
import type { RadioEnvironment } from '../faults/environment.ts';
import type { Frame } from '../host/frames.ts';
import type { Value } from '../kernel/codec.ts';
import type { InputEvent } from '../kernel/contract.ts';
import { drawUniform, numberedKey, purposes } from '../kernel/draws.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { Micros } from '../kernel/time.ts';
import type { Chance } from './chance.ts';
import type { Devices } from './devices.ts';
import type { Intake } from './intake.ts';
import { firstLeg, Grid, nextLeg, positionOn, squaredDistance, type Leg, type Point } from './movement.ts';
import type { Recorder } from './recorder.ts';
import type { SimNode } from './sim-node.ts';
import type { Timeline } from './timeline.ts';

export interface RadioParts {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly byIndex: readonly SimNode[];
  readonly recorder: Recorder;
  readonly intake: Intake;
  /** A node that has a device there has no battery here: its device pays for its frames and scans. */
  readonly devices: Devices | undefined;
  cutBy(a: NodeId, b: NodeId): string;
  powerOff(node: NodeId): void;
}

/** One end of a link. `incarnation` is that of this end's node when the link was opened. */
type End = { readonly peer: number; readonly incarnation: number; readonly isOpener: boolean };

type Device = { leg: Leg; joules: number; ends: readonly End[]; readonly scanPhaseUs: Micros };

export class Radio {
  readonly #environment: RadioEnvironment;
  readonly #parts: RadioParts;
  /** By the index of their node. */
  #devices: Device[] = [];

  constructor(environment: RadioEnvironment, parts: RadioParts) {
    this.#environment = environment;
    this.#parts = parts;
  }

  begin(): void {
    const { battery, scanOnUs, scanOffUs } = this.#environment;
    this.#devices = this.#parts.byIndex.map(({ id }) => {
      const key = this.#parts.chance.standing(`${id} radio`);
      const { leastJoules = 0, mostJoules = 0 } = battery ?? {};
      const joules = leastJoules + drawUniform(key, purposes.device) * (mostJoules - leastJoules);
      const scanPhaseUs = Math.floor(drawUniform(key, purposes.clock) * (scanOnUs + scanOffUs));
      return { leg: firstLeg(this.#environment, key), joules, ends: [], scanPhaseUs };
    });
    this.#scheduleStep();
  }

  #scheduleStep(): void {
    const { timeline, chance } = this.#parts;
    timeline.push(timeline.now + this.#environment.stepUs, chance.named('radio step'), { kind: 'radio' });
  }

  /** Whether a frame can leave; its sender pays for it. */
  transmits({ sender, receiver, sizeBytes }: Frame): boolean {
    return this.#spends(sender!, receiver!, sizeBytes * (this.#environment.battery?.sendJoulesPerByte ?? 0));
  }

  /** Whether a frame still has its link when it arrives; its receiver pays for it. */
  receives({ sender, receiver, sizeBytes }: Frame): boolean {
    return this.#spends(receiver!, sender!, sizeBytes * (this.#environment.battery?.receiveJoulesPerByte ?? 0));
  }

  #spends(index: number, peer: number, joules: number): boolean {
    const isLinked = this.#holds(index, peer);
    if (isLinked) this.#devices[index]!.joules -= joules;
    return isLinked;
  }

  /** Whether a node has its end of a link: it has not stopped since the link was opened. */
  #holds(index: number, peer: number): boolean {
    const { up, hosted } = this.#parts.byIndex[index]!;
    return up && this.#devices[index]!.ends.some((end) => end.peer === peer && end.incarnation === hosted.incarnation);
  }

  step(): void {
    const points = this.#devices.map((_, index) => this.#move(index));
    for (const index of points.keys()) this.#drain(index);
    for (const index of points.keys()) this.#endLinks(index, points);
    const grid = new Grid(points, this.#environment.rangeMeters);
    for (const index of points.keys()) this.#openLink(index, grid);
    this.#scheduleStep();
  }

  #move(index: number): Point {
    const {
      timeline: { now },
      chance,
      byIndex,
    } = this.#parts;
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

  #scans(index: number): boolean {
    const { scanOnUs, scanOffUs } = this.#environment;
    return (this.#parts.timeline.now + this.#devices[index]!.scanPhaseUs) % (scanOnUs + scanOffUs) < scanOnUs;
  }

  #drain(index: number): void {
    const { battery, stepUs } = this.#environment;
    const [device, node] = [this.#devices[index]!, this.#parts.byIndex[index]!];
    if (battery === null || !node.up) return;
    const own = this.#parts.devices?.of(index);
    if (own !== undefined) return own.spend(this.#scans(index) ? (battery.scanWatts * stepUs) / 1_000_000 : 0);
    device.joules -= ((battery.idleWatts + (this.#scans(index) ? battery.scanWatts : 0)) * stepUs) / 1_000_000;
    if (device.joules > 0) return;
    this.#parts.recorder.observe(node.id, 'world-battery-emptied', {}, true);
    this.#parts.powerOff(node.id);
  }

  #endLinks(index: number, points: readonly Point[]): void {
    const { byIndex, recorder } = this.#parts;
    for (const { peer, isOpener } of this.#devices[index]!.ends) {
      const reason = isOpener ? this.#whyLinkEnds(index, peer, points) : '';
      if (reason === '') continue;
      recorder.observe(byIndex[index]!.id, 'world-radio-unlinked', { peer: byIndex[peer]!.id, reason }, true);
      for (const [own, other] of [
        [index, peer],
        [peer, index],
      ] as const) {
        const wasHeld = this.#holds(own, other);
        this.#devices[own]!.ends = this.#devices[own]!.ends.filter((end) => end.peer !== other);
        if (wasHeld) this.#inform(own, other, { type: 'linkDown', peer: byIndex[other]!.id, reason });
      }
    }
  }

  /** Empty if the link goes on. */
  #whyLinkEnds(a: number, b: number, points: readonly Point[]): string {
    const { rangeMeters } = this.#environment;
    const { byIndex, recorder } = this.#parts;
    if (!this.#holds(a, b) || !this.#holds(b, a)) return 'stopped';
    if (squaredDistance(points[a]!, points[b]!) > rangeMeters * rangeMeters) return 'outOfRange';
    const fault = this.#parts.cutBy(byIndex[a]!.id, byIndex[b]!.id);
    if (fault === '') return '';
    recorder.hit(fault, 'cut', byIndex[a]!.id);
    return 'cut';
  }

  #openLink(index: number, grid: Grid): void {
    const { linksMax, opensMax } = this.#environment;
    const { byIndex, chance, recorder, timeline } = this.#parts;
    const { ends } = this.#devices[index]!;
    const { id } = byIndex[index]!;
    const hasRoom = (other: number): boolean =>
      byIndex[other]!.up && !byIndex[other]!.paused && this.#devices[other]!.ends.length < linksMax;
    if (!this.#scans(index) || !hasRoom(index) || ends.filter(({ isOpener }) => isOpener).length >= opensMax) return;
    const found = grid.near(index).filter((other) => hasRoom(other) && ends.every(({ peer }) => peer !== other));
    if (found.length === 0) return;
    const peer =
      found[
        Math.floor(
          drawUniform(numberedKey(chance.named(`${id} scan`), timeline.now), purposes.selection) * found.length,
        )
      ]!;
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
    recorder.observe(id, 'world-radio-linked', { peer: byIndex[peer]!.id }, true);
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

  save(): Value {
    return this.#devices.map((device) => ({ ...device }));
  }

  load(saved: Value): void {
    this.#devices = (saved as readonly Device[]).map((device) => ({ ...device }));
  }
}
