/** A replicated counter. Each replica numbers its own additions, and pulls those that its version vector lacks. */
import { Count, protocol, role, Schema, withDefault } from 'orrery';
import { agreement, copies } from '../agreement.ts';

const Counts = Schema.Array(Count);

const antiEntropy = protocol('anti-entropy', {
  transport: 'datagram',
  messages: { Pull: { vector: Counts }, Push: { origin: Count, after: Count, amounts: Counts } },
  options: { bug: withDefault(Schema.Literals(['none', 'reused-number']), 'none') },
});

export const replica = role('replica', {
  protocol: [antiEntropy, copies],
  knows: ['replica'],
  properties: [agreement],
  // The additions of each replica, in the order of `known`.
  state: { logs: [] as number[][] },
  disk: { logs: [] as number[][] },
  operations: { add: { input: { amount: Count }, result: Schema.Null } },
  start(node, { logs }) {
    node.set({ logs: node.known.replica.map((_, origin) => [...(logs[origin] ?? [])]) });
    node.every('300ms', 'pull');
    node.every('1s', 'report');
  },
  timers: {
    pull(node) {
      const peers = node.known.replica.filter((id) => id !== node.self);
      node.send(peers, 'Pull', { vector: node.state.logs.map(({ length }) => length) });
    },
    report: (node) => node.observe('held', { content: node.state.logs.map((log) => log.join('')).join(' ') }),
  },
  serve: {
    add({ amount }, node) {
      node.draft.logs[node.known.replica.indexOf(node.self)]!.push(amount);
      node.save('logs', node.draft.logs).thenAnswer(node.call, null);
    },
  },
  on: {
    Pull({ vector }, node) {
      for (const [origin, after] of vector.entries()) {
        const push = { origin, after, amounts: node.state.logs[origin]!.slice(after) };
        if (push.amounts.length === 0) continue;
        // The bug passes on an addition that a crash can still take back, so that its number is used twice.
        if (node.options.bug === 'reused-number') node.send(node.from, 'Push', push);
        else node.save('logs', node.draft.logs).thenSend(node.from, 'Push', push);
      }
    },
    Push({ origin, after, amounts }, node) {
      if (after === node.state.logs[origin]!.length) node.draft.logs[origin]!.push(...amounts);
    },
  },
});
