/** The probes of a default hunt, on mistakes that an app makes in every round and on sound methods that look like them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { stopIdlePrograms } from '../../../src/platform/subprocesses/program-pool.ts';
import { probedRules, ruleNames, type Rule } from '../../../src/protocols/flower/rules.ts';
import { needs } from '../../support/python.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { huntProject, type Config } from './default-hunt.ts';
import { runPlanted, useFlower } from './planted-runs.ts';

const project = join(import.meta.dirname, 'probed');
const silent = join(import.meta.dirname, 'silent');

useFlower();

/** Makes only the run without faults. */
const probe = (config: Config, overrides: string[] = []) => huntProject(project, config, { seeds: 0, overrides });

const mistakes: [string, Rule, string][] = [
  ['NeverLoaded', 'loading', 'returns the same arrays, bit for bit'],
  ['LoadedOnce', 'loading', 'returns the same arrays, bit for bit'],
  ['WeightNotLoaded', 'loading', 'those weights begin anew in each round'],
  ['EvaluatesFreshModel', 'loading', 'evaluates another model to the same metrics'],
  ['StatisticsOfFirstSite', 'arrays', 'is always that of a single reply'],
  ['BiasNotAggregated', 'arrays', 'is 0, expected 0.488882'],
  ['UnweightedBias', 'arrays', 'is the mean, while other arrays are the mean weighted by'],
  ['SummedStatistics', 'arrays', 'is 4 × the mean,'],
  ['CountsSortedApart', 'arrays', 'gives replies the weights of other replies'],
  ['TotalOfAllRows', 'arrays', 'the next model is 0.8 × the mean weighted by'],
  ['WeightsTakenForUpdates', 'arrays', 'the replies are weights and not updates'],
  ['BiasMixedByArrival', 'order', 'if the first comes last'],
  ['RepliesNeverCleared', 'memory', 'the replies of all rounds so far'],
  ['UpdatesNeverCleared', 'memory', 'the updates of all rounds so far'],
  ['SumNeverReset', 'memory', 'a list or a sum is never reset'],
  ['MedianNeverCleared', 'memory', 'the median of the replies of all rounds'],
  ['MetricsOfLastRound', 'metrics', 'it is the mean of the round before'],
  ['MetricsNeverCleared', 'metrics', 'the mean of all rounds so far: a list'],
  ['AccuracyOverReplies', 'metrics', 'divided by the number of replies'],
  ['ScheduleIgnored', 'settings', "'lr' has no effect"],
  ['MisspeltRate', 'settings', "'lr' has no effect"],
  ['ProximalTermOfItself', 'settings', "'proximal_mu' has no effect"],
  ['EpochsIgnored', 'settings', "'local-epochs' has no effect"],
];

/** Without its bug, every other method computes what `Averaging` does, which is shown to be sound in each API. */
const withOwnTwin = new Set([
  'LoadedOnce',
  'CountsSortedApart',
  'WeightsTakenForUpdates',
  'UpdatesNeverCleared',
  'MedianNeverCleared',
  'AccuracyOverReplies',
  'ScheduleIgnored',
  'ProximalTermOfItself',
  'EpochsIgnored',
]);

async function expectMistake(api: string, method: string, rule: Rule, words: string): Promise<void> {
  const { failures } = await probe({ api, method, bug: true });
  expect([...failures]).toEqual([[ruleNames[rule], { seed: 0, message: expect.stringContaining(words) }]]);
  if (!withOwnTwin.has(method)) return;
  expect([...(await probe({ api, method })).failures]).toEqual([]);
}

const apis = ['messages', 'legacy'];

/** The APIs differ in how calls are read, and not in how they are judged. So a rule's first mistake is made in both. */
const mistakesInApis = mistakes.flatMap((mistake, index) => {
  const isFirstOfRule = mistakes[index - 1]?.[1] !== mistake[1];
  return (isFirstOfRule ? apis : [apis[index % 2]!]).map((api) => [api, ...mistake] as const);
});

test.for(mistakesInApis)('with the %s API, %s breaks the rule %s, and its twin passes', (mistake) =>
  expectMistake(...mistake),
);

test.for(mistakes.filter(([method]) => /^(?:NeverLoaded|UnweightedBias|TotalOf|RepliesNever)/u.test(method)))(
  "in an app's own loop, %s breaks the rule %s",
  (mistake) => expectMistake('loop', ...mistake),
);

test("Averaging is sound in an app's own loop", async () => {
  expect([...(await probe({ api: 'loop' })).failures]).toEqual([]);
});

test.for<[string, string]>([
  ['Averaging', 'each array is the mean weighted by num.examples, as FedAvg promises'],
  ['PersonalArray', 'as FedAvg promises'],
  ['StatisticsSkipped', 'clients do not read the array'],
  ['HeadOfAnyReply', 'order +does not apply'],
  ['Ditto', 'it evaluates a model of its own.*with an effect: lr, mu'],
  ['FrozenArray', 'as FedAvg promises'],
  ['RateFromRunConfig', 'with an effect: lr'],
  ['SelectedReplies', 'the replies of their round give evaluate'],
])('%s is sound in both APIs, and gets no warning', async ([method, words]) => {
  for (const api of apis) {
    const { notes, failures } = await probe({ method, api });
    expect([...failures]).toEqual([]);
    expect(notes).toMatch(new RegExp(words, 'su'));
    expect(notes).not.toContain('Warning');
  }
});

