/** The rules on tickets and keys. TLS hides both, so these rules read the configuration and state what Orrery does. */
import { profiles } from '../../../protocols/tunnels/htx/profiles.ts';
import { ticketPadding } from '../../../protocols/tunnels/htx/tickets.ts';
import { eachRoute, fail, configPathOf, noRemedy, pass, type Rule } from './rule.ts';

const hybridFrom = '2027-01-01';
const { rekeyBytes, rekeyFrames, rekeyAfterUs } = profiles['1.1'].defaults;

export const innerRules: readonly Rule[] = [
  {
    id: 'ticket-place',
    betanetSections: { '1.1': '5.2', '1.2': '6.4' },
    demands:
      'the ticket travels in a cookie, the query or a form (1.1), or in the header BN-Ticket of every request (1.2)',
    check: eachRoute((route, { configuration: { profile } }) => {
      const key = configPathOf(route, 'address');
      if (route.address.carrier === 'dns') {
        return fail('dns carries the ticket in a name', 'use a carrier over HTTP', key);
      }
      if (profile !== '1.2') return pass('a cookie, the query or a form', key);
      if (route.address.carrier === 'websocket') return pass('the header of its only request', key);
      return fail('only the request that opens the link has the header', 'use websocket, or profile "1.1"', key);
    }),
  },
  {
    id: 'ticket-padding',
    betanetSections: { '1.1': '5.2' },
    demands: 'tickets have 24 to 64 bytes of padding, of varying length',
    check: ({ configuration: { profile } }) => {
      const { min, max } = ticketPadding[profile];
      const evidence = `the profile pads with ${min} to ${max} bytes`;
      return [
        min >= 24 && min < max && max <= 64
          ? pass(evidence, ['profile'])
          : fail(evidence, 'use profile "1.1"', ['profile']),
      ];
    },
  },
  {
    id: 'key-update',
    betanetSections: { '1.1': '5.3' },
    demands: 'keys are updated after at most 8 GiB, 65,536 frames or 1 hour',
    check: ({ configuration: { keyUpdate } }) => {
      const limits = [
        ['bytes', rekeyBytes, '8 GiB'],
        ['frames', rekeyFrames, '65536'],
        ['every', rekeyAfterUs, '1h'],
      ] as const;
      const late = limits.filter(([key, limit]) => keyUpdate[key] > limit);
      if (late.length === 0) return [pass('all three thresholds are within the limits', ['keyUpdate'])];
      return late.map(([key, , words]) =>
        fail(`keyUpdate.${key} is above the limit`, `write at most ${words}`, ['keyUpdate', key]),
      );
    },
  },
  {
    id: 'keys-from-tls',
    betanetSections: { '1.1': '5.3', '1.2': '8.3' },
    demands: 'the keys of frames derive from the TLS exporter',
    check: () => [
      fail(
        'Orrery derives them from the Noise handshake, so that the party that ends TLS cannot read frames',
        noRemedy,
      ),
    ],
  },
  {
    id: 'post-quantum',
    betanetSections: { '1.1': '5.3' },
    demands: `from ${hybridFrom} the inner handshake is hybrid X25519-Kyber768`,
    check: ({ date }) => [
      date < hybridFrom
        ? pass(`Orrery uses X25519 alone, which is allowed on ${date} and fails this rule from ${hybridFrom}`)
        : fail(`Orrery uses X25519 alone, which is not allowed on ${date}`, noRemedy),
    ],
  },
];
