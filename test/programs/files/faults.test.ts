/** Programs with files under the faults of a scenario. */
import { describe, expect, test } from 'vitest';
import type { ScenarioRun } from '../../../src/testing/testing.ts';
import { logOf, runPrograms } from '../../support/programs/programs.ts';
import { imports, run } from './run.ts';

const nodes = { id: 'app-00' };

const timesOf = ({ observations }: ScenarioRun): number[] =>
  observations.filter(({ kind }) => kind === 'program-log').map(({ at }) => Math.floor(at / 100_000) / 10);

test('a power failure says what it took', async () => {
  const program = `fs.appendFileSync('log', 'x'); fs.fsyncSync(fs.openSync('.')); console.log('up');`;
  const { observations } = await run(program, [{ at: '1s', powerOff: { app: '0..7' } }], { nodes: { app: 8 } });
  const lost = observations.filter(({ kind }) => kind === 'world-killed').map(({ data }) => String(data['lost']));
  expect(new Set(lost)).toEqual(new Set(['writes to /app/log', 'undefined']));
});

test('a kill at an observation keeps the writes before it, and not those after it', async () => {
  const program = `
    if (fs.existsSync('f')) console.log(fs.readFileSync('f', 'utf8'));
    else { fs.writeFileSync('f', 'before'); console.log('{"kind":"half-way"}'); fs.writeFileSync('f', 'after'); }`;
  const result = await run(program, [{ at: { observe: 'half-way' }, kill: nodes, restart: '1s' }]);
  expect(logOf(result, 'app-00')).toEqual(['before']);
});

describe('a synchronous fsync', () => {
  const slowly = { disk: { save: '1s' } };

  test('holds back later output and timers for the time of a save', async () => {
    const program = `
      const [file, start] = [fs.openSync('f', 'w'), Date.now()];
      setTimeout(() => console.log('timer'), 500);
      for (const word of ['first', 'second']) { console.log(word); fs.fsyncSync(file); }
      console.log(Math.round((Date.now() - start) / 1000));
      setTimeout(() => console.log('later'), 1000);`;
    const result = await run(program, [], slowly);
    expect(logOf(result, 'app-00')).toEqual(['first', 'second', '2', 'timer', 'later']);
    expect(timesOf(result)).toEqual([0, 1, 2, 2, 3]);
  });

  test('lets earlier bytes go, and makes later requests wait', async () => {
    const app = `${imports}
      import { createServer } from 'node:net';
      createServer((socket) => { socket.write('a'); fs.fsyncSync(fs.openSync('.')); socket.end('b'); }).listen(80);`;
    const client = `
      import { connect } from 'node:net';
      for (const ms of [100, 600]) setTimeout(() => connect(80, 'app-00').on('data', (b) => console.log('' + b)), ms);`;
    const result = await runPrograms({ app, client }, { ...slowly, network: { latency: '1ms' } });
    expect(logOf(result, 'client-00').join('')).toBe('abab');
    expect([...new Set(timesOf(result))]).toEqual([0.1, 1.1, 2.1]);
  });

  test('that a kill cuts short is followed by nothing', async () => {
    const program = `
      if (fs.existsSync('f')) console.log(fs.readFileSync('f', 'utf8'));
      else { fs.writeFileSync('f', 'before', { flush: true }); fs.writeFileSync('f', 'after'); console.log('done'); }`;
    const result = await run(program, [{ at: '500ms', kill: nodes, restart: '1s' }], slowly);
    expect(logOf(result, 'app-00')).toEqual(['before']);
  });
});

describe.each(['fs.appendFileSync', 'await fsp.appendFile'])('%s', (append) => {
  const writer = `
    for (let n = 0; n < 3; n += 1) {
      await sleep(1000);
      try { ${append}('f', 'x'); console.log('ok'); } catch (error) { console.log(error.message); }
    }`;
  const during = (harm: object): object[] => [{ at: '1500ms', for: '1s', disk: { nodes, ...harm } }];

  test('fails while the disk is full', async () => {
    const result = await run(writer, during({ full: true }));
    expect(logOf(result, 'app-00')).toEqual(['ok', expect.stringMatching(/^ENOSPC: no space left.*, write/u), 'ok']);
    expect(result.verdict).toBe('pass');
  });

  test('that crashes on the full disk counts as a hit of that fault', async () => {
    const program = `await sleep(2000); ${append}('f', 'x');`;
    const full = { for: '1s', disk: { nodes, full: true } };
    const faults = [
      { id: 'missed', at: '100ms', ...full },
      { id: 'met', at: '1500ms', ...full },
    ];
    const { findings, faultHits } = await run(program, faults);
    expect(findings[0]!.message).toContain('uncaught Error: ENOSPC');
    expect(findings[0]!.class).toBe('crash');
    expect(faultHits).toMatchObject({ met: 1, missed: 0 });
  });

  test.each([
    [{ stall: true }, [1, 2.5]],
    [{ slowFactor: 30 }, [1, 2.3]],
  ])('waits for a disk with %j', async (harm, times) => {
    const result = await run(writer, during(harm), { disk: { save: '10ms' } });
    expect([timesOf(result).slice(0, 2), result.verdict]).toEqual([times, 'pass']);
  });
});

