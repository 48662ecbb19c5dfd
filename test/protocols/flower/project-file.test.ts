import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { flower } from '../../../src/actors/flower/system.ts';
import { assumeNodeCount, readProjectFile } from '../../../src/protocols/flower/project-file.ts';
import { findProjectFile } from '../../../src/scenario/subprocesses/projects.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const table = '[tool.flwr.federations';

test.each([
  [`${table}.a]\noptions.num-supernodes = 10 # of 20`, 10],
  [`${table}.a.options]\r\n"num-supernodes"=1_0\r\n`, 10],
  [`${table}]\na = { options = { backend = { cpus = 2 }, num-supernodes = 7 } }`, 7],
  [`${table}]\ndefault = 'b'\n${table}.a]\noptions.num-supernodes = 2\n${table}."b"]\noptions.num-supernodes = 3`, 3],
  [`${table}]\ndefault = "remote"\n${table}.a]\noptions.num-supernodes = 2`, 2],
  [`${table}.a]\nlist = [\n["x]"],\n{ y = 1 },\n]\noptions.num-supernodes = 5`, 5],
  [`${table}.a]\n# options.num-supernodes = 2`, undefined],
  [`${table}.a]\n[[other]]\noptions.num-supernodes = 2`, undefined],
  [`text = """\n${table}.a]\noptions.num-supernodes = 2\n"""`, undefined],
  ['[tool.flwr.app.config]\nnum-supernodes = 2', undefined],
  ['}]= "', undefined],
])('the number of nodes in %j is %s', (text, supernodes) => {
  expect(readProjectFile(text).supernodes).toBe(supernodes);
});

test('the name is that of the project, not of an author', () => {
  const text = '[project]\nname = "wards"\nauthors = [{ name = "a" }]\n[[project.maintainers]]\nname = "b"';
  expect(readProjectFile(text).name).toBe('wards');
});

test.each([
  ['wards.server_app:app', 'wards/server_app.py'],
  ['../other:app', undefined],
])('the file of the ServerApp %s is %s', (name, file) => {
  expect(readProjectFile(`[tool.flwr.app.components]\nserverapp = "${name}"`).serverFile).toBe(file);
});

test.each([
  ['FedAvg(min_fit_clients=5, min_available_clients=7)', '', 7],
  ['MIN_NODES = 6  # all wards\r\n', '', 6],
  ['FedAvg(min_train_nodes=int(context.run_config["sampled"]))', 'sampled = 9', 9],
  ['', 'strategy.min-available-clients = 8', 8],
  ['FedAvg(min_train_nodes=config["absent"])', 'min-samples = 50', 4],
  ['# min_fit_clients=5', '', 4],
  ['FedAvg(min_fit_clients=100 // 20, admin_nodes=9)', '', 4],
  ['FedAvg(min_fit_clients=2)', '', 4],
  ['', 'min-num-clients = 3', 3],
  ['', 'min-nodes = 1', 2],
])('%j with the config %j gets %i nodes', (server, config, count) => {
  expect(assumeNodeCount({ project: `[tool.flwr.app.config]\n${config}`, server, readme: '' }, 4)).toBe(count);
});

test.each([
  ['flwr federation simulation-config --num-supernodes 3', '', 3],
  ['options.num-supernodes = 10, or num-supernodes=200', '', 10],
  ['num-supernodes=3', 'FedAvg(min_fit_clients=5)', 5],
])('the README %j with %j gives %i nodes', (readme, server, count) => {
  expect(assumeNodeCount({ project: '', server, readme }, 4)).toBe(count);
});

test.each(['wards/server.py', 'src/wards/server.py'])('the minimum of a ServerApp in %s counts', (file) => {
  const project = '[tool.flwr.app.components]\nserverapp = "wards.server:app"';
  const defaults = flower.projectDefaults!;
  const texts = defaults.listFiles(project).map((path) => (path === file ? 'FedAvg(min_fit_clients=7)' : ''));
  expect(defaults.read(project, texts).nodes).toMatchObject({ supernode: 7 });
});

test.each([
  ['nested tables', `x = ${'{ b = 1, a = '.repeat(70_000)}1${'}'.repeat(70_000)}`],
  ['a long header', `[${'a.'.repeat(200_000)}a]\n${'b = 1\n'.repeat(100_000)}`],
  ['an open string', `x = ${'"\\'.repeat(500_000)}`],
  ['quotes in a string', `x = "a${"'".repeat(1_000_000)}a"`],
])('a megabyte of %s does not keep the name from being read', (_, text) => {
  expect(readProjectFile(`${text}\n[project]\nname = "deep"`).name).toBe('deep');
});

test("the number of nodes is found after `flwr run` has moved it to the user's configuration", () => {
  const stated = '[tool.flwr.federations.local]\noptions.num-supernodes = 7';
  const moved = `# CONFIGURATION MIGRATION NOTICE:\n${stated.replaceAll(/^/gmu, '# ')}`;
  const user =
    '[superlink]\ndefault = "b"\n[superlink.a]\noptions.num-supernodes = 3\n[superlink.b.options]\nnum-supernodes = 9';
  const count = (project: string, config: string) =>
    flower.projectDefaults!.read(project, [], config).nodes['supernode'];
  expect([count(stated, user), count(moved, user), count(moved, ''), count('', '')]).toEqual([7, 9, 7, 4]);
});

test.each([
  [['code/app'], 'code/app'],
  [['app', '.old', 'lib/site-packages/flwr'], 'app'],
  [['.', 'app'], '.'],
  [['a', 'b'], undefined],
])('of apps in the subfolders %j, the project is %s', async (apps, found) => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'pyproject.toml'), '[tool.ruff]');
  for (const app of apps) {
    mkdirSync(join(folder, app), { recursive: true });
    writeFileSync(join(folder, app, 'pyproject.toml'), '[tool.flwr.app.components]');
  }
  expect(await findProjectFile(folder)).toBe(found && join(folder, found, 'pyproject.toml'));
});
