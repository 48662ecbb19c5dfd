/**
 * What a deployed worker had after two rounds, a revocation and a deletion (stored/personal-data). Its keys serve this
 * test only.
 */
import { chmodSync, cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { peek, StoppedWorker } from '../../src/apps/learning/cli/privacy/worker-folder.ts';
import { decodeDataset } from '../../src/ml/data/dataset.ts';
import { openRows } from '../../src/protocols/personal-data/store.ts';
import { PrivateProject } from '../support/learning/private-project.ts';

test('a stored worker keeps its budgets, consents and rows, and stored documents stay valid', async () => {
  const project = new PrivateProject();
  cpSync(join(import.meta.dirname, 'stored', 'personal-data'), project.folder, { recursive: true });
  // Git does not keep permissions.
  chmodSync(project.path('worker-00/vault'), 0o600);
  const paid = {
    budget: 'intact',
    spent: expect.closeTo(2.524, 2),
    charges: [{ samplingRate: 0.5, noiseMultiplier: 2, steps: 4 }],
  };
  expect(await project.accounts('worker-00')).toMatchObject({
    ada: { ...paid, consent: 'valid' },
    bo: { ...paid, consent: 'revoked', hasKey: true },
    cy: { ...paid, hasKey: false },
  });
  const worker = new StoppedWorker(project.path('worker-00'));
  const rows = worker.rows()!;
  worker.close();
  const use = { purpose: 'training', dataProduct: 'training-data', at: '2030-01-01T00:00:00Z' };
  const [ada, ...others] = peek(project.path('worker-00'), (vault) => rows.map((one) => openRows(vault, one, use)));
  expect([decodeDataset(ada as Uint8Array, 'ada').labels.length, others]).toEqual([2, ['revoked']]);
  expect(await project.output('privacy verify artifact.json --model model.safetensors')).toContain(
    'ε ≤ 2.524 at δ = 0.00001 for a person',
  );
  expect(await project.output('privacy verify consents.jsonl')).toContain('The consent of cy');
});

test('a stored site keeps its limit, its charges, and that it trained without noise', async () => {
  const project = new PrivateProject();
  cpSync(join(import.meta.dirname, 'stored', 'site-account'), project.path('worker-02'), { recursive: true });
  chmodSync(project.path('worker-02/vault'), 0o600);
  expect(await project.output('privacy spent worker-02')).toMatch(
    /ε ≤ 1.35\d.*\nA training without noise.*\n.*ε = 1.5/u,
  );
});

test('a stored withdrawal keeps both of its signatures', async () => {
  const project = new PrivateProject();
  cpSync(join(import.meta.dirname, 'stored', 'signed-consent'), project.folder, { recursive: true });
  expect(await project.output('privacy verify withdrawal.json')).toContain('is signed by that key');
});
