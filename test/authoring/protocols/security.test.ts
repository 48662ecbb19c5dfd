/** The properties of cryptographic protocols, on written histories of the nodes a and b, whose keys are A and B. */
import * as Schema from 'effect/Schema';
import { describe, expect, it } from 'vitest';
import {
  NonceSchema,
  agreement,
  claimAgreement,
  claimSecret,
  honestPeersAgree,
  initiatorAgreement,
  intruderFinishes,
  meaningOf,
  noManInTheMiddle,
  offerAgreement,
  ownKey,
  responderAgreement,
  sealedSchema,
  secret,
  type AgreementClaim,
} from '../../../src/authoring/protocols/security.ts';
import type { RecordCommand } from '../../../src/kernel/contract.ts';
import type { Property } from '../../../src/kernel/properties.ts';

type Said = readonly [node: string, Pick<RecordCommand, 'kind' | 'data'>];

const keys: Said[] = [
  ['a', ownKey('A')],
  ['b', ownKey('B')],
];
const leak = (node: string): Said => [node, { kind: 'world-key-leaked', data: { node } }];
const learned: Said = ['a', { kind: 'world-intruder-learned', data: { node: 'a', secret: 's' } }];
const offer = (peer: string, binding = 'h'): Said => ['b', offerAgreement({ peer, binding })];
const claim = (more: Partial<AgreementClaim> = {}): Said => [
  'a',
  claimAgreement({ side: 'initiator', peer: 'B', binding: 'h', ...more }),
];
const answer = (peer: string): Said => ['b', claimAgreement({ side: 'responder', peer, binding: 'h' })];
const shared = (destination: number, peer = 'B'): Said => ['a', claimSecret({ secret: 's', peer, destination })];

function holds(property: Property, history: readonly Said[], before: readonly Said[] = []): boolean {
  const state = property.start();
  const outcomes = [...before, ...keys, ...history]
    .filter(([, { kind }]) => property.watches.includes(kind))
    .map(([node, { kind, data }]) =>
      property.observe(state, { sequence: 0, at: 0, node, role: '', honest: true, kind, data }),
    )
    .filter(({ applies }) => applies);
  return property.kind === 'always'
    ? outcomes.every((outcome) => outcome.holds)
    : outcomes.some((outcome) => outcome.holds);
}

describe('security', () => {
  it.each([
    ['an offer to this node', [offer('A'), claim()], true],
    ['an offer to an unknown peer', [offer(''), claim()], true],
    ['an offer to another', [offer('X'), claim()], false],
    ['another binding', [offer('A', 'g'), claim()], false],
    ['a replay', [offer('A'), claim(), claim()], false],
    ['an allowed replay', [offer('A'), claim({ replayable: true }), claim({ replayable: true })], true],
    ['a stranger', [claim({ peer: 'X' })], true],
    ['a leak of the peer', [leak('b'), claim()], true],
    ['a leak of the node at source 1', [leak('a'), claim({ source: 1 })], true],
    ['a leak of the node at source 2', [leak('a'), claim()], false],
  ])('judges agreement after %s', (_, history, expected) => {
    expect([agreement, initiatorAgreement, responderAgreement].map((one) => holds(one, history))).toEqual([
      expected,
      expected,
      true,
    ]);
  });

  it.each([
    ['no leak', [], [], [2, 3, 4, 5]],
    ['the peer leaks later', [], [leak('b')], [4, 5]],
    ['the node leaked, and the peer does later', [leak('a')], [leak('b')], [5]],
    ['the peer leaked', [leak('b')], [], []],
  ])('promises secrecy by grade: %s', (_, before, after, promised) => {
    expect([0, 1, 2, 3, 4, 5].filter((grade) => !holds(secret, [...before, shared(grade), ...after, learned]))).toEqual(
      promised,
    );
  });

  it('does not depend on the order in which nodes start and secrets are lost', () => {
    expect([holds(secret, [learned, shared(5)]), holds(secret, [learned], [shared(5)])]).toEqual([false, false]);
    expect([holds(secret, [shared(5, 'X'), learned]), holds(agreement, [claim()], [offer('A')])]).toEqual([true, true]);
  });

  it('needs both ends for a man in the middle, and for an honest session', () => {
    const diverted = claim({ presented: 'X' });
    const histories = [
      [diverted, answer('X')],
      [diverted, answer('A')],
      [claim(), answer('X')],
      [claim(), answer('A')],
    ];
    expect(histories.map((history) => holds(noManInTheMiddle, history))).toEqual([false, true, true, true]);
    expect(histories.map((history) => holds(honestPeersAgree, history))).toEqual([false, false, false, true]);
    expect(holds(intruderFinishes, [['', { kind: 'world-intruder-finished', data: {} }]])).toBe(true);
  });

  it('gives fields their lengths and meanings', () => {
    const accepts = Schema.is(sealedSchema([['nonce']], 50));
    expect([47, 48, 50, 51].map((length) => accepts(new Uint8Array(length)))).toEqual([false, true, true, false]);
    expect([Schema.optionalKey(NonceSchema), Schema.Uint8Array].map(({ ast }) => meaningOf(ast))).toEqual([
      { is: 'nonce' },
      undefined,
    ]);
  });
});
