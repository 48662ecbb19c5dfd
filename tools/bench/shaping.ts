/** What shaping costs: the time of a small exchange and the goodput of a download, on loopback. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Certificate } from '../../src/apps/tunnels/carriers/carrier.ts';
import { makeCertificate } from '../../src/apps/tunnels/carriers/certificate.ts';
import { shapings } from '../../src/protocols/tunnels/tunnel/addresses.ts';
import { host } from '../../test/support/traffic/tap.ts';
import {
  dialCarrier,
  exchange,
  request,
  serveCarrier,
  type ShapedCarrier,
} from '../../test/support/traffic/tunnel-use.ts';
import type { Figure } from './figure.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

const exchanges = bySize(5, 1);
/** A download ends at this size, or with the first bytes after this time. */
const download = { bytes: bySize(16 * 1_048_576, 1_024), ms: 5_000 };

async function measure(
  shaped: ShapedCarrier,
  certificate: Certificate,
): Promise<{ exchangeMs: number; kbPerSecond: number }> {
  const server = await serveCarrier(shaped, certificate);
  const pipe = await dialCarrier(shaped, certificate, server.port);
  const { signal } = new AbortController();
  try {
    const timesMs: number[] = [];
    for (let done = 0; done < exchanges; done++) {
      await sleep(100);
      const sentMs = performance.now();
      await exchange(pipe, 100, 100, signal);
      timesMs.push(performance.now() - sentMs);
    }
    const startMs = performance.now();
    let bytes = 0;
    for await (const part of request(pipe, 8, download.bytes, signal)) {
      bytes += part;
      if (performance.now() - startMs > download.ms) break;
    }
    return { exchangeMs: spreadOf(timesMs).median, kbPerSecond: bytes / (performance.now() - startMs) };
  } finally {
    pipe.destroy();
    server.close();
  }
}

export async function shapingFigures(repeat: number): Promise<Figure[]> {
  const certificate = await makeCertificate([host]);
  const figures: Figure[] = [];
  for (const shaping of shapings) {
    const runs = [];
    for (let run = 0; run < repeat; run++) runs.push(await measure({ carrier: 'websocket', shaping }, certificate));
    const figure = (what: string, unit: string, values: number[]): Figure => ({
      name: 'shaping',
      what: `websocket with ${shaping}, ${what}`,
      unit,
      digits: 1,
      spread: spreadOf(values),
    });
    figures.push(
      figure(
        '100 bytes each way',
        'ms',
        runs.map(({ exchangeMs }) => exchangeMs),
      ),
    );
    figures.push(
      figure(
        'goodput',
        'kB/s',
        runs.map(({ kbPerSecond }) => kbPerSecond),
      ),
    );
  }
  return figures;
}
