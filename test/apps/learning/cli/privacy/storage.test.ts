/** A worker's folder under a passphrase, an interrupted enrolment and a changed data set; warnings of a large δ. */
import { chmodSync, cpSync, readdirSync } from 'node:fs';
import { afterEach, expect, test, vi } from 'vitest';
import { SqliteRecords } from '../../../../../src/live/node/storage/records.ts';
import { SaveFailed } from '../../../../../src/live/node/storage/save-failed.ts';
import { clinic, privacy, PrivateProject, publicTable } from '../../../../support/learning/private-project.ts';
import { checkWith } from '../../../../support/platform.ts';

const worker = 'nodes/worker-00';
const enrol = `privacy enrol clinic.yaml ${worker} --consent consents.jsonl --rows rows.csv`;

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

async function enrolled(): Promise<PrivateProject> {
  const project = new PrivateProject();
  await project.consent('ada 007');
  await project.output(enrol);
  return project;
}

async function rowsOfAda(project: PrivateProject, folder = worker): Promise<unknown[]> {
  return JSON.parse(await project.output(`privacy access ada clinic.yaml ${folder}`)).dataProducts[0].rows;
}

test('a vault is encrypted, gets another key and is decrypted, and a wrong key changes nothing', async () => {
  const project = await enrolled();
  const [plain, encrypt] = [project.read(`${worker}/vault`), `privacy encrypt ${worker}`];
  expect(await project.refusal(encrypt)).toContain('there is no passphrase');
  vi.stubEnv('ORRERY_VAULT_PASSPHRASE', 'short');
  expect(await project.refusal(encrypt)).toContain('must give 12 to 4096 bytes');
  vi.stubEnv('ORRERY_VAULT_PASSPHRASE', 'the first passphrase');
  expect(await rowsOfAda(project)).toHaveLength(2);
  expect(project.read(`${worker}/vault`)).not.toContain('personal/');
  project.write('key', '\uFEFFthe second passphrase\r\n');
  vi.stubEnv('ORRERY_NEW_VAULT_KEY_FILE', project.path('key'));
  await checkWith('fileModes', async () => {
    chmodSync(project.path('key'), 0o644);
    expect(await project.refusal(encrypt)).toContain('chmod 600');
  });
  chmodSync(project.path('key'), 0o440);
  await project.output(encrypt);
  expect(await project.refusal(enrol)).toContain('does not open with ORRERY_VAULT_PASSPHRASE');
  vi.stubEnv('ORRERY_VAULT_PASSPHRASE', '');
  expect(await project.refusal(`privacy spent ${worker}`)).toContain('is encrypted: set ORRERY_VAULT_KEY_FILE');
  vi.stubEnv('ORRERY_VAULT_PASSPHRASE', 'the second passphrase');
  await project.output(`${encrypt} --remove`);
  expect(project.read(`${worker}/vault`)).toBe(plain);
});

test('a full disk or a kill enrols all persons or none', async () => {
  const project = await enrolled();
  await project.consent('ada cy');
  project.write('rows.csv', 'subject,age,pulse,height,site,label\nada,33,70,1.7,west,low\ncy,40,60,1.6,south,low\n');
  const stateOf = async (folder: string) => [
    Object.keys(await project.accounts(folder)),
    (await rowsOfAda(project, folder)).length,
  ];
  const [none, all] = [
    [['007', 'ada'], 2],
    [['007', 'ada', 'cy'], 1],
  ];
  const { save } = SqliteRecords.prototype;
  const spy = vi
    .spyOn(SqliteRecords.prototype, 'save')
    .mockRejectedValueOnce(new SaveFailed('personal-rows', 'diskFull'));
  expect(await project.refusal(enrol)).toContain('make room');
  expect(await stateOf(worker)).toEqual(none);
  const copyTo = (name: string) => cpSync(project.path(worker), project.path(`${name}/worker-00`), { recursive: true });
  spy.mockImplementationOnce(async function (this: SqliteRecords, ...parameters) {
    copyTo('before');
    await save.apply(this, parameters);
    copyTo('after');
  });
  await project.output(enrol);
  for (const [folder, state] of [
    ['before/worker-00', none],
    ['after/worker-00', all],
    [worker, all],
  ] as const) {
    expect(await stateOf(folder)).toEqual(state);
    expect(readdirSync(project.path(folder)).filter((name) => name.startsWith('vault'))).toEqual(['vault']);
  }
});

test('enrolled rows keep their values when the public table changes', async () => {
  const project = await enrolled();
  const before = await rowsOfAda(project);
  const lines = [...publicTable.split('\n'), ...Array<string>(5).fill('90,99,2,east,high')];
  project.write('public.csv', lines.map((line) => line.split(',').toReversed()).join('\n'));
  expect(await rowsOfAda(project)).toEqual(before);
  expect((await project.orrery(enrol.replace(' --rows rows.csv', ''))).stderr).toContain('The earlier rows now have');
  await project.output(`privacy delete 007 ${worker}`);
  project.write('public.csv', publicTable);
  expect(await rowsOfAda(project)).toEqual(before);
});

test.each([
  ['for 20 persons', 'dp-sgd', 0.05, {}],
  ['for 4 persons', 'dp-sgd', 0.25, { rowsPerPerson: 5 }],
  ['for 4 workers', 'dp-fedavg', 0.25, {}],
  ['for 10 persons', 'dp-fedavg', 0.1, { rowsPerPerson: 2 }],
  ['if 5000 or more persons', 'dp-sgd', 0.0002, { rows: 'enrolled' }],
])('δ is too large %s under %s from %d on', async (words, mechanism, delta, consent) => {
  const project = new PrivateProject();
  project.write('clinic.yaml', clinic({ consent, privacy: { ...privacy, mechanism, samplingRate: '100%' } }, 4));
  const plan = (value: number) => project.orrery(`privacy plan clinic.yaml --set training.privacy.delta=${value}`);
  expect(await plan(delta)).toMatchObject({ exitCode: 0, stderr: expect.stringContaining(`is too large ${words}`) });
  expect((await plan(delta / 2)).stderr).not.toContain('too large');
});

test.for([
  [1, true],
  [2, false],
] as const)('under DP-SGD, enrolling 2 persons where %i count warns: %s', async ([rows, warns]) => {
  const project = new PrivateProject();
  project.write(
    'clinic.yaml',
    clinic({ consent: { rows: 'enrolled', rowsAt: { 'worker-00': rows, 'worker-01': 9 } } }),
  );
  await project.consent('ada 007');
  const { exitCode, stderr } = await project.orrery(enrol);
  expect([exitCode, stderr.includes(`worker-00 will weigh as if it had only ${rows} person`)]).toEqual([0, warns]);
});

test('an enrolment is refused if only the default would cut its weight', async () => {
  const project = new PrivateProject();
  project.write('clinic.yaml', clinic({ privacy: undefined }, 200));
  const [header, row] = project.read('rows.csv').split('\n');
  project.write('rows.csv', [header, ...Array(656).fill(row)].join('\n'));
  await project.consent('ada');
  expect(await project.refusal(enrol)).toMatch(/only 655 rows: give each worker's rows in training.consent.rowsAt/u);
});
