/** A repeated deployment loses nothing of the user's, and git is offered no secret. */
import { cpSync, renameSync, utimesSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { rosterEntries } from '../../src/deploy/edited-files.ts';
import { toHex } from '../../src/kernel/encoding/bytes.ts';
import { openNodeFolder } from '../../src/live/node/storage/open-node-folder.ts';
import { newKey } from '../../src/live/service/network/key-files.ts';
import { outputOf, programOrSkip } from '../support/outside-programs.ts';
import { skipWithout } from '../support/platform.ts';
import { filesUnder, Project } from './project.ts';

const record = 'net/.orrery-deploy';

async function expectRefusal(project: Project, command: string, words: string): Promise<void> {
  const before = project.contents();
  expect(await project.orrery(command)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(words) });
  expect(project.contents()).toEqual(before);
}

const generatedIn = (project: Project): string[] =>
  filesUnder(project.folder).filter((name) => name.startsWith('net/') && !/\/\.|\/keys\/|\.pem$/u.test(name));

describe.each(['compose', 'kubernetes', 'systemd', 'kubernetes-job'])('--target %s', (target) => {
  const command = `deploy small.yaml --target ${target} --out net`;

  it("keeps a copy of a user's file that has the name of one of its own", async () => {
    const project = new Project();
    await project.run(command);
    for (const name of generatedIn(project).filter((path) => !path.endsWith('roster.json'))) {
      project.remove('net');
      project.write('net/keys/house.txt', 'mine');
      project.write(name, 'mine: true\n');
      expect(await project.run(command)).toContain(`was not written by orrery deploy. The earlier content of ${name}`);
      expect(project.read(`${name}.before`)).toBe('mine: true\n');
      expect(project.read(name)).not.toContain('mine: true');
    }
  });

  it('keeps edits, in a copy where it has to change an edited file', async () => {
    const project = new Project();
    await project.run(command);
    project.write('net/.gitignore', 'mine\n');
    for (const name of generatedIn(project).filter((path) => !path.endsWith('.json'))) {
      project.edit(name, /$/u, '\n# mine\n');
    }
    const edited = project.contents();
    expect(await project.run(command)).toContain('Kept your edits in');
    expect(project.contents()).toEqual(edited);
    expect(await project.run(`${command} --memory 3Gi`)).toContain('was edited, and this deployment changes it too');
    const withEdits = Object.values(edited).filter((text) => text.includes('# mine'));
    expect(withEdits).not.toEqual([]);
    expect(Object.values(project.contents())).toEqual(expect.arrayContaining(withEdits));
  });

  it('reads and renames a record that has its former name', async () => {
    const project = new Project();
    await project.run(command);
    project.edit('net/README.txt', /$/u, 'mine\n');
    const edited = project.contents();
    renameSync(project.path(record), project.path(`${record}.json`));
    expect(await project.run(command)).toContain('Kept your edits in');
    expect(project.contents()).toEqual(edited);
  });

  it('keeps copies of what it replaces in a folder without a record', async () => {
    const project = new Project();
    await project.run(command);
    project.remove(record);
    project.edit('net/README.txt', /$/u, 'mine\n');
    const before = Object.values(project.contents());
    expect(await project.run(`${command} --set nodes.worker=3`)).toContain('repeat any edits of yours');
    expect(Object.values(project.contents())).toEqual(expect.arrayContaining(before));
    expect(await project.run(`${command} --set nodes.worker=4`)).not.toContain('repeat any edits');
  });
});

it('merges settings and addresses, with comments', async () => {
  const project = new Project();
  const [settings, roster] = ['net/127.0.0.1/worker-00/node.yaml', 'net/127.0.0.1/roster.json'];
  await project.deploy('systemd');
  project.edit(settings, /announce:\n.*/u, 'announce: [/ip4/192.0.2.1/tcp/9] # our router');
  project.edit(roster, '/ip4/127.0.0.1/tcp/4007', '/ip4/192.0.2.1/tcp/9');
  for (const count of [3, 4]) {
    expect(await project.deploy('systemd', `--set nodes.worker=${count}`)).not.toContain('deployment moves');
  }
  expect(parse(project.read(settings))).toMatchObject({ announce: ['/ip4/192.0.2.1/tcp/9'], set: ['nodes.worker=4'] });
  expect(project.read(settings)).toContain('# our router');
  expect(await project.load('worker-00')).toMatchObject({ self: { addresses: ['/ip4/192.0.2.1/tcp/9'] } });

  project.edit(settings, 'log: json', 'log: text');
  const edited = project.read(settings);
  expect(await project.deploy('systemd', '--port 5001')).toContain('had your own "announce"');
  expect(parse(project.read(settings))).toMatchObject({ announce: ['/ip4/127.0.0.1/tcp/5007'], log: 'text' });
  expect(project.read(`${settings}.before`)).toBe(edited);
  expect(await project.deploy('systemd')).toMatch(/warning: this deployment moves .*tcp\/5001 to .*tcp\/4001/u);
});

