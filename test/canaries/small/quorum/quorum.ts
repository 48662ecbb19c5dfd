/** A register of a growing version. Each operation queries a majority of the replicas, then stores at the same. */
import { always, Count, irrelevant, protocol, role, Schema, violated, withDefault, type NodeId } from 'orrery';

const quorum = protocol('quorum', {
  transport: 'datagram',
  messages: { Raise: { request: Count, version: Count }, Holds: { request: Count, version: Count } },
  observations: { began: { by: Schema.String }, returned: { by: Schema.String, version: Count } },
  options: { bug: withDefault(Schema.Literals(['none', 'shared-request']), 'none') },
});

const freshness = always('no operation returns a stale version', {
  protocol: quorum,
  memory: { newest: 0, newestAtBeginning: new Map<string, number>() },
  on: {
    began({ by }, { memory }) {
      memory.newestAtBeginning.set(by, memory.newest);
      return irrelevant;
    },
    returned({ by, version }, { memory, fact }) {
      const least = memory.newestAtBeginning.get(by)!;
      memory.newest = Math.max(memory.newest, version);
      return version >= least || violated(`version ${least} was returned before`, fact(`returned ${version}`));
    },
  },
});

export const replica = role('replica', {
  protocol: quorum,
  state: { version: 0 },
  disk: { version: 0 },
  start: (node, { version }) => node.set({ version }),
  on: {
    Raise({ request, version: offered }, node) {
      const version = Math.max(offered, node.state.version);
      node.set({ version });
      node.save({ version }).thenSend(node.from, 'Holds', { request, version });
    },
  },
});

type Phase = 'idle' | 'querying' | 'storing';

/** The first caller writes, and the others read. Callers must not crash. */
export const caller = role('caller', {
  protocol: quorum,
  knows: ['replica', 'caller'],
  properties: [freshness],
  state: { request: 0, phase: 'idle' as Phase, version: 0, answered: new Set<NodeId>() },
  start: (node) => node.every(node.self === node.known.caller[0] ? '500ms' : '370ms', 'begin'),
  timers: {
    begin(node) {
      const request = node.state.request + 1;
      node.set({ request, phase: 'querying', version: 0, answered: new Set<NodeId>() });
      node.observe('began', { by: node.self });
      node.send(node.known.replica, 'Raise', { request, version: 0 });
    },
  },
  on: {
    Holds({ request, version }, node) {
      const { draft } = node;
      if (request !== draft.request || draft.phase === 'idle') return;
      if (draft.phase === 'querying') draft.version = Math.max(draft.version, version);
      draft.answered.add(node.from);
      if (2 * draft.answered.size <= node.known.replica.length) return;

      if (draft.phase === 'storing') {
        draft.phase = 'idle';
        node.observe('returned', { by: node.self, version: draft.version });
        return;
      }

      // The bug gives both phases one number, so that a late answer to the query counts as a stored copy.
      if (node.options.bug === 'none') draft.request += 1;
      if (node.self === node.known.caller[0]) draft.version += 1;
      draft.phase = 'storing';
      node.send([...draft.answered], 'Raise', { request: draft.request, version: draft.version });
      draft.answered.clear();
    },
  },
});