test.for<[string, string]>([
  ['Momentum', 'Warning (arrays): the strategy derives from FedAvg'],
  ['DynamicRegularization', 'Warning (arrays): the strategy derives from FedAvg'],
  ['ErrorFeedback', 'Warning (memory): the model moves by the updates of all rounds'],
  ['UnusedFirstRate', "Warning (settings): the setting 'lr0' has no effect"],
  ['UnusedThreshold', "Warning (settings): the setting 'patience' has no effect"],
  ['BiasNotLoaded', "Warning (loading): clients return the array 'bias'"],
])('%s may be meant, and only gets a warning', async ([method, words]) => {
  const { notes, failures } = await probe({ method });
  expect([...failures]).toEqual([]);
  expect(notes).toContain(words);
});

test.for(apis)('with the %s API, a mean of metrics must allow for missing replies', async (api) => {
  const config = { api, method: 'MetricsOverAllSites' };
  const { failures } = await huntProject(project, { ...config, bug: true }, { seeds: 20, isSought: () => true });
  expect([...failures.keys()]).toEqual([ruleNames.metrics]);

  const { seed, message } = failures.get(ruleNames.metrics)!;
  expect(message).toContain('asked nodes replied');
  expect([...(await huntProject(project, config, { firstSeed: seed, seeds: seed })).failures]).toEqual([]);
});

test('a head that is taken from one reply is no noise, which would have to grow as replies get fewer', async () => {
  const { notes, failures } = await huntProject(project, { api: 'legacy', method: 'HeadOfAnyReply' }, { seeds: 8 });
  expect(notes).not.toContain('noise');
  expect([...failures]).toEqual([]);
});

test('a counter among the arrays does not keep the rules from being learned', async () => {
  const { notes } = await probe({});
  expect(notes).toContain('next model = mean weighted by num-examples');
  expect(notes).toContain('the order of replies does not matter');
});

test.for(probedRules)('the probe %s can be turned off', async (rule) => {
  const [method] = mistakes.find((mistake) => mistake[1] === rule && mistake[0] !== 'RepliesNeverCleared')!;
  const { notes, failures } = await probe({ method, bug: true }, [`flower.rules.${rule}=false`]);
  expect([...failures]).toEqual([]);
  expect(notes).toMatch(new RegExp(`${rule} +turned off`, 'u'));
});

test('the probes train no more often than the run, and not at all if they are off', async () => {
  const countTrainings = async (overrides: string[]): Promise<[number, string]> => {
    // A Python computes its runs 2, 16 and so on twice, to check them. As in a real hunt, this run must be its first.
    await stopIdlePrograms();
    const log = join(temporaryFolder(), 'trainings');
    const { notes } = await probe({ method: 'ManySettings', rounds: 2, log }, overrides);
    return [readFileSync(log).length, notes];
  };
  const [withoutProbes, plainNotes] = await countTrainings(['flower.probes=false']);
  expect(withoutProbes).toBe(8);
  expect(plainNotes).not.toContain('Probes');

  const [withProbes, notes] = await countTrainings([]);
  expect(withProbes).toBeGreaterThan(8);
  // An evaluation counts as a third of a training.
  expect(withProbes).toBeLessThanOrEqual(2 * 8 + 8 / 3);
  expect(notes).toContain('with an effect: lr; not tried: ');
});

// Each change of the program starts a Python, so the shuffle must keep these tests together.
describe('scripts', () => {
  test.for<[string, boolean, Rule[]]>([
    ['LoadedOnce', true, ['loading']],
    ['ProximalTermOfItself', true, ['settings']],
    ['Ditto', false, []],
  ])('client scripts are probed too: %s', async ([method, bug, rules]) => {
    const commands = [`server=python server.py ${method} ${bug}`, `clients=python client.py {index} ${method} ${bug}`];
    const overrides = [...commands.map((command) => `flower.${command}`), 'nodes.supernode=4'];
    const { failures } = await huntProject(project, {}, { seeds: 0, overrides });
    expect([...failures.keys()]).toEqual(rules.map((rule) => ruleNames[rule]));
  });

  test.for<[string, boolean, Rule[]]>([
    ['NeverLoaded', true, ['loading']],
    ['StatisticsSkipped', false, []],
  ])('a simulation is probed too: %s', async ([method, bug, rules], context) => {
    needs(context, 'cloudpickle');
    const overrides = [`flower.simulation=python simulation.py ${method} ${bug}`, 'nodes.supernode=4'];
    const { notes, failures } = await huntProject(project, {}, { seeds: 0, overrides });
    expect([...failures.keys()]).toEqual(rules.map((rule) => ruleNames[rule]));
    expect(notes).not.toContain('Warning');
  });
});

describe('the project silent', () => {
  test.for<[string, Config]>([
    ['Untrained', {}],
    ['Untrained', { api: 'legacy' }],
    ['ResultDropped', { api: 'loop' }],
  ])('a single run of %s fails, since its model never moves', async ([method, api]) => {
    const run = (bug: boolean, flower = {}, others = {}) =>
      runPlanted({ flower: { project: silent, config: { method, bug, rounds: 3, ...api }, ...flower }, ...others });
    expect((await run(true)).findings.map(({ property }) => property)).toEqual([ruleNames.movement]);
    expect((await run(true, { rules: { movement: false } })).broken).toEqual([]);
    expect((await run(true, {}, { wrap: { supernode: { as: 'zero', count: 1 } } })).broken).toEqual([]);

    const sound = await run(false);
    expect(sound.broken).toEqual([]);
    expect(sound.of('flower-judged')).toEqual([]);
  });
});
