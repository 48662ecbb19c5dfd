/** A sliding window with selective acknowledgements. The receiver buffers early segments in a ring. */
import { always, Count, protocol, role, Schema, violated, withDefault } from 'orrery';

const sliding = protocol('window', {
  transport: 'datagram',
  messages: { Segment: { position: Count }, Ack: { next: Count, buffered: Schema.Array(Count) } },
  observations: { delivered: { position: Count, segment: Count } },
  options: { bug: withDefault(Schema.Literals(['none', 'wrapped-slot']), 'none') },
});

const windowSize = 4;
const ringSize = 40;

const order = always('segments are delivered in order', {
  protocol: sliding,
  on: {
    delivered: ({ position, segment }, { fact }) =>
      segment === position || violated(`segment ${position} was due`, fact(`delivered segment ${segment}`)),
  },
});

export const sender = role('sender', {
  protocol: sliding,
  knows: ['receiver'],
  // The segments from `base` to before `end` are under way.
  state: { base: 0, end: 0, buffered: [] as number[] },
  start: (node) => node.every('80ms', 'transmit'),
  timers: {
    transmit(node) {
      const { base, buffered } = node.state;
      const end = Math.min(Math.max(base, node.state.end) + 1, base + windowSize);
      node.set({ end });
      for (let position = base; position < end; position += 1) {
        if (!buffered.includes(position)) node.send(node.known.receiver, 'Segment', { position });
      }
    },
  },
  on: {
    Ack({ next, buffered }, node) {
      if (next >= node.state.base) node.set({ base: next, buffered: [...buffered] });
    },
  },
});

export const receiver = role('receiver', {
  protocol: sliding,
  properties: [order],
  state: { next: 0, ring: new Map<number, number>() },
  disk: { next: 0 },
  start: (node, { next }) => node.set({ next }),
  on: {
    Segment({ position }, node) {
      const { draft } = node;
      const slot = position % ringSize;
      const slotsAhead = (slot + ringSize - (draft.next % ringSize)) % ringSize;
      // The bug compares slots instead of positions, so that a segment from an earlier turn of the ring looks new.
      const ahead = node.options.bug === 'none' ? position - draft.next : slotsAhead;
      if (ahead >= 0 && ahead < windowSize) draft.ring.set(slot, position);

      while (draft.ring.has(draft.next % ringSize)) {
        node.observe('delivered', { position: draft.next, segment: draft.ring.get(draft.next % ringSize)! });
        draft.ring.delete(draft.next % ringSize);
        draft.next += 1;
      }
      node
        .save({ next: draft.next })
        .thenSend(node.from, 'Ack', { next: draft.next, buffered: [...draft.ring.values()] });
    },
  },
});
