/** The words of a program in a scenario: arguments, variables, kinds of observations and properties. */
import { dirname, join } from 'node:path';
import { always, protocol, role as roleOf } from 'orrery';
import { expect, test } from 'vitest';
import { loadScenario } from '../../src/scenario/load.ts';
import { problemText } from '../../src/scenario/problems.ts';
import { runScenario, type ScenarioRun } from '../../src/testing/testing.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { folderWith, logOf } from '../support/programs/programs.ts';

const orrery = JSON.stringify(join(import.meta.dirname, '../../src/index.ts'));
const checks = (kind: string): string => `
  import { always, eventually } from ${orrery};
  export const small = always('counts stay small', { on: { ${kind}: ({ n }) => n < 3 } });
  export const two = eventually('two is reached', { on: { ${kind}: ({ n }) => n === 2 } });`;
const files = {
  'echo.ts': 'console.log(JSON.stringify([process.argv.slice(2), process.env.A, process.env.B]));',
  'count.ts': `
    const say = (kind: string, n: number) => console.log(JSON.stringify({ kind, n }));
    for (let n = 1; n <= Number(process.env.TO ?? 2); n += 1) setTimeout(() => say('counted', n), n * 1000);
    say(['put', 'together'].join('-'), 0);`,
  'checks.ts': checks('counted'),
  'misspelt.ts': checks('countd'),
  'throws.ts': checks('counted').replace('n < 3', 'n.a.b'),
  'empty.ts': 'export const a = 1;',
};

function fileOf(role: string, rest = 'expect: [{ sometimes: program-log }]', nodes = '1'): string {
  const text = `name: s\nroles:\n  app: ${role}\nnodes: { app: ${nodes} }\n${rest}\nlimits: { virtualTime: 9s }\n`;
  return join(folderWith({ ...files, 's.yaml': text }), 's.yaml');
}

async function problemsOf(file: string): Promise<string> {
  const loaded = await loadScenario({ file, overrides: [], systems: [] });
  const lines = loaded.kind === 'refused' ? loaded.problems.map(problemText) : [];
  return lines.join('\n').replaceAll(file, 's.yaml');
}

const echoed = (run: ScenarioRun, id = 'app-00'): unknown => JSON.parse(logOf(run, id)[0]!);

test('numbers and booleans arrive as they were written, also from --set', async () => {
  const run = await runScenario(fileOf('{ program: ./echo.ts, args: [007, 1.10, true] }'), {
    set: { 'roles.app.env.A': 1 },
  });
  expect(echoed(run)).toEqual([['007', '1.10', 'true'], '1', null]);
});

test('placeholders name the node and the nodes that the scenario has', async () => {
  const args = `['{node}', 'n{index}', '--peers=http://{others.app}:80', '{{node}} {{indx}} {{name}} {id} {"a":1}']`;
  const role = `{ program: ./echo.ts, args: ${args}, env: { A: '{nodes.app}', B: '{node}:{index}' } }`;
  expect(echoed(await runScenario(fileOf(role, undefined, '[0, 2, 11]')), 'app-02')).toEqual([
    ['app-02', 'n2', '--peers=http://app-00:80,http://app-11:80', '{node} {indx} {{name}} {id} {"a":1}'],
    'app-00,app-02,app-11',
    'app-02:2',
  ]);
});

test('expectations and faults take kinds that nothing declares', async () => {
  const rest = `expect: [{ eventually: counted }, { sometimes: put-together }]
faults: [{ id: cut, at: { observe: counted, where: { n: 1 } }, kill: { app: 1 } }]`;
  const run = await runScenario(fileOf('{ program: ./count.ts, kinds: [put-together] }', rest));
  expect(run.verdict).toBe('pass');
  expect(run.observations.filter(({ kind }) => kind === 'counted').map(({ data }) => data)).toEqual([{ n: 1 }]);
});

test('the properties of a module judge what a program prints', async () => {
  const file = fileOf('{ program: ./count.ts, properties: ./checks.ts }', 'expect: [{ eventually: two is reached }]');
  const classOf = async (to: number): Promise<string> =>
    (await runScenario(file, { set: { 'roles.app.env.TO': to } })).verdict;
  expect([await classOf(1), await classOf(2), await classOf(3)]).toEqual(['stalled', 'pass', 'fail']);
});

test('the processes of a hunt have the properties too', async () => {
  const role = '{ program: ./count.ts, properties: ./checks.ts, env: { TO: 3 } }';
  const file = fileOf(role, 'expect: [{ eventually: two is reached }]');
  const { stdout } = await orreryHere(['hunt', file, '--seeds', '1', '--jobs', '1'], { folder: dirname(file) });
  expect(stdout).toContain('fail: counts stay small (1 run, first with seed 1)');
});

