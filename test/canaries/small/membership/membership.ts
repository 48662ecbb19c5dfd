/**
 * Membership by gossip. A member that is silent for a while is declared dead, and refutes that with a higher epoch. Of
 * two rumours the higher epoch wins, and at equal epochs the death.
 */
import { Count, eventually, protocol, role, Schema, withDefault, type NodeId } from 'orrery';

const Rumour = Schema.Struct({ epoch: Count, isDead: Schema.Boolean });

const membership = protocol('membership', {
  transport: 'datagram',
  messages: { Gossip: { rumours: Schema.Array(Rumour) } },
  observations: { viewed: { dead: Count, members: Count } },
  options: { bug: withDefault(Schema.Literals(['none', 'unrefuted-death']), 'none') },
});

const settledMicros = 10_000_000;
const silentRoundsMax = 3;

const reunion = eventually('all members know each other alive after 10 s', {
  protocol: membership,
  memory: { content: new Set<NodeId>() },
  on: {
    viewed({ dead, members }, { memory, node, at }) {
      if (at >= settledMicros && dead === 0) memory.content.add(node);
      return memory.content.size === members;
    },
  },
});

export const member = role('member', {
  protocol: membership,
  knows: ['member'],
  properties: [reunion],
  // Both lists are in the order of `known`.
  state: { rumours: [] as (typeof Rumour.Type)[], silentRounds: [] as number[] },
  disk: { epoch: 0 },
  start(node, { epoch }) {
    const rumours = node.known.member.map((id) => ({ epoch: id === node.self ? epoch : 0, isDead: false }));
    node.set({ rumours, silentRounds: rumours.map(() => 0) });
    node.every('300ms', 'gossip');
  },
  timers: {
    gossip(node) {
      const peers = node.known.member.filter((id) => id !== node.self);
      for (const index of peers.map((id) => node.known.member.indexOf(id))) {
        if ((node.draft.silentRounds[index]! += 1) <= silentRoundsMax) continue;
        node.draft.rumours[index] = { epoch: node.state.rumours[index]!.epoch, isDead: true };
      }

      const { rumours } = node.state;
      node.send(peers, 'Gossip', { rumours });
      node.observe('viewed', { dead: rumours.filter(({ isDead }) => isDead).length, members: rumours.length });
    },
  },
  on: {
    Gossip({ rumours }, node) {
      node.draft.silentRounds[node.known.member.indexOf(node.from)] = 0;
      for (const [index, { epoch, isDead }] of rumours.entries()) {
        const known = node.state.rumours[index]!;
        if (epoch < known.epoch || (epoch === known.epoch && !isDead)) continue;
        if (node.known.member[index] !== node.self) node.draft.rumours[index] = { epoch, isDead };
        // The bug assumes that no peer knows a higher epoch of this member, although a crash may have lost its save.
        else if (node.options.bug === 'none' || epoch === known.epoch) {
          node.draft.rumours[index] = { epoch: epoch + 1, isDead: false };
          node.save('epoch', epoch + 1);
        }
      }
    },
  },
});
