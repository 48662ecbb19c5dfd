/** Shapers, which decide the sizes and times of what a carrier sends. */
import { randomInt } from 'node:crypto';
import type { CarrierName, Shaping } from '../../../protocols/tunnels/tunnel/addresses.ts';
import type { Shaper } from '../carriers/carrier.ts';
import { mimicShaper, type Side } from './mimic.ts';

/** Least and greatest values. The values for idle time and dummies come from Betanet 1.1. */
const cover = { idleMs: [200, 1_200], dummyBytes: [0, 3_072], paddingBytes: [0, 255], jitterMs: [0, 5] } as const;

const within = ([least, most]: readonly [number, number]): number => randomInt(least, most + 1);

/** Pads and delays data a little, and sends a dummy when the pipe has been idle. */
const coverShaper: Shaper = {
  next: (waitingBytes) =>
    waitingBytes === 0
      ? { delayMs: within(cover.idleMs), bytes: within(cover.dummyBytes), yieldsToData: true }
      : { delayMs: within(cover.jitterMs), bytes: waitingBytes + within(cover.paddingBytes) },
};

/** The shaper of one end of the pipe that `ticket` opens. It shapes only what that end sends. */
export function shaperOf(shaping: Shaping, carrier: CarrierName, side: Side, ticket: Uint8Array): Shaper | undefined {
  if (shaping === 'none') return undefined;
  return shaping === 'cover' ? coverShaper : mimicShaper(carrier, side, ticket);
}
