/** Each mutator adds the faults that it is meant to find bugs with, and none that the bounds forbid. */
import { expect, test } from 'vitest';
import { hashOfName } from '../../../src/analysis/search/hashes.ts';
import { healAndIsolate } from '../../../src/analysis/search/isolation.ts';
import { healedAt } from '../../../src/analysis/search/paths.ts';
import { RandomMutator } from '../../../src/analysis/search/random-mutator.ts';
import { ReceiverRestarts } from '../../../src/analysis/search/receiver-restarts.ts';
import { RecoveryFaults } from '../../../src/analysis/search/recovery-faults.ts';
import { Frequencies, Timeouts } from '../../../src/analysis/search/statistics.ts';
import { createSweep } from '../../../src/analysis/search/sweep.ts';
import { TargetedMutator } from '../../../src/analysis/search/targeted-mutator.ts';
import { isolationTuning, recoveryTuning } from '../../../src/analysis/search/tuning.ts';
import { makeContext, nodes, origin } from './written-search.ts';

const listFaults = ({ schedule }) => schedule.path.mutations.map(({ fault }) => fault);
const nameAction = ({ effect }) => (effect.kind === 'link' ? Object.keys(effect.link)[0] : effect.kind);

/** The nodes take 20 steps in turn. Each sends to the next node, whose step follows from that message. */
function runRing(context, mutator) {
  const { simulation } = context;
  for (let sequence = 0; sequence < 20; sequence += 1) {
    simulation.world.now += 400;
    const [sender, receiver] = [sequence % nodes.length, (sequence + 1) % nodes.length];
    const event = { type: 'Ping', from: nodes.at(sender - 1) };
    const step = { node: simulation.nodes.get(nodes[sender]), event, sequence, cause: sequence - 1, effects: [1] };
    mutator.beforeSend(
      step,
      { from: nodes[sender], to: nodes[receiver], sender, receiver, kind: 'Ping', transport: 'datagram' },
      1,
      1,
    );
    mutator.afterStep(step, 2, 1);
  }
  return context.schedule.path.mutations;
}

const mutators = {
  random: (context) => new RandomMutator(context),
  targeted: (context) => new TargetedMutator(context),
  sweep: (context) => createSweep(context, 8_000),
};
const runSeeds = (name, bounds) =>
  Array.from({ length: 60 }, (_, seed) => {
    const context = makeContext({ seed, untilUs: 7_000, ...bounds });
    return runRing(context, mutators[name](context));
  });

test.each([
  ['random', ['kill', 'powerOff', 'pause', 'partition', 'delayUs', 'loss', 'duplicate']],
  ['sweep', ['kill', 'powerOff', 'pause', 'partition', 'disk', 'delayUs', 'loss', 'duplicate']],
  ['targeted', ['kill', 'powerOff', 'delayUs', 'loss']],
])('the %s mutator tries %j, only at the nodes that may be struck and within the fault window', (name, actions) => {
  const runs = runSeeds(name, { strikesMax: 2 });
  const mutations = runs.flat();
  expect(mutations.map(({ fault }) => nameAction(fault))).toEqual(expect.arrayContaining(actions));
  expect(new Set(mutations.flatMap(({ victim }) => victim ?? []))).toEqual(new Set(nodes.slice(0, 3)));
  expect(Math.max(...mutations.map(healedAt))).toBeLessThanOrEqual(7_000);
  expect(Math.max(...runs.map((run) => run.filter(({ victim }) => victim !== undefined).length))).toBe(2);
});

test.each(Object.keys(mutators))('the %s mutator only delays messages if the bounds allow nothing else', (name) => {
  const kinds = makeContext().bounds.kinds.filter((kind) => kind.name === 'link');
  const mutations = runSeeds(name, { kinds, strength: { loss: 0, break: 0 } }).flat();
  expect(new Set(mutations.map(({ fault }) => nameAction(fault)))).toEqual(new Set(['delayUs']));
});

test('the targeted mutator follows a chain of messages for at most four steps', () => {
  const runs = runSeeds('targeted', {
    untilUs: 100_000,
    topology: { ...makeContext().bounds.topology, struck: nodes },
  });
  const countSteps = (run) =>
    run.filter(({ fault }) => fault.effect.kind === 'link' && fault.trigger.atUs % 400 === 99).length;
  expect(Math.max(...runs.map(countSteps))).toBe(4);
});

/** Every chance comes true but the given ones, and every other draw gives its first outcome. */
const scriptDraws = (context, ...missed) => ({
  ...context,
  random: {
    chance: (chance) => !missed.includes(chance),
    pick: (items) => items[0],
    between: (min) => min,
    salt: () => 1,
  },
});

