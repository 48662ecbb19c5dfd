import { expect, test } from 'vitest';
import { countAwaitedNodes, readProjectFile } from '../../../src/protocols/flower/project-file.ts';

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
  ['FedAvg(min_train_nodes=config["absent"])', 'min-samples = 50', 0],
  ['# min_fit_clients=5', '', 0],
  ['FedAvg(min_fit_clients=100 // 20, admin_nodes=9)', '', 0],
])('%j with the config %j waits for %i nodes', (source, config, count) => {
  expect(countAwaitedNodes(`[tool.flwr.app.config]\n${config}`, source)).toBe(count);
});
