/**
 * Bugs planted in Noise and in the role `peer`. Without them the same checks pass (handshake.test.ts,
 * examples.long.test.ts).
 */
import { afterEach, describe, expect, it, vi } from 'vitest';
import handshake from '../../../examples/handshake.ts';
import { patterns } from '../../../src/crypto/noise-patterns.ts';
import { SymbolicPrimitives } from '../../../src/crypto/symbolic/primitives.ts';
import { initiate, respond } from '../../../src/protocols/peers/handshake/acts.ts';
import { identityOf } from '../../../src/protocols/peers/handshake/identity.ts';
import { checkedWith } from './attacks.ts';

afterEach(() => vi.restoreAllMocks());

describe.each(['XX', 'XK'] as const)('the intruder finds in %s', (pattern) => {
  const check = (values: object) => checkedWith(handshake, { pattern, sessions: 1, ...values });

  it.each([
    ['es', 'no initiator is deceived', { attack: 'initiator' }],
    ['se', 'no responder is deceived', { attack: 'responder' }],
    ['ee', 'secret', { attack: 'secret', leak: 'afterwards' }],
  ])('an X25519 operation %s that mixes nothing secret', (skipped, property, values) => {
    // Another token would hide the bug, and none would leave fields unsealed. So the operation stays, with a constant
    // result.
    const agree = SymbolicPrimitives.prototype.agree;
    let isSkipped = false;
    const messages = patterns[pattern].messages.map((message) => ({
      ...message,
      tokens: Object.assign([...message.tokens], {
        *[Symbol.iterator]() {
          for (const token of message.tokens) {
            isSkipped = token === skipped;
            yield token;
          }
        },
      }),
    }));
    vi.spyOn(patterns[pattern], 'messages', 'get').mockReturnValue(messages);
    vi.spyOn(SymbolicPrimitives.prototype, 'agree').mockImplementation(function (this: SymbolicPrimitives, ...keys) {
      return isSkipped ? new Uint8Array(32) : agree.apply(this, keys);
    });
    expect(check(values).failed).toEqual([property]);
  });

  it.each(['ignored', 'never checked'])('a tag of the payload that is %s', (how) => {
    const open = SymbolicPrimitives.prototype.open;
    vi.spyOn(SymbolicPrimitives.prototype, 'open').mockImplementation(function (this: SymbolicPrimitives, ...inputs) {
      const isPayload = inputs[4].length === 16;
      const opened = isPayload && how !== 'ignored' ? undefined : open.apply(this, inputs);
      return isPayload ? new Uint8Array(0) : opened;
    });
    for (const side of ['initiator', 'responder']) {
      expect(check({ attack: side }).failed).toEqual([`no ${side} is deceived`]);
    }
  });

  it('an ephemeral key that is no secret', () => {
    const { run } = initiate;
    vi.spyOn(initiate, 'run').mockImplementation((input, vault) =>
      run(input, { ...vault, random: (bytes) => new Uint8Array(bytes) }),
    );
    expect(check({ attack: 'initiator' }).failed).toEqual(['no initiator is deceived']);
  });

  it('an ephemeral key that is used again', () => {
    const { run } = respond;
    vi.spyOn(respond, 'run').mockImplementation((input, vault) =>
      run(input, { ...vault, random: () => vault.primitives.hash('SHA256', identityOf(vault).secret) }),
    );
    expect(check({ attack: 'secret', leak: 'afterwards' }).failed).toEqual(['secret']);
    expect(check({ attack: 'responder', sessions: 2 }).failed).toEqual(['no responder is deceived']);
  });
});

it('the intruder finds a role that pins the key only at its first dial', () => {
  const { run } = initiate;
  vi.spyOn(initiate, 'run').mockImplementation((input, vault) => {
    const { peerKey: _, ...unpinned } = input;
    return run(input.session.endsWith('.1') ? input : unpinned, vault);
  });
  expect([1, 2].map((sessions) => checkedWith(handshake, { sessions }).outcome)).toEqual(['pass', 'fail']);
});
