import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Shaper } from '../../../../src/apps/tunnels/carriers/carrier.ts';
import { Pipe, recordHeaderBytes } from '../../../../src/apps/tunnels/carriers/pipe.ts';
import { closed } from './served.ts';

const idleMs = 60_000;

function pipeInto(send: (message: Buffer) => unknown, shaper?: Shaper): Pipe {
  return new Pipe(
    { mergesWrites: false, send: async (message) => void (await send(message)), close: () => undefined },
    idleMs,
    shaper,
  );
}

function useFakeTimers(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
}

test('any writes, shaped in any sizes and cut anywhere, arrive as written; a missing last byte is a failure', async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 60 }), { minLength: 1 });
  const anyWrites = fc.array(fc.uint8Array({ maxLength: 50 }));
  await fc.assert(
    fc.property(anyWrites, sizes, sizes, fc.boolean(), async (writes, plan, cuts, isCut) => {
      const messages: Buffer[] = [];
      let turn = 0;
      const shaper: Shaper = {
        next: (waiting) => (waiting === 0 ? undefined : { delayMs: 0, bytes: plan[turn++ % plan.length]! }),
      };
      const sender = pipeInto((message) => messages.push(message), shaper);
      for (const bytes of writes) sender.write(bytes);
      await new Promise((resolve) => {
        sender.end(resolve);
      });
      sender.destroy();
      messages
        .slice(0, -1)
        .forEach(({ length }, index) => expect(length).toBe(recordHeaderBytes + plan[index % plan.length]!));
      const wire = Buffer.concat(messages).subarray(0, isCut ? -1 : undefined);
      const receiver = pipeInto(() => undefined);
      const chunks: Buffer[] = [];
      receiver.on('data', (chunk: Buffer) => chunks.push(chunk));
      for (let at = 0, index = 0; at < wire.length;) {
        await receiver.receive(wire.subarray(at, (at += cuts[index++ % cuts.length]!)));
      }
      receiver.lose();
      const outcome = (await closed(receiver))?.message ?? Buffer.concat(chunks).toString('hex');
      expect(outcome).toMatch(
        isCut ? /connection was lost/u : new RegExp(`^${Buffer.concat(writes).toString('hex')}$`, 'u'),
      );
    }),
  );
});

test('keep-alives hold an idle pipe open, and silence ends it', async () => {
  useFakeTimers();
  let isSilent = false;
  const first: Pipe = pipeInto((message) => isSilent || second.receive(message));
  const second = pipeInto((message) => first.receive(message));
  await vi.advanceTimersByTimeAsync(10 * idleMs);
  expect([first.destroyed, second.destroyed]).toEqual([false, false]);
  isSilent = true;
  await vi.advanceTimersByTimeAsync(idleMs);
  expect(second.errored).toMatchObject({ reason: 'idle' });
});

test.each([
  [true, [1]],
  [false, []],
])('data passes a planned dummy if that yields: %s', async (yields, sizes) => {
  useFakeTimers();
  const sent: number[] = [];
  const dummy = { delayMs: 1_000, bytes: 9, ...(yields ? { yieldsToData: true as const } : {}) };
  const shaper: Shaper = { next: (bytes) => (bytes > 0 ? { delayMs: 0, bytes } : dummy) };
  const pipe = pipeInto(({ length }) => sent.push(length - recordHeaderBytes), shaper);
  await vi.advanceTimersByTimeAsync(1);
  pipe.write('x');
  await vi.advanceTimersByTimeAsync(1);
  expect(sent).toEqual(sizes);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(sent).toEqual([...sizes, 9]);
  pipe.destroy();
});
