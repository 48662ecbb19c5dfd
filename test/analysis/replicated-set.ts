/** A set that each node saves and repairs once a second, with a choice of bugs. */
import { always, protocol, role, Schema, violated, withDefault } from 'orrery';
import { runScenario, type ScenarioRun } from 'orrery/testing';

const Items = Schema.Array(Schema.String);
const operations = {
  add: { input: { item: Schema.String }, result: Schema.Null },
  list: { result: Items, changes: false },
};

const Bug = Schema.Literals([
  'none',
  'never repairs',
  'answers early',
  'saves later',
  'deaf after a restart',
  'silent after a restart',
  'busy after a restart',
]);

/** It holds only for a read that comes some seconds after the last write and the last fault. */
export const complete = always('a read has every added item', {
  operations,
  memory: { added: [] as string[] },
  answered: {
    add: ({ input }, { memory }) => memory.added.push(input.item) > 0,
    list: ({ result }, { memory }) =>
      memory.added.every((item) => result.includes(item)) || violated('an item is lost'),
  },
});

const merge = (...lists: (readonly string[])[]): string[] => [...new Set(lists.flat())].sort();

export const copy = role('copy', {
  protocol: protocol('spread', { messages: { Items: { items: Items } }, transport: 'datagram' }),
  options: {
    bug: withDefault(Bug, 'none'),
    /** Whether the first node takes writes only until its restart, and the others only from 5 s on. */
    hasLeader: withDefault(Schema.Boolean, false),
  },
  knows: ['copy'],
  state: { items: [] as string[], mode: 'ready' },
  disk: { items: [] as string[] },
  operations,
  start(node, { items }) {
    const [mode, when] = node.options.bug.split(' after ');
    node.set({ items, mode: when !== undefined && node.incarnation > 0 ? mode! : 'ready' });
    node.every('1s', 'repair');
  },
  timers: {
    repair(node) {
      const { items } = node.state;
      const others = node.known.copy.filter((id) => id !== node.self);
      if (node.options.bug === 'saves later') node.save('items', items);
      if (node.options.bug !== 'never repairs') node.send(others, 'Items', { items });
    },
  },
  serve: {
    add({ item }, node) {
      const { bug, hasLeader } = node.options;
      const leads = node.self === 'copy-00' ? node.incarnation === 0 : node.now() > 5_000_000;
      if (node.state.mode === 'silent') return;
      if (node.state.mode === 'busy') return node.decline(node.call, 'busy');
      if (hasLeader && !leads) return node.decline(node.call, 'notLeader');

      node.set({ items: merge(node.state.items, [item]) });
      if (bug === 'saves later') return node.answer(node.call, null);

      const others = node.known.copy.filter((id) => id !== node.self);
      const saving = node.save('items', node.state.items).thenSend(others, 'Items', { items: [item] });
      if (bug === 'answers early') node.answer(node.call, null);
      else saving.thenAnswer(node.call, null);
    },
    list: (_, node) => node.answer(node.call, node.state.items),
  },
  on: {
    Items({ items }, node) {
      if (node.state.mode !== 'deaf') node.set({ items: merge(node.state.items, items) });
    },
  },
});

/** The role with the property `complete`. */
export const judgedCopy = { ...copy, invariants: [complete] };

export const runCopies = (words: object, judged: typeof copy = copy): Promise<ScenarioRun> =>
  runScenario({ name: 'copies', nodes: { copy: 3 }, ...words }, { roles: [judged] });
