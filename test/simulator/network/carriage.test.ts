import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { limits } from '../../../src/kernel/limits.ts';
import { Boarding } from '../../../src/simulator/network/boarding.ts';
import { SimCarriage } from '../../../src/simulator/network/carriage.ts';
import { runScenario, scenarioOf } from '../../../src/testing/testing.ts';
import courier from '../../support/carriage/courier.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { runInWorld } from '../../support/simulations/run-in-world.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const talk = resolve('test/support/carriage/talk.yaml');
const training = resolve('test/support/carriage/training.yaml');
const storm = { network: { latency: '20ms', loss: '15%', corrupt: '5%', duplicate: '10%', reorder: '10%' } };
const direct = { carry: [], machines: [], expect: [{ eventually: 'training finished' }] };
const flags = (set: object) => Object.entries(set).map(([key, value]) => `${key}=${JSON.stringify(value)}`);

const ofAsks = (link: object) => ({
  id: 'asks',
  at: '1s',
  for: '2s',
  link: { from: { talker: 'all' }, to: { talker: 'all' }, messages: ['Ask'], ...link },
});

test('a training learns the same model directly, carried, and carried through a storm that is counted', async () => {
  const runs = [];
  for (const set of [direct, {}, storm]) {
    const small = { 'training.model': 'bowl', 'training.dimensions': 2_000, 'training.roundTimeout': '60s' };
    runs.push(await runInWorld(training, { world: 'sim', pack: 1, set: flags({ ...small, ...set }) }));
  }
  const [{ modelHash }, calm, stormy] = runs.map(({ verdict }) => verdict) as [Verdict, Verdict, Verdict];
  expect(modelHash).toMatch(/^[0-9a-f]{64}$/u);
  expect([calm, stormy]).toMatchObject([
    { verdict: 'pass', modelHash },
    { verdict: 'pass', modelHash },
  ]);
  expect(Object.keys(calm.rejected)).toEqual([]);
  expect(Object.keys(stormy.rejected)).toEqual(expect.arrayContaining(['pieceForged', 'pieceLost', 'pieceRepeated']));
});

type Verdict = Awaited<ReturnType<typeof runInWorld>>['verdict'];

test('a frame that goes around the carrier fails the run', async () => {
  expect((await runScenario(talk)).verdict).toBe('pass');
  const planted = vi.spyOn(SimCarriage.prototype, 'tryTake').mockReturnValue(false);
  onTestFinished(() => planted.mockRestore());
  const { findings } = await runScenario(talk);
  expect(findings.map(({ message }) => message)).toEqual([
    'a frame from talker-00 to talker-01 went around the carrier couriers',
  ]);
});

test('a run that goes on from a saved start, with pieces under way, is the run that was never saved', async () => {
  const set = { ...storm, warm: { until: '1510ms' }, faults: [ofAsks({ delay: '700ms' })] };
  await runScenario(talk, { seed: 1, set });
  const resumed = await runScenario(talk, { seed: 2, set });
  const whole = await runInWorld(talk, { world: 'sim', pack: 1, set: flags({ ...set, seed: 2 }) });
  expect([resumed.verdict, resumed.trace]).toEqual(['pass', whole.verdict.trace]);
});

describe('faults of messages strike the carried frames', () => {
  const heardOf = async (faults: object[], set = {}) => {
    const run = await runScenario(talk, { set: { faults, ...set } });
    const heard = run.observations.filter(({ kind }) => kind === 'heard');
    return { run, times: heard.map(({ at }) => Math.round(at / 100_000) / 10) };
  };
  const named = (verdict: string) => ({
    id: 'one',
    frame: { identity: 'talker-00#0>talker-01 Ask turn=1 /0', verdict },
  });

  test.each([
    ['none', [], [0.6, 1, 1.5]],
    ['hold', [ofAsks({ hold: true })], [0.6, 3, 3]],
    ['delay', [ofAsks({ delay: '300ms' })], [0.6, 1.3, 1.8]],
    ['break', [ofAsks({ break: '100%' })], [0.6, 3.1, 3.5]],
    ['a named drop', [named('drop')], [0.6, 1.5, 2]],
  ])('%s', async (_, faults, first) => {
    const { run, times } = await heardOf(faults);
    expect([run.verdict, times.slice(0, 3)]).toEqual(['pass', first]);
  });

  test('a break of the very first frame is told to its sender', async () => {
    const first = { ...ofAsks({ break: '100%' }), at: '0s', for: '700ms' };
    const { run } = await heardOf([first], { 'talk.hasty': true });
    expect(run.observations.find(({ kind }) => kind === 'answered')).toMatchObject({ data: { turn: 0 } });
    expect(run.verdict).toBe('fail');
  });

  test('a frame that has left arrives although its sender is killed, as on a link', async () => {
    const { times } = await heardOf([{ id: 'end', at: '1010ms', kill: { id: 'talker-00' } }]);
    expect(times).toEqual([0.6, 1]);
  });

  test('no more frames are held than may wait', () => {
    const hold = { fault: 'f', from: new Set(['a-00']), to: new Set(['b-00']), link: { hold: true }, messages: ['K'] };
    const parts = { faults: { rules: [hold], named: new Map() }, recorder: { hit() {}, fate() {} } };
    const refuse = vi.fn<(frame: object, reason: string) => void>();
    const boarding = new Boarding(parts as never, { board() {}, disconnect() {}, refuse });
    const frame = { from: 'a-00', to: 'b-00', kind: 'K', protocol: 'p', transport: 'stream' };
    for (let count = 0; count <= limits.sendQueueFramesMax; count += 1) boarding.offer(frame as never);
    expect([boarding.clear('a-00').length, refuse.mock.calls]).toEqual([4_096, [[frame, 'queueFull']]]);
  });

  test('but a partition strikes the carrier, whose pieces come again', async () => {
    const cut = { id: 'cut', at: '900ms', for: '2s', partition: [{ ids: ['talker-00', 'courier-00'] }, 'rest'] };
    const { run, times } = await heardOf([cut]);
    expect(run.verdict).toBe('pass');
    expect(times[1]).toBeGreaterThan(2.9);
    expect(run.execution.rejected['pieceLost']).toBeGreaterThan(0);
  });
});

