/** What `privacy revoke`, `delete` and `reset` leave in the folder of a stopped worker. */
import { expect, it } from 'vitest';
import { deleteEverywhere, reset, revoke } from '../../../../../src/apps/learning/cli/privacy/withdraw.ts';
import { temporaryFolder } from '../../../../support/temporary-folder.ts';
import { ann, bob, makeWorker } from './stopped-worker.ts';

it('a revocation lasts through a reset and under any spelling, and a deletion removes only that person', async () => {
  const worker = makeWorker();
  const { folder, surroundings } = worker;
  await worker.enrol(['ann', 'bob', 'cy'], [ann, bob, 'cy,yes,20,a,low']);
  await expect(revoke('cy', folder, { dataProduct: 'scans' }, surroundings)).rejects.toThrow('has no consent');
  await revoke('ann', folder, {}, surroundings);
  await reset(folder, surroundings);
  await expect(worker.enrol(['ANN'], ['ANN,yes,31,b,low'])).rejects.toThrow('has revoked');

  await expect(deleteEverywhere('eve', [folder], surroundings)).rejects.toThrow('no folder knows');
  await expect(deleteEverywhere('bob', [temporaryFolder(), folder], surroundings)).rejects.toThrow('not complete');
  expect(worker.storedSubjects()).toEqual(['ann', 'cy']);
  expect(worker.accounts()).toEqual([
    ['ann', 'revoked', true, 8],
    ['bob', 'revoked', false, 8],
    ['cy', 'valid', true, 8],
  ]);
});
