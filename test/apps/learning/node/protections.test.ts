/** Every file that protects a site's data, against every accident that a file can have. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, assert, describe, expect, test } from 'vitest';
import { addErased } from '../../../../src/apps/learning/node/erased-persons.ts';
import { ReleaseLog } from '../../../../src/apps/learning/node/release-log.ts';
import { readAnswer, saveAnswer } from '../../../../src/apps/learning/trainings/approval.ts';
import { nodesOfBackup } from '../../../../src/live/node/storage/backup.ts';
import { openNodeFolder } from '../../../../src/live/node/storage/open-node-folder.ts';
import { readVaultFile, writeVaultFile } from '../../../../src/live/node/storage/vault-file.ts';
import { prepareNode } from '../../../../src/live/service/run-node.ts';
import {
  chargedSiteAccount,
  siteAccountHandle,
} from '../../../../src/protocols/learning/private-training/site-budget.ts';
import { RawSitePolicy } from '../../../../src/protocols/learning/training/site-policy.ts';
import { problemText } from '../../../../src/scenario/problems.ts';
import { readSitePolicy } from '../../../../src/scenario/site-policy-file.ts';
import { asOrdinaryUser, fileAccidents, type FileAccident } from '../../../support/file-accidents.ts';
import { PrivateProject } from '../../../support/learning/private-project.ts';
import { patients, tableSites } from '../../../support/learning/site-project.ts';
import { checkWith, skipWithout } from '../../../support/platform.ts';

const home = 'net/127.0.0.1/worker-00';
const data = `${home}/data`;
const [policy, log, vault] = ['sites/a/policy.yaml', `${data}/releases.jsonl`, `${data}/vault`];
const deploy = 'deploy study.yaml --target systemd --out net';
const enrol = 'privacy enrol clinic.yaml nodes/worker-00 --consent consents.jsonl --rows rows.csv';
const rounds = { bootstrap: 1, aggregator: 1, worker: 2, client: 1 };

class Study extends PrivateProject {
  constructor(key = 'training', nodes: object = rounds, words: object = { rounds: 1 }, folder?: string) {
    super(folder);
    const section = { ...tableSites, dataset: 'sites', ...words };
    const expected = [{ eventually: 'every site has the model' }];
    this.write('study.yaml', JSON.stringify({ name: 'study', nodes, [key]: section, expect: expected }));
    this.write('package.json', '{}');
    for (const site of 'ab') this.write(`sites/${site}/rows.csv`, patients(40));
    this.write(policy, 'personsMin: 6\ncolumns: [age, sex, outcome]\n');
  }

  /** Leaves the folder of worker-00 as after a round. */
  async deploySite(): Promise<void> {
    await this.output(deploy);
    assert.equal(await this.whyNoStart(), '');
    rmSync(this.path(`${home}/rehearsed-policy.yaml`));
    openNodeFolder(this.path(data)).close();
    const account = chargedSiteAccount(new Map(), { privacy: null, training: 1, epsilonMax: null });
    writeVaultFile(this.path(data), [{ handle: siteAccountHandle, value: account, keep: 'disk' }]);
    this.release(1);
  }

  release(round: number): void {
    new ReleaseLog(this.path(data), 1).append({ what: 'update', round });
  }

  /** Empty if the node would start. */
  async whyNoStart(more: { policy?: string } = {}): Promise<string> {
    const flags = { site: this.path('sites/a'), ...more };
    const node = await prepareNode({ config: this.path(`${home}/node.yaml`), flags, environment: {}, write: () => {} });
    return node.kind === 'refused' ? node.problems.map((problem) => problemText(problem)).join('\n') : '';
  }

  /** Empty if the command succeeds. */
  async whyRefused(line: string): Promise<string> {
    const { exitCode, stderr } = await this.orrery(line);
    assert.oneOf(exitCode, [0, 2], stderr);
    return exitCode === 0 ? '' : stderr;
  }
}

interface Protection {
  readonly file: string;
  readonly prepare?: (study: Study) => unknown;
  /** Uses the file. Gives the refusal, or an empty text. */
  readonly use: (study: Study) => Promise<string> | string;
  /** The accidents that are rightly not refused. */
  readonly harmless?: readonly FileAccident[];
}

