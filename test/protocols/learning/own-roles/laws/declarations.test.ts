/** What an author declares is judged in every run, and what nobody has declared at most warns. */
import { describe, expect, test } from 'vitest';
import { makeBuffered, makePeers } from './others.ts';
import { faults, listSentences, listWarnings, runPlain, runWithLaws } from './runs.ts';
import { makeStar } from './star.ts';

const judge = async (roles, words = {}) => listSentences(await runPlain(roles, words));
const missedRound = { faults: faults.lateMissedRound };

describe('staleness', () => {
  const stale =
    /^round \d counts the update of device-0\d for round \d, which was trained from a model that is \d rounds? old/u;

  test('none fails a server that takes a late update', async () => {
    const declared = { staleness: 'none' };
    expect(await judge(makeBuffered([], declared))).toEqual([expect.stringMatching(stale)]);
    expect(await judge(makeStar(['acceptsLate'], declared), missedRound)).toEqual([expect.stringMatching(stale)]);
    expect(await judge(makeStar([], declared), missedRound)).toEqual([]);
  });

  test('a bound allows as many rounds, and a discount must be real', async () => {
    const staleness = { rounds: Infinity, discounted: true };
    expect(await judge(makeBuffered([], { staleness }))).toEqual([]);
    expect(await judge(makeBuffered([], { staleness: { rounds: 1 } }), missedRound)).toEqual([
      expect.stringMatching(/[2-9] rounds old$/u),
    ]);
    const [undiscounted] = await judge(makeBuffered(['noDiscount'], { staleness }));
    expect(undiscounted).toMatch(/old, as much as a fresher one$/u);
  });

  test("a peer may mix a neighbour's last model again, unless it declares that none is stale", async () => {
    const words = { faults: [{ ...faults.deviceRestart[0], restart: '600ms' }] };
    const judgePeers = async (declared) => listSentences(await runWithLaws(makePeers(['mixesLast'], declared), words));
    expect(await judgePeers({})).toEqual([]);
    expect(await judgePeers({ staleness: { rounds: 1 } })).toEqual([]);
    expect(await judgePeers({ staleness: 'none' })).toEqual([
      expect.stringMatching(/counts the model of device-00 .+ 1 round old$/u),
    ]);
  });

  test('a run warns of stale updates only while nothing is declared', async () => {
    const run = await runWithLaws(makeBuffered());
    expect(run.verdict).toBe('pass');
    expect(listWarnings(run)).toEqual([expect.stringMatching(stale)]);
    expect(listWarnings(await runPlain(makeBuffered([], { staleness: { rounds: 9 } })))).toEqual([]);
  });
});

test.each([
  ['rows', [], ['equalWeights'], /^in round 1, a row of device-0\d weighs 1.03 times as much as a row of device-0\d$/u],
  [
    'equally',
    ['equalWeights'],
    [],
    /^in round 1, the update of device-0\d weighs 1.03 times as much as the update of/u,
  ],
])('weighs: %s is judged in the delivered model', async (weighs, sound, wrong, sentence) => {
  expect(await judge(makeStar([...sound, 'momentum'], { weighs }), missedRound)).toEqual([]);
  expect(await judge(makeStar(wrong, { weighs }))).toEqual([expect.stringMatching(sentence)]);
});

test.each([
  [
    'renormalise',
    [],
    ['fixedDenominator'],
    /^a missing update counts as zero: together, the 4 updates of round \d weigh 0.8,/u,
  ],
  [
    'countAsZero',
    ['fixedDenominator'],
    [],
    /^the others make up for a missing update: together, the 4 updates of round/u,
  ],
])('missing: %s is judged when an update is missing', async (missing, sound, wrong, sentence) => {
  expect(await judge(makeStar(['equalWeights', ...sound], { missing }), missedRound)).toEqual([]);
  expect(await judge(makeStar(['equalWeights', ...wrong], { missing }))).toEqual([]);
  expect(await judge(makeStar(['equalWeights', ...wrong], { missing }), missedRound)).toEqual([
    expect.stringMatching(sentence),
  ]);
});

test('a robust rule weighs equally, and the rows that the role gives it are still judged', async () => {
  const words = { training: { aggregate: 'average' } };
  expect(await judge(makeStar([], { weighs: 'equally' }), words)).toEqual([]);
  expect(await judge(makeStar(['equalWeights'], { weighs: 'rows' }), words)).toHaveLength(1);
});

test('a rate that falls by chance as much as the learners is not taken for a missing update', async () => {
  const roles = makeStar(['fallingServerRate', 'equalWeights'], { missing: 'renormalise' });
  expect(await judge(roles, { faults: [{ ...faults.lateMissedRound[0], at: 'round 5' }] })).toEqual([]);
});

test('laws for a role that the scenario lacks are refused', async () => {
  const running = runPlain(makeStar(), { training: { laws: { sever: ['once'] } } });
  await expect(running).rejects.toThrow('training.laws.sever: is no role of this scenario, which has device, server');
});

test('a waiver silences its law, and `off` silences all', async () => {
  const words = { faults: faults.missedRound };
  const waived = await runWithLaws(makeStar(['keepsUpdates'], { waives: ['spent'], staleness: { rounds: 2 } }), words);
  expect([waived.verdict, listWarnings(waived)]).toEqual(['pass', []]);

  const off = await runWithLaws(makeStar(['keepsUpdates'], { staleness: 'none' }), {
    ...words,
    training: { laws: 'off' },
  });
  expect([off.verdict, listWarnings(off)]).toEqual(['pass', []]);
  expect(off.execution.evidence.unexplored).toEqual(['the laws of training are off']);
});

test.each([
  [{ staleness: 3 }, /staleness of learning\(\) has one of the forms 'none'/u],
  [{ staleness: { rounds: -1 } }, /staleness of learning/u],
  [{ staleness: { rounds: 1, discount: true } }, /staleness of learning/u],
  [{ weighs: 'samples' }, /'rows' or 'equally'/u],
  [{ missing: 'renormalize' }, /'renormalise' or 'countAsZero'/u],
  [{ waives: 'once' }, /a list of these laws: once, spent/u],
  [{ waives: ['whole moved.centre'] }, /a list of these laws/u],
  [{ waives: ['twice'] }, /a list of these laws/u],
])('%j is refused', (declarations, message) => {
  expect(() => makeStar([], declarations)).toThrow(message);
});
