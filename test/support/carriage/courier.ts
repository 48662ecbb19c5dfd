/** The simplest carrier: each piece is one datagram, which the network may lose, repeat, reorder or corrupt. */
import { protocol, role, Schema } from 'orrery';

const inboxMax = 256;

const bare = role('courier', {
  protocol: protocol('couriers', { transport: 'datagram', messages: { Piece: { content: Schema.Uint8Array } } }),
  state: { inbox: [] as Uint8Array[], reader: null as string | null },
  on: {
    Piece({ content }, node) {
      const { inbox, reader } = node.state;
      if (reader === null) return node.set({ inbox: [...inbox, content].slice(0, inboxMax) });
      node.set({ reader: null });
      node.answer(reader, { contents: [content] });
    },
    operation({ id, name, input }, node) {
      if (name === 'carry.send') {
        node.send(input['to'] as string, 'Piece', { content: input['content'] as Uint8Array });
        node.answer(id, null);
      } else if (node.state.inbox.length === 0) node.set({ reader: id });
      else {
        node.answer(id, { contents: node.state.inbox });
        node.set({ inbox: [] });
      }
    },
  },
});

const figures = { pieceBytesMax: 1_000, bytesPerSecond: 1_000_000, roundTripUs: 100_000, patienceUs: 10_000_000 };

export default { ...bare, carrier: { name: 'couriers', figures: () => figures } };
