/** A primary folds its log into a snapshot of sums. A follower that is too far behind fetches that, chunk by chunk. */
import { Count, protocol, role, Schema, withDefault, type NodeOf } from 'orrery';
import { agreement, copies } from '../agreement.ts';

const compaction = protocol('compaction', {
  messages: {
    Fetch: { applied: Count, chunk: Count },
    Entries: { after: Count, amounts: Schema.Array(Count) },
    Chunk: { upTo: Count, chunk: Count, sum: Count },
  },
  options: { bug: withDefault(Schema.Literals(['none', 'mixed-snapshots']), 'none') },
});

/** Each sum is one chunk of a snapshot. */
const empty = { applied: 0, sums: [0, 0, 0] };
const entriesKept = 6;

/** Entries go to the sums in turn. */
function withEntries(table: { applied: number; sums: readonly number[] }, amounts: readonly number[]): typeof empty {
  const sums = [...table.sums];
  for (const [index, amount] of amounts.entries()) sums[(table.applied + index) % sums.length]! += amount;
  return { applied: table.applied + amounts.length, sums };
}

/** The scenario never crashes it. */
export const primary = role('primary', {
  protocol: [compaction, copies],
  properties: [agreement],
  state: { snapshot: empty, log: [] as number[] },
  operations: { add: { input: { amount: Count }, result: Schema.Null } },
  start: (node) => node.every('1s', 'report'),
  timers: {
    report: (node) => node.observe('held', { content: withEntries(node.state.snapshot, node.state.log).sums.join() }),
  },
  serve: {
    add({ amount }, node) {
      const log = [...node.state.log, amount];
      const folded = log.length < 2 * entriesKept ? [] : log.splice(0, entriesKept);
      node.set({ snapshot: withEntries(node.state.snapshot, folded), log });
      node.answer(node.call, null);
    },
  },
  on: {
    Fetch({ applied, chunk }, node) {
      const { applied: upTo, sums } = node.state.snapshot;
      if (applied < upTo) node.send(node.from, 'Chunk', { upTo, chunk, sum: sums[chunk]! });
      else node.send(node.from, 'Entries', { after: applied, amounts: node.state.log.slice(applied - upTo) });
    },
  },
});

const followerParts = {
  protocol: [compaction, copies] as const,
  knows: ['primary'] as const,
  state: { table: empty, upTo: 0, chunks: [] as number[] },
  disk: { table: empty },
};

function fetchNext(node: NodeOf<typeof followerParts>): void {
  node.send(node.known.primary, 'Fetch', { applied: node.state.table.applied, chunk: node.state.chunks.length });
}

function install(node: NodeOf<typeof followerParts>, table: typeof empty): void {
  node.set({ table, chunks: [] });
  node.save('table', table);
}

export const follower = role('follower', {
  ...followerParts,
  start(node, { table }) {
    node.set({ table: withEntries(table, []) });
    node.every('250ms', 'fetch');
    node.every('1s', 'report');
  },
  timers: {
    fetch: (node) => fetchNext(node),
    report: (node) => node.observe('held', { content: node.state.table.sums.join() }),
  },
  on: {
    Entries({ after, amounts }, node) {
      const { table } = node.state;
      if (after === table.applied && amounts.length > 0) install(node, withEntries(table, amounts));
    },
    Chunk({ upTo, chunk, sum }, node) {
      // The bug goes on with the chunks of an older snapshot.
      if (upTo !== node.state.upTo && node.options.bug === 'none') node.set({ chunks: [] });
      if (upTo <= node.state.table.applied || chunk !== node.state.chunks.length) return;

      const chunks = [...node.state.chunks, sum];
      node.set({ upTo, chunks });
      if (chunks.length === empty.sums.length) install(node, { applied: upTo, sums: chunks });
      fetchNext(node);
    },
  },
});
