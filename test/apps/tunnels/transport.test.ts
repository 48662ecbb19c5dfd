import { Duplex } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { CarrierTransport } from '../../../src/apps/tunnels/transport.ts';
import type { Message } from '../../../src/kernel/contract.ts';

/** A client's transport whose carrier never takes a byte. `handled` is the promise of each arrival. */
function stuckClient(handled: Promise<void> = Promise.resolve()) {
  const heard: string[] = [];
  const pipe = new Duplex({ read: () => {}, write: () => {} });
  const transport = new CarrierTransport({
    protocol: 'tunnels',
    queueBytesMax: 2_500,
    dial: async () => pipe,
    events: {
      arrived: ({ decoded }) => {
        const { kind, link } = decoded!;
        heard.push(`${kind} ${String(link)}`);
        return handled;
      },
      turnedAway: (reason) => void heard.push(reason),
      linkUp: () => {},
      linkDown: () => {},
      refused: () => {},
    },
  });
  onTestFinished(() => transport.abort());
  const send = (message: Message): void => transport.send({ to: 'route', message });
  send({ kind: 'Open', link: 7, ticket: new Uint8Array(1) });
  return { heard, pipe, send, transport };
}

it('ends a link whose queue is full, counts it, and tells the actor once', async () => {
  const { heard, pipe, send } = stuckClient();
  await turn();
  for (let count = 0; count < 5; count += 1) send({ kind: 'Bytes', link: 7, chunks: [new Uint8Array(1_000)] });
  await turn();
  expect(heard).toEqual(['Opened 7', 'queueFull', 'Close 7']);
  expect(pipe.destroyed).toBe(true);
});

it('reads no more while the actor is busy', async () => {
  const { heard, pipe } = stuckClient(new Promise(() => {}));
  for (let count = 0; count < 3; count += 1) {
    pipe.push(new Uint8Array(100));
    await turn();
  }
  expect(heard).toEqual(['Opened 7', 'Bytes 7']);
  expect(pipe.readableLength).toBe(200);
});

it('cuts a pipe that cannot finish, so that its carrier does not wait for a farewell', async () => {
  const { pipe, send, transport } = stuckClient();
  await turn();
  send({ kind: 'Bytes', link: 7, chunks: [new Uint8Array(1)] });
  await transport.close();
  expect(pipe.errored).toMatchObject({ reason: 'aborted' });
});

it('drops a pipe that opens after the actor has closed its link', async () => {
  const { heard, pipe, send } = stuckClient();
  send({ kind: 'Close', link: 7 });
  await turn();
  expect(heard).toEqual([]);
  expect(pipe.destroyed).toBe(true);
});
