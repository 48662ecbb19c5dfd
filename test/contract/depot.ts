/** Counts what couriers bring. The story is in parcels.ts. */
import { act, defineRole, observe, roleSetup, send, type RoleEvent } from '../../src/authoring/actors/define.ts';
import { parcelsProtocol, type ClosingAsked, type ParcelHanded } from './parcels.ts';

type Context = { readonly count: number; readonly parcels: readonly number[]; readonly closed: boolean };

const hear = act<Context, RoleEvent<ParcelHanded | ClosingAsked>>(({ context: { count, parcels, closed }, event }) => {
  if (event.type === 'ParcelHanded') {
    const { number, life } = event.message;
    const known = parcels.includes(number) ? parcels : [...parcels, number];
    return {
      context: { parcels: known },
      commands: [observe('parcel-received', { number, life: `${event.from}#${life}` })],
    };
  }
  if (event.type !== 'ClosingAsked') return {};
  const counted = closed ? [] : [observe('depot-closed', { received: parcels.length, expected: count })];
  return {
    context: { closed: true },
    commands: [...counted, send(event.from, { kind: 'DepotClosed', attempt: event.message.attempt })],
  };
});

export default defineRole({
  name: 'depot',
  about: 'Takes parcels and counts them.',
  protocols: [parcelsProtocol],
  knows: [],
  tasks: [],
  machine: roleSetup<Context, RoleEvent<ParcelHanded | ClosingAsked>>().createMachine({
    context: ({ input }) => ({
      count: (input.config['parcels'] as { count: number }).count,
      parcels: [],
      closed: false,
    }),
    initial: 'open',
    states: { open: { on: { '*': { actions: hear } } } },
  }),
});
