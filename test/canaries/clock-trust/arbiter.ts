/**
 * Clock trust: a lease ends by the wall clock of its holder, and that clock is wrong.
 *
 * An arbiter grants a lease for one second and, a little later, the next one to another node. A holder
 * counts its lease by time since it asked. With the bug, it compares the end that it was told with its own wall
 * clock, which may have been set back.
 */
import { defineRole, observe, send } from '../../../src/authoring/actors/define.ts';
import { defineProtocol } from '../../../src/authoring/protocols/define.ts';
import { CountSchema, defineMessage } from '../../../src/authoring/protocols/message-definitions.ts';
import type { NodeId } from '../../../src/kernel/ids.ts';
import { factOf, irrelevant, satisfied, violated } from '../../../src/kernel/properties.ts';
import { always, chartOf, sometimes, switchOf } from '../stage.ts';

const oneHolder = always(
  'a lease is used by its holder alone',
  ['lease-granted', 'lease-used'],
  () => ({ newest: 0 }),
  (state, observation) => {
    const lease = Number(observation.data['lease']);
    if (observation.kind === 'lease-granted') {
      state.newest = lease;
      return irrelevant;
    }
    if (lease === state.newest) return satisfied;
    const words = `lease ${lease} was used while lease ${state.newest} was in force`;
    return violated(words, factOf(observation, `${observation.node} used lease ${lease}`));
  },
);

export const leaseProtocol = defineProtocol({
  name: 'leases',
  about: 'An arbiter lends one lease at a time.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'of holders', byzantine: 'none' },
  messages: [
    defineMessage('LeaseAsked', { attempt: CountSchema }, ['attempt']),
    defineMessage('LeaseGranted', { attempt: CountSchema, lease: CountSchema, until: CountSchema }, ['attempt']),
  ],
  records: { 'lease-granted': 'the arbiter granted a lease', 'lease-used': 'a holder did something under its lease' },
  section: switchOf('leases', 'Leases that end.'),
  invariants: [oneHolder],
  phrases: [sometimes('a lease was used', 'lease-used')],
  measures: [],
});

/** Microseconds that a lease lasts, and that the arbiter waits besides, for clocks that run at other rates. */
export const leaseUs = 1_000_000;
const marginUs = 150_000;
const leasesMax = 12;

type Asked = { readonly node: NodeId; readonly attempt: number };
type Context = { readonly lease: number; readonly freeFromUs: number; readonly waiting: Asked | null };

export default defineRole({
  name: 'arbiter',
  about: 'Grants leases, one after another.',
  protocols: [leaseProtocol],
  knows: [],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: () => ({ lease: 0, freeFromUs: 0, waiting: null }),
    hear: (_, { type, from, message }) =>
      type === 'LeaseAsked' ? { context: { waiting: { node: from, attempt: message['attempt']! } } } : {},
    tick: {
      everyMs: 50,
      act({ lease, freeFromUs, waiting }, { at, mono }) {
        if (waiting === null || mono < freeFromUs) return {};
        const granted = lease + 1;
        return {
          context: { lease: granted, freeFromUs: mono + leaseUs + marginUs, waiting: null },
          commands: [
            observe('lease-granted', { lease: granted }),
            send(waiting.node, { kind: 'LeaseGranted', attempt: waiting.attempt, lease: granted, until: at + leaseUs }),
          ],
        };
      },
    },
    done: ({ lease }) => lease >= leasesMax,
  }),
});
