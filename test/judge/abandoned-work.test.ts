/** An `atEnd` is neither met nor failed by a run whose concluding nodes were all removed before one had finished. */
import { Count, protocol, role, Schema } from 'orrery';
import { assertScenario, runScenario, searchScenario } from 'orrery/testing';
import { expect, test } from 'vitest';

const fit = protocol('fit', {
  messages: {},
  observations: { scored: { round: Count, loss: Schema.Finite } },
  measures: [{ name: 'loss', about: 'The error.', kind: 'scored', field: 'loss', roundField: 'round' }],
});

const server = role('server', {
  protocol: fit,
  concludes: true,
  state: { round: 0 },
  start: (node) => node.every('100ms', 'train'),
  timers: {
    train(node) {
      const round = node.state.round + 1;
      node.set({ round });
      node.observe('scored', { round, loss: 1 / round });
      if (round === 10) node.finish();
    },
  },
});

const roles = [server];
const scenarioWith = (loss: string, keys: object = {}) => ({
  name: 'fit',
  nodes: { server: 1 },
  expect: [{ atEnd: { loss } }],
  limits: { virtualTime: '10s' },
  ...keys,
});
const inRound2 = { id: 'gone', at: { observe: 'scored', where: { round: 2 } } };
const unjudged = { class: 'vacuous', message: expect.stringContaining('server-00 stayed dead or left') };

test.for([
  ['kill', '<= 0.9'],
  ['kill', '<= 0.1'],
  ['powerOff', '<= 0.9'],
  ['leave', '<= 0.9'],
] as const)('after a %s of the only concluding node, loss %s is not judged', async ([kind, loss]) => {
  const faults = [{ ...inRound2, [kind]: { server: 1 } }];
  const { verdict, findings } = await runScenario(scenarioWith(loss, { faults }), { roles });
  expect({ verdict, findings }).toMatchObject({ verdict: 'vacuous', findings: [unjudged] });
});

test.for([
  ['restarts', 1, { restart: '1s' }],
  ['has a peer that finishes', 2, {}],
] as const)('the bound is judged if the killed node %s', async ([, count, rest]) => {
  const keys = { nodes: { server: count }, faults: [{ ...inRound2, kill: { server: '0..0' }, ...rest }] };
  expect((await runScenario(scenarioWith('<= 0.1', keys), { roles })).verdict).toBe('pass');
  expect((await runScenario(scenarioWith('< 0.1', keys), { roles })).verdict).toBe('fail');
});

test('the death of the client of a built-in training leaves its bound unjudged too', async () => {
  const { findings } = await runScenario({
    name: 'orphan',
    nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 },
    training: { model: 'bowl', dimensions: 8, rounds: 6 },
    faults: [{ id: 'gone', at: 'round 4', kill: { client: 1 } }],
    expect: [{ atEnd: { accuracy: '>= 0' } }],
  });
  expect(findings).toMatchObject([{ class: 'vacuous', message: expect.stringContaining('client-00 stayed dead') }]);
});

const chaos = { until: '900ms', atOnce: { server: 1 }, dead: { server: 1 }, kinds: ['kill'] };

test('a test needs a run that finished, and does not blame the runs that could not', async () => {
  const drawn = scenarioWith('<= 0.1', { chaos });
  const verdicts = new Set<string>();
  const require = ({ verdict }: { verdict: string }): void => void verdicts.add(verdict);
  await assertScenario({ scenario: drawn, roles, require }, { numRuns: 40, seed: 1 });
  expect([...verdicts].sort()).toEqual(['pass', 'vacuous']);

  const dead = scenarioWith('<= 0.9', { faults: [{ ...inRound2, kill: { server: 1 } }] });
  await expect(assertScenario({ scenario: dead, roles }, { numRuns: 2 })).rejects.toThrow(/vacuous.*stayed dead/u);
});

test('a guided hunt does the same', async () => {
  const hunt = async (loss: string, keys: object = {}) =>
    (await searchScenario(scenarioWith(loss, { chaos, ...keys }), { roles, runs: 60 })).hunt;
  expect(await hunt('<= 0.1')).toBe('clean');
  expect(await hunt('< 0.1')).toBe('found');
  const faults = [{ ...inRound2, kill: { server: 1 } }];
  expect(await hunt('<= 0.9', { faults, chaos: { ...chaos, dead: {}, kinds: ['pause'] } })).toBe('vacuous');
});
