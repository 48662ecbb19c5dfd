/** Vaults and sealed messages in the simulator, under its faults. */
import { expect, expectTypeOf, test } from 'vitest';
import { twins } from '../../../src/authoring/actors/adversaries/twins.ts';
import { act, defineRole, roleSetup, save, vault, type RoleEvent } from '../../../src/authoring/actors/define.ts';
import type { DiskFault, Fault } from '../../../src/faults/faults.ts';
import { primitivesNode } from '../../../src/platform/primitives.ts';
import { lease, listener, speaker } from '../../support/actors/whispers.ts';
import { contentOf, fault, nodes, simulated, SimulatedRun, type Setting } from '../../support/simulations/sim-world.ts';

const [from, to] = ['speaker-00', 'listener-00'];
const others = [
  { id: from, role: speaker, config: {} },
  { id: to, role: listener, config: {} },
];
/** Frames are faster than the disk, so one that left early would arrive before a crash. */
const calm: Setting = {
  others,
  disk: { saveUs: 8_000 },
  network: { latency: { kind: 'constant', valueUs: 100 } },
  virtualTimeMaxUs: 2_000_000,
};
const diskFault = (disk: DiskFault, atUs = 0, forUs = 9e6): Fault =>
  fault('disk', { kind: 'disk', who: nodes(from), disk, forUs }, atUs);
/** In the middle of the third write. */
const crash = fault('crash', { kind: 'kill', who: nodes(from), restartAfterUs: 1_000 }, 64_000);
const noncesOf = (run: SimulatedRun): number[] => run.of('heard').map(({ data }) => Number(data['nonce']));

test('private content and blobs arrive, on one schedule with stand-ins, real cryptography and --pure', () => {
  const [run, real] = [simulated(calm), simulated({ ...calm, primitives: primitivesNode })];
  for (const one of [run, real]) expect(one.of('heard').filter(({ data }) => data['intact'] === true)).toHaveLength(12);
  expect(contentOf(run.inputsOf(to, 'Whisper')[0]!)).toMatchObject({ from, session: 's' });
  const scheduleOf = ({ given }: SimulatedRun): unknown =>
    given.map(({ atUs, node, type, input }) => [atUs, node, type, input.dice]);
  expect(scheduleOf(real)).toEqual(scheduleOf(run));
  const hashes = run.hashes();
  expect(real.hashes()).not.toEqual(hashes);
  expect(simulated({ ...calm, pure: true }).hashes()).toEqual(hashes);
});

test('an answer is the next input: at once, or when its write is durable', () => {
  const pause = fault('pause', { kind: 'pause', who: nodes(from), forUs: 10_000 }, 22_000);
  const run = simulated({
    ...calm,
    device: { serviceUs: 50 },
    faults: [pause, diskFault({ stall: true }, 41_000, 100_000)],
  });
  expect(run.timesAt(to, 'vaultDone').slice(1)).toEqual(run.timesAt(to, 'Whisper'));
  expect(run.timesAt(from, 'vaultDone').slice(1, 3)).toEqual([32_000, 141_000]);
  const types = run.inputsOf(from).map(({ type }) => type);
  expect(new Set(types.filter((_, index) => types[index - 1]?.includes('speak')))).toEqual(new Set(['vaultDone']));
  expect(run.timesAt(to, 'Whisper')[1]).toBeGreaterThan(141_000);
});

test.each<DiskFault>([{}, { tornWrites: true }, { reorder: true }])(
  'a crash during a write reuses no nonce: %o',
  (disk) => {
    const runs = [1, 2, 3, 4, 5, 6].map((seed) =>
      noncesOf(simulated({ ...calm, seed, faults: [diskFault(disk), crash] })),
    );
    for (const nonces of runs) expect(new Set(nonces).size).toBe(12);
    // Some disks kept the write, and some did not.
    expect(new Set(runs.map((nonces) => nonces[2]))).toEqual(new Set([3_000, 4_000]));
  },
);

test('a failed write undoes its command', () => {
  const run = simulated({ ...calm, faults: [diskFault({ full: true }, 30_000, 60_000), crash] });
  expect(contentOf(run.inputsOf(from, 'vaultRefused')[0]!)).toMatchObject({
    ticket: 'lease',
    call: -1,
    reason: 'diskFull',
  });
  expect(contentOf(run.inputsOf(from, 'sendRefused')[0]!)).toMatchObject({ kind: 'Whisper', reason: 'unknownSession' });
  expect(noncesOf(run).slice(0, 4)).toEqual([1_000, 1_001, 1_002, 2_000]);
});

