/** A shard moves round its servers. Its owner serves it for a while, then offers it until the next one has taken it. */
import { always, Count, protocol, role, Schema, violated, withDefault, type Fact } from 'orrery';

const handOff = protocol('hand-off', {
  messages: { Offer: { epoch: Count }, Taken: { epoch: Count } },
  observations: { served: { epoch: Count } },
  options: { bug: withDefault(Schema.Literals(['none', 'deleted-epoch']), 'none') },
});

const ownership = always('no former owner serves the shard', {
  protocol: handOff,
  memory: { newest: null as { epoch: number; fact: Fact } | null },
  on: {
    served({ epoch }, { memory, fact }) {
      const latest = { epoch, fact: fact(`served the shard in epoch ${epoch}`) };
      if (memory.newest === null || epoch > memory.newest.epoch) memory.newest = latest;
      return epoch === memory.newest.epoch || violated('the shard has two owners', memory.newest.fact, latest.fact);
    },
  },
});

type Phase = 'new' | 'owning' | 'offering' | 'idle';
const ticksOfOwner = 4;

export const server = role('server', {
  protocol: handOff,
  knows: ['server'],
  properties: [ownership],
  state: { epoch: 0, phase: 'new' as Phase, ticks: 0 },
  disk: { epoch: 0, phase: 'new' as Phase },
  start(node, { epoch, phase }) {
    node.set({ epoch, phase: phase === 'new' && node.self === node.known.server[0] ? 'owning' : phase });
    node.every('150ms', 'tick');
  },
  timers: {
    tick(node) {
      const { epoch, phase, ticks } = node.state;
      const ring = node.known.server;
      if (phase === 'owning') {
        node.observe('served', { epoch });
        node.set({ ticks: ticks + 1, phase: ticks < ticksOfOwner ? 'owning' : 'offering' });
      } else if (phase === 'offering') {
        const next = ring[(ring.indexOf(node.self) + 1) % ring.length]!;
        node.save({ epoch, phase }).thenSend(next, 'Offer', { epoch: epoch + 1 });
      }
    },
  },
  on: {
    Offer({ epoch }, node) {
      if (epoch > node.state.epoch) node.set({ epoch, phase: 'owning', ticks: 0 });
      node.save({ epoch: node.state.epoch, phase: node.state.phase }).thenSend(node.from, 'Taken', { epoch });
    },
    Taken({ epoch }, node) {
      if (node.state.phase !== 'offering' || epoch !== node.state.epoch + 1) return;
      node.set({ phase: 'idle' });
      // The bug deletes the epoch with the shard, so that an old offer looks new after a restart.
      node.save({ epoch: node.options.bug === 'none' ? node.state.epoch : 0, phase: 'idle' });
    },
  },
});
