/** The rows and budgets that several enrolments leave at a worker. */
import { expect, it } from 'vitest';
import { ann, bob, makeWorker } from './stopped-worker.ts';

it("a person gets back their own rows, also after another's are replaced under a changed data set", async () => {
  const worker = makeWorker();
  await worker.enrol(['ann', 'bob'], [ann, bob, 'ann,yes,40,a,high'], { epsilon: '2' });
  worker.writePublic(30);
  await worker.enrol(['bob', 'cy'], ['bob,yes,63,a,low', 'cy,yes,20,a,low']);
  expect(await worker.rowsOf('ann')).toEqual([
    { age: 31.5, ward: 'b', label: 'low' },
    { age: 40, ward: 'a', label: 'high' },
  ]);
  expect(await worker.rowsOf('bob')).toEqual([{ age: 63, ward: 'a', label: 'low' }]);
  expect(worker.accounts()).toEqual([
    ['ann', 'valid', true, 2],
    ['bob', 'valid', true, 2],
    ['cy', 'valid', true, 8],
  ]);
});
