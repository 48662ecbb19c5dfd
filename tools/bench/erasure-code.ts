/**
 * The erasure code on one thread, in MB of state a second of processor time. Decoding lacks the first third of the
 * shares.
 */
import { randomBytes } from 'node:crypto';
import { decodeShares, encodeShares } from '../../src/crypto/erasure-code.ts';
import { neededOf, thirdOf } from '../../src/protocols/swarm/shared-checkpoints/rules.ts';
import type { Figure } from './figure.ts';
import { spreadOf } from './spread.ts';

const stateBytes = 32_000_000;

function megabytesPerSecond(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return stateBytes / (user + system);
}

export function erasureCodeFigures(repeat: number): readonly Figure[] {
  const state = randomBytes(stateBytes);
  return [4, 8, 32].flatMap((holders) => {
    const [needed, lost] = [neededOf(holders), thirdOf(holders)];
    const left = new Map([...encodeShares(state, holders, needed).entries()].slice(lost, lost + needed));
    const works = { encode: () => encodeShares(state, holders, needed), decode: () => decodeShares(left, stateBytes) };
    return Object.entries(works).map(([what, work]): Figure => {
      const spread = spreadOf(Array.from({ length: repeat }, () => megabytesPerSecond(work)));
      return { name: 'erasure-code', what: `${what}, ${needed} of ${holders}`, unit: 'MB/s', digits: 0, spread };
    });
  });
}
