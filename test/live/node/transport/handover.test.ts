import { expect, it } from 'vitest';
import { limits } from '../../../../src/kernel/limits.ts';
import { Handover } from '../../../../src/live/node/transport/handover.ts';
import type { ArrivedFrame } from '../../../../src/live/node/transport/transport.ts';

const frame = (key: string, length = 10): ArrivedFrame => ({
  from: 'worker-00',
  incarnation: 0,
  protocol: 'training',
  key,
  occurrence: 0,
  bytes: new Uint8Array(length),
  cause: 0,
});

it('what is urgent passes a frame that waits for its model, and everything else keeps its order in little memory', async () => {
  const taken: string[] = [];
  const model = Promise.withResolvers<void>();
  const handover = new Handover({
    arrived: async ({ key }) => {
      if (key === 'model') await model.promise;
      taken.push(key);
    },
    isUrgent: ({ key }) => key.startsWith('beat'),
  });
  for (const key of ['first', 'model', 'second', 'beat 1', 'third', 'beat 2']) await handover.take(frame(key));
  expect(taken).toEqual(['first', 'beat 1', 'beat 2']);
  let isRead = false;
  const full = handover.take(frame('large', limits.frameBytesMax)).then(() => (isRead = true));
  await handover.take(frame('beat 3'));
  expect(isRead).toBe(false);
  model.resolve();
  await full;
  await handover.settled();
  expect(taken).toEqual(['first', 'beat 1', 'beat 2', 'beat 3', 'model', 'second', 'third', 'large']);
});
