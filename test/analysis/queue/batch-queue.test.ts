/** Batches on a real PostgreSQL: sent once, handed out to one at a time, and again when they come back. */
import { describe, expect, it } from 'vitest';
import type { TakenBatch } from '../../../src/analysis/queue/batch-queue.ts';
import { batchesOf, workDigest, type Batch } from '../../../src/analysis/queue/batch.ts';
import { postgresMissing } from '../../support/postgres-server.ts';
import { LinkedServer } from './linked-server.ts';
import { work } from './queue-parts.ts';

const server = new LinkedServer();
const cutting = { repeats: false, seedsPerBatch: 2 };

describe.skipIf(postgresMissing !== undefined)('a batch (needs PostgreSQL)', () => {
  it('is sent once, taken by one, and comes back when it is given back', async () => {
    const { queue } = server.link;
    const batches = batchesOf(work, [1, 2, 3], cutting);
    const ids = await queue.send(batches, 10);
    expect(await queue.send(batches, 10)).toEqual(ids);
    const answers = await Promise.all([queue.take([]), queue.take([]), queue.take([])]);
    const taken = answers.filter((one) => one !== undefined) as TakenBatch[];
    expect(taken.map(({ id }) => id).sort()).toEqual([...ids].sort());
    const [first, second] = taken as [TakenBatch, TakenBatch];
    await queue.giveBack(first, 'this is a test');
    expect(await queue.keepAlive([first, second])).toEqual([first.id]);
    const again = (await queue.take([])) as TakenBatch;
    expect(again).toMatchObject({ id: first.id, attempt: 1, batch: first.batch });
    // The end of an attempt that is over changes nothing.
    await queue.finish(first);
    expect([...(await queue.states(ids)).values()]).toEqual(['active', 'active']);
    await queue.finish(again);
    await queue.finish(second);
    expect([...(await queue.states(ids)).values()]).toEqual(['completed', 'completed']);
    await queue.forget(ids);
    expect((await queue.states(ids)).size).toBe(0);
  });

  it('is withdrawn only while nobody has it', async () => {
    const { queue } = server.link;
    const ids = await queue.send(batchesOf(work, [11, 12, 13], cutting), 10);
    const taken = (await queue.take([])) as TakenBatch;
    await queue.withdraw(ids);
    expect([...(await queue.states(ids))]).toEqual([[taken.id, 'active']]);
    await queue.forget(ids);
    expect(await queue.keepAlive([taken])).toEqual([taken.id]);
  });

  it('of a work that was refused is not handed to the same process again', async () => {
    const { queue } = server.link;
    const ids = await queue.send(batchesOf(work, [21], cutting), 10);
    expect(await queue.take([workDigest(work)])).toBeUndefined();
    expect(await queue.take(['0'.repeat(64)])).toMatchObject({ id: ids[0] });
    await queue.forget(ids);
  });

  it('for other code is in another queue', async () => {
    const otherCode = 'e'.repeat(64);
    const other = await server.open(otherCode);
    try {
      const ids = await other.queue.send(batchesOf({ ...work, code: otherCode }, [1], cutting), 10);
      expect(await server.link.queue.take([])).toBeUndefined();
      expect(await server.link.queue.foreign()).toEqual([{ code: 'e'.repeat(16), batches: 1 }]);
      await other.queue.withdraw(ids);
      expect(await other.queue.take([])).toBeUndefined();
    } finally {
      await other.close();
    }
  });

  it('with other code than its queue, or that cannot be read, is told apart and discarded', async () => {
    const { queue } = server.link;
    const [wrong] = batchesOf({ ...work, code: 'e'.repeat(64) }, [1], cutting);
    const ids = await queue.send([wrong!, { ...wrong!, version: 2, seeds: [2] } as unknown as Batch], 10);
    const spoilt = [await queue.take([]), await queue.take([])];
    expect(spoilt.map((one) => 'wrong' in one! && one.wrong).sort()).toEqual([
      expect.stringMatching(/^cannot be read: /u),
      'is for other code than its queue',
    ]);
    for (const one of spoilt) if (one !== undefined && 'wrong' in one) await queue.discard(one);
    expect([...(await queue.states(ids)).values()]).toEqual(['cancelled', 'cancelled']);
  });
});
