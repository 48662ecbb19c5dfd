import { expect, test } from 'vitest';
import { readProjectFile } from '../../../src/protocols/flower/project-file.ts';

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