test('a disk that lies takes the vault back, and bit rot empties it', () => {
  const lied = [1, 2, 3].map(
    (seed) => noncesOf(simulated({ ...calm, seed, faults: [diskFault({ lyingSync: true }), crash] }))[2]!,
  );
  expect(Math.min(...lied)).toBeLessThan(3_000);
  const run = simulated({ ...calm, faults: [diskFault({ bitRot: 1 }), crash] });
  expect(contentOf(run.inputsOf(from, 'restored')[1]!)).toEqual({ type: 'restored', records: {}, damaged: ['$vault'] });
  expect(noncesOf(run)[2]).toBe(1_000);
});

const tamper = fault('tamper', {
  kind: 'link',
  from: nodes(from),
  to: nodes(to),
  link: { tamper: 0.5 },
  messages: ['Whisper'],
});

test('a changed frame is counted and told, and the session goes on', () => {
  const run = simulated({ ...calm, faults: [tamper] });
  const told = run.inputsOf(to, 'openFailed').filter((one) => contentOf(one)['reason'] === 'notAuthentic');
  expect(contentOf(told[0]!)).toMatchObject({ peer: from, session: 's' });
  expect(run.rejected('notAuthentic')).toBe(told.length);
  expect(run.of('heard').filter(({ data }) => data['intact'] === true)).toHaveLength(12);
});

test('a run that is restored after every event is the same run', () => {
  const setting = { ...calm, virtualTimeMaxUs: 150_000, faults: [tamper, crash, diskFault({ lyingSync: true })] };
  let run = new SimulatedRun(setting);
  run.world.begin();
  while (run.world.advance(1).kind === 'budget') run = new SimulatedRun(setting).resume(run.save());
  expect(run.hashes()).toEqual(simulated(setting).hashes());
});

test('a saved start serves many runs, as warm starts need', () => {
  const setting = { ...calm, faults: [crash] };
  const first = new SimulatedRun(setting);
  first.world.begin();
  first.world.advance(Infinity, 25_000);
  const saved = first.world.save();
  first.finish();
  for (const run of [new SimulatedRun(setting), new SimulatedRun(setting)]) {
    run.world.load(saved);
    run.finish();
    expect(run.given.map(({ input }) => input)).toEqual(
      first.given.filter(({ atUs }) => atUs >= 25_000).map(({ input }) => input),
    );
  }
});

test('each of two twins gets its own answers', () => {
  const wrapping = { id: 'wrap', definition: twins, options: { sides: [[], [from]] }, liars: [to], honest: [] };
  const run = simulated({ ...calm, virtualTimeMaxUs: 80_000, others: [others[0]!, { ...others[1]!, wrapping }] });
  expect(noncesOf(run)).toEqual([1_000, 2_000, 3_000]);
});

test('`restored` precedes the answer to a command of the first step', () => {
  const entry = act<object, RoleEvent>(() => ({ commands: [vault(0, lease.call({ peer: to }))] }));
  const machine = roleSetup<object, RoleEvent>().createMachine({
    context: {},
    initial: 'up',
    states: { up: { entry } },
  });
  const run = simulated({ others: [{ id: from, role: defineRole({ ...speaker, machine }), config: {} }] });
  expect(run.given.map(({ type }) => type)).toEqual(['start', 'restored', 'vaultDone']);
});

test('a role without a vault may use the names of the vault', () => {
  type Own = RoleEvent<never, { type: 'operation'; amount: number }>;
  expectTypeOf<Extract<Own, { type: 'operation' }>['amount']>().toBeNumber();
  const entry = act<object, Own>(() => ({ commands: [save('$vault', 7)] }));
  const machine = roleSetup<object, Own>().createMachine({ context: {}, initial: 'up', states: { up: { entry } } });
  const { acts: _, ciphers: __, ...plain } = speaker;
  const runOf = (role: typeof speaker): SimulatedRun =>
    simulated({ others: [{ id: from, role: defineRole({ ...role, machine }), config: {} }], faults: [crash] });
  expect(contentOf(runOf(plain).inputsOf(from, 'restored')[1]!)['records']).toEqual({ $vault: 7 });
  expect(() => runOf(speaker)).toThrow('belongs to the vault');
});