const atStart = { prepare: (study: Study) => study.deploySite(), use: (study: Study) => study.whyNoStart() };
const inBackup = {
  ...atStart,
  use(study: Study) {
    rmSync(study.path('monday'), { recursive: true, force: true });
    return study.whyRefused(`backup ${home}/node.yaml --out monday`);
  },
};
/** A log may be rotated, and damage to earlier lines keeps no new one from being recorded. */
const ofEarlierLines = ['empty', 'cut short', 'overwritten with zeros', 'renamed', 'gone'] as const;

const protections: Readonly<Record<string, Protection>> = {
  // Runs and deploy remember nothing of earlier ones.
  'a policy in a run': {
    file: policy,
    use: (study) => study.whyRefused('run study.yaml --no-report'),
    harmless: ['gone'],
  },
  'a policy in deploy': { file: policy, use: (study) => study.whyRefused(deploy), harmless: ['gone'] },
  'a policy at a start': { ...atStart, file: policy },
  'a policy beside the site': {
    ...atStart,
    file: 'sites/policy.yaml',
    prepare(study) {
      renameSync(study.path(policy), study.path('sites/policy.yaml'));
      return study.deploySite();
    },
  },
  'a named policy': { ...atStart, file: policy, use: (study) => study.whyNoStart({ policy: study.path(policy) }) },
  'the copy of a policy': { ...atStart, file: `${data}/last-policy.json`, harmless: ['renamed', 'gone'] },
  'the list of erased persons': {
    ...atStart,
    file: `${data}/erased-persons.json`,
    async prepare(study) {
      await study.deploySite();
      addErased(study.path(data), 'p7');
    },
    harmless: ['renamed', 'gone'],
  },
  'a budget at a start': { ...atStart, file: vault },
  'a budget in a backup': { ...inBackup, file: vault },
  'consents to enrol': {
    file: 'consents.jsonl',
    prepare: (study) => study.consent('ada 007'),
    use: (study) => study.whyRefused(enrol),
  },
  'enrolled consents': {
    file: 'nodes/worker-00/vault',
    prepare: (study) => study.consent('ada 007').then(() => study.output(enrol)),
    use: (study) => study.whyRefused('privacy spent nodes/worker-00'),
  },
  'an approval': {
    file: 'approval.json',
    prepare: ({ folder }) => saveAnswer(folder, { number: 1, name: '', digest: 'a', scenario: '', notes: [] }, true),
    use: ({ folder }) => (readAnswer(folder, 'a') === true ? '' : 'it waits for approval.json'),
  },
  'the log at a start': { ...atStart, file: log, harmless: ofEarlierLines },
  'the log in a backup': { ...inBackup, file: log, harmless: ofEarlierLines },
  'the log at a release': {
    file: log,
    harmless: ofEarlierLines,
    prepare: (study) => study.write(log, '{"round":1}\n'),
    use(study) {
      try {
        study.release(2);
      } catch (error) {
        expect(error).toHaveProperty('name', 'NodeRefused');
        return String(error);
      }
      expect(JSON.parse(study.read(log).split('\n').at(-2)!)).toMatchObject({ round: 2 });
      return '';
    },
  },
};

const preparedStudies = new Map<Protection['prepare'], { readonly study: Study; readonly copy: string }>();
const makeFolder = (): string => mkdtempSync(join(realpathSync(tmpdir()), 'orrery-test-'));

afterAll(() => {
  const folders = [...preparedStudies.values()].flatMap(({ study, copy }) => [study.folder, copy]);
  for (const folder of folders) rmSync(folder, { recursive: true, force: true });
});