test('an error in a property names its module', async () => {
  const { findings } = await runScenario(fileOf('{ program: ./count.ts, properties: ./throws.ts }'));
  expect(findings[0]!.message).toMatch(/^\.\/throws\.ts: the expectation "counts stay small" is wrong/u);
});

test.each([
  ['{ program: ./ecko.ts }', /^s.yaml:3:3: roles.app: .\/ecko.ts does not exist; did you mean echo.ts\?$/u],
  ['{ programm: ./echo.ts }', /roles.app.programm: unknown key "programm"; did you mean "program"\?/u],
  ['{ program: ./echo.ts, args: --fast }', /^s.yaml:3:\d+: roles.app.args: expected a list/u],
  ['{ program: ./echo.ts, env: { A: {node} } }', /roles.app.env.A: expected a text: put \{node\} in quotes$/u],
  ['{ program: ./echo.ts, env: { A: } }', /roles.app.env.A: has no value: write ''/u],
  ["{ program: ./echo.ts, args: ['{nodes.ap}'] }", /args.0: unknown placeholder .*did you mean "\{nodes.app\}"\?$/u],
  ["{ program: ./echo.ts, args: ['{indx}'] }", /did you mean "\{index\}"\?$/u],
  [
    '{ program: ./count.ts, properties: ./check.ts }',
    /properties: .\/check.ts does not exist; did you mean checks.ts/u,
  ],
  ['{ program: ./count.ts, properties: ./empty.ts }', /properties: .\/empty.ts exports no expectation: write/u],
  ['{ program: ./count.ts, properties: ./misspelt.ts }', /misspelt.ts: .* watches "countd".*did you mean "counted"/u],
])('%s is refused', async (role, words) => {
  expect(await problemsOf(fileOf(role))).toMatch(words);
});

test.each([
  'expect: [{ sometimes: countd }]',
  'expect: [{ sometimes: counted }]\nfaults: [{ id: cut, at: { observe: countd }, kill: { app: 1 } }]',
  'expect: [{ sometimes: counted }]\nchaos: { until: 5s, atOnce: { app: 1 }, at: [countd] }',
])('a misspelt kind is refused in %s', async (rest) => {
  const words = /unknown \w+ "countd": no program has that text .*`kinds`\); did you mean "counted"\?/u;
  expect(await problemsOf(fileOf('{ program: ./count.ts }', rest))).toMatch(words);
});

test('a role that a test gives does not replace a program', async () => {
  const stub = roleOf('app', { protocol: protocol('stub', { messages: {} }), state: {} });
  const run = runScenario(fileOf('{ program: ./echo.ts }'), { roles: [stub] });
  await expect(run).rejects.toThrow('roles.app: is a program, which a role of the test cannot replace');
});

test('a property without a protocol is refused where no program prints its kind', async () => {
  const properties = [always('none is counted', { on: { counted: () => false } })];
  const roles = [
    roleOf('watcher', {
      protocol: protocol('quiet', { messages: {}, observations: { woke: {} } }),
      state: {},
      properties,
    }),
  ];
  const alone = runScenario({ name: 'alone', nodes: { watcher: 1 }, expect: [{ sometimes: 'woke' }] }, { roles });
  await expect(alone).rejects.toThrow('watches "counted", which no role declares and no program prints');
  const beside = await runScenario(fileOf('{ program: ./count.ts }'), { roles, set: { 'nodes.watcher': 1 } });
  expect(beside.findings[0]).toMatchObject({ class: 'fail', property: 'none is counted' });
});

test('a workload without `http` is told about it', async () => {
  expect(await problemsOf(fileOf('{ program: ./echo.ts }', 'workload: {}'))).toContain('give a program the key `http`');
});

test('a word of a package is a kind only as the value of `kind`', async () => {
  const folder = folderWith({
    'package.json': '{}',
    'app.mjs': `import 'tool';`,
    'node_modules/tool/index.js': `console.log(JSON.stringify({ kind: 'copied', how: 'copy' }));`,
  });
  const expecting = (sometimes: string) =>
    runScenario(
      { name: 'kinds', roles: { app: { program: './app.mjs' } }, nodes: { app: 1 }, expect: [{ sometimes }] },
      { folder },
    );
  expect((await expecting('copied')).verdict).toBe('pass');
  await expect(expecting('copy')).rejects.toThrow('unknown phrase "copy"');
});
