/** What the commands of an owner leave in the folder of a stopped worker. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systems } from '../../../../../src/actors/systems.ts';
import { access } from '../../../../../src/apps/learning/cli/privacy/access.ts';
import { enrol } from '../../../../../src/apps/learning/cli/privacy/enrol.ts';
import { spent } from '../../../../../src/apps/learning/cli/privacy/spent.ts';
import { deleteEverywhere, reset, revoke } from '../../../../../src/apps/learning/cli/privacy/withdraw.ts';
import { StoppedWorker } from '../../../../../src/apps/learning/cli/privacy/worker-folder.ts';
import { grantConsent } from '../../../../../src/protocols/personal-data/consent.ts';
import { temporaryFolder } from '../../../../support/temporary-folder.ts';

const scenario = {
  name: 'clinic',
  nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 },
  training: {
    dataset: 'csv:public.csv',
    model: 'softmax',
    rounds: 1,
    privacy: { mechanism: 'dp-sgd', epsilon: 8, noiseMultiplier: 10, samplingRate: '100%' },
    consent: { rows: 'enrolled' },
  },
  expect: [{ sometimes: 'round-closed' }],
};
const terms = {
  purpose: 'training',
  dataProduct: 'training-data',
  retention: { from: '2020-01-01T00:00:00Z', until: '2090-01-01T00:00:00Z' },
};

function makeWorker() {
  const parent = temporaryFolder();
  const folder = join(parent, 'worker-00');
  mkdirSync(folder);
  function write(name: string, lines: string[]) {
    writeFileSync(join(parent, name), lines.join('\n'));
    return join(parent, name);
  }
  const writePublic = (firstAge: number) =>
    write('public.csv', [
      'age,ward,label',
      ...Array.from({ length: 18 }, (_, row) => `${firstAge + 3 * row},${'abc'[row % 3]},${row % 2 ? 'low' : 'high'}`),
    ]);
  writePublic(20);
  const file = write('clinic.yaml', [JSON.stringify(scenario)]);
  const results = [];
  const terminal = { environment: {}, words() {}, result: (line) => results.push(line) };
  const surroundings = { terminal, engine: async () => ({ systems }) };
  return {
    folder,
    surroundings,
    writePublic,
    /** Each row has the subject, the answer on consent, and the values. */
    enrol(subjects: string[], rows: string[], flags = {}) {
      const consent = write(
        'consents.jsonl',
        subjects.map((subject) => JSON.stringify(grantConsent({ subject, ...terms }))),
      );
      const table = write('rows.csv', ['subject,consent,age,ward,label', ...rows]);
      return enrol(file, folder, { consent, rows: table, subjectColumn: 'subject', set: [], ...flags }, surroundings);
    },
    async rowsOf(subject: string) {
      await access(subject, file, folder, { set: [] }, surroundings);
      return JSON.parse(results.at(-1)).dataProducts.flatMap(({ rows }) => rows);
    },
    accounts() {
      spent(folder, { json: true }, surroundings);
      return JSON.parse(results.at(-1)).persons.map(({ subject, consent, hasKey, limit }) => [
        subject,
        consent,
        hasKey,
        limit.epsilon,
      ]);
    },
    storedSubjects() {
      const worker = new StoppedWorker(folder);
      try {
        return worker.rows().map(({ subject }) => subject);
      } finally {
        worker.close();
      }
    },
  };
}

const [ann, bob] = ['ann,yes,31.5,b,low', 'bob,yes,62,c,high'];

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