test('a small disk takes what fits, and has room again after a removal', async () => {
  const program = `
    try { fs.writeFileSync('f', Buffer.alloc(3000)); } catch (error) { console.log(error.code, fs.statSync('f').size); }
    fs.rmSync('f');
    fs.writeFileSync('g', Buffer.alloc(1000));`;
  const result = await run(program, [], { disk: { size: '1000 B' } });
  expect([logOf(result, 'app-00'), result.verdict]).toEqual([['ENOSPC 1000'], 'pass']);
});

test.each(['tornWrites', 'reorder', 'lyingSync', 'bitRot'])('%s hits at a power failure', async (name) => {
  const program = `fs.appendFileSync('f', 'synced', { flush: true }); fs.appendFileSync('f', 'not'); console.log('up');`;
  const app = { app: '0..5' };
  const faults = [
    { at: '0s', disk: { nodes: app, [name]: name === 'bitRot' ? '100%' : true } },
    { at: '1s', kill: app, restart: '1s' },
    { at: '3s', powerOff: app, restart: '1s' },
  ];
  const { faultHits, verdict } = await run(program, faults, { nodes: { app: 6 } });
  expect([faultHits['fault-0']! > 0, verdict]).toEqual([true, 'pass']);
});

test('a kill leaves the file of a Unix socket, which the next process has to remove', async () => {
  const program = `
    import { createServer } from 'node:net';
    const server = createServer().listen('app.sock', () => console.log('listening'));
    server.on('error', (error) => { console.log(error.code); fs.rmSync(error.address); server.listen(error.address); });`;
  const result = await run(program, [{ at: '1s', kill: nodes, restart: '1s' }]);
  expect(logOf(result, 'app-00')).toEqual(['listening', 'EADDRINUSE', 'listening']);
});

test('a restore brings back the files of its backup', async () => {
  const program = `
    if (fs.existsSync('f')) console.log(fs.readFileSync('f', 'utf8'));
    else for (const n of '123') { fs.appendFileSync('f', n, { flush: true }); await sleep(1000); }`;
  const result = await run(program, [{ at: '1500ms', for: '3s', restore: { nodes } }]);
  expect([logOf(result, 'app-00'), result.verdict]).toEqual([['12'], 'pass']);
});

test('calls that are under way together end in any order, and a long chain takes few steps', async () => {
  const program = `
    await Promise.all([fsp.appendFile('f', 'a'), fsp.appendFile('f', 'b')]);
    console.log(fs.readFileSync('f', 'utf8'));
    const file = await fsp.open('f', 'a');
    for (let n = 0; n < 1000; n += 1) await file.write('x');`;
  const { observations, execution } = await run(program, [], { nodes: { app: 6 } });
  const lines = observations.filter(({ kind }) => kind === 'program-log').map(({ data }) => data['line']);
  expect(new Set(lines)).toEqual(new Set(['ab', 'ba']));
  expect(execution.events).toBeLessThan(6 * 150);
});

test.each([
  ['exits', 'process.exit()', ['world-left', 1]],
  ['does not exit', '', ['world-killed', 11]],
])('a program that %s after SIGTERM can still write', async (_, last, end) => {
  const program = `
    setInterval(() => {}, 1000);
    process.on('SIGTERM', async () => {
      await sleep(50);
      await fsp.writeFile('f', 'last words', { flush: true });
      console.log(await fsp.readFile('f', 'utf8'));
      ${last}
    });`;
  const result = await run(program, [{ at: '1s', leave: nodes }], { limits: { virtualTime: '15s' } });
  const { kind, at } = result.observations.find(({ data }) => 'how' in data)!;
  expect([logOf(result, 'app-00'), kind, Math.floor(at / 1e6)]).toEqual([['last words'], ...end]);
});
