/** The verbs of `orrery privacy` that work on scenarios, documents and the folders of workers. */
import { execSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { expect, test } from 'vitest';
import { StoppedWorker } from '../../../../src/apps/learning/cli/privacy/worker-folder.ts';
import { readVaultFile, writeVaultFile } from '../../../../src/live/node/storage/vault-file.ts';
import { modelFileOf } from '../../../../src/ml/models/model-file.ts';
import { withHash } from '../../../../src/protocols/personal-data/documents.ts';
import { readCommands, readFiles } from '../../../docs/examples.ts';
import { clinic, PrivateProject } from '../../../support/learning/private-project.ts';
import { skipWithout } from '../../../support/platform.ts';
import { filesWith } from '../../../support/values/secret-search.ts';

const enrol = 'privacy enrol clinic.yaml nodes/worker-00 --consent consents.jsonl';
const enrolRows = `${enrol} --rows rows.csv`;

async function enrolled(): Promise<PrivateProject> {
  const project = new PrivateProject();
  await project.consent('ada 007');
  expect(await project.output(enrolRows)).toBe('Enrolled 2 persons with 3 new rows at worker-00.\n');
  return project;
}

function rowsIn(folder: string) {
  const worker = new StoppedWorker(folder);
  try {
    return worker.rows()!;
  } finally {
    worker.close();
  }
}

test('the commands of the manual print what it shows, with only the files that it gives', async () => {
  skipWithout('shell');
  const project = new PrivateProject();
  for (const name of readdirSync(project.folder)) rmSync(project.path(name), { recursive: true });
  const manual = readFileSync(new URL('../../../../docs/learning/consent.md', import.meta.url), 'utf8');
  for (const [name, text] of readFiles(manual)) project.write(name, text);
  const commands = readCommands(manual);
  expect(commands.length).toBeGreaterThan(6);
  for (const { line, shown } of commands) {
    const printed = line.startsWith('orrery ')
      ? await project.output(line.slice('orrery '.length))
      : execSync(line, { cwd: project.folder, encoding: 'utf8' });
    expect(printed).toBe(shown.map((text) => `${text}\n`).join(''));
  }
});

test('the configuration beside a deployed folder says whose it is', async () => {
  const project = new PrivateProject();
  await project.consent('ada 007');
  mkdirSync(project.path('host/second/data'), { recursive: true });
  const line = enrolRows.replace('nodes/worker-00', 'host/second/data');
  for (const text of ['id: worker-01\ndata: elsewhere\n', '{', '']) {
    project.write('host/second/node.yaml', text);
    expect(await project.refusal(line)).toContain('give --id');
  }
  project.write('host/second/node.yaml', 'id: aggregator-00\ndata: data\n');
  expect(await project.refusal(`${line} --id worker-01`)).toContain('is the folder of aggregator-00');
  project.write('host/second/node.yaml', 'id: worker-01\ndata: data\n');
  expect(await project.refusal(`${line} --id worker-00`)).toContain('is the folder of worker-01');
  expect(await project.output(line)).toContain('at worker-01');
});

test('a plan says how long the budget lasts, and refuses what it would ignore', async () => {
  const project = new PrivateProject();
  const plan = JSON.parse(await project.output('privacy plan clinic.yaml --set training.privacy.epsilon=2 --json'));
  expect(plan).toMatchObject({
    rounds: 2,
    steps: 2,
    budgets: [{ lastsRounds: 1 }],
    guarantees: [{ observer: 'everyone', epsilon: 2 }],
  });
  expect(await project.refusal('privacy plan clinic.yaml --delta 1e-5')).toContain(
    '--delta does not go with a scenario',
  );
  expect(await project.refusal('privacy plan --set a=1')).toContain('--set changes a scenario');
  project.write('plain.yaml', clinic({ privacy: undefined }));
  expect(await project.refusal('privacy plan plain.yaml')).toContain('has no training.privacy');
});

test.each([
  ['ada', '--from 2020-01-01 --until 2999-01-01', 'has rows of "007", who gave no consent'],
  ['ada 007 cy', '--from 2020-01-01 --until 2999-01-01', 'there are no rows of "cy"'],
  ['ada 007', '--from 2020-01-01 --until 2021-01-01', 'the retention has ended'],
  [
    'ada 007',
    '--until 2999-01-01 --purpose marketing',
    'it covers marketing on training-data, and the scenario needs training',
  ],
])('the consents of %s with %s enrol no person', async (subjects, flags, words) => {
  const project = new PrivateProject();
  await project.consent(subjects, flags);
  expect(await project.refusal(enrolRows)).toContain(words);
  expect(existsSync(project.path('nodes/worker-00/vault'))).toBe(false);
});

test.each([
  ['2021-01-01', 'warning: these consents ended at 2021-01-01T00:00:00Z, so they allow no training.'],
  ['2999-01-01', ''],
])('a consent until %s is written with the words "%s"', async (until, words) => {
  const ended = await new PrivateProject().orrery(`privacy consent ada --from 2020-01-01 --until ${until}`);
  expect([ended.exitCode, ended.stderr.trim()]).toEqual([0, words]);
});

test('enrolling refuses other folders, other workers, dealt rows and rows of another layout', async () => {
  const project = await enrolled();
  expect(await project.refusal(enrolRows.replace('nodes/worker-00', 'nodes'))).toContain(
    'is not the folder of a worker',
  );
  expect(await project.refusal(`${enrolRows} --id worker-09`)).toContain('has no worker-09');
  expect(await project.refusal(`${enrolRows} --set training.consent.rows=dealt`)).toContain(
    'set consent.rows to enrolled',
  );
  await project.consent('cy');
  project.write('rows.csv', 'age,pulse,height,site,label\n40,60,1.6,south,low\n');
  expect(await project.refusal(`${enrolRows} --set training.ignore=[pulse]`)).toContain(
    'were enrolled for another data set',
  );
  expect(await project.refusal(`${enrolRows} --subject-column patient`)).toContain('has no column "patient"');
  await project.output(`${enrolRows} --epsilon 1`);
  expect(await project.accounts()).toMatchObject({
    ada: { limit: { epsilon: 8 } },
    cy: { limit: { epsilon: 1 }, spent: 0 },
  });
});

test('a running worker can be asked what it spent, but not changed', async () => {
  const project = await enrolled();
  const running = new StoppedWorker(project.path('nodes/worker-00'));
  project.write('nodes/worker-00/vault.new', 'being written');
  expect(Object.keys(await project.accounts())).toEqual(['007', 'ada']);
  for (const line of [enrolRows, 'privacy revoke ada nodes/worker-00', 'privacy delete ada nodes/worker-00']) {
    expect(await project.refusal(line)).toContain('stop the worker');
  }
  expect(project.read('nodes/worker-00/vault.new')).toBe('being written');
  running.close();
});

test('missing, damaged and foreign budgets are named, and enrolling again mends none', async () => {
  const project = await enrolled();
  const folder = project.path('nodes/worker-00');
  expect(await project.output('privacy spent nodes/worker-00 --id worker-01')).toContain('belongs to another worker');
  writeVaultFile(
    folder,
    readVaultFile(folder)
      .filter(({ handle }) => !handle.includes('budget/007'))
      .map((entry) => (entry.handle.includes('budget/ada') ? { ...entry, value: 0 } : entry)),
  );
  expect((await project.orrery(enrol)).stderr).toMatch(
    /"007": the budget record is missing.*\n"ada": the budget record is damaged/u,
  );
  expect(await project.accounts()).toMatchObject({
    '007': { budget: 'missingBudget', spent: null },
    ada: { budget: 'damagedBudget' },
  });
  project.write('nodes/worker-00/vault', 'rot');
  expect(await project.refusal('privacy spent nodes/worker-00')).toContain('is damaged');
});

test('a revoked manifest cannot be enrolled again', async () => {
  const project = await enrolled();
  expect(await project.refusal('privacy revoke bo nodes/worker-00')).toContain('has no consent of bo');
  await project.output('privacy revoke ada nodes/worker-00');
  expect(await project.refusal(enrolRows)).toContain('ada has revoked their consent');
  expect(await project.accounts()).toMatchObject({
    ada: { consent: 'revoked', hasKey: true },
    '007': { consent: 'valid' },
  });
});

test('a deletion goes on after a backup that fails, and leaves neither key nor ciphertext', async () => {
  skipWithout('fileModes');
  const project = await enrolled();
  const folder = project.path('nodes/worker-00');
  const key = readVaultFile(folder).find(({ handle }) => handle === 'personal/key/ada')!.value as Uint8Array;
  const { sealed } = rowsIn(folder).find(({ subject }) => subject === 'ada')!;
  for (const backup of ['open', 'good']) cpSync(folder, project.path(backup), { recursive: true });
  cpSync(project.path('good/vault'), project.path('good/vault.new'));
  chmodSync(project.path('open/vault'), 0o644);
  const line = 'privacy delete ada nodes/worker-00 open good';
  expect(await project.refusal(line)).toMatch(/chmod 600.*not complete: mend open,/su);
  expect([filesWith(project.folder, key), filesWith(project.folder, sealed)]).toEqual([
    ['open/vault'],
    ['open/records.sqlite'],
  ]);
  chmodSync(project.path('open/vault'), 0o600);
  expect(await project.output(line)).toContain('keep what they learned');
  expect([...filesWith(project.folder, key), ...filesWith(project.folder, sealed)]).toEqual([]);
  expect(rowsIn(folder).map(({ subject }) => subject)).toEqual(['007']);
  expect(await project.refusal('privacy delete adda nodes/worker-00')).toContain('nothing was deleted');
});

test('a deletion is refused where it would not reach the vault', async () => {
  const project = await enrolled();
  renameSync(project.path('nodes/worker-00/vault'), project.path('elsewhere'));
  symlinkSync(project.path('elsewhere'), project.path('nodes/worker-00/vault'));
  expect(await project.refusal('privacy delete ada nodes/worker-00')).toContain('is a link');
});

test('a reset forgets the last masked round, and keeps rows and budgets', async () => {
  const project = await enrolled();
  const folder = project.path('nodes/worker-00');
  const [entries, rows] = [readVaultFile(folder), rowsIn(folder)];
  writeVaultFile(folder, [...entries, { handle: 'secure-sum/last-masked', value: 9, keep: 'disk' }]);
  await project.output('privacy reset nodes/worker-00');
  expect([readVaultFile(folder), rowsIn(folder)]).toEqual([entries, rows]);
});

test('manifests are read as editors save them, and refused when they were changed', async () => {
  const project = new PrivateProject();
  await project.consent('ada bo');
  const lines = project.read('consents.jsonl');
  const first = lines.split('\n')[0]!;
  const verify = (content: string | Uint8Array) => {
    project.write('file.json', content);
    return project.orrery('privacy verify file.json');
  };
  const indented = `\uFEFF${JSON.stringify(JSON.parse(first), null, 2).replaceAll('\n', '\r\n')}`;
  for (const content of [
    indented,
    Buffer.from(indented, 'utf16le'),
    `\uFEFF${lines.replaceAll('\n', '\r\n')}`,
    `[${first}]`,
  ]) {
    expect(await verify(content)).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('The consent of ada') });
  }
  for (const [content, words] of [
    [lines.replace('"bo"', '"cy"'), 'file.json:2 does not match its hash'],
    [first.replace('{', '{"purpose":"ads",'), '"purpose" twice'],
    [first.replace('consent:1', 'consent:3'), 'use the one that wrote it'],
    [first.replace('2020-01', '2020-13'), 'retention.from: '],
    [first.slice(0, 50), 'is not JSON'],
    ['null', 'neither an artifact nor a consent'],
    [' ', 'is empty'],
  ] as const) {
    expect(await verify(content)).toMatchObject({ exitCode: 2, stdout: '', stderr: expect.stringContaining(words) });
  }
  expect(await project.refusal('privacy consent ada --until 31.01.2030')).toContain('such as 2030-01-31');
  expect(await project.refusal('privacy consent ada --until 2999-01-01 --out file.json')).toContain('exists already');
});

