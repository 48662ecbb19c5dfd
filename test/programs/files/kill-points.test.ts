/** A kill or a loss of power with `inWrite` falls inside the file calls of a program. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { selectionsOf } from '../../../src/faults/effects.ts';
import { waitsForWrite } from '../../../src/faults/kinds/kill.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { endOfFault, type TimedFault } from '../../../src/simulator/faults/steering.ts';
import { runScenario, type ScenarioRun } from '../../../src/testing/testing.ts';
import { folderWith, logOf, runPrograms } from '../../support/programs/programs.ts';
import { imports, run } from './run.ts';

const killAt = (inWrite: number, id = 'app-00'): object => ({
  at: '0s',
  for: '2s',
  kill: { id },
  inWrite,
  restart: '1s',
});

const fieldsOf = ({ observations }: ScenarioRun, wanted: string, field: string): unknown[] =>
  observations.filter(({ kind }) => kind === wanted).map(({ data }) => data[field]);

const secondsOf = ({ observations }: ScenarioRun, wanted: string): number[] =>
  observations.filter(({ kind }) => kind === wanted).map(({ at }) => Math.round(at / 100_000) / 10);

const isRestart = `Date.now() >= Date.parse('2030-01-01T00:00:01Z')`;

test('each point leaves its own state, and nothing after it is printed, written or thrown', async () => {
  const program = `
    if (${isRestart}) console.log(fs.readdirSync('.').map((name) => name + fs.statSync(name).size).join());
    else { console.log('before'); fs.writeFileSync('f', 'x'.repeat(5000)); console.log('after'); fs.mkdirSync('g'); null.x; }`;
  const ids = ['app-00', 'app-01', 'app-02', 'app-03', 'app-04'];

  const result = await run(
    program,
    ids.map((id, index) => killAt(index + 1, id)),
    { nodes: { app: 5 } },
  );

  expect(result.verdict).toBe('pass');
  expect(ids.map((id) => logOf(result, id))).toEqual(
    ['', 'f0', 'f0', 'f4096', 'f5000'].map((left) => ['before', left]),
  );
  expect(fieldsOf(result, 'program-interrupted', 'where')).toContainEqual(
    expect.stringMatching(/^after the first 4,096 of a write of 5,000 bytes to \/app\/f, at app.ts:6/u),
  );
});

test('what was sent before the point arrives, and nothing that follows it', async () => {
  const app = `${imports}
    import { createServer } from 'node:net';
    createServer((socket) => { socket.write('a'); fs.writeFileSync('f', 'x'); socket.end('b'); }).listen(80);`;
  const client = `
    import { connect } from 'node:net';
    setTimeout(() => connect(80, 'app-00').on('data', (bytes) => console.log('' + bytes)), 100);`;
  const result = await runPrograms({ app, client }, { faults: [{ id: 'kill', ...killAt(2) }] });
  expect(logOf(result, 'client-00')).toEqual(['a']);
});

test.each([
  ['response.end(); save()', 'answered'],
  ['save(); response.end()', 'unknown'],
])('a call served by `%s` is %s', async (body, outcome) => {
  const program = `
    import { createServer } from 'node:http';
    const save = () => fs.writeFileSync('f', 'x');
    createServer((_, response) => { ${body}; }).listen(80, () => console.log('up'));`;
  const result = await run(program, [killAt(1)], {
    roles: { app: { program: './app.ts', http: { port: 80, operations: { put: 'PUT /' } } } },
    operate: [{ at: '1s', node: { id: 'app-00' }, name: 'put' }],
  });
  expect(fieldsOf(result, 'world-operation-ended', 'outcome')).toEqual([outcome]);
});

const lateWriter = `
  if (fs.existsSync('f')) JSON.parse(fs.readFileSync('f', 'utf8'));
  console.log('up');
  setTimeout(() => fs.writeFileSync('f', '1'), 500);`;

test('a failure says where the kill fell, and the restart counts from there', async () => {
  const result = await run(lateWriter, [killAt(2)]);
  expect(result.findings[0]!.message).toMatch(
    /JSON.*\n\(at 0\.5\d* s, app-00 was stopped after the creation of \/app\/f, at/u,
  );
  expect(secondsOf(result, 'world-restored')).toEqual([1.5]);
});

test('a loss of power can fall between a write and its fsync', async () => {
  const program = `console.log('up'); fs.writeFileSync('f', 'x', { flush: true }); console.log('safe');`;
  const result = await run(program, [{ at: '0s', for: '1s', powerOff: { app: '0..3' }, inWrite: 4 }], {
    nodes: { app: 4 },
  });
  expect(fieldsOf(result, 'program-log', 'line')).toEqual(['up', 'up', 'up', 'up']);
  expect(fieldsOf(result, 'world-killed', 'lost').flat()).toContain('writes to /app/f');
});

test('a point that is not reached ends in a plain kill, which is no hit of a written fault', async () => {
  const result = await run(lateWriter, [killAt(99)]);
  expect([secondsOf(result, 'world-killed'), result.verdict]).toEqual([[2], 'vacuous']);
});

test.each([1, 99])('the node is back when faults heal, with the point %i', async (point) => {
  const result = await run(lateWriter, [{ ...killAt(point), drawn: true }], { finally: { heal: '1s', settle: '1s' } });
  expect(secondsOf(result, 'world-restored')).toEqual([1]);
});

test('chaos keeps its bounds, also for kills that wait for a write', async () => {
  const chaos = { until: '20s', atOnce: { app: 1 }, strikes: 60, lasting: '100ms..200ms', kinds: ['kill'] };
  const words = {
    name: 'a',
    roles: { app: { program: './app.mjs' } },
    nodes: { app: 3 },
    chaos,
    expect: [{ sometimes: 'program-log' }],
  };
  const file = join(folderWith({ 'app.mjs': '', 'a.yaml': JSON.stringify(words) }), 'a.yaml');

  const loaded = await loadScenario({ file, overrides: [], systems: [] });
  const faults = (loaded.kind === 'refused' ? [] : loaded.scenario.faults) as TimedFault[];

  expect(faults.length).toBeGreaterThan(20);
  expect(faults.some(({ effect }) => waitsForWrite(effect))).toBe(true);
  expect(Math.max(...faults.map(endOfFault))).toBeLessThanOrEqual(20_000_000);
  for (const { trigger, effect } of faults) {
    const inForce = faults.filter((other) => other.trigger.atUs <= trigger.atUs && trigger.atUs < endOfFault(other));
    for (const other of inForce) expect(selectionsOf(other.effect)).toEqual(selectionsOf(effect));
  }
});

test('inWrite is refused where it would do nothing', async () => {
  const pause = { at: '1s', for: '1s', pause: { app: 1 }, inWrite: 1 };
  await expect(run('', [pause])).rejects.toThrow('applies only to kill and powerOff');
  await expect(run('', [{ at: '1s', kill: { app: 1 }, inWrite: 1 }])).rejects.toThrow('inWrite needs "for"');

  const ofRole = { name: 'a', nodes: { peer: 2 }, faults: [{ id: 'kill', ...killAt(1, 'peer-00') }] };
  await expect(runScenario(ofRole)).rejects.toThrow('applies only to programs, and peer is none');
});
