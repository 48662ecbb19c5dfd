/** A durable set, counter, queue and store, each with keys, and with flaws that an option switches on. */
import { protocol, role, Schema, withDefault } from 'orrery';

const Flaw = Schema.Literals(['none', 'silent', 'errs', 'stops', 'discards', 'forgets', 'repeats', 'lies']);
export type Flaw = typeof Flaw.Type;

const key = Schema.String;
const write = { input: { key, value: Schema.Int }, result: Schema.Null };

/** What each data type answers to a read, given the values that were written to its key. */
const views = {
  set: (values: number[]) => ({ items: [...values], version: values.length }),
  counter: (values: number[]) => values.reduce((sum, value) => sum + value, 0),
  queue: (values: number[]) => ({ value: values.shift() ?? null }),
  'read-your-writes': (values: number[]) => values.at(-1) ?? null,
};

export type Phrase = keyof typeof views;

/** The names are unusual, and `fetch` does not declare that it only reads. */
export const mappings = {
  set: { add: 'store', read: 'fetch' },
  counter: { add: 'store', read: 'fetch' },
  queue: { enqueue: 'store', dequeue: 'fetch' },
  'read-your-writes': { write: 'store', read: 'fetch' },
};

export const flawedType = (phrase: Phrase) =>
  role('keeper', {
    protocol: protocol('keeping', { messages: {} }),
    options: { flaw: withDefault(Flaw, 'none') },
    operations: { store: write, fetch: { input: { key }, result: Schema.Unknown } },
    state: { data: new Map<string, number[]>(), isSilent: false },
    disk: { data: new Map<string, number[]>() },
    start(node, { data }) {
      const { flaw } = node.options;
      node.set({ isSilent: flaw === 'silent' || (flaw === 'stops' && data.size > 0) });
      if (flaw === 'forgets') return;
      for (const [name, values] of data) {
        node.draft.data.set(name, flaw === 'repeats' ? [...values, ...values.toReversed()] : [...values]);
      }
    },
    serve: {
      store(input, node) {
        const { flaw } = node.options;
        if (node.state.isSilent) return node.abandon(node.call);
        if (flaw === 'errs') return node.decline(node.call, 'broken');
        if (flaw === 'discards') return node.answer(node.call, null);

        node.draft.data.set(input.key, [...(node.state.data.get(input.key) ?? []), input.value]);
        const saving = node.save('data', node.draft.data);
        if (flaw === 'lies' && input.value % 3 === 0) node.decline(node.call, 'busy');
        else saving.thenAnswer(node.call, null);
      },
      fetch(input, node) {
        if (node.state.isSilent) return node.abandon(node.call);
        if (node.options.flaw === 'errs') return node.decline(node.call, 'broken');
        const result = views[phrase](node.draft.data.get(input.key) ?? []);
        node.save('data', node.draft.data).thenAnswer(node.call, result);
      },
    },
  });

/** Clients call the role while it loses power twice. */
export const scenarioFor = (phrase: Phrase, flaw: Flaw) => ({
  name: 'keeping',
  nodes: { keeper: 1 },
  keeper: { flaw },
  disk: { save: '20ms' },
  workload: { calls: 80, every: '100ms', from: '100ms', mix: { store: 3, fetch: 2 } },
  faults: ['1s', '1700ms'].map((at) => ({ id: `cut-${at}`, at, powerOff: { keeper: 1 }, restart: '100ms' })),
  expect: [{ always: phrase, with: mappings[phrase] }],
});
