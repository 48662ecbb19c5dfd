/** An office that numbers stamps, with a planted bug. */
import { always, Count, protocol, role, violated } from 'orrery';

const stamps = protocol('stamps', { messages: { Want: {}, Stamp: { n: Count } }, observations: { stamped: { n: Count } } });
const once = always('no stamp comes twice', {
  protocol: stamps,
  memory: {} as Record<string, boolean>,
  on: {
    stamped({ n }, { memory }) {
      if (memory[`n${n}`]) return violated(`stamp ${n} came twice`);
      return (memory[`n${n}`] = true);
    },
  },
});
// It answers before its number is on the disk.
export const office = role('office', {
  protocol: stamps,
  state: { n: 0 },
  disk: { n: 0 },
  start: (node, { n }) => node.set({ n }),
  on: {
    Want(_, node) {
      node.set({ n: node.state.n + 1 });
      node.save('n', node.state.n);
      node.send(node.from, 'Stamp', { n: node.state.n });
    },
  },
});
export const visitor = role('visitor', {
  protocol: stamps,
  knows: ['office'],
  properties: [once],
  start: (node) => node.every('50ms', 'want'),
  timers: { want: (node) => node.send(node.known.office, 'Want', {}) },
  on: { Stamp: ({ n }, node) => node.observe('stamped', { n }) },
});
