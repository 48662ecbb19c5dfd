/**
 * Unsynced acknowledgement: a deposit is acknowledged while its record is on its way to the disk.
 *
 * A safe says that it has a deposit when its record is saved. With the bug, it says so at once, and a crash in
 * between loses the deposit.
 */
import { defineRole, observe, save, send } from '../../../src/authoring/actors/define.ts';
import { defineProtocol } from '../../../src/authoring/protocols/define.ts';
import { CountSchema, defineMessage } from '../../../src/authoring/protocols/message-definitions.ts';
import type { NodeId } from '../../../src/kernel/ids.ts';
import { factOf, irrelevant, satisfied, violated } from '../../../src/kernel/properties.ts';
import { always, chartOf, isPlanted, sometimes, switchOf } from '../stage.ts';

const kept = always(
  'an acknowledged deposit outlives a crash',
  ['deposit-acknowledged', 'safe-opened'],
  () => ({ acknowledged: [] as number[] }),
  (state, observation) => {
    if (observation.kind === 'deposit-acknowledged') {
      state.acknowledged.push(Number(observation.data['deposit']));
      return irrelevant;
    }
    const there = observation.data['deposits'] as readonly number[];
    const lost = state.acknowledged.find((deposit) => !there.includes(deposit));
    if (lost === undefined) return satisfied;
    return violated(
      `deposit ${lost} was acknowledged and is gone`,
      factOf(observation, `the safe opened with ${there.length} deposits`),
    );
  },
);

export const safeProtocol = defineProtocol({
  name: 'safe',
  about: 'A depositor gives deposits to a safe.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'of the safe, which restarts', byzantine: 'none' },
  messages: [
    defineMessage('DepositGiven', { deposit: CountSchema }, ['deposit']),
    defineMessage('DepositKept', { deposit: CountSchema }, ['deposit']),
  ],
  records: {
    'deposit-acknowledged': 'a depositor knows that the safe has its deposit',
    'safe-opened': 'the safe has read its disk',
    'safe-reopened': 'the safe has read its disk again',
  },
  section: switchOf('safe', 'A safe for deposits.'),
  invariants: [kept],
  phrases: [sometimes('the safe restarted', 'safe-reopened')],
  measures: [],
});

type Context = { readonly planted: boolean; readonly restarted: boolean; readonly depositor: NodeId };

const deposited = (key: string): number => Number(key.slice('deposit '.length));

export default defineRole({
  name: 'safe',
  about: 'Keeps deposits on its disk.',
  protocols: [safeProtocol],
  knows: [],
  tasks: [],
  machine: chartOf<Context>({
    start: (input) => ({ planted: isPlanted(input, 'safe'), restarted: input.incarnation > 0, depositor: '' }),
    hear({ planted, restarted, depositor }, { type, from, message, records, key }) {
      switch (type) {
        case 'restored': {
          const deposits = Object.keys(records).map(deposited);
          return {
            commands: [observe('safe-opened', { deposits }), ...(restarted ? [observe('safe-reopened', {})] : [])],
          };
        }
        case 'DepositGiven': {
          const deposit = message['deposit']!;
          const early = planted ? [send(from, { kind: 'DepositKept', deposit })] : [];
          return { context: { depositor: from }, commands: [save(`deposit ${deposit}`, deposit), ...early] };
        }
        case 'saved':
          return planted ? {} : { commands: [send(depositor, { kind: 'DepositKept', deposit: deposited(key) })] };
        default:
          return {};
      }
    },
  }),
});
