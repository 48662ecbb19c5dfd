/** Caches in front of one register. The store answers a write once every cache has dropped the older versions. */
import { Count, protocol, role, Schema, withDefault, type NodeId, type NodeOf } from 'orrery';

const Content = Schema.NullOr(Schema.String);

const caching = protocol('cache', {
  transport: 'datagram',
  messages: {
    Write: { call: Schema.String, value: Schema.String },
    Written: { call: Schema.String },
    Invalidate: { version: Count },
    Dropped: { version: Count },
    Fetch: { incarnation: Count },
    Fill: { incarnation: Count, version: Count, value: Content },
  },
  options: { bug: withDefault(Schema.Literals(['none', 'fill-after-restart']), 'none') },
});

const storeParts = {
  protocol: caching,
  knows: ['front'] as const,
  state: {
    version: 0,
    value: null as string | null,
    seen: new Set<string>(),
    write: null as { call: string; from: NodeId } | null,
    awaited: [] as NodeId[],
  },
};

function invalidate(node: NodeOf<typeof storeParts>): void {
  if (node.state.write === null) return;
  node.send(node.state.awaited, 'Invalidate', { version: node.state.version });
  node.after('150ms', 'invalidate');
}

/** The scenario never crashes it. */
export const store = role('store', {
  ...storeParts,
  timers: { invalidate: (node) => invalidate(node) },
  on: {
    Write({ call, value }, node) {
      if (node.state.write !== null || node.state.seen.has(call)) return;
      node.draft.seen.add(call);
      const write = { call, from: node.from };
      node.set({ version: node.state.version + 1, value, write, awaited: [...node.known.front] });
      invalidate(node);
    },
    Dropped({ version }, node) {
      const { write } = node.state;
      if (write === null || version !== node.state.version) return;
      node.set({ awaited: node.state.awaited.filter((id) => id !== node.from) });
      if (node.state.awaited.length > 0) return;
      node.send(write.from, 'Written', { call: write.call });
      node.set({ write: null });
    },
    Fetch({ incarnation }, node) {
      const { write, version, value } = node.state;
      if (write === null) node.send(node.from, 'Fill', { incarnation, version, value });
    },
  },
});

export const front = role('front', {
  protocol: caching,
  knows: ['store'],
  state: { versionMin: 0, entry: null as { value: string | null } | null },
  operations: {
    write: { input: { value: Schema.String }, result: Schema.Null },
    read: { result: Content, changes: false },
  },
  serve: {
    write: ({ value }, node) => node.send(node.known.store, 'Write', { call: node.call, value }),
    read(_input, node) {
      if (node.state.entry !== null) return node.answer(node.call, node.state.entry.value);
      node.send(node.known.store, 'Fetch', { incarnation: node.incarnation });
      node.decline(node.call, 'miss');
    },
  },
  on: {
    Written: ({ call }, node) => node.answer(call, null),
    Invalidate({ version }, node) {
      if (version > node.state.versionMin) node.set({ versionMin: version, entry: null });
      node.send(node.from, 'Dropped', { version });
    },
    Fill({ incarnation, version, value }, node) {
      // The bug trusts `versionMin` alone, which a restart has reset.
      if (node.options.bug === 'none' && incarnation !== node.incarnation) return;
      if (version >= node.state.versionMin) node.set({ versionMin: version, entry: { value } });
    },
  },
});
