/** Sweeps, and branches of branches, are ordinary scenarios: a cold run does the same, within the bounds of chaos. */
import { assert, expect, test } from 'vitest';
import { Archive } from '../../../src/analysis/search/archive.ts';
import { boundsOf, type Bounds } from '../../../src/analysis/search/bounds.ts';
import { BranchRunner } from '../../../src/analysis/search/branch-runner.ts';
import {
  beginOf,
  healedAt,
  mutationsBefore,
  scenarioTo,
  type Mutation,
  type Point,
} from '../../../src/analysis/search/paths.ts';
import { Random } from '../../../src/analysis/search/random.ts';
import { ReceiverRestarts } from '../../../src/analysis/search/receiver-restarts.ts';
import { activeMutations } from '../../../src/analysis/search/schedule.ts';
import type { SearchSubject } from '../../../src/analysis/search/types.ts';
import { canBeSaid } from '../../../src/analysis/shrink/trials.ts';
import { ProgramRunner } from '../../../src/compute/program-runner.ts';
import type { Observation } from '../../../src/kernel/properties.ts';
import { AnswersInMemory } from '../../../src/platform/subprocesses/kept-answers.ts';
import { ownerFor } from '../../../src/run/execute.ts';
import { TrialRunner } from '../../../src/run/trial.ts';
import { delayOf, endOfFault } from '../../../src/simulator/faults/steering.ts';
import { chatterOver, type Transport } from './chatter.ts';
import { subjectOf, subjectOfText } from './subject.ts';

const told = ({ at, node, kind, data }: Observation) => ({ at, node, kind, data });

/** What a scenario's `chaos` says, stated again so that the search's reading of it is tested too. */
const usualLimits = {
  untilUs: 2_000_000,
  atOnce: 1,
  recoveryUs: 0,
  strikesMax: Infinity,
  strikeUsMin: 1,
  delayUsMax: Infinity,
};
type Limits = typeof usualLimits;

/** The keys of `chaos` that a mutation goes beyond. */
function excessesOf(mutation: Mutation, mutations: readonly Mutation[], limits: Limits, bounds: Bounds): string[] {
  const { effect } = mutation.fault;
  const link = effect.kind === 'link' ? effect.link : {};
  const spanUs = endOfFault(mutation.fault) - beginOf(mutation);
  const strikes = mutations.filter(({ fault }) => fault.effect.kind !== 'link');
  const beside = strikes.filter((other) => {
    const overUs = healedAt(other) + ('restartAfterUs' in other.fault.effect ? limits.recoveryUs : 0);
    return beginOf(other) <= beginOf(mutation) && beginOf(mutation) < overUs;
  });
  // A link that holds all kinds of messages drops the datagrams among them.
  const drops = link.hold === true && !('messages' in effect) && bounds.topology.transports.has('datagram');
  const excesses = {
    until: healedAt(mutation) > limits.untilUs,
    atOnce: new Set(beside.map(({ victim }) => bounds.topology.ways?.firstOf(victim!) ?? victim)).size > limits.atOnce,
    kinds: bounds.kinds.every(({ name }) => name !== effect.kind),
    strikes: strikes.length > limits.strikesMax,
    lasting: spanUs > bounds.lastingUs.max || (strikes.includes(mutation) && spanUs < limits.strikeUsMin),
    delay: (link.hold === true ? spanUs : delayOf(mutation.fault)) > limits.delayUsMax,
    loss: bounds.strength.loss === 0 && (drops || 'loss' in link || 'duplicate' in link),
    break: bounds.strength.break === 0 && 'break' in link,
  };
  return Object.entries(excesses).flatMap(([key, isBeyond]) => (isBeyond ? `${key}: ${JSON.stringify(mutation)}` : []));
}

async function setUp({ root, registry, files }: SearchSubject) {
  const bounds = boundsOf(root, registry);
  const [trials, random] = [new TrialRunner(), new Random(1)];
  const archive = new Archive(random, bounds.untilUs);
  const runner = new BranchRunner(bounds, random, archive);
  const machine = trials.machineFor(files, new ProgramRunner(undefined, new AnswersInMemory()));
  const base = bounds.baseOf(1);
  const calls = base.calls && (await ownerFor(base.calls, base, registry, { pure: false }));
  runner.addSimulation(base, { registry, machine, calls });
  return { bounds, trials, archive, runner, simulation: runner.simulationOf(1)! };
}

