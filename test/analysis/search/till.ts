/** A role for the tests of expected calls: it moves coins from one drawer to another. */
import { Count, Duration, protocol, role, Schema, withDefault } from 'orrery';

export const till = role('till', {
  protocol: protocol('drawers', { messages: {} }),
  options: {
    /** Without it, a crash between two saves loses a coin. */
    atomic: withDefault(Schema.Boolean, true),
    /** For so long after a start, it declines to count. */
    warmUp: withDefault(Duration, '0s'),
    /** After a restart, it declines to count for ever. */
    sulks: withDefault(Schema.Boolean, false),
  },
  state: { left: 10, right: 0 },
  disk: { left: 10, right: 0 },
  operations: {
    move: { result: Schema.Null },
    moved: { result: Count, changes: false },
    total: { result: Count, changes: false },
  },
  start: (node, { left, right }) => node.set({ left, right }),
  serve: {
    move(_input, node) {
      const drawers = { left: node.state.left - 1, right: node.state.right + 1 };
      node.set(drawers);
      if (!node.options.atomic) node.save('left', drawers.left);
      node.save(drawers).thenAnswer(node.call, null);
    },
    moved: (_input, node) => node.answer(node.call, node.state.right),
    total(_input, node) {
      if (node.mono() < node.options.warmUp) node.decline(node.call, 'warming');
      else if (node.options.sulks && node.incarnation > 1) node.decline(node.call, 'sulking');
      else node.answer(node.call, node.state.left + node.state.right);
    },
  },
});
