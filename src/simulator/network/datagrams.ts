/** Datagrams: each is independently lost, duplicated, reordered or corrupted, and limited by an MTU. */
import { alter } from '../../faults/alter.ts';
import type { NetworkEnvironment } from '../../faults/environment.ts';
import type { Strike } from '../../faults/faults.ts';
import { judgeFrame, lossOf, reorderOf, type Judgement } from '../../faults/rules.ts';
import type { Frame } from '../../host/frames.ts';
import { warnOfSize } from '../../host/large-messages.ts';
import { drawUniform, numberedKey, purposes } from '../../kernel/draws.ts';
import type { Micros } from '../../kernel/time.ts';
import type { FrameEvent } from '../timeline.ts';
import { frameBranches, queueAtSender, refuseFrame, type NetworkParts } from './network-parts.ts';

/** How much later than its latency a frame comes, and by which fault; empty where the environment caused it. */
interface Lateness {
  readonly lateUs: Micros;
  readonly fault: string;
}

const inTime: Lateness = { lateUs: 0, fault: '' };

type Hazards = Pick<NetworkEnvironment, 'loss' | 'corrupt' | 'duplicate' | 'reorder'>;

const withinMachine: Hazards = { loss: 0, corrupt: 0, duplicate: 0, reorder: 0 };

/** Whether an event of some probability happens to a frame. */
function happens({ drawKey }: Frame, purpose: number, chance: number): boolean {
  return chance > 0 && drawUniform(drawKey, purpose) < chance;
}

/** The connection number of frames that travel without one. */
export const withoutConnection = -1;

const inFlight = (frame: Frame, left: Micros): FrameEvent => ({
  kind: 'frame',
  frame,
  connection: withoutConnection,
  order: 0,
  blobBytes: frame.blobBytes,
  left,
  admitted: false,
});

export class Datagrams {
  readonly #parts: NetworkParts;
  readonly #onlyLoses: boolean;

  constructor(parts: NetworkParts) {
    const { corrupt, duplicate, reorder } = parts.environment;
    this.#parts = parts;
    this.#onlyLoses = corrupt === 0 && duplicate === 0 && reorder === 0;
  }

  send(frame: Frame): void {
    const { world, environment, links } = this.#parts;
    if (frame.sizeBytes > environment.mtuBytes) {
      warnOfSize(frame, 'a datagram', 'use a protocol over streams');
      return refuseFrame(this.#parts, frame, 'tooLargeForDatagram');
    }
    if (world.isLocal(frame)) return this.#sendByRules(frame);
    // Most datagrams only have a latency. Skipping the rules for them saves 2 % of the ring benchmark's time.
    if (!this.#onlyLoses || !world.isUnhindered || happens(frame, purposes.loss, environment.loss)) {
      return this.#sendByRules(frame);
    }
    const { drawKey, blobBytes } = frame;
    const left = links.leaveEgress(frame, blobBytes, world.now);
    world.push(
      left + links.latency(drawKey, frame.from, frame.to, frame.sender, frame.receiver),
      drawKey,
      inFlight(frame, left),
    );
  }

  #sendByRules(frame: Frame): void {
    const { world } = this.#parts;
    if (!world.isLocal(frame) && world.radio?.tryTransmit(frame) === false) {
      return refuseFrame(this.#parts, frame, 'noLink');
    }
    const judgement = judgeFrame(world.rules, world.named, frame);
    const { verdict, fault, named } = judgement;
    if (fault !== '') world.hit(fault, frame, verdict.kind);
    // Nothing waits in a datagram network: what a stream would hold or break on is simply gone.
    if (verdict.kind === 'drop' || verdict.kind === 'hold' || verdict.kind === 'break') {
      if (verdict.kind === 'break' && !named) world.struck(frame, { fault, verdict: 'drop', delayUs: 0 });
      return world.fate(frame, 'dropped');
    }
    if (!named && this.#drawLoss(frame)) return world.fate(frame, 'lost');
    this.#travel(frame, judgement);
  }

  #hazardsOf(frame: Frame): Hazards {
    return this.#parts.world.isLocal(frame) ? withinMachine : this.#parts.environment;
  }

  #drawLoss(frame: Frame): boolean {
    const { world } = this.#parts;
    const environment = this.#hazardsOf(frame);
    const { loss, fault } = lossOf(world.rules, frame, environment.loss);
    if (loss === 0) return false;
    const u = drawUniform(frame.drawKey, purposes.loss);
    if (u >= loss) return false;
    const byFault = u >= environment.loss;
    if (byFault) world.hit(fault, frame, 'loss');
    world.struck(frame, { fault: byFault ? fault : '', verdict: 'drop', delayUs: 0 });
    return true;
  }

