/** Which laws a written run teaches, fails or warns of, and what its models consist of. */
import { expect, test } from 'vitest';
import { nameLaw } from '../../../../../src/protocols/learning/own-roles/laws/catalogue.ts';
import { makeLaws } from '../../../../../src/protocols/learning/own-roles/laws/enforcement.ts';
import { devices, evenRounds, firstWeights, makeProtocol, makeSetting, server, WrittenRun } from './written-runs.ts';

const [one, other] = devices;

function writeSoundRun(rounds) {
  const run = new WrittenRun();
  const models = run.writeRounds(evenRounds(rounds));
  return { run, model: models.at(-1) };
}

/** A run whose last round counts the update of one device twice. */
function writeDoubledRun(round = 2) {
  const { run, model } = writeSoundRun(round - 1);
  const [part] = run.trainAll(round, model);
  run.deliver(round, run.merge(round, model, [part, part]));
  return run;
}

function listFailures(run, properties) {
  const states = properties.map((property) => property.start());
  return run.observations.flatMap((observation) =>
    properties.filter((property, place) => !property.observe(states[place], observation).holds).map(({ name }) => name),
  );
}

function listWarnings(run, declarations, setting) {
  const watch = makeLaws(makeProtocol(declarations)).watch(makeSetting(setting));
  for (const observation of run.observations) watch?.observe(observation);
  return watch?.listWarnings().map(({ name }) => name) ?? [];
}

const learned = (laws) => ({ section: { laws } });

test.each([
  ['is not learned', {}, {}, 'warns'],
  ['is learned for the server', {}, learned({ server: ['once'] }), 'fails'],
  ['is learned for another role', {}, learned({ server: ['whole'], device: ['once'] }), 'warns'],
  ['is off', {}, learned('off'), 'passes'],
  ['is waived', { waives: ['once'] }, learned({ server: ['once'] }), 'passes'],
  ['is stated though waived', { waives: ['once'] }, { stated: new Set([nameLaw('once')]) }, 'fails'],
  ['is stated though off', {}, { ...learned('off'), stated: new Set([nameLaw('once')]) }, 'fails'],
])('a broken law that %s has the right effect on its run', (_, declarations, setting, effect) => {
  const properties = makeLaws(makeProtocol(declarations)).listProperties(makeSetting(setting));
  const run = writeDoubledRun();
  expect(listFailures(run, properties)).toEqual(effect === 'fails' ? [nameLaw('once')] : []);
  expect(listWarnings(run, declarations, setting)).toEqual(effect === 'warns' ? [nameLaw('once')] : []);
});

test('a declared law fails a run without having been learned, and each run is judged afresh', () => {
  const properties = makeLaws(makeProtocol({ weighs: 'equally', staleness: 'none' })).listProperties(makeSetting());
  const run = new WrittenRun();
  run.writeRounds([[0.3, 0.7]]);
  expect([listFailures(run, properties), listFailures(run, properties)]).toEqual([
    [nameLaw('weighs')],
    [nameLaw('weighs')],
  ]);
});

test('a habit is judged at the end of a complete run, and does not put its plain law in force', () => {
  const properties = makeLaws(makeProtocol()).listProperties(
    makeSetting(learned({ server: ['once stepped.updates[] = 1'] })),
  );
  const judgeEnd = (complete) => {
    const run = writeDoubledRun();
    const input = ['updates[]', run.train(one, 3, firstWeights)];
    run.deliver(3, run.step(3, [input, input]).weights);
    run.end(complete);
    return listFailures(run, properties);
  };
  expect([judgeEnd(true), judgeEnd(false)]).toEqual([[nameLaw('once')], []]);
});

