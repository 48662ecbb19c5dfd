/** Each node adds up what the others have given it. */
import { always, Count, protocol, records, role, Schema } from 'orrery';

const giving = protocol('giving', { messages: { Gift: { amount: Count } }, observations: { summed: { sum: Count } } });

export const tally = role('tally', {
  protocol: giving,
  knows: ['tally'],
  properties: [always('sums stay below 1000', { protocol: giving, on: { summed: ({ sum }) => sum < 1000 } })],
  state: { sums: new Map<string, number>() },
  disk: { sums: records<number>() },
  operations: {
    give: { input: { amount: Count }, result: Schema.Null },
    sums: { input: {}, result: Schema.Record(Schema.String, Count), changes: false },
  },
  start: (node, disk) => node.set({ sums: new Map(disk.sums) }),
  serve: {
    give(input, node) {
      node.send(node.known.tally.filter((id) => id !== node.self), 'Gift', input);
      node.answer(node.call, null);
    },
    sums: (_, node) => node.answer(node.call, Object.fromEntries(node.state.sums)),
  },
  on: {
    Gift({ amount }, node) {
      const sum = (node.state.sums.get(node.from) ?? 0) + amount;
      node.draft.sums.set(node.from, sum);
      node.save(`sums/${node.from}`, sum).thenObserve('summed', { sum });
    },
  },
});
