/** ids.ts with a bug: the server grants an id before it is on the disk. */
import { Count, always, protocol, role, violated } from 'orrery';
import type { Fact } from 'orrery';

// Messages travel between nodes. Observations tell properties what has happened.
export const ids = protocol('ids', {
  messages: { Request: {}, Grant: { id: Count } },
  keys: { Grant: ['id'] }, // `orrery why` follows these fields.
  observations: { granted: { id: Count } },
});

const unique = always('no id is granted twice', {
  protocol: ids,
  memory: {} as Record<number, Fact>,
  on: {
    granted({ id }, { memory, fact }) {
      const earlier = memory[id];
      if (earlier !== undefined) return violated(`id ${id} was granted twice`, earlier, fact(`got id ${id} again`));
      memory[id] = fact(`got id ${id}`);
      return true;
    },
  },
});

export const server = role('server', {
  protocol: ids,
  properties: [unique],
  // A crash loses the state. What has reached the disk comes back in `start`.
  state: { id: 0 },
  disk: { last: { id: 0 } },
  start: (node, disk) => node.set(disk.last),
  on: {
    Request(_, node) {
      const id = node.state.id + 1;
      node.set({ id });
      node.save('last', { id });
      node.send(node.from, 'Grant', { id });
    },
  },
});

export const client = role('client', {
  protocol: ids,
  knows: ['server'],
  concludes: true, // A run ends when all clients have finished.
  state: { wanted: 10 },
  start: (node) => node.after('100ms', 'ask'),
  timers: {
    ask(node) {
      node.send(node.known.server, 'Request');
      node.after('1s', 'ask');
    },
  },
  on: {
    Grant({ id }, node) {
      node.observe('granted', { id });
      node.set({ wanted: node.state.wanted - 1 });
      if (node.state.wanted === 0) node.finish();
      else node.after('100ms', 'ask');
    },
  },
});
