/** A register on each node, with a choice of ways to fail at recovering. */
import { protocol, role, Schema, withDefault } from 'orrery';
import { runScenario } from 'orrery/testing';

const key = Schema.String;

export const register = role('register', {
  protocol: protocol('registering', { messages: { Beat: {} }, observations: { worked: {} } }),
  knows: ['register'],
  options: {
    flaw: withDefault(Schema.String, 'none'),
    /** The prefix of the keys whose writes have the flaw. */
    flawedKeys: withDefault(Schema.String, ''),
    /** Whether the flaw shows from the start, and not only after a restart. */
    isInborn: withDefault(Schema.Boolean, false),
  },
  state: { data: new Map<string, string>(), flaw: 'none' },
  disk: { data: new Map<string, string>(), hasRun: false },
  operations: {
    put: { input: { key, value: Schema.String }, result: Schema.NullOr(Schema.Struct({ error: Schema.String })) },
    get: { input: { key }, result: Schema.NullOr(Schema.String), changes: false },
  },
  start(node, { data, hasRun }) {
    const flaw = hasRun || node.options.isInborn ? node.options.flaw : 'none';
    node.set({ flaw, data: new Map(flaw === 'forgetful' ? [] : data) });
    node.save('hasRun', true);
    node.every('100ms', 'beat');
    if (flaw === 'slow') node.after('9s', 'ready');
  },
  timers: {
    beat: (node) =>
      node.send(
        node.known.register.filter((id) => id !== node.self),
        'Beat',
        {},
      ),
    ready: (node) => node.set({ flaw: 'none' }),
  },
  on: {
    Beat(_, node) {
      if (node.state.flaw === 'none') node.observe('worked', {});
    },
  },
  serve: {
    put(input, node) {
      const flaw = input.key.startsWith(node.options.flawedKeys) ? node.state.flaw : 'none';
      if (flaw === 'silent') return;
      if (flaw === 'complaining') return node.answer(node.call, { error: 'locked' });
      if (flaw !== 'none' && flaw !== 'forgetful') return node.decline(node.call, flaw);
      node.draft.data.set(input.key, input.value);
      node.save('data', node.draft.data).thenAnswer(node.call, null);
    },
    get(input, node) {
      if (node.state.flaw === 'erring') node.abandon(node.call);
      else if (node.state.flaw !== 'silent') node.answer(node.call, node.state.data.get(input.key) ?? null);
    },
  },
});

export const crash = { id: 'crash', at: '2s', kill: { id: 'register-01' }, restart: '500ms' };

export const runRegisters = (words: object, folder = '.') =>
  runScenario({ name: 'registers', nodes: { register: 2 }, ...words }, { roles: [register], folder });