test('why names the inner message, and shrink finds that the failure needs no carrier', async () => {
  const folder = temporaryFolder();
  const set = flags({ 'talk.hasty': true, faults: [ofAsks({ break: '100%' })] }).flatMap((one) => ['--set', one]);
  expect((await orreryHere(['run', talk, '--out', 'run', ...set], { folder })).stdout).toContain('verdict=fail');
  const why = await orreryHere(['why', 'run'], { folder });
  expect(why.stdout + why.stderr).toContain('lost Ask turn=1 to talker-01');
  const shrunk = await orreryHere(['shrink', 'run', '--out', 'small.yaml'], { folder });
  expect(shrunk.stdout).toContain('nodes=6..2');
  expect(shrunk.stderr).toContain('It also fails when nothing is carried over couriers.');
  expect(readFileSync(join(folder, 'small.yaml'), 'utf8')).not.toContain('carry');
});

test('why tells of a killed machine without the steps of its carrier', async () => {
  const faults = [{ id: 'down', at: '1200ms', kill: { id: 'talker-01' }, restart: '100ms' }];
  const set = flags({ 'talk.hasty': true, faults }).flatMap((one) => ['--set', one]);
  const { stdout, stderr } = await orreryHere(['why', talk, ...set], { folder: temporaryFolder() });
  expect(stdout + stderr).toMatch(/\d +talker-01 +restarts/u);
  expect(stdout + stderr).not.toMatch(/\d +courier-0\d /u);
});

test.each([
  [{ machines: [{ talker: 'all', courier: '0..1' }] }, 'pairs nodes by index, but names 3 of talker and 2 of courier'],
  [{ machines: [{ talker: '0..3', courier: 'all' }] }, 'not every index in 0..3 is that of a talker'],
  [{ machines: [{ talkr: 0, courier: 0 }] }, 'unknown role "talkr"'],
  [{ machines: [['talker-00']] }, 'a machine has 2 to 64 nodes, not 1'],
  [{ machines: [{ talker: 'all', courier: 'all' }, ['talker-00', 'talker-01']] }, 'puts talker-00 on a second machine'],
  [{ machines: [{ talker: '0..1', courier: '0..1' }] }, 'talker-02 has no carrier couriers on its machine'],
  [{ machines: [['talker-00', 'courier-00', 'courier-01']] }, 'courier-00 and courier-01 are on one machine'],
  [
    { machines: [{ talker: 0, courier: 0 }], carry: [{ nodes: { id: 'talker-00' }, over: 'couriers' }] },
    'talker-00 may talk to talker-01, which has no carrier couriers on its machine',
  ],
  [{ carry: [{ nodes: 'talker', over: 'tunnels' }] }, 'no node of this scenario is a carrier "tunnels"'],
  [{ carry: [{ nodes: 'all', over: 'couriers' }] }, 'couriers needs the messages of courier to work'],
  [{ carry: [{ nodes: 'talkers', over: 'couriers' }] }, 'unknown role "talkers"'],
  [{ carry: [1, 2].map(() => ({ nodes: 'talker', over: 'couriers' })) }, 'names talker-00 again'],
])('%j is refused', async (set, words) => {
  await expect(scenarioOf(talk, { set })).rejects.toThrow(words);
});

test.each([
  [
    { 'training.model': 'bowl', 'training.dimensions': 1_000_000, 'training.roundTimeout': '4s' },
    'allows 4s, but a model of 4,000,000 bytes for 3 workers and an update of 4,000,000 bytes need at least 18.5s over ' +
      'couriers (870,000 bytes a second, with a round trip of 0.1s): raise training.roundTimeout to 151s, or',
  ],
  [
    { 'training.joinTimeout': '1s', 'training.roundTimeout': '1s' },
    /raise training.roundTimeout to \d+s and training.join/u,
  ],
  [{ 'training.joinTimeout': '1s' }, /training\.joinTimeout.* allows 1s, but the data, about [\d,]+ bytes each/u],
])('%j is too much for the carrier, and refused with the numbers', async (set, words) => {
  const ended = await orreryHere(['run', training, ...flags(set).flatMap((one) => ['--set', one])], {
    folder: temporaryFolder(),
  });
  expect(ended.stdout).toContain('verdict=invalid');
  expect(ended.stderr).toMatch(words);
});

test('a carrier whose pieces have no room for a message is refused', async () => {
  const figures = () => ({ ...courier.carrier.figures(), pieceBytesMax: 100 });
  const roles = [{ ...courier, carrier: { name: 'couriers', figures } }];
  await expect(runScenario(talk, { roles })).rejects.toThrow('has a pieceBytesMax of 100, and needs at least 256');
});