test.each([
  ['two holders that are a minority', nodes.slice(1, 3), nodes.slice(1, 3)],
  ['the holders that may be struck', nodes.slice(1), nodes.slice(1, 3)],
  ['half of the role if the holders are a majority', nodes.slice(0, 3), nodes.slice(3)],
])('isolation cuts off %s', (_, holders, isolated) => {
  const context = scriptDraws(makeContext(), isolationTuning.restartChance);
  healAndIsolate(context, holders);
  expect(listFaults(context).map(({ effect }) => effect.from.nodes)).toEqual([
    isolated,
    nodes.filter((node) => !isolated.includes(node)),
  ]);
});

test('the peers of an isolated node restart one after another', () => {
  const context = scriptDraws(makeContext({ roles: [{ role: 'peer', nodes, atOnceMax: 1 }] }));
  healAndIsolate(context, [nodes[1]]);
  expect(
    listFaults(context)
      .slice(2)
      .map(({ trigger, effect }) => [effect.who.nodes, trigger.atUs, effect.restartAfterUs]),
  ).toEqual([
    [[nodes[0]], 102, 10],
    [[nodes[2]], 134, 10],
  ]);
});

/** The second faults of the first node, which reads its disk at 100 µs and then saves. */
function listSecondFaults({ victim = nodes[0], downUs = 10, missed = [], saves = 0, hasDiskFaults = true }) {
  const kinds = makeContext().bounds.kinds.filter(({ name }) => hasDiskFaults || name !== 'disk');
  const context = scriptDraws(makeContext({ kinds }), ...missed);
  // The last of each list of alternatives is a sure fault after three saves.
  context.random.pick = (items) => items.at(-1);
  const effect = { kind: 'kill', who: { kind: 'nodes', nodes: [victim] }, restartAfterUs: downUs };
  context.schedule.strike(victim, 10, effect, origin);
  const faults = new RecoveryFaults(context);
  const node = context.simulation.nodes.get(nodes[0]);
  node.disk.busyUntil = 200;
  faults.afterStep({ node, event: { type: 'restored' }, effects: [] });
  for (let save = 0; save < saves; save += 1) {
    faults.afterStep({ node, event: { type: 'Ping' }, effects: [hashOfName('save')] });
  }
  return listFaults(context)
    .slice(1)
    .map((fault) => fault.effect.disk ?? 'restartAfterUs' in fault.effect);
}

test('only a node that the search has crashed gets a second fault, at once or at the drawn save', () => {
  const { fullDiskChance, slowDiskChance } = recoveryTuning;
  expect(listSecondFaults({})).toEqual([{ full: true }]);
  expect(listSecondFaults({ victim: nodes[1] })).toEqual([]);
  expect(listSecondFaults({ missed: [fullDiskChance], saves: 3 })).toEqual([]);
  expect(listSecondFaults({ missed: [fullDiskChance], saves: 4 })).toEqual([{ slowFactor: 5 }]);
  expect(listSecondFaults({ missed: [fullDiskChance, slowDiskChance], saves: 9 })).toEqual([{ stall: true }]);
  expect(listSecondFaults({ hasDiskFaults: false, saves: 4 })).toEqual([true]);
});

test('a receiver is up again a millisecond before its delayed message, by a crash that is scheduled only when it is near', () => {
  const context = scriptDraws(makeContext({ nowUs: 99 }));
  const restarts = new ReceiverRestarts(context);
  restarts.noteDelay(nodes[1], 5_000);
  restarts.noteDelay(nodes[2], 500);
  restarts.afterStep();
  expect(listFaults(context)).toEqual([]);
  context.simulation.world.now = 4_000;
  restarts.afterStep();
  expect(context.schedule.path.mutations.map((mutation) => [mutation.victim, healedAt(mutation)])).toEqual([
    [nodes[1], 4_100],
  ]);
});

test('a step is fully rare up to a hundredth of all steps', () => {
  const frequencies = new Frequencies();
  const common = Array.from({ length: 198 }, () => frequencies.rarityOf(1));
  expect(common.at(-1)).toBeCloseTo(0.01, 9);
  expect([frequencies.rarityOf(2), frequencies.rarityOf(2)]).toEqual([1, 1]);
});

test.each([
  [{ beat: [10], election: [150, 250], report: [600] }, 200],
  [{ beat: [10], election: [599] }, 599],
  [{ tick: [10], beat: [29] }, 100],
  [{ tick: [10], beat: [40] }, 40],
  [{ tick: [1], beat: [4] }, 30],
])('in a fault window of 3,000 µs, the timers %j have a usual time-out of %i µs', (timers, usualUs) => {
  const timeouts = new Timeouts(3_000);
  for (const [event, delays] of Object.entries(timers)) for (const delayUs of delays) timeouts.armed(event, delayUs);
  expect(timeouts.usualUs).toBe(usualUs);
});
