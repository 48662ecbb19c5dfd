/** Mistakes in the script of an intruder. test/checker/intruder runs the scripts that the checker writes. */
import { describe, expect, it } from 'vitest';
import { failuresOf } from '../checker/intruder/attacks.ts';

const scenarioWith = (step: string): string => `
name: intruded
nodes: { peer: 2 }
sessions: { limits: off, dials: [{ from: peer-00, to: peer-01 }] }
faults: [{ id: intruder, intrude: [{ hear: XxHello, from: peer-00, to: peer-01, as: hello }, ${step}] }]
expect: [{ sometimes: the intruder takes all its steps }]
`;

describe('the fault intrude', () => {
  it.each([
    ['{ pass: hello, to: peer-01 }', 'expected one of { hear, from, to, as }'],
    ['{ pass: hallo, from: peer-00, to: peer-01 }', 'no earlier step hears a message as "hallo"'],
    ['{ leak: peer-07 }', 'peer-07'],
    ['{ send: XxHullo, from: peer-00, to: peer-01, with: {} }', 'XxHullo'],
    ['{ let: hello, be: "0x" }', 'an earlier step has the name "hello"'],
    ['{ let: a.b, be: "0x" }', '"a.b" is not a name'],
    ['{ learn: secretKeyOf(peer-00) }', 'the key of peer-00 has not leaked'],
    ['{ learn: reply.key }', 'nor named by an earlier "hear" or "let"'],
    ['{ learn: crack(hello) }', 'there is no function "crack"'],
    ['{ learn: hash(hello) }', 'write hash(hash, bytes)'],
    ['{ learn: "hash(MD5, 0x)" }', 'input 1 of hash must be SHA256 or BLAKE2s'],
    ['{ learn: "hash(SHA256, 0x" }', 'expected "," or ")" at the end'],
    [`{ learn: "${'toHex('.repeat(40)}" }`, 'nests at most 32 calls'],
  ])('refuses %s', async (step, message) => {
    await expect(failuresOf(scenarioWith(step))).rejects.toThrow(message);
  });

  it.each(['hello.missing', 'publicKey(0x01)', 'publicKey(hello.session)'])(
    'stops at the recipe %s',
    async (recipe) => {
      expect(await failuresOf(scenarioWith(`{ learn: ${recipe} }`))).toEqual([
        'vacuous: the intruder takes all its steps',
      ]);
    },
  );

  it('delivers a malformed message, which the host refuses', async () => {
    expect(
      await failuresOf(scenarioWith('{ send: XxHello, from: peer-00, to: peer-01, with: { a.b: { value: 1 } } }')),
    ).toEqual([]);
  });
});