  #travel(frame: Frame, { verdict, fault, delayUs, delayedBy, named }: Judgement): void {
    const { world } = this.#parts;
    const environment = this.#hazardsOf(frame);
    for (const delaying of delayedBy) world.hit(delaying, frame, 'delay');
    const byRule = verdict.kind === 'tamper' || verdict.kind === 'corrupt';
    const altered = byRule || (!named && happens(frame, purposes.corrupt, environment.corrupt));
    if (altered) {
      world.fate(frame, 'altered');
      this.#reportStrike(
        frame,
        named,
        byRule ? { fault, verdict: verdict.kind, delayUs } : { fault: '', verdict: 'corrupt', delayUs },
      );
    }
    const late = this.#launch(altered ? alter(frame) : frame, delayUs, !named);
    if (late.lateUs > 0) {
      this.#reportStrike(frame, named, { fault: late.fault, verdict: 'delay', delayUs: delayUs + late.lateUs });
    }
    const doubled = verdict.kind === 'duplicate';
    if (!doubled && (named || !happens(frame, purposes.duplicate, environment.duplicate))) return;
    world.fate(frame, 'duplicated');
    this.#reportStrike(frame, named, { fault: doubled ? fault : '', verdict: 'duplicate', delayUs });
    this.#launch({ ...frame, drawKey: numberedKey(frame.drawKey, frameBranches.copy) }, delayUs, !named);
  }

  /** Reports random events; a fault that names the frame is not one. */
  #reportStrike(frame: Frame, named: boolean, strike: Strike): void {
    if (!named) this.#parts.world.struck(frame, strike);
  }

  /** Sends one copy off; one that chance reorders is overtaken by those behind it. Returns how late that made it. */
  #launch(frame: Frame, extraUs: Micros, mayReorder: boolean): Lateness {
    const { world, links } = this.#parts;
    const { whole: left } = queueAtSender(this.#parts, frame, frame.blobBytes);
    const latency = links.latency(frame.drawKey, frame.from, frame.to);
    const late = mayReorder ? this.#drawLateness(frame, latency) : inTime;
    world.push(left + latency + late.lateUs + extraUs, frame.drawKey, inFlight(frame, left));
    return late;
  }

  /** How much later than its latency a reordered frame comes, up to three times as much; 0 for all others. */
  #drawLateness(frame: Frame, latencyUs: Micros): Lateness {
    const { world } = this.#parts;
    const environment = this.#hazardsOf(frame);
    const { reorder, fault } = reorderOf(world.rules, frame, environment.reorder);
    if (reorder === 0) return inTime;
    const u = drawUniform(frame.drawKey, purposes.reorder);
    if (u >= reorder) return inTime;
    const byFault = u >= environment.reorder;
    if (byFault) world.hit(fault, frame, 'reorder');
    world.fate(frame, 'reordered');
    // One uniform decides and measures: given u < reorder, u / reorder is uniform again.
    return { lateUs: Math.ceil(latencyUs * 3 * (1 - u / reorder)), fault: byFault ? fault : '' };
  }

  /** Loses an arriving datagram if a partition or the end of its radio link stops it. Returns whether it was lost. */
  tryCut(frame: Frame): boolean {
    const { world } = this.#parts;
    const fault = world.cutBy(frame.from, frame.to);
    if (fault !== '') world.hit(fault, frame, 'cut');
    else if (world.isLocal(frame) || world.radio?.tryReceive(frame) !== false) return false;
    world.fate(frame, 'lost');
    return true;
  }
}
