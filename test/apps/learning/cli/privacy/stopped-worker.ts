/** The folder of a stopped worker, with its owner's commands as direct calls. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systems } from '../../../../../src/actors/systems.ts';
import { access } from '../../../../../src/apps/learning/cli/privacy/access.ts';
import { enrol } from '../../../../../src/apps/learning/cli/privacy/enrol.ts';
import { spent } from '../../../../../src/apps/learning/cli/privacy/spent.ts';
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

export function makeWorker() {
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

export const [ann, bob] = ['ann,yes,31.5,b,low', 'bob,yes,62,c,high'];
