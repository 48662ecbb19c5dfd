/** An outbox sends each payment until it is acknowledged. The consumer books it once, in any order. */
import { always, Count, protocol, role, Schema, violated, withDefault } from 'orrery';

const outbox = protocol('outbox', {
  transport: 'datagram',
  messages: { Payment: { id: Count }, Booked: { id: Count } },
  observations: { booked: { id: Count } },
  options: { bug: withDefault(Schema.Literals(['none', 'forgotten-gap']), 'none') },
});

const once = always('a payment is booked once', {
  protocol: outbox,
  memory: { booked: new Set<number>() },
  on: {
    booked({ id }, { memory, fact }) {
      if (memory.booked.has(id)) return violated(`payment ${id} was booked twice`, fact(`booked payment ${id}`));
      memory.booked.add(id);
      return true;
    },
  },
});

export const producer = role('producer', {
  protocol: outbox,
  knows: ['consumer'],
  state: { next: 0, pending: [] as number[] },
  disk: { next: 0, pending: [] as number[] },
  start(node, { next, pending }) {
    node.set({ next, pending: [...pending] });
    node.every('250ms', 'pay');
  },
  timers: {
    pay(node) {
      const box = { next: node.state.next + 1, pending: [...node.state.pending, node.state.next] };
      node.set(box);
      const saving = node.save(box);
      for (const id of box.pending.slice(0, 2)) saving.thenSend(node.known.consumer, 'Payment', { id });
    },
  },
  on: { Booked: ({ id }, node) => node.set({ pending: node.state.pending.filter((other) => other !== id) }) },
});

export const consumer = role('consumer', {
  protocol: outbox,
  properties: [once],
  // It has booked all payments before `gap`, and those in `beyond`.
  state: { gap: 0, beyond: new Set<number>() },
  disk: { gap: 0, beyond: new Set<number>() },
  // The bug restores only the watermark.
  start: (node, { gap, beyond }) => node.set({ gap, beyond: new Set(node.options.bug === 'none' ? beyond : []) }),
  on: {
    Payment({ id }, node) {
      const { draft } = node;
      const isNew = id >= draft.gap && !draft.beyond.has(id);
      if (isNew) draft.beyond.add(id);
      while (draft.beyond.delete(draft.gap)) draft.gap += 1;

      const saving = node.save({ gap: draft.gap, beyond: draft.beyond });
      if (isNew) saving.thenObserve('booked', { id });
      saving.thenSend(node.from, 'Booked', { id });
    },
  },
});
