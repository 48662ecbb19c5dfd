/** A key-value store on one node, with operations that end in every way, and a second role that hears of its writes. */
import { Count, protocol, role, Schema, withDefault } from 'orrery';

const entry = { key: Schema.String, value: Schema.String };

const shelving = protocol('shelving', {
  messages: { Stored: entry },
  observations: { opened: { incarnation: Count }, stored: entry, copied: entry, held: {}, left: {} },
});

export const shelf = role('shelf', {
  protocol: shelving,
  knows: ['mirror'],
  /** `forgetful` plants a bug: a restart ignores the disk. */
  options: { forgetful: withDefault(Schema.Boolean, false), broken: withDefault(Schema.Boolean, false) },
  state: { isOpen: false, data: {} as Record<string, string> },
  labels: { open: ({ isOpen }) => isOpen },
  disk: { data: {} as Record<string, string> },
  operations: {
    put: { input: entry, result: Schema.Null },
    get: { input: { key: Schema.String }, result: Schema.NullOr(Schema.String), changes: false },
    echo: { input: { bytes: Schema.Uint8Array }, result: Schema.Uint8Array },
    end: { input: { how: Schema.Literals(['decline', 'abandon', 'hold', 'throw']) } },
  },
  start(node, { data }) {
    if (node.options.broken) throw new RangeError('broken from the start');
    if (!node.options.forgetful) node.set({ data });
    node.set({ isOpen: true });
    node.observe('opened', { incarnation: node.incarnation });
  },
  leave: (node) => node.observe('left', {}),
  serve: {
    put({ key, value }, node) {
      node.set({ data: { ...node.state.data, [key]: value } });
      node.send(node.known.mirror, 'Stored', { key, value });
      node.save('data', node.state.data).thenObserve('stored', { key, value }).thenAnswer(node.call, null);
    },
    // A read must not show a write that a kill could still undo.
    get: ({ key }, node) => void node.save('data', node.state.data).thenAnswer(node.call, node.state.data[key] ?? null),
    echo: ({ bytes }, node) => node.answer(node.call, bytes),
    end({ how }, node) {
      if (how === 'throw') throw new RangeError('asked to throw');
      if (how === 'decline') node.decline(node.call, 'notToday');
      if (how === 'abandon') node.abandon(node.call);
      if (how === 'hold') node.observe('held', {});
    },
  },
});

export const mirror = role('mirror', {
  protocol: shelving,
  on: { Stored: ({ key, value }, node) => node.observe('copied', { key, value }) },
});
