/** The messages that phones send in a scenario. */
import type { StartInput } from '../../kernel/contract.ts';
import { choose, uniform } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { write, type Written } from '../../protocols/mesh/acts.ts';
import { bounds } from '../../protocols/mesh/bounds.ts';
import type { MeshOptions } from '../../protocols/mesh/options.ts';
import { packetId } from '../../protocols/mesh/packet.ts';
import { observe, vault } from '../define.ts';
import { attempt } from './couriers.ts';
import { flood } from './flooding.ts';
import { keepPost } from './receiving.ts';
import { refuse, type Planned, type Turn } from './turn.ts';

/** A phone's share of the workload, in the order of time. A restarted phone sends nothing. */
export function drawPlan({ self, incarnation, config, dice }: StartInput, options: MeshOptions): Planned[] {
  const { phone: phones = [] } = config['known'] as { readonly phone?: readonly NodeId[] };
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

export function writeNext(turn: Turn): void {
  const { phone, commands, nowMs } = turn;
  const { to, bytes } = phone.plan[0]!;
  phone.plan = phone.plan.slice(1);
  if (to !== null && phone.outbox.length >= bounds.outbox) return refuse(turn, 'outboxFull');
  const text = new TextEncoder().encode(`${phone.plan.length} more from ${phone.self}`.padEnd(bytes, '.'));
  commands.push(vault({ to }, write.call({ to, text, nowMs })));
}

export function sendWritten(turn: Turn, to: NodeId | null, { message, packet, recipient }: Written): void {
  const { phone, commands } = turn;
  commands.push(observe('mesh-sent', { message, to, lifetime: phone.options.lifetime }));
  if (recipient === null) {
    keepPost(turn, packetId(packet), packet);
    flood(turn, packet);
  } else {
    phone.outbox = [...phone.outbox, attempt(turn, { message, recipient, envelope: packet, attempts: 0, dueAt: null })];
  }
}
