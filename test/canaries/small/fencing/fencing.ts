/** Workers take turns to increment a stored number. Each lease has a token, and the store refuses outdated tokens. */
import { always, Count, protocol, role, Schema, violated, withDefault } from 'orrery';

const fencing = protocol('fencing', {
  messages: {
    Lease: { token: Count },
    Read: { token: Count },
    Value: { token: Count, value: Count },
    Write: { token: Count, value: Count },
  },
  observations: { written: { before: Count, after: Count } },
  options: { bug: withDefault(Schema.Literals(['none', 'unsaved-fence']), 'none') },
});

const increments = always('each write raises the number', {
  protocol: fencing,
  on: {
    written: ({ before, after }, { fact }) =>
      after > before || violated('an update was lost', fact(`wrote ${after} over ${before}`)),
  },
});

export const lock = role('lock', {
  protocol: fencing,
  knows: ['worker'],
  state: { token: 0 },
  disk: { token: 0 },
  start(node, { token }) {
    node.set({ token });
    node.every('300ms', 'expire');
  },
  timers: {
    expire(node) {
      const token = node.state.token + 1;
      node.set({ token });
      node.save({ token }).thenSend(node.known.worker[token % node.known.worker.length]!, 'Lease', { token });
    },
  },
  on: {},
});

export const worker = role('worker', {
  protocol: fencing,
  knows: ['store'],
  state: {},
  payloads: { compute: { token: Count, value: Count } },
  timers: { compute: (node, { token, value }) => node.send(node.known.store, 'Write', { token, value: value + 1 }) },
  on: {
    Lease: ({ token }, node) => node.send(node.known.store, 'Read', { token }),
    Value: ({ token, value }, node) => node.after('200ms', `compute/${token}`, { token, value }),
  },
});

export const store = role('store', {
  protocol: fencing,
  properties: [increments],
  // The store refuses tokens below `fence`.
  state: { fence: 0, value: 0 },
  disk: { record: { fence: 0, value: 0 } },
  start: (node, { record }) => node.set({ ...record }),
  on: {
    Read({ token }, node) {
      if (token < node.state.fence) return;
      node.set({ fence: token });
      const { fence, value } = node.state;
      // The bug saves the fence only at a write, so that after a restart a former holder can change what was read.
      if (node.options.bug === 'unsaved-fence') node.send(node.from, 'Value', { token, value });
      else node.save('record', { fence, value }).thenSend(node.from, 'Value', { token, value });
    },
    Write({ token, value }, node) {
      if (token < node.state.fence) return;
      const before = node.state.value;
      const record = { fence: token + 1, value };
      node.set(record);
      node.save('record', record).thenObserve('written', { before, after: value });
    },
  },
});