test('a repeated training that counts twice warns only in a synchronous run', () => {
  const run = new WrittenRun();
  const parts = [...run.trainAll(1, firstWeights, [0.5, 0]), ...run.trainAll(1, firstWeights, [0.5, 0])];
  const model = run.merge(1, firstWeights, parts);
  const declarations = { staleness: { rounds: 1 } };
  expect(listWarnings(run, declarations)).toEqual([nameLaw('repeat')]);
  run.merge(2, model, run.trainAll(1, firstWeights, [0, 1]));
  expect(listWarnings(run, declarations)).toEqual([]);
});

test.each([
  ['a simulated run', {}, 1],
  ['a run that is cut short', { complete: false }, 0],
  ['a simulated run with a crash', { crashes: true }, 1],
  ['a live run', { isLive: true }, 1],
  ['a live run with a crash', { isLive: true, crashes: true }, 0],
  ['a personal delivery', { isPersonal: true }, 0],
  ['the start of a resumed run', { rounds: 0 }, 0],
])('a model that no job has made decides whether a declared law can be judged in %s', (_, conduct, count) => {
  const { rounds = 1, complete, crashes, isLive = false, isPersonal } = conduct;
  const { run } = writeSoundRun(rounds);
  if (crashes) run.restart(server);
  run.deliver(2, 'unknown', { isPersonal });
  run.end(complete);
  expect(run.judge({ weighs: 'rows' }, { isLive }).checks.filter(({ isUnjudged }) => isUnjudged)).toHaveLength(count);
});

test('an own job hides the factors of the updates that it has computed with, and no others', () => {
  const laws = ['once', 'turns', 'whole', 'state', 'rate', 'steady', 'weighs', 'missing', 'staleness'];
  const listHidden = (run, declarations) => {
    const { judge } = run.judge(declarations);
    return laws.filter((law) => judge.findObstacle(law) !== undefined);
  };
  const { run, model } = writeSoundRun(1);
  expect(listHidden(run)).toEqual([]);

  const { weights } = run.step(1, [['weights', model]]);
  const merged = run.deliver(2, run.merge(2, weights, run.trainAll(2, weights)));
  expect(listHidden(run)).toEqual(['whole', 'state', 'rate', 'steady']);

  run.deliver(3, run.step(3, [['weights', merged]]).weights);
  expect(listHidden(run, { staleness: { rounds: 1 } })).toEqual(laws.slice(2, -1));
  expect(listHidden(run, { staleness: { rounds: 1, discounted: true } })).toEqual(laws.slice(2));
});

function learn(run, declarations) {
  run.end();
  const { value, notes } = makeLaws(makeProtocol(declarations)).learn([run.observations], makeSetting());
  const entries = /server: \[(.*)\]/u.exec(value)?.[1].split(', ') ?? [];
  return { value, ofServer: entries.filter((entry) => !entry.includes(' = ')), notes: notes.join('\n') };
}

test('a law is learned from four checks that all support it, unless it is waived', () => {
  expect(learn(writeSoundRun(3).run).ofServer).not.toContain('once');
  expect(learn(writeSoundRun(4).run).ofServer).toEqual(['once', 'spent', 'repeat', 'base', 'whole']);
  expect(learn(writeSoundRun(4).run, { waives: ['base'] }).ofServer).toEqual(['once', 'spent', 'repeat', 'whole']);
  expect(learn(writeDoubledRun(5)).ofServer).not.toContain('once');
});

test('a law that at most a fifth of its checks break is called a possible bug', () => {
  expect(learn(writeDoubledRun(5)).notes).toContain('twice (1 of 5 checks, which may be a bug');
  expect(learn(writeDoubledRun(4)).notes).toContain('twice (1 of 4 checks)');
});

