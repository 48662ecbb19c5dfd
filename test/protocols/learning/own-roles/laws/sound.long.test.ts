/** No law fails a sound protocol in a guided search, whatever its habits, also with attackers and robust rules. */
import { assertScenario, searchScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../../support/temporary-folder.ts';
import { makeElastic } from './elastic.ts';
import { makeBuffered, makePeers } from './others.ts';
import { folder, makeScenario } from './runs.ts';
import { makeStar } from './star.ts';

const chaos = (roles) => ({
  until: '3s',
  atOnce: { ...(roles.length > 1 && { server: 1 }), device: 2 },
  kinds: ['kill', 'powerOff', 'pause', 'partition', 'link'],
  lasting: '10ms..1500ms',
});

async function search(roles, words = {}) {
  const scenario = makeScenario(roles, { chaos: chaos(roles), ...words });
  const { hunt, failure } = await searchScenario(scenario, { folder, roles, runs: 8 });
  return failure?.message ?? hunt;
}

const declared = { staleness: 'none', weighs: 'rows', missing: 'renormalise' };

test.each([
  [['rests', 'trainsAgain'], declared],
  [['samples', 'fallingRate'], declared],
  [['twoTrainings'], declared],
  [['fallingServerRate'], declared],
  [['momentum', 'rareCheckpoints'], declared],
  [['samplesWithReplacement'], {}],
  [['weightDecay'], declared],
  [['fixedDenominator'], {}],
  [['fixedDenominator', 'equalWeights'], { weighs: 'equally', missing: 'countAsZero' }],
  [['acceptsLate', 'discounts'], { staleness: { rounds: Infinity, discounted: true } }],
])('a server with the habits %j is clean', async (habits, declarations) => {
  expect(await search(makeStar(habits, declarations))).toBe('clean');
});

test('asynchronous updates and peers are clean', async () => {
  expect(await search(makeBuffered())).toBe('clean');
  expect(await search(makePeers())).toBe('clean');
  expect(await search(makePeers(['mixesLast']))).toBe('clean');
});

test.each([[[]], [['acceptsLate']]])('own jobs with the habits %j are clean', async (habits) => {
  expect(await search(makeElastic(habits))).toBe('clean');
});

test.each([
  ['median', ['mimic', 'stale-replay', 'silence', 'alie']],
  ['krum', ['sign-flip', 'stale-replay']],
])('attackers are not held against honest nodes that merge by %s', async (aggregate, as) => {
  const words = {
    nodes: { server: 1, device: 7 },
    training: { aggregate, byzantine: 1 },
    wrap: { device: { who: '0..0', as } },
  };
  expect(await search(makeStar(['momentum'], declared), words)).toBe('clean');
  expect(await search(makePeers(), { wrap: words.wrap })).toBe('clean');
});

test('a search and a property test find a bug for which no invariant is written', async () => {
  const roles = makeStar(['forgetsRound']);
  expect(await search(roles)).toMatch('"rounds never run backwards": server-00 delivers its model of round');

  const faults = { kinds: ['kill'], nodes: ['server-00'], untilMs: 800, lastingMsMax: 100 };
  const options = { scenario: makeScenario(roles), folder, faults, keepIn: temporaryFolder(), shrinkMsMax: 0 };
  const parameters = { numRuns: 8, seed: 1 };
  await expect(assertScenario({ ...options, roles }, parameters)).rejects.toThrow('rounds never run backwards');
  await assertScenario({ ...options, roles: makeStar() }, parameters);
});
