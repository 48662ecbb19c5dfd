/**
 * The shaping `mimic`: a pipe sends messages of the sizes and at the times of recorded ordinary sessions, and fills them with the
 * data that waits. Sizes and times therefore do not depend on the data.
 *
 * A classifier would learn sessions that were replayed whole. So the shaper joins short runs from many sessions (a block bootstrap)
 * and varies each size and delay a little. Both ends draw the same steps from the ticket, and each waits for the steps of the
 * other, so an answer never overtakes its request.
 */
import { createHash } from 'node:crypto';
import type { CarrierName, Shaper } from '../carriers/carrier.ts';
import { recordedScripts } from './recorded-scripts.ts';

/** A message: its size, negative if the server sends it, and the time since the message before. */
type Step = readonly [bytes: number, delayMs: number];

/** One recorded session, and the size of the request that opened it. */
interface Script {
  readonly openingBytes: number;
  readonly steps: readonly Step[];
}

/** The scripts that each carrier follows, and the share of a message that its encoding leaves. */
const followed = {
  http1: ['pages', 1], h2: ['pages', 1], h3: ['pages', 1], websocket: ['editor', 1], sse: ['feed', 3 / 4], dns: ['look-ups', 5 / 8],
} as const;

/** What a pipe adds to each emission. */
const headerBytes = 7;
/** A step after a shorter delay is an answer, and stays with the step before it. */
const pauseMs = 3;
const runMsMax = 4_000;
const spread = { bytes: 0.03, delay: 0.1 };

function parseScripts(text: string): Script[] {
  return text.split(';').map((line) => {
    const [openingBytes = 0, ...numbers] = line.trim().split(/\s+/u).map(Number);
    return { openingBytes, steps: Array.from({ length: numbers.length / 2 }, (_, at) => [numbers[2 * at]!, numbers[2 * at + 1]!]) };
  });
}

const parsed = new Map<string, Script[]>();

/** Endless steps: the beginning of one script, then runs that begin and end at pauses. */
function* stepsOf(scripts: readonly Script[], random: () => number): Generator<Step, never> {
  const pick = <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)]!;
  const vary = (value: number, share: number): number => Math.round(value * (1 + share * (2 * random() - 1)));
  for (let isFirst = true; ; isFirst = false) {
    const { steps } = pick(scripts);
    const pauses = steps.flatMap(([, delayMs], at) => (delayMs >= pauseMs ? [at] : []));
    let leftMs = random() * runMsMax;
    for (const [bytes, delayMs] of steps.slice(isFirst ? 0 : pick(pauses))) {
      if (delayMs >= pauseMs && leftMs < 0) break;
      leftMs -= delayMs;
      yield [vary(bytes, spread.bytes), delayMs < pauseMs ? 0 : vary(delayMs, spread.delay)];
    }
  }
}

export function mimicShaper(carrier: CarrierName, side: 'client' | 'server', ticket: Uint8Array): Shaper {
  const [name, share] = followed[carrier];
  const scripts = parsed.get(name) ?? parseScripts(recordedScripts[name]);
  parsed.set(name, scripts);
  let draws = 0;
  const random = (): number => createHash('sha256').update(ticket).update(`orrery mimic ${draws++}`).digest().readUInt32BE() / 2 ** 32;
  const openingBytes = Math.round(scripts[Math.floor(random() * scripts.length)]!.openingBytes * (1 + spread.bytes * (2 * random() - 1)));
  const steps = stepsOf(scripts, random);
  let step = steps.next().value;
  const isOwnTurn = (): boolean => step[0] > 0 === (side === 'client');
  return {
    openingBytes,
    next() {
      if (!isOwnTurn()) return undefined;
      const [bytes, delayMs] = step;
      step = steps.next().value;
      return { delayMs, bytes: Math.max(0, Math.round(Math.abs(bytes) * share) - headerBytes) };
    },
    received() {
      // An emission out of turn, from an end that does not mimic, moves nothing.
      if (!isOwnTurn()) step = steps.next().value;
    },
  };
}
