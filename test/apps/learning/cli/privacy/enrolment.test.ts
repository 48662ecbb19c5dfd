/** Whom `privacy enrol` refuses or leaves out. */
import { expect, it } from 'vitest';
import { ann, bob, makeWorker } from './stopped-worker.ts';

it('rows without a manifest, or with a no, are refused or skipped, and an enrolled objector must be revoked first', async () => {
  const worker = makeWorker();
  const refusing = 'cy,no,20,a,low';
  await expect(worker.enrol(['ann'], [ann, bob])).rejects.toThrow('who gave no consent');
  await expect(worker.enrol(['ann', 'cy'], [ann, refusing])).rejects.toThrow('did not consent');
  await worker.enrol(['ann', 'cy'], [ann, bob, refusing], { skipUnconsented: true });
  expect([worker.storedSubjects(), worker.accounts()]).toEqual([['ann'], [['ann', 'valid', true, 8]]]);
  await expect(worker.enrol(['bob'], [bob, 'ann,no,31,b,low'], { skipUnconsented: true })).rejects.toThrow(
    'still in use',
  );
  await expect(worker.enrol(['ANN'], ['ANN,yes,31,b,low'])).rejects.toThrow('two privacy budgets');
  await expect(worker.enrol(['bob', 'cy'], [bob])).rejects.toThrow('matches no row');
});
