/** The copy of a scenario holds the defaults that its network began with, also after a repeated `deploy`. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { prepareNode } from '../../src/live/service/run-node.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const text = `# Two wards.
name: wards
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training:
  dataset: sites
  label: outcome
  sites: { classes: [well, ill], columns: { age: { mean: 55, deviation: 15 } } }
expect: [{ eventually: training finished }]
`;
const today = { rounds: 40, strategy: { name: 'scaffold' } };

function startProject() {
  const folder = temporaryFolder();
  const [copy, node] = [join(folder, 'net/127.0.0.1/scenario.yaml'), join(folder, 'net/127.0.0.1/aggregator-00')];
  writeFileSync(join(folder, 'package.json'), '{}');
  return {
    node,
    readCopy: () => readFileSync(copy, 'utf8'),
    writeCopy: (content) => writeFileSync(copy, content),
    async deploy(content) {
      writeFileSync(join(folder, 'wards.yaml'), content);
      const words = 'deploy wards.yaml --target systemd --out net'.split(' ');
      const { exitCode, stderr } = await orreryHere(words, { folder });
      expect(exitCode, stderr).toBe(0);
      return stderr;
    },
    /** The aggregator's training, and the id of its network. */
    async loadNode() {
      const prepared = await prepareNode({ config: join(node, 'node.yaml'), environment: {}, write: () => {} });
      if (prepared.kind === 'refused') throw new Error(prepared.problems[0]!.message);
      const { run, network } = prepared.node.machine.members[0]!.loaded;
      return { run, training: network.scenario.sections['training']! };
    },
  };
}

test.each(['', 'edition: 4\n'])("a new copy of a file with %j is its text and today's defaults", async (mark) => {
  const project = startProject();
  await project.deploy(text + mark);
  expect(project.readCopy().startsWith(text + mark)).toBe(true);
  expect(parse(project.readCopy()).resolved.values.training).toMatchObject(today);
  expect((await project.loadNode()).training).toMatchObject(today);
});

test('a scenario in JSON gets its defaults too', async () => {
  const project = startProject();
  await project.deploy(JSON.stringify(parse(text)));
  expect(parse(project.readCopy())).toMatchObject({ ...parse(text), resolved: { values: { training: today } } });
});

test('a repeated deploy keeps the values and the id, until the settings change', async () => {
  const project = startProject();
  await project.deploy(`${text}edition: 7\n`);
  // This stands for a version whose default was another.
  project.writeCopy(project.readCopy().replace('rounds: 40', 'rounds: 33'));
  const before = await project.loadNode();
  expect(before.training['rounds']).toBe(33);

  await project.deploy(text);
  expect(await project.loadNode()).toEqual(before);
  await project.deploy(text.replace('worker: 2', 'worker: 3'));
  expect((await project.loadNode()).training).toMatchObject(today);
});

describe.each(['', 'draws: 1\n', 'edition: 4\n'])('a copy of 0.5.0 or earlier with %j', (mark) => {
  async function startEarlier() {
    const project = startProject();
    await project.deploy(text);
    project.writeCopy(text + mark);
    mkdirSync(join(project.node, 'data'), { recursive: true });
    writeFileSync(join(project.node, 'data/records.sqlite'), '');
    return project;
  }

  test('keeps its defaults and its id at each start, and after a deploy without the mark', async () => {
    const project = await startEarlier();
    const first = await project.loadNode();
    expect([first.training['rounds'], first.training['strategy']]).toEqual([20, undefined]);
    expect(await project.loadNode()).toEqual(first);

    expect(await project.deploy(text)).toMatch(/keeps the defaults of edition [14], with which it began/u);
    expect(await project.loadNode()).toEqual(first);
    await project.deploy(text.replace('  label:', '  batch: 8\n  label:'));
    expect((await project.loadNode()).training).toMatchObject({ rounds: 20, batch: 8 });
  });

  test('keeps them if the user raises the mark', async () => {
    const project = await startEarlier();
    const first = await project.loadNode();
    await project.deploy(`${text}edition: 7\n`);
    expect(await project.loadNode()).toEqual(first);
  });
});

test("a new node that reads a file without a mark has today's defaults, also once it has records", async () => {
  const project = startProject();
  await project.deploy(text);
  project.writeCopy(text);
  expect((await project.loadNode()).training).toMatchObject(today);
  writeFileSync(join(project.node, 'data/records.sqlite'), '');
  expect((await project.loadNode()).training).toMatchObject(today);

  writeFileSync(join(project.node, 'data/defaults.json'), '{"format":2}');
  await expect(project.loadNode()).rejects.toThrow(/defaults\.json is damaged, or of a later Orrery/u);
});
