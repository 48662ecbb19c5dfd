/**
 * The share of honest questions that a listener answers within a second, under each kind of load from a second process.
 *
 * `npm run bench -- --only hostile-load` starts each listener and floods it for 10 s from a second process, with up to
 * 500 new connections a second or with four keys. Four honest clients keep their connections, and four dial for each
 * question. All have connected once before, and share the listener's process and thread. It prints the share of
 * questions that are answered within 1 s. The WebSocket listener has no streams or blob requests, and the tunnel's
 * listener gets only the load of strangers. It needs Linux, for source addresses in 127.0.0.0/8.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { loadsOfListeners, openFloodedListener, type Client } from '../../test/support/live/flooded-listener.ts';
import type { ListenerName } from '../../test/support/live/flooding-program.ts';
import type { Figure } from './figure.ts';
import { bySize, firstIfTiny } from './size.ts';
import { spreadOf } from './spread.ts';

/**
 * A shorter load would measure only the bursts that the limits allow. After 18 s the WebSocket listener would ban the
 * dialling clients.
 */
const loadMs = bySize(10_000, 250);
const deadlineMs = 1_000;

/** Asks at fixed times. A question counts from its due time, so that a stalled process cannot hide a delay. */
async function shareOf(client: Client, everyMs: number, redials: boolean): Promise<number> {
  const start = performance.now();
  const answers: Promise<boolean>[] = [];
  for (let due = start; due < start + loadMs; due += everyMs) {
    await sleep(Math.max(0, due - performance.now()));
    if (redials) await client.hangUp();
    const isInTime = client.ask().then((isAnswered) => isAnswered && performance.now() - due <= deadlineMs);
    answers.push(Promise.race([isInTime, sleep(Math.max(0, due + deadlineMs - performance.now()), false)]));
    if (redials) await answers.at(-1);
  }
  return (100 * (await Promise.all(answers)).filter(Boolean).length) / answers.length;
}

const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;

/**
 * Four clients keep their connection and ask 20 times a second. Four others connect for each question, 4 times a
 * second.
 */
export async function hostileLoadFigures(loads = loadsOfListeners): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  for (const name of Object.keys(loads) as ListenerName[]) {
    for (const kind of firstIfTiny(loads[name])) {
      const listener = await openFloodedListener(name);
      try {
        const attempts = await listener.flood(kind);
        // Keys connect one after the other, and the load is not under way before they have.
        while (attempts() < 30) await sleep(20);
        // The tunnel's listener has a thousand places, which take two seconds to fill.
        if (name === 'tunnel' && (kind === 'eclipse' || kind === 'slowloris')) await sleep(2_000);
        const shares = await Promise.all(
          listener.clients.map((client, index) => shareOf(client, index < 4 ? 50 : 250, index >= 4)),
        );
        for (const [clients, group] of [
          ['connected', shares.slice(0, 4)],
          ['dialling', shares.slice(4)],
        ] as const) {
          const what = `${name}, ${attempts()} attempts of ${kind}, ${clients} clients`;
          figures.push({ name: 'hostile-load', what, unit: '%', digits: 1, spread: spreadOf([mean(group)]) });
        }
      } finally {
        await listener.close();
      }
    }
  }
  return figures;
}