/** Each preparation runs once. Later tests get a copy of its files in the same place, because some hold their paths. */
async function prepareStudy(prepare: Protection['prepare']): Promise<Study> {
  const earlier = preparedStudies.get(prepare);
  if (earlier !== undefined) {
    rmSync(earlier.study.folder, { recursive: true });
    cpSync(earlier.copy, earlier.study.folder, { recursive: true });
    return earlier.study;
  }

  const [study, copy] = [new Study('training', rounds, { rounds: 1 }, makeFolder()), makeFolder()];
  preparedStudies.set(prepare, { study, copy });
  await prepare?.(study);
  cpSync(study.folder, copy, { recursive: true });
  return study;
}

describe.for(Object.entries(protections))('%s', ([, { file, prepare, use, harmless = [] }]) => {
  test.for(Object.keys(fileAccidents) as FileAccident[])('%s', async (accident) => {
    skipWithout('fileModes');
    const study = await prepareStudy(prepare);

    const isOfModes = accident === 'without permission';
    // This loads the modules, which another user may not be allowed to read.
    if (isOfModes) await use(study);

    fileAccidents[accident](study.path(file));
    const refusal = await (isOfModes ? asOrdinaryUser(study.folder, () => use(study)) : use(study));

    const isSound = ['untouched', 'a sound link', ...harmless].includes(accident);
    expect(refusal).toMatch(isSound ? /^$/u : file.split('/').at(-1)!);
  });
});

test.for([
  ['training', rounds, { statistics: 'columns', model: undefined }],
  ['training', rounds, { trainer: 'train', model: undefined, label: undefined, sites: { folder: 'sites' } }],
  ['swarm', { 'swarm-peer': 2 }, {}],
  ['asynchronous', { 'async-worker': 2, 'parameter-server': 1 }, { buffer: 2 }],
  ['gossip-averaging', { 'gossip-learner': 2 }, {}],
] as const)('a run of %s with %j and %j refuses a policy that cannot be read', async ([key, nodes, words]) => {
  const study = new Study(key, nodes, words);
  fileAccidents.renamed(study.path(policy));
  expect(await study.refusal('run study.yaml')).toContain('policy.yaml.txt would be ignored');
});

test('deploy keeps a rehearsed policy for its owner, and the site does not start without any policy', async () => {
  const study = new Study();
  study.write(policy, 'personsMin: 6\nheldOut: 25%\ncolumns: [age, sex, outcome]\n');
  const rehearsed = await readSitePolicy({ policy: study.path(policy) }, RawSitePolicy);
  const kept = `${home}/rehearsed-policy.yaml`;
  expect((await study.orrery(deploy)).stderr).toContain(kept);
  expect(existsSync(study.path('net/127.0.0.1/worker-01/rehearsed-policy.yaml'))).toBe(false);
  expect((await readSitePolicy({ policy: study.path(kept) }, RawSitePolicy)).policy).toEqual(rehearsed.policy);

  rmSync(study.path(policy));
  expect(await study.whyNoStart()).toContain('and now has no policy');
  study.write(policy, study.read(kept));
  expect(await study.whyNoStart()).toBe('');

  await study.output('deploy study.yaml --target systemd --invite worker --out invited');
  expect(study.read('invited/policies/worker-00.yaml')).toBe(study.read(kept));
});

test('a restored site takes no part until its owner has confirmed the erasures since the backup', async () => {
  const study = new Study();
  await study.deploySite();
  const notesOfStart = async () => {
    const flags = { site: study.path('sites/a') };
    const node = await prepareNode({ config: study.path(`${home}/node.yaml`), flags, environment: {}, write() {} });
    return JSON.stringify(node, (key, value) => (['network', 'specification'].includes(key) ? undefined : value));
  };
  // The second backup is that of a site whose owner has not confirmed them.
  for (const backup of ['first', 'second']) {
    await study.output(`backup ${home}/node.yaml --out ${backup}`);
    rmSync(study.path(data), { recursive: true });
    await study.output(`restore ${backup} ${home}/node.yaml`);
    const { takenAtMs } = nodesOfBackup(study.path('first'))[0];
    expect(await notesOfStart()).toContain(`backup of ${new Date(takenAtMs).toISOString()}, and does not know whom`);
    expect(await notesOfStart()).toContain('worker-00 is refused');
  }
  rmSync(study.path(`${data}/restored-from.txt`));
  expect(await notesOfStart()).not.toContain('is refused');
});

