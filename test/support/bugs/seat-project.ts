/** A user's project with a shallow bug: a box office confirms a seat before its disk has the sale. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

const roles = (sale: string): string => `
import { always, Count, protocol, role, violated } from 'orrery';

const seats = protocol('seats', {
  messages: { Buy: {}, Sold: { seat: Count } },
  observations: { seated: { seat: Count }, refunded: {} },
});

const soldOnce = always('a seat is sold once', {
  protocol: seats,
  memory: {},
  on: {
    seated({ seat }, { memory, fact }) {
      const earlier = memory['seat ' + seat];
      memory['seat ' + seat] = fact('has seat ' + seat);
      return earlier === undefined || violated('seat ' + seat + ' was sold twice', earlier, fact('has it too'));
    },
  },
});

export const office = role('office', {
  protocol: seats,
  properties: [soldOnce],
  state: { sold: 0 },
  disk: { sold: 0 },
  start: (node, { sold }) => node.set({ sold }),
  on: {
    Buy(_, node) {
      const seat = node.state.sold + 1;
      node.set({ sold: seat });
      ${sale}
    },
  },
});

export const guest = role('guest', {
  protocol: seats,
  knows: ['office'],
  concludes: true,
  state: { seats: 0 },
  start: (node) => node.every('200ms', 'buy'),
  timers: { buy: (node) => node.send(node.known.office, 'Buy') },
  on: {
    Sold({ seat }, node) {
      node.observe('seated', { seat });
      node.set({ seats: node.state.seats + 1 });
      if (node.state.seats === 6) node.finish();
    },
  },
});
`;

const sales = {
  hasty: "node.save('sold', seat); node.send(node.from, 'Sold', { seat });",
  sound: "node.save('sold', seat).thenSend(node.from, 'Sold', { seat });",
} as const;

export const seatScenario = `name: seats
roles: { office: ./seats.ts, guest: ./seats.ts }
nodes: { office: 1, guest: 2 }
network: { profile: lan }
disk: { save: 50ms }
chaos: { until: 2s, atOnce: { office: 1 }, lasting: 100ms..300ms, recovery: 100ms, kinds: [powerOff, pause] }
expect:
  - sometimes: seated
`;

/** The first find of a hunt of the hasty office, from the project's folder. */
export const seatFind = join('hunts', 'seats', 'found', 'a-seat-is-sold-once-1.yaml');

/** Writes seats.ts and seats.yaml, and returns the folder. */
export function writeSeatProject(folder: string, office: keyof typeof sales): string {
  writeFileSync(join(folder, 'seats.ts'), roles(sales[office]));
  writeFileSync(join(folder, 'seats.yaml'), seatScenario);
  return folder;
}
