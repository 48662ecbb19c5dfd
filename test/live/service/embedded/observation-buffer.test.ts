import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encode } from '../../../../src/kernel/codec.ts';
import { ObservationBuffer } from '../../../../src/live/service/embedded/observation-buffer.ts';

test('a reader gets all from its place on, or is told how many it has missed', async () => {
  const sizes = fc.array(fc.nat(150), { minLength: 1 });
  const property = fc.property(sizes, fc.nat(), async (lengths, place) => {
    const all = lengths.map((length, number) => ({ number, text: 'x'.repeat(length) }));
    const buffer = new ObservationBuffer(4, 140);
    for (const observation of all) buffer.add(observation);
    buffer.close();
    const fits = (rest: typeof all): boolean =>
      rest.length === 1 || (rest.length <= 4 && rest.reduce((sum, one) => sum + encode(one).length, 0) <= 140);
    const oldest = all.findIndex((_, index) => fits(all.slice(index)));
    const first = place % all.length;
    const read: unknown[] = [];
    try {
      for await (const observation of buffer.read(first)) read.push(observation);
    } catch (error) {
      read.push(error);
    }
    expect(read).toMatchObject(first < oldest ? [{ count: oldest - first }] : all.slice(first));
  });
  await fc.assert(property);
});

test('a signal ends the wait of its own reader only', async () => {
  const buffer = new ObservationBuffer(4, 140);
  const stop = new AbortController();
  const [leaving, staying] = [buffer.read(0, stop.signal).next(), buffer.read(0).next()];
  stop.abort(new Error('enough'));
  await expect(leaving).rejects.toThrow('enough');
  buffer.add({ number: 0 });
  expect((await staying).value).toEqual({ number: 0 });
});
