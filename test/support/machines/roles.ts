/** Two roles that greet every node ten times a second, and note what they hear and when. */
import { Count, NodeId, protocol, role, Schema } from 'orrery';

/** With `leftEnds`, a run lasts until the nodes of `left` have been told to quit. */
export function greetersOver(transport: 'stream' | 'datagram', leftEnds = false) {
  const greetings = protocol('greetings', {
    transport,
    messages: { Hello: { sentAt: Schema.Finite } },
    observations: {
      began: { life: Count, wall: Schema.Finite },
      heard: { from: NodeId, tookUs: Schema.Finite },
      linked: { peer: NodeId, isUp: Schema.Boolean },
    },
  });
  const greeter = (name: string) =>
    role(name, {
      protocol: greetings,
      concludes: leftEnds && name === 'left',
      knows: ['left', 'right'],
      labels: { first: (state) => state.isFirst },
      operations: {
        name: { input: {}, result: Schema.String },
        [`only.${name}`]: { input: {}, result: Schema.String },
        quit: { input: {}, result: Schema.Null },
      },
      state: { isFirst: false },
      start(node) {
        node.set({ isFirst: node.self.endsWith('-00') });
        node.observe('began', { life: node.incarnation, wall: node.now() });
        node.every('100ms', 'greet');
      },
      timers: {
        greet(node) {
          const others = [...node.known.left, ...node.known.right].filter((id) => id !== node.self);
          node.send(others, 'Hello', { sentAt: node.now() });
        },
      },
      on: {
        Hello: ({ sentAt }, node) => node.observe('heard', { from: node.from, tookUs: node.now() - sentAt }),
        linkUp: ({ peer }, node) => node.observe('linked', { peer, isUp: true }),
        linkDown: ({ peer }, node) => node.observe('linked', { peer, isUp: false }),
        operation({ id, name: operation }, node) {
          node.answer(id, operation === 'quit' ? null : node.self);
          if (operation === 'quit') node.finish();
        },
      },
    });
  return [greeter('left'), greeter('right')] as const;
}

export const [left, right] = greetersOver('stream', true);
