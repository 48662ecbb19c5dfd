/** What the intruder derives from terms, its recipes compute from real bytes. */
import { describe, expect, it } from 'vitest';
import { primitivesPure } from '../../src/crypto/primitives-pure.ts';
import type { Primitives } from '../../src/crypto/primitives.ts';
import { evaluateRecipe, type Recipe } from '../../src/crypto/recipes.ts';
import { Knowledge } from '../../src/crypto/symbolic/knowledge.ts';
import { SymbolicPrimitives } from '../../src/crypto/symbolic/primitives.ts';
import { concatBytes, toHex } from '../../src/kernel/encoding/bytes.ts';

/** From three random values: the goal, and then what is heard. */
type Puzzle = (p: Primitives, a: Uint8Array, b: Uint8Array, c: Uint8Array) => Uint8Array[];

const [short, long] = [new Uint8Array(12), new Uint8Array(24)];

function solve(puzzle: Puzzle): Recipe | undefined {
  const primitives = new SymbolicPrimitives();
  const { terms } = primitives;
  const random = (name: string): Uint8Array => terms.leaf('random', name, 32).bytes;
  const [goal, ...heard] = puzzle(primitives, random('a'), random('b'), random('c')).map((bytes) => terms.read(bytes));
  return new Knowledge(
    terms,
    heard.map((term, index) => [term, String(index)]),
  ).recipeFor(goal!);
}

describe('knowledge', () => {
  it.each(
    Object.entries<Puzzle>({
      'a part of a concatenation': (_, a, b) => [b, concatBytes(short, a, b, short)],
      'a shared secret from one end': (p, a, b) => [p.agree(a, p.publicKey(b))!, b, p.publicKey(a)],
      'a shared secret from the other': (p, a, b) => [p.agree(a, p.publicKey(b))!, a, p.publicKey(b)],
      'a plaintext without its bound data': (p, a, b, c) => [b, p.seal('ChaChaPoly', a, short, c, b), a],
      'a chain of keys': (p, a, b, c) => [
        c,
        p.seal('SMSG', b, long, short, c),
        p.seal('AESGCM', a, short, short, b),
        a,
      ],
      'a derived key': (p, a, b) => [p.deriveKeys('BLAKE2s', a, b, short, 3)[2]!, a, b],
      'a signature': (p, a) => [p.sign(a, p.verifyingKey(a)), a],
      'a wrapped key': (p, a, b, c) => {
        const { secret, publicKey } = p.rsaKeys(a);
        const wrapped = p.rsaWrap(publicKey, b, c)!;
        return [p.rsaUnwrap(secret, wrapped)!, wrapped, secret];
      },
    }),
  )('reaches %s', (_, puzzle) => {
    const random = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);
    const [goal, ...heard] = puzzle(primitivesPure, random(1), random(2), random(3));
    const keys = { publicKeyOf: () => undefined, secretKeyOf: () => undefined };
    const value = evaluateRecipe(solve(puzzle)!, {
      primitives: primitivesPure,
      named: (name) => heard[Number(name)],
      ...keys,
    });
    expect(toHex(value as Uint8Array)).toBe(toHex(goal!));
  });

  it.each(
    Object.entries<Puzzle>({
      'a preimage': (p, a) => [a, p.hash('SHA256', a), p.publicKey(a), p.mac('SHA256', a, short), p.sign(a, short)],
      'a shared secret from public keys': (p, a, b, c) => [
        p.agree(a, p.publicKey(b))!,
        p.publicKey(a),
        p.publicKey(b),
        c,
      ],
      'a key that is sealed under itself': (p, a) => [a, p.seal('AESGCM', a, short, short, a)],
      'one derived key from another': (p, a) => p.deriveKeys('SHA256', a, short, short, 2),
      'a wrapped key with the public key': (p, a, b, c) => [
        b,
        p.rsaWrap(p.rsaKeys(a).publicKey, b, c)!,
        p.rsaKeys(a).publicKey,
      ],
    }),
  )('does not reach %s', (_, puzzle) => {
    expect(solve(puzzle)).toBeUndefined();
  });
});
