/** Packs, notes and hands over parcels, and has the depot count them in the end. The story is in parcels.ts. */
import {
  act,
  compute,
  defineRole,
  observe,
  roleSetup,
  save,
  send,
  type RoleDefinition,
  type RoleEvent,
} from '../../src/authoring/actors/define.ts';
import type { Value } from '../../src/kernel/codec.ts';
import type { NodeId } from '../../src/kernel/ids.ts';
import type { BlobRef } from '../../src/kernel/storage/blobs.ts';
import { packTask, parcelsProtocol, type DepotClosed } from './parcels.ts';

type Context = {
  readonly life: number;
  readonly depot: NodeId;
  readonly count: number;
  readonly number: number;
  readonly cargo: { readonly [number: string]: BlobRef };
  /** Parcels that are being packed or noted. */
  readonly underWay: number;
  readonly attempt: number;
  readonly wall: number;
  readonly closed: boolean;
};
type Event = RoleEvent<DepotClosed>;

/** How a build of the role writes the number of a parcel down, and reads what it or an earlier build wrote. */
export interface Handwriting {
  readonly write: (number: number) => Value;
  readonly read: (note: Value | undefined) => number | undefined;
}

const beginWith = ({ read }: Handwriting) =>
  act<Context, Event>(({ event }) => {
    if (event.type !== 'restored') return {};
    if (event.damaged.includes('note')) return { commands: [observe('note-failed', { reason: 'damaged' })] };
    const note = read(event.records['note']);
    return note === undefined ? {} : { context: { number: note }, commands: [observe('courier-returned', { note })] };
  });

/** The next parcel, or the wish to hear how many there are. */
const goOn = act<Context, Event>(({ context: { depot, number, count, underWay, attempt, wall }, event }) => {
  const clock = event.at < wall ? [observe('clock-read', { wentBack: true })] : [];
  if (number >= count && underWay > 0) return {};
  if (number >= count) {
    const asked = send(depot, { kind: 'ClosingAsked', attempt: attempt + 1 });
    return { context: { attempt: attempt + 1, wall: event.at }, commands: [...clock, asked] };
  }
  const packed = compute(packTask.name, `parcel ${number + 1}`, number + 1);
  return { context: { number: number + 1, underWay: underWay + 1, wall: event.at }, commands: [...clock, packed] };
});

const hearWith = ({ write }: Handwriting) =>
  act<Context, Event>(({ context, event }) => {
    switch (event.type) {
      case 'computed': {
        const number = Number(event.key.slice('parcel '.length));
        const cargo = { ...context.cargo, [`n${number}`]: event.result as BlobRef };
        return { context: { cargo }, commands: [save('note', write(number), `note ${number}`)] };
      }
      case 'computeFailed':
        return {
          context: { underWay: context.underWay - 1 },
          commands: [observe('packing-failed', { reason: event.reason })],
        };
      case 'saved': {
        const number = Number(event.ticket.slice('note '.length));
        const { depot, life, cargo, underWay } = context;
        const handed = send(depot, { kind: 'ParcelHanded', number, life, cargo: cargo[`n${number}`]! });
        return { context: { underWay: underWay - 1 }, commands: [handed] };
      }
      case 'saveFailed':
        return {
          context: { underWay: context.underWay - 1 },
          commands: [observe('note-failed', { reason: event.reason })],
        };
      case 'linkUp':
        return { commands: [observe('link-changed', { up: true })] };
      case 'linkDown':
        return { commands: [observe('link-changed', { up: false, reason: event.reason })] };
      case 'DepotClosed':
        return { context: { closed: true } };
      default:
        return {};
    }
  });

const complain = act<Context, Event>(() => ({ commands: [observe('alarm-rang', {})] }));

/** A build of the courier. */
export const courierOf = (handwriting: Handwriting): RoleDefinition =>
  defineRole({
    name: 'courier',
    about: 'Hands parcels over, each once its number is saved.',
    protocols: [parcelsProtocol],
    knows: ['depot'],
    tasks: [packTask],
    concludes: true,
    machine: roleSetup<Context, Event>()
      .extend({ guards: { closed: ({ context }) => context.closed }, delays: { step: 40, alarm: 60 } })
      .createMachine({
        context: ({ input }) => ({
          life: input.incarnation,
          depot: (input.config['known'] as { depot: NodeId[] }).depot[0]!,
          count: (input.config['parcels'] as { count: number }).count,
          number: 0,
          cargo: {},
          underWay: 0,
          attempt: 0,
          wall: 0,
          closed: false,
        }),
        initial: 'waiting',
        states: {
          waiting: { on: { restored: { target: 'walking', actions: beginWith(handwriting) } } },
          walking: {
            always: { guard: 'closed', target: 'home' },
            on: { '*': { actions: hearWith(handwriting) } },
            // Each step stops the alarm and sets it anew, so that a ring is one that had been stopped.
            after: { step: { target: 'walking', reenter: true, actions: goOn }, alarm: { actions: complain } },
          },
          home: { type: 'final' },
        },
      }),
  });

export default courierOf({ write: (number) => number, read: (note) => (typeof note === 'number' ? note : undefined) });