/** Returns the most mutations of a branch. */
async function checkBranches(subject: SearchSubject, limits: Limits): Promise<number> {
  const { registry, files } = subject;
  const { bounds, trials, archive, runner, simulation } = await setUp(subject);
  let mutationsMax = 0;
  for (let run = 1; run <= 40; run += 1) {
    const from: Point | undefined = archive.choose();
    const open = from === undefined ? [] : activeMutations(from.path, from.atUs, bounds);
    const path = {
      seed: 1,
      from,
      salt: run % 2 ? run : undefined,
      mutations: open,
      lastNumber: from?.path.lastNumber ?? 0,
    };
    for (const awaited of run % 14 === 2 ? runner.sweep(path) : runner.explore(path)) await awaited;
    archive.keep(path, simulation.progressUs);
    const point = runner.point!;
    const mutations = mutationsBefore(point);
    mutationsMax = Math.max(mutationsMax, mutations.length);
    expect(mutations.flatMap((mutation) => excessesOf(mutation, mutations, limits, bounds))).toEqual([]);
    if (run % 4 > 0) continue;
    const scenario = scenarioTo(point, simulation.scenario);
    const cold: Observation[] = [];
    const watch = { observe: (one: Observation) => void cold.push(one) };
    await trials.execute({ ...scenario, virtualTimeMaxUs: point.atUs }, { registry, files, watch });
    const isCompared = ({ kind, at }: Observation) => simulation.judge.kinds.has(kind) && at < point.atUs - 1;
    expect(simulation.observations.filter(isCompared).map(told)).toEqual(cold.filter(isCompared).map(told));
    expect(canBeSaid(scenario, registry)).toBe(true);
  }
  return mutationsMax;
}

test.each([
  ['vr/forgotten-view-change', ['vr.bug=none'], 0],
  ['zab/ack-before-history', ['zab.bug=none', 'chaos.recovery=200ms', 'chaos.lasting=50ms..2s'], 200_000],
])('the branches of %s', async (name, overrides, recoveryUs) => {
  const subject = await subjectOf(`test/canaries/published/${name}.yaml`, overrides);
  expect(await checkBranches(subject, { ...usualLimits, untilUs: 7_000_000, recoveryUs })).toBeGreaterThan(10);
});

const lossless = 'kinds: [link], strength: { loss: 0%, break: 0%, delay: 30ms }';
const narrow = 'strikes: 1..2, lasting: 100ms..150ms, recovery: 300ms';

test.each<[number, Transport, Transport, string, Partial<Limits>]>([
  [1, 'stream', 'stream', '', {}],
  [9, 'datagram', 'stream', '', { atOnce: 3 }],
  [4, 'datagram', 'datagram', lossless.replace('break: 0%, ', ''), { delayUsMax: 30_000 }],
  [4, 'stream', 'datagram', lossless, { delayUsMax: 30_000 }],
  [4, 'stream', 'stream', lossless, { delayUsMax: 30_000 }],
  [4, 'stream', 'stream', 'kinds: [powerOff, pause, disk]', { atOnce: 2 }],
  [5, 'datagram', 'datagram', narrow, { strikesMax: 2, strikeUsMin: 100_000, recoveryUs: 300_000 }],
])('the branches of %i nodes, by %s and %s, within { %s }', async (nodes, ofQuestions, ofReplies, chaos, given) => {
  const limits = { ...usualLimits, ...given };
  const text = `name: chatter
nodes: { chatter: ${nodes} }
workload: { calls: 10, every: 200ms, from: 100ms }
chaos: { until: 2s, atOnce: { chatter: ${limits.atOnce} }, ${chaos} }
limits: { virtualTime: 3s }
expect: [{ sometimes: heard }]
`;
  const subject = await subjectOfText(text, [chatterOver(ofQuestions, ofReplies)]);
  expect(await checkBranches(subject, limits)).toBeGreaterThan(1);
});

test.each<Transport>(['stream', 'datagram'])('the branches of three machines, by %s', async (transport) => {
  const text = `name: machines
nodes: { chatter: 6 }
machines: [[chatter-00, chatter-01], [chatter-02, chatter-03], [chatter-04, chatter-05]]
chaos: { until: 2s, atOnce: { chatter: 3 } }
limits: { virtualTime: 3s }
expect: [{ sometimes: heard }]
`;
  const subject = await subjectOfText(text, [chatterOver(transport, transport)]);
  expect(await checkBranches(subject, usualLimits)).toBeGreaterThan(1);
});

test('the receiver of a delayed message is up again just before it arrives', async () => {
  const text =
    'name: late\nnodes: { chatter: 3 }\nchaos: { until: 3s, atOnce: { chatter: 1 } }\nexpect: [sometimes: heard]';
  const { runner } = await setUp(await subjectOfText(text, [chatterOver('datagram', 'datagram')]));
  const prefix = { seed: 1, from: undefined, salt: undefined, mutations: [], lastNumber: 0 };
  const arrivalUs = 1_080_000;

  const restarts = Array.from({ length: 12 }).flatMap(() => {
    const begun = runner.begin({ ...prefix, from: { path: prefix, atUs: 1_000_000 }, mutations: [] }).next();
    assert(begun.done);
    const receiverRestarts = new ReceiverRestarts(begun.value);
    receiverRestarts.noteDelay('chatter-01', 80_000);
    receiverRestarts.afterStep();
    return begun.value.schedule.path.mutations;
  });

  expect(new Set(restarts.map(({ victim }) => victim))).toEqual(new Set(['chatter-01']));
  expect(Math.max(...restarts.map(healedAt))).toBeLessThan(arrivalUs);
  expect(Math.min(...restarts.map(healedAt))).toBeGreaterThan(arrivalUs - 22_000);
});
