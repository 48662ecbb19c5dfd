/** Adds link faults to a run, within the bounds: faults that hit the frame being sent, and faults that split a role. */
import { withMates } from '../../faults/drawn-kind.ts';
import type { LinkFault } from '../../faults/faults.ts';
import { concerns } from '../../faults/rules.ts';
import type { Frame } from '../../host/frames.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { peersOf, permits, selectNodes, type MutatorContext } from './mutator.ts';
import type { Origin } from './paths.ts';

/** The link fault that a mutator wants. The bounds may shorten it or change its action. */
export interface LinkFaultPlan {
  readonly from: readonly NodeId[];
  readonly to: readonly NodeId[];
  /** Whether the fault hits all kinds of messages, and not only the kind of the frame. */
  readonly isOfAllKinds: boolean;
  readonly forUs: Micros;
  /** On a stream a delay holds the frames, and a loss breaks the connection. */
  readonly action: 'delay' | 'loss' | 'duplicate';
  /** The length of a delay. A delay also replaces a loss or a duplicate if the bounds forbid losses. */
  readonly delayUs: Micros;
}

/** Adds link faults to one run at the moment when a frame is sent, so that they hit that frame. */
export class LinkFaults {
  readonly #context: MutatorContext;
  readonly #isPermitted: boolean;
  /**
   * The frames of the last microsecond. A new fault is dated back by a microsecond, so it must not match these frames:
   * they have left unharmed, but the fault would hit them in a replay.
   */
  #sent: Frame[] = [];
  #sentAtUs: Micros = 0;

  constructor(context: MutatorContext) {
    this.#context = context;
    this.#isPermitted = permits(context.bounds, 'link');
  }

  /** Notes a frame that has been sent. Call this for every frame, after any `addLinkFault` for that frame. */
  noteSent(frame: Frame): void {
    this.#recent().push(frame);
    this.#sentAtUs = this.#context.simulation.world.now;
  }

  #recent(): Frame[] {
    if (this.#context.simulation.world.now > this.#sentAtUs + 1) this.#sent = [];
    return this.#sent;
  }

  mayAddFault(frame: Frame): boolean {
    const { simulation, bounds, schedule } = this.#context;
    const { from, to } = frame;
    const { struck } = bounds.topology;
    if (!this.#isPermitted || simulation.world.now <= (schedule.path.from?.atUs ?? 0)) return false;
    if (from === to || !simulation.nodes.has(to) || !(struck.includes(from) || struck.includes(to))) return false;
    return !simulation.parts.faults.rules.some((rule) => concerns(rule, frame));
  }

  /**
   * Adds a fault that hits this frame, and returns its effect. Returns undefined if the bounds leave no room for it.
   */
  addLinkFault(frame: Frame, plan: LinkFaultPlan, origin: Origin): LinkFault | undefined {
    const { bounds, schedule } = this.#context;
    const { from } = plan;
    const isOfAllKinds = plan.isOfAllKinds && bounds.topology.transports.size === 1;
    // A fault of whole links concerns whole machines.
    const reach = (nodes: readonly NodeId[]): readonly NodeId[] =>
      isOfAllKinds ? withMates(nodes, bounds.topology) : nodes;
    const senders = reach(from);
    const alreadySent = this.#recent().filter(
      (sent) => senders.includes(sent.from) && (isOfAllKinds || sent.kind === frame.kind),
    );
    const to = plan.to.filter((node) => alreadySent.every((sent) => !reach([node]).includes(sent.to)));
    const action = this.#effectWithinBounds(frame, plan);
    if (!to.includes(frame.to) || action === undefined || action.forUs < 2) return undefined;
    const kinds = isOfAllKinds ? {} : { messages: [frame.kind] };
    schedule.addLinkFault({ kind: 'link', from: selectNodes(from), to: selectNodes(to), ...action, ...kinds }, origin);
    return action.link;
  }

  #effectWithinBounds({ transport }: Frame, wanted: LinkFaultPlan): { link: LinkFault; forUs: Micros } | undefined {
    const { strength, lastingUs, untilUs, delayUsMax } = this.#context.bounds;
    const leftUs = untilUs - this.#context.simulation.world.now;
    const forUs = Math.min(wanted.forUs, lastingUs.max, leftUs);
    if (transport === 'stream') {
      if (wanted.action === 'loss' && strength.break > 0) return { link: { break: 1 }, forUs };
      return {
        link: { hold: true },
        forUs: Math.min(Math.max(forUs, wanted.delayUs), lastingUs.max, leftUs, delayUsMax),
      };
    }
    const delayUs = Math.min(wanted.delayUs, delayUsMax, leftUs - forUs);
    const mayLose = strength.loss > 0;
    if (delayUs > 0 && (wanted.action === 'delay' || !mayLose)) return { link: { delayUs }, forUs };
    return mayLose ? { link: wanted.action === 'duplicate' ? { duplicate: 1 } : { loss: 1 }, forUs } : undefined;
  }
}

/** Lets no message pass between some nodes and the rest of their role. */
export function cutOff(context: MutatorContext, nodes: readonly NodeId[], wantedUs: Micros, origin: Origin): void {
  const { bounds, schedule } = context;
  // A held link drops its datagrams, which the bounds forbid if they permit no loss.
  if (bounds.strength.loss === 0 && bounds.topology.transports.has('datagram')) return;
  const rest = peersOf(context, nodes[0]!).filter((node) => !nodes.includes(node));
  const isLost = bounds.strength.loss > 0 && !bounds.topology.transports.has('stream');
  const link = isLost ? { loss: 1 } : { hold: true };
  const atUs = schedule.nextUs + 1;
  const forUs = Math.min(wantedUs, bounds.lastingUs.max, bounds.untilUs - atUs, isLost ? Infinity : bounds.delayUsMax);
  if (forUs < 2 || rest.length === 0 || !permits(bounds, 'link')) return;
  schedule.addLinkFaultAt(atUs, { kind: 'link', from: selectNodes(nodes), to: selectNodes(rest), link, forUs }, origin);
  schedule.addLinkFaultAt(atUs, { kind: 'link', from: selectNodes(rest), to: selectNodes(nodes), link, forUs }, origin);
}