describe.each([
  ['compose', ['net/roster.json']],
  ['systemd --host a.test --host b.test', ['net/a.test/roster.json', 'net/b.test/roster.json']],
])('the keys of --target %s', (target, rosters) => {
  const keysOf = (project: Project, node: string): string[] => [
    ...new Set(rosters.map((roster) => rosterEntries(project.read(roster))!.find(({ id }) => id === node)!.publicKey)),
  ];

  it.each([
    [true, true],
    [true, false],
    [false, true],
    [false, false],
  ])("keeps a site's own (with a record: %s; with the unused key: %s)", async (hasRecord, hasUnusedKey) => {
    const project = new Project();
    await project.deploy(target);
    const own = toHex(newKey().publicKey);
    project.edit(rosters[0]!, keysOf(project, 'worker-01')[0]!, own);
    utimesSync(project.path(rosters[0]!), new Date(), new Date(Date.now() + 60_000));
    if (!hasRecord) project.remove(record);
    if (!hasUnusedKey) project.remove('net/keys/worker-01.pem');
    for (const count of [3, 1, 2]) await project.deploy(target, `--set nodes.worker=${count}`);
    expect([keysOf(project, 'worker-01'), project.has('net/keys/worker-01.pem')]).toEqual([[own], hasUnusedKey]);
    expect(project.has('net/a.test/worker-01/data/identity.pem')).toBe(false);
    project.edit(rosters[0]!, /,\n.*worker-01.*/u, '');
    await project.deploy(target);
    expect(keysOf(project, 'worker-01')).not.toContain(own);
  });

  it.each([true, false])('replaces one that was removed from keys (with a record: %s)', async (hasRecord) => {
    const project = new Project();
    await project.deploy(target);
    const [stolen] = keysOf(project, 'worker-01');
    project.remove('net/keys/worker-01.pem');
    if (!hasRecord) project.remove(record);
    expect(await project.deploy(target)).toContain('other keys than before, which net/keys lacked: worker-01.');
    expect(keysOf(project, 'worker-01')).not.toContain(stolen);
  });
});

it("never destroys the only copy of a node's key", async () => {
  const project = new Project();
  const copy = 'net/127.0.0.1/worker-00/data/identity.pem';
  await project.deploy('systemd');
  const first = project.read(copy);
  project.remove('net/keys');
  await project.deploy('systemd');
  expect(Object.values(project.contents())).toContain(first);
  expect(project.read(copy)).toBe(project.read('net/keys/worker-00.pem'));
  const { pem, publicKey } = newKey();
  project.write(copy, pem);
  await expectRefusal(project, 'deploy small.yaml --target systemd --out net', `the public key ${toHex(publicKey)}`);
});

it("chain init keeps the user's chain.yaml and .gitignore", async () => {
  const project = new Project();
  for (const name of ['keys/house.txt', 'chain.yaml', '.gitignore']) project.write(`chain/${name}`, 'mine');
  expect(await project.run('chain init --validators 1')).toContain('is in chain/chain.yaml.before');
  expect(project.read('chain/chain.yaml.before')).toBe('mine');
  expect(project.read('chain/.gitignore')).toBe('mine');
});

it("git is offered the user's files and the public ones, and no secret", async (context) => {
  const git = programOrSkip(context, 'git');
  const project = new Project();
  const own = ['chain/.gitignore', 'chain/keys/house.txt', 'shared/notes.txt'];
  for (const name of own) project.write(name, 'mine');
  await project.run('chain init --validators 1 --account alice');
  await project.run('deploy chain/chain.yaml --target systemd --out chain');
  await project.run('tunnel init tunnel --target 127.0.0.1:9');
  for (const folder of ['chain/127.0.0.1/validator-00/data', 'shared', 'peer']) {
    const opened = openNodeFolder(project.path(folder));
    opened.beginLife();
    opened.close();
    for (const name of ['vault', 'control.json']) project.write(`${folder}/${name}`, 'secret');
  }
  cpSync(project.path('chain/127.0.0.1'), project.path('moved'), { recursive: true });
  const options = { cwd: project.folder, env: { HOME: project.folder } };
  outputOf(git, ['init', '--quiet'], options);
  const offered = outputOf(git, ['ls-files', '--others', '--exclude-standard'], options).trim().split('\n');
  expect(offered).toEqual(expect.arrayContaining([...own, 'chain/genesis.json', 'moved/roster.json']));
  const isPublic =
    /(?:\.gitignore|\.orrery-deploy|\.txt|\.service|(?:small|chain|node|scenario)\.yaml|(?:package|lock|genesis|roster)\.json)$/u;
  expect(offered.filter((name) => !isPublic.test(name))).toEqual([]);
});