test('deploy keeps the limits in a node.yaml', async () => {
  const study = new Study();
  await study.output(deploy);
  const limits = 'policy: rules.yaml\nepsilonMax: 2\nmasks: required\n';
  study.write(`${home}/node.yaml`, study.read(`${home}/node.yaml`) + limits);
  rmSync(study.path(policy));
  expect(await study.orrery(`${deploy} --port 5001`)).toMatchObject({
    exitCode: 0,
    stderr: expect.not.stringContaining('policies'),
  });
  expect(study.read(`${home}/node.yaml`)).toContain(limits);
});

test.for<[string, (study: Study) => void]>([
  ['now finds no policy', (study) => rmSync(study.path(policy))],
  ['has lost its end', (study) => study.write(policy, 'personsMin: 6\n')],
  [
    'now finds only',
    (study) => {
      rmSync(study.path(policy));
      study.write('sites/policy.yaml', '{}');
    },
  ],
  ['vault is gone', (study) => rmSync(study.path(vault))],
])('after "%s", the owner starts the node by removing the file that the refusal names', async ([words, change]) => {
  const study = new Study();
  await study.deploySite();
  change(study);

  const refusal = await study.whyNoStart();
  expect(refusal).toContain(words);
  expect(await study.whyNoStart()).toBe(refusal);
  rmSync(/remove ([^\s,]+)/u.exec(refusal)![1]!);
  expect(await study.whyNoStart()).toBe('');
});

test('a policy may be edited or moved, but a forgotten --policy is noticed', async () => {
  const study = new Study();
  await study.deploySite();
  study.write(policy, 'personsMin: 2\n');
  expect(await study.whyNoStart()).toBe('');
  renameSync(study.path(policy), study.path('sites/policy.yml'));
  expect(await study.whyNoStart()).toBe('');
  renameSync(study.path('sites/policy.yml'), study.path('rules.yaml'));
  expect(await study.whyNoStart({ policy: study.path('rules.yaml') })).toBe('');

  expect(await study.whyNoStart()).toContain('rules.yaml, and now finds no policy');
});

test('the folder of an earlier release starts, and is guarded from then on', async () => {
  const study = new Study();
  await study.deploySite();
  const added = ['last-policy.json', 'needs-vault'];
  for (const name of added) rmSync(study.path(`${data}/${name}`));

  expect(await study.whyNoStart()).toBe('');
  readVaultFile(study.path(data));
  expect(readdirSync(study.path(data))).toEqual(expect.arrayContaining(added));
});

test('a restored site has its log, and still needs its policy and its vault', async () => {
  const study = new Study();
  await study.deploySite();
  const lines = study.read(log).repeat(100_000);
  study.write(log, lines);
  await study.output(`backup ${home}/node.yaml --out monday`);
  rmSync(study.path(data), { recursive: true });
  mkdirSync(study.path(data));
  // A supervisor may try to start the node on its new disk.
  await study.whyNoStart();

  await study.output(`restore monday ${home}/node.yaml`);

  expect(study.read(log) === lines).toBe(true);
  checkWith('fileModes', () => expect(statSync(study.path(log)).mode & 0o777).toBe(0o600));
  expect(await study.whyNoStart()).toBe('');
  rmSync(study.path(vault));
  expect(await study.whyNoStart()).toContain('vault is gone');
  rmSync(study.path(policy));
  expect(await study.whyNoStart()).toContain('now finds no policy');
});

test('a copy without its vault enrols no person again, but rows can be deleted from it', async () => {
  const study = new Study();
  await study.consent('ada 007');
  await study.output(enrol);
  cpSync(study.path('nodes'), study.path('copy'), { recursive: true, filter: (path) => !/[/\\]vault$/u.test(path) });

  expect(await study.refusal(enrol.replace('nodes', 'copy'))).toContain('vault is gone');
  expect(await study.output('privacy delete ada nodes/worker-00 copy/worker-00')).toContain('it has no key of ada');
  expect(existsSync(study.path('copy/worker-00/vault'))).toBe(false);
});
