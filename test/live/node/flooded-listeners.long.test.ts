import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { FloodKind } from '../../../src/faults/kinds/flood.ts';
import type { TransportLimits } from '../../../src/live/node/transport/options.ts';
import { Flooder, openFloodedListener, type Client } from '../../support/live/flooded-listener.ts';
import type { ListenerName } from '../../support/live/flooding-program.ts';

/**
 * The listener, the load, and the refusal and its count which show that the load has met a control. Duplicates are not
 * refused.
 */
const cases: readonly (readonly [ListenerName, FloodKind, string, number])[] = [
  ['libp2p', 'sybil', 'stranger', 30],
  ['libp2p', 'eclipse', 'evicted', 1],
  ['libp2p', 'slowloris', 'evicted', 1],
  ['libp2p', 'replay', 'handshake', 30],
  ['libp2p', 'dials', 'handshake', 100],
  ['libp2p', 'wants', 'missingBlob', 110],
  ['libp2p', 'grafts', 'flood', 1],
  ['libp2p', 'oversize', 'greylisted', 4],
  ['libp2p', 'duplicates', 'flood', 0],
  ['libp2p', 'forgeries', 'greylisted', 4],
  ['websocket', 'sybil', 'evicted', 100],
  ['websocket', 'eclipse', 'evicted', 100],
  ['tunnel', 'eclipse', 'too-many-connections', 100],
];

const patient = {
  dialTimeoutMs: 240_000,
  handshakeTimeoutMs: 240_000,
  keepAliveTimeoutMs: 240_000,
  questionTimeoutMs: 60_000,
  openMs: 240_000,
};

/** A slow machine cannot exceed the usual rates. */
const slowRates: Partial<Record<FloodKind, Partial<TransportLimits>>> = {
  grafts: { streamsOfPeer: { perSecond: 1, burst: 100 } },
  forgeries: { refusalsOfPeer: { perSecond: 5, burst: 20 } },
  oversize: { offencesOfPeer: { perSecond: 0.01, burst: 3 } },
};

async function answersOf(client: Client, questions: number, redials: boolean): Promise<boolean[]> {
  const answers: boolean[] = [];
  while (answers.length < questions) {
    if (redials) await client.hangUp();
    answers.push(await client.ask());
  }
  return answers;
}

// Only Linux has all of 127.0.0.0/8 without being told.
describe.skipIf(process.platform !== 'linux')('a flooded listener on loopback (needs Linux)', () => {
  let flooder: Flooder;
  beforeAll(() => void (flooder = new Flooder()));
  afterAll(() => flooder.end());

  it.each(cases)(
    '%s under %s answers 19 in 20 questions of connected and of dialling clients',
    async (name, kind, refusal, count) => {
      const listener = await openFloodedListener(name, { ...patient, ...slowRates[kind] }, flooder);
      onTestFinished(() => listener.close());
      const attempts = await listener.flood(kind);
      while (attempts() < 30 || (listener.refused()[refusal] ?? 0) < count) await sleep(20);
      const answers = await Promise.all(
        listener.clients.map((client, index) => answersOf(client, index < 4 ? 10 : 5, index >= 4)),
      );
      for (const group of [answers.slice(0, 4).flat(), answers.slice(4).flat()]) {
        expect(group.filter(Boolean).length / group.length).toBeGreaterThanOrEqual(0.95);
      }
    },
  );
});
