/** One libp2p stream between two plain nodes, and how fast bytes go through it. */
import type { Stream } from '@libp2p/interface';
import { memory } from '@libp2p/memory';
import { noise } from '@libp2p/noise';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { createLibp2p } from 'libp2p';
import type { Medium } from '../../src/live/node/transport/options.ts';

const streamName = '/raw/1';

export interface RawStreams {
  /** Writes a second, each of some bytes, as the other end reads them. */
  run(writes: number, bytesPerWrite: number): Promise<number>;
  stop(): Promise<void>;
}

export async function rawStreams(medium: Medium): Promise<RawStreams> {
  const start = (listen: string[]) =>
    createLibp2p({
      addresses: { listen },
      transports: [medium === 'tcp' ? tcp() : memory()],
      connectionEncrypters: [noise()],
      streamMuxers: [yamux()],
    });
  const to = await start([medium === 'tcp' ? '/ip4/127.0.0.1/tcp/0' : '/memory/raw']);
  const from = await start([]);
  let received = 0;
  let onReceived = (): void => {};
  await to.handle(streamName, (stream) => {
    stream.addEventListener('message', ({ data }) => {
      received += data.byteLength;
      onReceived();
    });
  });
  const stream = await from.dialProtocol(to.getMultiaddrs(), streamName);
  return {
    run: async (writes, bytesPerWrite) => {
      const total = Math.floor(writes) * bytesPerWrite;
      received = 0;
      const isOver = new Promise<void>((resolve) => {
        onReceived = () => {
          if (received >= total) resolve();
        };
      });
      const startedAt = performance.now();
      await writeAll(stream, Math.floor(writes), new Uint8Array(bytesPerWrite));
      await isOver;
      return (Math.floor(writes) * 1_000) / (performance.now() - startedAt);
    },
    stop: async () => {
      await Promise.all([from.stop(), to.stop()]);
    },
  };
}

async function writeAll(stream: Stream, writes: number, chunk: Uint8Array): Promise<void> {
  for (let write = 0; write < writes; write += 1) {
    stream.send(chunk);
    while (stream.writableNeedsDrain) {
      await new Promise<void>((resolve) =>
        stream.addEventListener('drain', () => queueMicrotask(resolve), { once: true }),
      );
    }
  }
}
