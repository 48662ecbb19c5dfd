/** The attacks on the role `peer`: the checker finds each, and it succeeds against real cryptography. */
import { describe, expect, it } from 'vitest';
import handshake from '../../../examples/handshake.ts';
import { checkedWith } from './attacks.ts';

const compatible = (attack: string): object => ({ handshake: 'compatible', attack });
const forgedReply =
  /forges CompatibleReply .*key=key\(intruder#key1\).* for peer-00, which believes that it comes from key\(peer-01\)/u;

describe('the role peer under attack', () => {
  it.each([
    ['no initiator is deceived', compatible('initiator'), [forgedReply]],
    [
      'no responder is deceived',
      compatible('responder'),
      [/forges CompatibleHello .*key=key\(peer-00\) challenge=intruder#nonce1/u],
    ],
    ['no man in the middle', compatible('middle'), [forgedReply, /forges CompatibleHello .*key=key\(intruder#key1\)/u]],
    ['secret', compatible('secret'), [forgedReply]],
    ['secret', { pinned: false }, [/forges XxReply .*sealedKey=\{key\(intruder#key1\)\}/u]],
    ['agreement', { pinned: false }, [/forges XxReply/u]],
    ['no man in the middle', { pinned: false, attack: 'middle', sessions: 1 }, [/XxReply/u, /XxHello/u, /XxProof/u]],
    ['agreement', { pattern: 'IK' }, [/passes IkHello#\w+ to peer-01/u, /passes IkHello#\w+ with \(session=/u]],
  ])('loses "%s" with %j', async (property, values, story) => {
    const check = checkedWith(handshake, values);
    expect(check.story(property)).toEqual(story.map((line) => expect.stringMatching(line)));
    expect(await check.replay(property)).toEqual([property]);
  });

  it('refuses the attack on XX once the key is pinned', async () => {
    const check = checkedWith(handshake, { pinned: false });
    const failed = await check.replay('agreement', '.', (text) => text.replace('pinned: false', 'pinned: true'));
    expect(failed.toSorted()).toEqual(['vacuous: agreement', 'vacuous: the intruder takes all its steps']);
  });

  it('loses no secret to a recipe that computes another value', async () => {
    const check = checkedWith(handshake, compatible('secret'));
    expect(
      await check.replay('secret', '.', (text) => text.replace(/learn: .* \}/u, 'learn: "own(guess, 32)" }')),
    ).toEqual([]);
  });

  it.each(['XX', 'XK', 'IK'])('keeps the promises of one session of %s, whenever keys leak', (pattern) => {
    expect(checkedWith(handshake, { pattern, sessions: 1, leak: 'anytime' }).outcome).toBe('pass');
  });
});
