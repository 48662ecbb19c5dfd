/**
 * Overflow: a meter that adds in 32 bits wraps around, in the few runs whose amounts are large.
 *
 * A total is a whole number below 2^53. With the bug, `| 0` cuts it to 32 bits.
 */
import { defineRole, observe } from '../../../src/authoring/actors/define.ts';
import { defineProtocol } from '../../../src/authoring/protocols/define.ts';
import { CountSchema, defineMessage } from '../../../src/authoring/protocols/message-definitions.ts';
import { factOf, satisfied, violated } from '../../../src/kernel/properties.ts';
import { always, chartOf, isPlanted, sometimes, switchOf } from '../stage.ts';

const neverFalls = always(
  'a total never falls',
  ['amount-metered'],
  () => ({ total: 0 }),
  (state, observation) => {
    const total = Number(observation.data['total']);
    const before = state.total;
    state.total = total;
    if (total >= before) return satisfied;
    return violated(`the total fell from ${before} to ${total}`, factOf(observation, `the meter shows ${total}`));
  },
);

export const meterProtocol = defineProtocol({
  name: 'meter',
  about: 'Consumers tell a meter what they have used.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'of consumers', byzantine: 'none' },
  messages: [defineMessage('AmountUsed', { amount: CountSchema, place: CountSchema }, ['place'])],
  records: { 'amount-metered': 'the meter added an amount' },
  section: switchOf('meter', 'A meter that adds.'),
  invariants: [neverFalls],
  phrases: [sometimes('an amount was metered', 'amount-metered')],
  measures: [],
});

type Context = { readonly planted: boolean; readonly total: number };

export default defineRole({
  name: 'meter',
  about: 'Adds amounts.',
  protocols: [meterProtocol],
  knows: [],
  tasks: [],
  machine: chartOf<Context>({
    start: (input) => ({ planted: isPlanted(input, 'meter'), total: 0 }),
    hear({ planted, total }, { type, message }) {
      if (type !== 'AmountUsed') return {};
      const sum = total + message['amount']!;
      const next = planted ? sum | 0 : sum;
      return { context: { total: next }, commands: [observe('amount-metered', { total: next })] };
    },
  }),
});
