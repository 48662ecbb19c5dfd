/** The messages that phones send in a scenario. */
import type { StartInput } from '../../kernel/contract.ts';
import { choose, uniform } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { write, type Written } from '../../protocols/mesh/acts.ts';
import { bounds } from '../../protocols/mesh/bounds.ts';
import { phonesOf, type MeshOptions } from '../../protocols/mesh/options.ts';
import { packetId } from '../../protocols/mesh/packet.ts';
import { attempt } from './couriers.ts';
import { flood } from './flooding.ts';
import { keepPost } from './receiving.ts';
import type { Planned, PhoneStep } from './step.ts';

/** A phone's share of the workload, in the order of time. A restarted phone sends nothing. */
export function drawPlan({ self, incarnation, config, dice }: StartInput, options: MeshOptions): Planned[] {
  const phones = phonesOf(config);
  const { messages, posts, sendFrom, sendUntil } = options;
  const own = phones.indexOf(self);
  const plan: Planned[] = [];
  if (incarnation > 0 || own < 0 || phones.length < 2) return plan;
  for (let number = own; number < messages + posts; number += phones.length) {
    plan.push({
      at: sendFrom + Math.floor(uniform(dice, `time ${number}`) * (sendUntil - sendFrom)),
      to:
        number < messages
          ? phones[(own + 1 + choose(dice, `recipient ${number}`, phones.length - 1)) % phones.length]!
          : null,
      bytes: uniform(dice, `length ${number}`) < options.long ? options.longSize : options.size,
    });
  }
  return plan.sort((a, b) => a.at - b.at);
}

export function writeNext(step: PhoneStep): void {
  const { state } = step;
  const { to, bytes } = state.plan[0]!;
  step.set({ plan: state.plan.slice(1) });
  if (to !== null && state.outbox.length >= bounds.outbox) return step.reject('outboxFull');
  const text = new TextEncoder().encode(`${state.plan.length} more from ${state.self}`.padEnd(bytes, '.'));
  step.vault({ to }, write.call({ to, text, nowMs: step.wallMs }));
}

export function sendWritten(step: PhoneStep, to: NodeId | null, { message, packet, recipient }: Written): void {
  step.observe('mesh-sent', { message, to, lifetime: step.state.options.lifetime });
  if (recipient === null) {
    keepPost(step, packetId(packet), packet);
    flood(step, packet);
  } else {
    const outgoing = attempt(step, { message, recipient, envelope: packet, attempts: 0, dueAt: null });
    step.set({ outbox: [...step.state.outbox, outgoing] });
  }
}
