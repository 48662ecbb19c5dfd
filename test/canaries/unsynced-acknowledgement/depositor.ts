/** Gives forty deposits, one after another, each until it is kept. See safe.ts. */
import { defineRole, observe, send } from '../../../src/authoring/actors/define.ts';
import { chartOf, nodesOf } from '../stage.ts';
import { safeProtocol } from './safe.ts';

type Context = { readonly safe: string; readonly deposit: number };

const deposits = 40;

export default defineRole({
  name: 'depositor',
  about: 'Gives deposits until they are kept.',
  protocols: [safeProtocol],
  knows: ['safe'],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({ safe: nodesOf(input, 'safe')[0]!, deposit: 1 }),
    hear: ({ deposit }, { type, message }) =>
      type === 'DepositKept' && message['deposit'] === deposit
        ? { context: { deposit: deposit + 1 }, commands: [observe('deposit-acknowledged', { deposit })] }
        : {},
    tick: { everyMs: 120, act: ({ safe, deposit }) => ({ commands: [send(safe, { kind: 'DepositGiven', deposit })] }) },
    done: ({ deposit }) => deposit > deposits,
  }),
});