test('a run with stale updates teaches no law of synchronous protocols, but the habits of its server', () => {
  const { run, model } = writeSoundRun(4);
  run.merge(6, run.merge(5, model, run.trainAll(5, model, [1, 0])), run.trainAll(5, model, [0, 1]));
  const { value, ofServer, notes } = learn(run);
  expect(value).toContain('"ahead merge.updates[] from train.update = 0"');
  expect(value).not.toMatch(/device: .*"ahead train/u);
  expect(ofServer).toEqual(['once', 'spent', 'whole']);
  expect(notes).toContain('staleness: { rounds: N }');
});

test.each([
  [[0.25, 0.75], "staleness: 'none'; weighs: 'rows'; missing"],
  [[0.5, 0.5], "staleness: 'none'; weighs: 'equally'; missing"],
  [[0.75, 0.25], "staleness: 'none'; missing"],
])('the factors %j of 10 and 30 rows suggest the declarations %s', (factors, suggestion) => {
  const run = new WrittenRun();
  run.writeRounds([factors], [10, 30]);
  expect(learn(run).notes).toContain(suggestion);
});

function findModel(run, declarations, setting) {
  const watch = makeLaws(makeProtocol(declarations)).watchContents(makeSetting(setting));
  for (const observation of run.observations) watch.observe(observation);
  return watch.findModel(nameLaw('once'));
}

const listFactors = ({ contributions }) => contributions.map(({ round, learner, factor }) => [round, learner, factor]);

test('a broken law is about the model of its first violation, whose counterpart is found in the sound run', () => {
  const run = writeDoubledRun();
  const [part] = run.trainAll(3, firstWeights);
  run.merge(3, firstWeights, [part, part]);
  const { contents, counterpart } = findModel(run, {}, learned({ server: ['once'] }));
  expect(contents).toMatchObject({ name: 'the merged model of round 2 at server-00', firstWeights: 1, caveats: [] });
  expect(listFactors(contents)).toEqual([
    [1, one, 0.5],
    [1, other, 0.5],
    [2, one, 1],
  ]);

  const last = writeSoundRun(4).run.observations.find((observation) => counterpart.observe(observation));
  expect(last).toMatchObject({ node: server, data: { job: 'merge', round: 3 } });
  expect(listFactors(counterpart.contents).slice(2)).toEqual([
    [2, one, 0.5],
    [2, other, 0.5],
  ]);
});

test("without a violation the server's last model is shown, with remarks on its stale and late updates", () => {
  const run = new WrittenRun();
  const models = run.writeRounds([
    [1, 0],
    [1, 0],
  ]);
  const parts = [...run.trainAll(2, models[1], [0, 0.25]), ...run.trainAll(3, models[1], [0.75, 0])];
  run.deliver(3, run.merge(3, models[2], parts));
  run.deliver(3, models[1], { node: one });
  const { contents } = findModel(run);
  expect(contents.name).toBe('the model of round 3 at server-00');
  expect(contents.contributions).toEqual([
    { round: 1, learner: one, factor: 1 },
    { round: 2, learner: one, factor: 1 },
    { round: 2, learner: other, factor: 0.25, remark: 'was first counted in round 3' },
    { round: 3, learner: one, factor: 0.75, remark: 'was trained from the model of round 1' },
  ]);
});

test.each([
  ['rows', [0.25, 0.75]],
  ['equally', [0.5, 0.5]],
])('with weighs: %s, the parts of a robust rule get the inexact factors %j', (weighs, factors) => {
  const run = new WrittenRun();
  run.deliver(1, run.merge(1, firstWeights, run.trainAll(1, firstWeights, [1, 1]), [10, 30]));
  const { contributions, caveats } = findModel(run, { weighs }).contents;
  expect(contributions.map(({ factor }) => factor)).toEqual(factors);
  expect(caveats).toEqual([expect.stringContaining('robust rule')]);
});

test("a model with an attacker's update is inexact, and that update is not held to the declared weights", () => {
  const run = new WrittenRun();
  run.adversaries.add(other);
  run.writeRounds([[0.1, 0.9]]);
  expect(findModel(run).contents.caveats).toEqual([expect.stringContaining('Attackers')]);
  expect(run.listVerdicts('weighs', { weighs: 'equally' })).toEqual([]);
});