test('the artifact of an earlier deployment claims no privacy, and is refused without the digest of its seed', async () => {
  const project = new PrivateProject();
  const marks = (round = '2', scenario = 'clinic') => ({
    'orrery.deployed.round': round,
    'orrery.deployed.scenario': scenario,
  });
  const write = (name: string, inputs: number, metadata: Record<string, string> = marks()): void =>
    project.write(
      name,
      modelFileOf({ name: 'softmax', inputs, classes: 2 }, new Uint8Array(8 * (inputs + 1)), metadata),
    );
  write('model', 6);
  write('other', 5);
  const line = 'privacy artifact clinic.yaml --model model';
  expect(await project.refusal(line.replace('--model model', '--model other'))).toContain('does not hold the model');
  const unfit = [
    [{}, 'not from a deployed training'],
    [marks('2', 'ward'), 'not from a deployed training'],
    [marks('3'), 'of round 3'],
    [marks('0'), 'of round 0'],
    [marks('x'), 'of round NaN'],
  ] as const;
  for (const [metadata, words] of unfit) {
    write('unfit', 6, metadata);
    expect(await project.refusal(line.replace('--model model', '--model unfit'))).toContain(words);
  }
  expect(await project.refusal(`${line} --set training.privacy.mock=true`)).toContain('adds no noise');
  await project.output(`${line} --out artifact.json`);
  const { seedDigest: _, ...artifact } = JSON.parse(project.read('artifact.json'));
  expect(artifact).toMatchObject({ private: false, job: 'clinic', rounds: 2 });
  expect(await project.output('privacy verify artifact.json --model model --allow-not-private')).toContain(
    'against everyone, aggregators included',
  );
  expect(await project.refusal('privacy verify artifact.json --model other')).toContain(
    'other is not the model of artifact.json',
  );
  project.write('artifact.json', JSON.stringify(withHash(artifact)));
  expect(await project.refusal('privacy verify artifact.json')).toContain('has no digest of its seed');
});
