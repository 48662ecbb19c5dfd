/**
 * Missing time-out: a customer whose order was lost with a broken connection waits for ever.
 *
 * A broken connection loses what was on its way, and only the customer can resend it. With the bug, it
 * has no time-out and never asks again.
 */
import { defineRole, send } from '../../../src/authoring/actors/define.ts';
import { defineProtocol } from '../../../src/authoring/protocols/define.ts';
import { CountSchema, defineMessage } from '../../../src/authoring/protocols/message-definitions.ts';
import { satisfied, unmet, type Property } from '../../../src/kernel/properties.ts';
import { chartOf, sometimes, switchOf } from '../stage.ts';

const customers = 2;

const allServed: Property<{ served: string[] }> = {
  name: 'every customer is served',
  kind: 'eventually',
  watches: ['customer-served', 'order-placed'],
  start: () => ({ served: [] }),
  observe(state, { kind, node }) {
    if (kind === 'customer-served') state.served.push(node);
    if (state.served.length >= customers) return satisfied;
    return { ...unmet, because: `${state.served.length} of ${customers} customers were served` };
  },
};

export const counterProtocol = defineProtocol({
  name: 'counter',
  about: 'Customers place orders at a counter.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'of the counter, which restarts', byzantine: 'none' },
  messages: [
    defineMessage('OrderPlaced', { order: CountSchema, attempt: CountSchema }, ['order', 'attempt']),
    defineMessage('OrderServed', { order: CountSchema }, ['order']),
  ],
  records: { 'order-placed': 'a customer placed an order', 'customer-served': 'a customer has all its orders' },
  section: switchOf('counter', 'A counter that serves.'),
  invariants: [],
  phrases: [allServed, sometimes('an order was placed', 'order-placed')],
  measures: [],
});

export default defineRole({
  name: 'counter',
  about: 'Serves orders.',
  protocols: [counterProtocol],
  knows: [],
  tasks: [],
  machine: chartOf<object>({
    start: () => ({}),
    hear: (_, { type, from, message }) =>
      type === 'OrderPlaced' ? { commands: [send(from, { kind: 'OrderServed', order: message['order']! })] } : {},
  }),
});
