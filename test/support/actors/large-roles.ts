/** Roles that send values of all sizes. */
import { Count, protocol, role, Schema } from 'orrery';
import type { Value } from '../../../src/kernel/codec.ts';
import { counting, lease } from './whispers.ts';

const likeBlob = { blob: 'ab'.repeat(32), bytes: 5_000 };

/** Large and small ones in turn. The first is a text of 1,100 characters. */
export const payloads: readonly (() => Value)[] = [
  () => 'x'.repeat(1_100),
  () => 'grüß '.repeat(150_000),
  () => 1,
  () => Uint8Array.from({ length: 130_000 }, (_, index) => index % 251),
  () => likeBlob,
  () => Array.from({ length: 8_000 }, (_, index) => ({ index })),
  () => [likeBlob, 'y'.repeat(70_000)],
  () => null,
];

const fields = { n: Count, label: Schema.String, payload: Schema.Unknown };

export const parcels = protocol('parcels', {
  messages: { Parcel: fields, Secret: fields },
  sealed: ['Secret'],
  keys: { Parcel: ['n'], Secret: ['label'] },
  observations: { got: { n: Count, isIntact: Schema.Boolean }, refused: { reason: Schema.String } },
});

const shown = (value: unknown): string => JSON.stringify(value instanceof Uint8Array ? value.join() : value);
const checked = (n: number, payload: unknown) => ({
  n,
  isIntact: shown(payload) === shown(payloads[n % payloads.length]!()),
});
const vault = { acts: [lease], ciphers: [counting] };

/** Sends each payload to all takers in the clear, and then sealed. */
export const giver = role('giver', {
  ...vault,
  protocol: parcels,
  knows: ['taker'],
  start: (node) => node.after('100ms', 'give'),
  timers: {
    give(node) {
      const all = payloads.map((make, n) => ({ n, label: 'l'.repeat(2_000), payload: make() }));
      for (const parcel of all) node.send(node.known.taker, 'Parcel', parcel);
      for (const peer of node.known.taker) {
        node.vault(peer, lease.call({ peer }));
        for (const parcel of all) node.sendSealed(peer, 's', 'Secret', { ...parcel, n: all.length + parcel.n });
      }
    },
  },
  on: {
    sendRefused: ({ reason }, node) => node.observe('refused', { reason }),
    // A live taker may not listen yet.
    linkDown({ reason }, node) {
      if (reason !== 'closed') node.after('1s', 'give');
    },
  },
});

export const taker = role('taker', {
  ...vault,
  protocol: parcels,
  concludes: true,
  start: (node) => node.vault('lease', lease.call({ peer: 'giver-00' })),
  on: {
    Parcel: ({ n, payload }, node) => node.observe('got', checked(n, payload)),
    Secret({ n, payload }, node) {
      node.observe('got', checked(n, payload));
      if (n === 2 * payloads.length - 1) node.finish();
    },
  },
});
