/** How fast captures are read from memory: long downloads, and nothing but handshakes. */
import { Readable } from 'node:stream';
import { fingerprintsOf } from '../../src/apps/tunnels/capture/fingerprints.ts';
import { readFlows } from '../../src/apps/tunnels/capture/flows.ts';
import { browserBytes, pcapOf, tcpConnection, type Timed } from '../../test/support/tunnels/made-captures.ts';
import type { Figure } from './figure.ts';
import { spreadOf } from './spread.ts';

const chunkBytes = 65_536;

function captureOf(connections: number, downloadBytes: number): Buffer {
  const [hello, download] = [browserBytes('chromium-156.hex'), Buffer.alloc(downloadBytes, 23)];
  const packets: Timed[] = [];
  for (let index = 0; index < connections; index += 1) {
    const send = tcpConnection(
      packets,
      { address: '192.0.2.1', port: 1_024 + index },
      { address: '192.0.2.2', port: 443 },
      index,
    );
    send('client', index, hello);
    send('server', index, download);
  }
  return pcapOf(packets);
}

async function secondsToRead(file: Buffer): Promise<number> {
  const length = Math.ceil(file.length / chunkBytes);
  const chunks = Array.from({ length }, (_, at) => file.subarray(at * chunkBytes, (at + 1) * chunkBytes));
  const startMs = performance.now();
  await readFlows(Readable.from(chunks), {
    hello: (_flow, _packet, hello) => hello.kind === 'client' && fingerprintsOf(hello),
  });
  return (performance.now() - startMs) / 1000;
}

export async function captureFigures(repeat: number): Promise<readonly Figure[]> {
  const figure = async (what: string, unit: string, file: Buffer, amount: number): Promise<Figure> => {
    const rates: number[] = [];
    for (let turn = 0; turn < repeat; turn += 1) rates.push(amount / (await secondsToRead(file)));
    return { name: 'capture', what, unit, digits: 0, spread: spreadOf(rates) };
  };
  const downloads = captureOf(100, 500_000);
  return [
    await figure('100 downloads of 500 kB', 'MB/s', downloads, downloads.length / 1e6),
    await figure('5,000 hellos of Chromium', 'hellos/s', captureOf(5_000, 0), 5_000),
  ];
}
