/** Asks for the lease, uses it as long as it believes that it holds it, asks again. See arbiter.ts. */
import { defineRole, observe, send } from '../../../src/authoring/actors/define.ts';
import { chartOf, isPlanted, nodesOf } from '../stage.ts';
import { leaseProtocol, leaseUs } from './arbiter.ts';

type Context = {
  readonly planted: boolean;
  readonly arbiter: string;
  readonly attempt: number;
  readonly askedUs: number;
  readonly lease: number;
  readonly until: number;
  readonly ticks: number;
};

const ticksMax = 200;
const askEveryTicks = 8;

export default defineRole({
  name: 'holder',
  about: 'Works while it holds the lease.',
  protocols: [leaseProtocol],
  knows: ['arbiter'],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({
      planted: isPlanted(input, 'leases'),
      arbiter: nodesOf(input, 'arbiter')[0]!,
      attempt: 0,
      askedUs: 0,
      lease: 0,
      until: 0,
      ticks: 0,
    }),
    hear({ attempt }, { type, message }) {
      if (type !== 'LeaseGranted' || message['attempt'] !== attempt) return {};
      return { context: { lease: message['lease']!, until: message['until']! } };
    },
    tick: {
      everyMs: 100,
      act({ planted, arbiter, attempt, askedUs, lease, until, ticks }, { at, mono }) {
        const isHeld = lease > 0 && (planted ? at < until : mono - askedUs < leaseUs);
        if (isHeld) return { context: { ticks: ticks + 1 }, commands: [observe('lease-used', { lease })] };
        if (ticks % askEveryTicks !== 0) return { context: { ticks: ticks + 1, lease: 0 } };
        return {
          context: { ticks: ticks + 1, lease: 0, attempt: attempt + 1, askedUs: mono },
          commands: [send(arbiter, { kind: 'LeaseAsked', attempt: attempt + 1 })],
        };
      },
    },
    done: ({ ticks }) => ticks >= ticksMax,
  }),
});