it.each(['systemd', 'compose'])('the commands of --target %s upgrade workers before aggregators', async (target) => {
  skipWithout('shell');
  const project = new Project();
  await project.deploy(target);
  const [, paragraph] = /^Rolling upgrade(.*?)\n\n/msu.exec(project.read('net/README.txt'))!;
  // These functions stand in for the programs, and print which node would be replaced.
  const standIns = [
    'curl() { :; }',
    'systemctl() { echo "${3#*@}"; }',
    'docker() { if [ $2 = config ]; then echo aggregator-00 bootstrap-00 client-00 worker-00 worker-01 | tr " " "\\n"; else echo $6; fi; }',
  ];
  const script = [...standIns, ...paragraph!.match(/^ {2}.*/gmu)!].join('\n');
  const replaced = outputOf('bash', ['-c', script], {
    cwd: project.path(target === 'systemd' ? 'net/127.0.0.1' : '.'),
  });
  expect(replaced.trim().split('\n')).toEqual(['worker-00', 'worker-01', 'aggregator-00', 'bootstrap-00', 'client-00']);
});

describe('a deployment on several machines', () => {
  const hosts = '--host a.test --host b.test --host c.test';
  const foldersIn = (project: Project): string[] =>
    filesUnder(project.path('net')).flatMap((name) => /^(.*).node\.yaml$/u.exec(name)?.[1]?.replace('\\', '/') ?? []);

  it.each([
    [`${hosts} --set nodes.aggregator=3`, ['b.test/aggregator-02', 'c.test/aggregator-01']],
    [`${hosts} --host d.test --set nodes.worker=3`, ['d.test/worker-02']],
    ['--host c.test --host b.test --host a.test', []],
  ])('leaves each node on its machine, given %s', async (flags, added) => {
    const project = new Project();
    await project.deploy('systemd', hosts);
    const before = foldersIn(project);
    await project.deploy('systemd', flags);
    expect(foldersIn(project)).toEqual([...before, ...added].sort());
  });

  it('moves a node only together with its folder', async () => {
    const project = new Project();
    await project.deploy('systemd');
    await project.deploy('systemd', hosts);
    const replaced = hosts.replace('c.test', 'd.test');
    const command = `deploy small.yaml --target systemd --out net ${replaced}`;
    await expectRefusal(project, command, 'client-00 was deployed on c.test, and would now be on d.test');

    renameSync(project.path('net/c.test'), project.path('net/d.test'));
    await project.run(command);
    expect(project.read('net/d.test/client-00/node.yaml')).toContain('/dns4/d.test/');
  });
});

describe.each(['compose', 'kubernetes'])('the volumes of --target %s', (target) => {
  const command = `deploy small.yaml --target ${target} --out net`;
  const grouped = (machines: string): string => `${command} --set machines=${machines}`;

  it('stay with their nodes in a deployment of 0.5.0, which has not recorded them', async () => {
    const project = new Project();
    await project.run(grouped('[[worker-00,worker-01]]'));
    project.write(record, JSON.stringify({ ...JSON.parse(project.read(record)), volumes: undefined }));
    await expectRefusal(project, command, "no record of its nodes' volumes");
    await expectRefusal(project, grouped('[[worker-00,client-00]]'), "no record of its nodes' volumes");

    await project.run(`${grouped('[[worker-00,worker-01]]')} --set training.rounds=7`);
    await expectRefusal(project, command, 'worker-00 was deployed with the volume');
  });

  it('stay with their nodes when machines are made, changed or dissolved', async () => {
    const project = new Project();
    await project.run(grouped('[[worker-00,worker-01]]'));
    await project.run(`${grouped('[[worker-00,worker-01]]')} --set nodes.worker=3`);
    await expectRefusal(project, command, 'worker-00 was deployed with the volume');
    await expectRefusal(project, grouped('[[worker-00,worker-01],[client-00,bootstrap-00]]'), 'without its records');

    const stored = JSON.parse(project.read(record));
    for (const node of ['worker-00', 'worker-01']) delete stored.volumes[target][node];
    project.write(record, JSON.stringify(stored));
    await project.run(command);
  });
});
