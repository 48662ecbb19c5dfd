/**
 * What an HTX connection carries on one thread, without input and output. The time is that of both ends, and of their
 * credit frames.
 */
import { randomBytes } from 'node:crypto';
import { primitivesNode as primitives } from '../../src/platform/primitives.ts';
import { acceptConnection, advance, dialConnection } from '../../src/protocols/tunnels/htx/connection.ts';
import type { Input } from '../../src/protocols/tunnels/htx/open-connection.ts';
import { profileNames, type ProfileName } from '../../src/protocols/tunnels/htx/profiles.ts';
import { microseconds } from './cryptography.ts';
import type { Figure } from './figure.ts';
import { spreadOf } from './spread.ts';

const random = (bytes: number): Uint8Array => new Uint8Array(randomBytes(bytes));
const surroundings = { primitives, random, nowUs: 0 };
const warmUpCalls = 20_000;

/** Connects two ends, and returns what writes on the client and delivers all that follows. */
function connected(profile: ProfileName): (bytes: Uint8Array) => void {
  const [client, server] = [random(32), random(32)].map((secret) => ({
    profile,
    own: { secret, publicKey: primitives.publicKey(secret) },
  }));
  const first = dialConnection(surroundings, client!, server!.own.publicKey);
  const ends = [first.connection!, acceptConnection(surroundings, server!, null).connection!];
  const give = (side: number, input: Input): void => {
    const { connection, bytes, refusal } = advance(surroundings, ends[side]!, input);
    if (connection === null || refusal !== null) throw new Error('the HTX connection of the benchmark failed');
    ends[side] = connection;
    if (bytes.length > 0) give(1 - side, { type: 'receive', bytes });
  };
  give(1, { type: 'receive', bytes: first.bytes });
  return (bytes) => give(0, { type: 'write', stream: 1, bytes });
}

export async function htxFigures(repeat: number): Promise<readonly Figure[]> {
  const [small, large] = [random(64), random(16_384)];
  return profileNames.flatMap((profile) => {
    const send = connected(profile);
    for (let call = 0; call < warmUpCalls; call += 1) send(small);
    const figure = (what: string, unit: string, measure: () => number): Figure => ({
      name: 'htx',
      what: `${profile}, ${what}`,
      unit,
      digits: 0,
      spread: spreadOf(Array.from({ length: repeat }, measure)),
    });
    return [
      figure('frames of 64 bytes', 'frames/s', () => 1e6 / microseconds(() => send(small))),
      figure('frames of 16 KiB', 'MB/s', () => large.length / microseconds(() => send(large))),
    ];
  });
}
