import { expect, test } from 'vitest';
import { BlobBudget } from '../../../../src/live/node/host/blob-budget.ts';

/** A room of 100 bytes, and who has entered it so far. */
function roomAndGuests() {
  const room = new BlobBudget(100);
  const inside: string[] = [];
  const enter = (peer: string, bytes: number, gone = new AbortController().signal): void =>
    void room.enter(peer, bytes, gone).then((hasRoom) => inside.push(hasRoom ? `${peer} ${bytes}` : `${peer} left`));
  return { room, inside, enter };
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('a peer that names blobs without end has half of the room, and others the rest', async () => {
  const { inside, enter, room } = roomAndGuests();
  for (let message = 0; message < 5; message += 1) enter('worker-00', 30);
  enter('worker-01', 50);
  await settled();
  expect(inside).toEqual(['worker-00 30', 'worker-01 50']);
  room.leave('worker-00', 30);
  await settled();
  expect(inside).toEqual(['worker-00 30', 'worker-01 50', 'worker-00 30']);
});

test('whoever was given room least recently is next, and is not overtaken by those who need less', async () => {
  const { inside, enter, room } = roomAndGuests();
  for (const peer of ['worker-00', 'worker-01']) for (let message = 0; message < 3; message += 1) enter(peer, 50);
  enter('worker-02', 50);
  enter('worker-03', 1);
  await settled();
  expect(inside.splice(0)).toEqual(['worker-00 50', 'worker-01 50']);
  room.leave('worker-01', 50);
  await settled();
  expect(inside.splice(0)).toEqual(['worker-02 50']);
  room.leave('worker-00', 50);
  await settled();
  expect(inside).toEqual(['worker-03 1']);
  room.leave('worker-03', 1);
  await settled();
  expect(inside).toEqual(['worker-03 1', 'worker-00 50']);
});

test('a peer that leaves waits no more, and keeps nobody behind it', async () => {
  const { inside, enter, room } = roomAndGuests();
  const link = new AbortController();
  for (const peer of ['worker-00', 'worker-01']) enter(peer, 50);
  enter('worker-02', 50, link.signal);
  enter('worker-03', 20);
  room.leave('worker-00', 30);
  await settled();
  expect(inside.splice(0)).toEqual(['worker-00 50', 'worker-01 50']);
  link.abort();
  await settled();
  expect(inside).toEqual(['worker-02 left', 'worker-03 20']);
});

test('what a peer named first comes first, however small its later messages are', async () => {
  const { inside, enter, room } = roomAndGuests();
  for (const bytes of [10, 50, 10]) enter('worker-00', bytes);
  await settled();
  expect(inside.splice(0)).toEqual(['worker-00 10']);
  room.leave('worker-00', 10);
  await settled();
  expect(inside).toEqual(['worker-00 50']);
});
