/** Places twenty orders, each after the one before was served. See counter.ts. */
import { defineRole, observe, send } from '../../../src/authoring/actors/define.ts';
import { chartOf, isPlanted, nodesOf } from '../stage.ts';
import { counterProtocol } from './counter.ts';

type Context = {
  readonly planted: boolean;
  readonly counter: string;
  readonly order: number;
  readonly attempt: number;
  readonly waitedTicks: number;
};

const orders = 20;
const patienceTicks = 6;

export default defineRole({
  name: 'customer',
  about: 'Places orders.',
  protocols: [counterProtocol],
  knows: ['counter'],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({
      planted: isPlanted(input, 'counter'),
      counter: nodesOf(input, 'counter')[0]!,
      order: 1,
      attempt: 0,
      waitedTicks: 0,
    }),
    hear({ order }, { type, message }) {
      if (type !== 'OrderServed' || message['order'] !== order) return {};
      const isLast = order === orders;
      return {
        context: { order: order + 1, attempt: 0, waitedTicks: 0 },
        commands: isLast ? [observe('customer-served', {})] : [],
      };
    },
    tick: {
      everyMs: 150,
      act({ planted, counter, order, attempt, waitedTicks }) {
        const isWaiting = attempt > 0 && (planted || waitedTicks < patienceTicks);
        if (isWaiting) return { context: { waitedTicks: waitedTicks + 1 } };
        return {
          context: { attempt: attempt + 1, waitedTicks: 0 },
          commands: [observe('order-placed', { order }), send(counter, { kind: 'OrderPlaced', order, attempt })],
        };
      },
    },
    done: ({ order }) => order > orders,
  }),
});
