/**
 * The marketplace: one node that runs the real ledger and all participants of a market, with a block each second. It
 * has no consensus, network or signatures, so a study can afford thousands of runs.
 */
import { act, defineRole, reject, roleSetup, type Effects, type RoleEvent } from '../../authoring/actors/define.ts';
import { sometimesObserved } from '../../authoring/protocols/sometimes.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { ledgerProtocol } from '../../protocols/chain/ledger/protocol.ts';
import { economyProtocol } from '../../protocols/market/economy/economy.ts';
import { marketProtocol } from '../../protocols/market/protocol.ts';
import { advanceMarket, openMarket, type Advanced } from './marketplace/blocks.ts';
import type { Market } from './marketplace/floor.ts';
import { marketplaceSection } from './marketplace/options.ts';
import { marketplaceMeasures } from './marketplace/results.ts';

interface Context {
  readonly config: ValueMap;
  readonly incarnation: number;
  readonly market: Market | null;
  readonly isOver: boolean;
}

const effectsOf = ({ market, commands, isOver }: Advanced): Effects<Context> => ({
  context: { market, isOver },
  commands,
});

const open = act<Context, RoleEvent>(({ context: { config, incarnation }, event }) => {
  // A restarted marketplace stops, because it keeps no ledger on its disk and a second genesis would contradict the
  // first.
  if (incarnation > 0) return { context: { isOver: true }, commands: [reject('marketplaceRestarted')] };
  return effectsOf(openMarket(config, event.dice));
});

const makeBlock = act<Context, RoleEvent>(({ context, event }) =>
  effectsOf(advanceMarket(context.market!, event.dice)),
);

const chart = roleSetup<Context, RoleEvent>()
  .extend({
    guards: { isOver: ({ context }) => context.isOver },
    delays: { block: 1_000 },
    actions: { open, makeBlock },
  })
  .createMachine({
    id: 'marketplace',
    context: ({ input: { config, incarnation } }) => ({ config, incarnation, market: null, isOver: false }),
    initial: 'starting',
    states: {
      starting: { on: { restored: { target: 'trading', actions: 'open' } } },
      trading: {
        always: { guard: 'isOver', target: 'closed' },
        after: { block: { target: 'trading', reenter: true, actions: 'makeBlock' } },
      },
      closed: { type: 'final' },
    },
  });

export const marketplace = defineRole({
  name: 'marketplace',
  about: 'Runs the ledger and all participants of a market in one node, for studies.',
  machine: chart,
  protocols: [ledgerProtocol, marketProtocol, economyProtocol],
  knows: [],
  tasks: [],
  concludes: true,
  section: marketplaceSection,
  records: {
    'market-closed': 'the last job of a marketplace has ended: the profits by strategy, and what became of the jobs',
  },
  phrases: [sometimesObserved('a worker of the marketplace died', 'participant-absent', ({ is }) => is === 'dead')],
  measures: marketplaceMeasures,
});
