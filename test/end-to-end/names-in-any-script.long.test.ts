/** A scenario whose name is not ASCII goes through the commands that use its name. */
import { globSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { toAsciiName } from '../../src/scenario/name.ts';
import { ReleaseProject } from '../compatibility/release-project.ts';
import { freeRange } from '../support/ports.ts';
import { NodeProcess } from './node-process.ts';

/** It is decomposed, and has the most bytes that a name may have. */
const name = `gro\u0308ße-${'病'.repeat(57)}`;
const composed = name.normalize();

let project: ReleaseProject;

beforeEach(() => void (project = new ReleaseProject('25e50ced')));

function rename(scenario: string): void {
  const file = `scenarios/${scenario}.yaml`;
  writeFileSync(join(project.folder, file), project.read(file).replace(/^name: .*/u, `name: ${name}`));
}

test('a failure is found by either form of the name, replayed, reported, exported and shrunk', async () => {
  rename('hasty');
  const hunt = await project.orrery(`hunt ${composed} --search guided --runs 20 --jobs 1`);
  expect(hunt.stdout, hunt.stderr).toContain(`hunt=found scenario=${name} `);
  const [find] = globSync(`hunts/${name}/found/*.yaml`, { cwd: project.folder });

  const { stdout, stderr } = await project.orrery(`run ${find} --set name=${name}`);
  expect(stdout, stderr).toContain(`verdict=fail scenario=${name} `);
  const { seed, trace } = project.readVerdict('runs/latest');
  const run = `runs/${name}/${seed}`;
  expect(stderr).toContain(`npx orrery why '${run}'`);
  expect(project.read(`${run}/report.html`)).toContain(`<h1>${name}</h1>`);
  expect((await project.orrery(`replay ${run}`)).stdout).toContain(`trace=${trace}`);
  expect(await project.run(`why ${run}`)).toContain(name);

  const formats = ['perfetto', 'shiviz', 'otel', 'jsonl'];
  for (const format of formats) await project.run(`export ${run} --format ${format}`);
  expect(readdirSync(project.folder).filter((file) => file.startsWith(name))).toHaveLength(formats.length);

  await project.run(`shrink ${run}`);
  const shrunk = await project.orrery(`run ${run}.shrunk.yaml --no-report`);
  expect(shrunk.stdout).toMatch(/verdict=fail scenario=\S+病-shrunk /u);
});

test('the objects of Compose and Kubernetes get names in ASCII', async () => {
  writeFileSync(
    join(project.folder, 'a.yaml'),
    `name: ${name}\nnodes: { gossiper: 2 }\nexpect: [{ sometimes: a rumour was heard from another }]`,
  );
  writeFileSync(join(project.folder, 'package-lock.json'), '{ "packages": {} }');
  await project.run('deploy a.yaml --target compose --out compose');
  expect(parse(project.read('compose/compose.yaml')).name).toBe(toAsciiName(name));

  for (const target of ['kubernetes', 'kubernetes-job']) {
    await project.run(`deploy a.yaml --target ${target} --out ${target}`);
    const names = globSync(`${target}/*.yaml`, { cwd: project.folder })
      .flatMap((file) => parseAllDocuments(project.read(file)))
      .flatMap((document) => document.getIn(['metadata', 'name']) ?? []);
    expect(names).toContainEqual(expect.stringContaining(toAsciiName(name)));
    for (const object of names) expect(object).toMatch(/^[a-z][a-z\d-]{0,62}$/u);
  }
});

test('a live registrar queues the training, and finds it by that name', async () => {
  rename('federation');
  await project.run(
    `deploy scenarios/federation.yaml --target systemd --invite worker --out net --port ${await freeRange(12)}`,
  );
  const registrar = new NodeProcess(project.folder, 'net/127.0.0.1/client-00/node', ['--log', 'json']);
  onTestFinished(async () => void (await registrar.signal('SIGKILL')));
  await registrar.says(({ message }) => message.includes(`training 1 (${toAsciiName(name)})`));
  await registrar.says(({ message }) => message.startsWith('listening on'));

  await project.run('node training submit scenarios/federation.yaml --set name=学校 --config net');
  const stopped = await project.ask('node training stop 学校 --config net');
  expect(stopped).toMatchObject({ number: 2, name: toAsciiName('学校'), state: 'stopped' });
});
