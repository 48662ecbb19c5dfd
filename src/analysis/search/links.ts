/** Link faults within the bounds: those that hit the frame that is being sent, and those that divide a role. */
import { withMates } from '../../faults/drawn-kind.ts';
import type { LinkFault } from '../../faults/faults.ts';
import { concerns } from '../../faults/rules.ts';
import type { Frame } from '../../host/frames.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { only, peersOf, permits, type MoverParts } from './moves.ts';
import type { Origin } from './paths.ts';

export interface Hindrance {
  readonly from: readonly NodeId[];
  readonly to: readonly NodeId[];
  /** Whether it covers other kinds of messages than that of the frame. */
  readonly isOfAllKinds: boolean;
  readonly forUs: Micros;
  /** On a stream a delay holds the frames, and a loss breaks the connection. */
  readonly harm: 'delay' | 'loss' | 'duplicate';
  /** Also used in place of a harm that the bounds forbid. */
  readonly delayUs: Micros;
}

export class Links {
  readonly #parts: MoverParts;
  readonly #isPermitted: boolean;
  /** The frames of the last microsecond, which a new link fault must not concern. */
  #sent: Frame[] = [];
  #sentAtUs: Micros = 0;

  constructor(parts: MoverParts) {
    this.#parts = parts;
    this.#isPermitted = permits(parts.bounds, 'link');
  }

  /** Must be told of every frame, after any `hinder` for it. */
  sent(frame: Frame): void {
    this.#recent().push(frame);
    this.#sentAtUs = this.#parts.stage.world.now;
  }

  #recent(): Frame[] {
    if (this.#parts.stage.world.now > this.#sentAtUs + 1) this.#sent = [];
    return this.#sent;
  }

  mayHinder(frame: Frame): boolean {
    const { stage, bounds, schedule } = this.#parts;
    const { from, to } = frame;
    const { struck } = bounds.field;
    if (!this.#isPermitted || stage.world.now <= (schedule.path.from?.atUs ?? 0)) return false;
    if (from === to || !stage.nodes.has(to) || !(struck.includes(from) || struck.includes(to))) return false;
    return !stage.parts.faults.rules.some((rule) => concerns(rule, frame));
  }

  /** Returns what happens to the frame; undefined if the bounds leave no room. */
  hinder(frame: Frame, hindrance: Hindrance, origin: Origin): LinkFault | undefined {
    const { bounds, schedule } = this.#parts;
    const { from } = hindrance;
    const isOfAllKinds = hindrance.isOfAllKinds && bounds.field.transports.size === 1;
    // A fault of whole links concerns whole machines.
    const reach = (nodes: readonly NodeId[]): readonly NodeId[] =>
      isOfAllKinds ? withMates(nodes, bounds.field) : nodes;
    const senders = reach(from);
    const gone = this.#recent().filter(
      (sent) => senders.includes(sent.from) && (isOfAllKinds || sent.kind === frame.kind),
    );
    const to = hindrance.to.filter((node) => gone.every((sent) => !reach([node]).includes(sent.to)));
    const harm = this.#harmOf(frame, hindrance);
    if (!to.includes(frame.to) || harm === undefined || harm.forUs < 2) return undefined;
    const kinds = isOfAllKinds ? {} : { messages: [frame.kind] };
    schedule.hinder({ kind: 'link', from: only(from), to: only(to), ...harm, ...kinds }, origin);
    return harm.link;
  }

  #harmOf({ transport }: Frame, wanted: Hindrance): { link: LinkFault; forUs: Micros } | undefined {
    const { strength, lastingUs, untilUs, delayUsMax } = this.#parts.bounds;
    const leftUs = untilUs - this.#parts.stage.world.now;
    const forUs = Math.min(wanted.forUs, lastingUs.max, leftUs);
    if (transport === 'stream') {
      if (wanted.harm === 'loss' && strength.break > 0) return { link: { break: 1 }, forUs };
      return {
        link: { hold: true },
        forUs: Math.min(Math.max(forUs, wanted.delayUs), lastingUs.max, leftUs, delayUsMax),
      };
    }
    const delayUs = Math.min(wanted.delayUs, delayUsMax, leftUs - forUs);
    const mayLose = strength.loss > 0;
    if (delayUs > 0 && (wanted.harm === 'delay' || !mayLose)) return { link: { delayUs }, forUs };
    return mayLose ? { link: wanted.harm === 'duplicate' ? { duplicate: 1 } : { loss: 1 }, forUs } : undefined;
  }
}

/** Lets no message pass between some nodes and the rest of their role. */
export function cutOff(parts: MoverParts, nodes: readonly NodeId[], wantedUs: Micros, origin: Origin): void {
  const { bounds, schedule } = parts;
  // A held link drops its datagrams.
  if (bounds.strength.loss === 0 && bounds.field.transports.has('datagram')) return;
  const rest = peersOf(parts, nodes[0]!).filter((node) => !nodes.includes(node));
  const isLost = bounds.strength.loss > 0 && !bounds.field.transports.has('stream');
  const link = isLost ? { loss: 1 } : { hold: true };
  const atUs = schedule.soonUs + 1;
  const forUs = Math.min(wantedUs, bounds.lastingUs.max, bounds.untilUs - atUs, isLost ? Infinity : bounds.delayUsMax);
  if (forUs < 2 || rest.length === 0 || !permits(bounds, 'link')) return;
  schedule.hinderFrom(atUs, { kind: 'link', from: only(nodes), to: only(rest), link, forUs }, origin);
  schedule.hinderFrom(atUs, { kind: 'link', from: only(rest), to: only(nodes), link, forUs }, origin);
}
