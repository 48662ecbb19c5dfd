/** The laws find bugs behind the user's own jobs, and the sound twin of each bug passes under the same faults. */
import { runScenario, searchScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { learnLawsOfTest } from '../../../../../src/testing/learned-laws.ts';
import { makeElastic } from './elastic.ts';
import { faults, folder, listSentences, makeScenario, runPlain, runWithLaws } from './runs.ts';

/** The server dies while the devices answer, so it asks for the same round again. */
const repeatedRound = [
  { id: 'slow', at: 'round 4', for: '300ms', pause: { device: '0..0' } },
  { id: 'kill', at: 'round 4 + 200ms', kill: { server: 1 }, restart: '50ms' },
];

const bugs = [
  [
    'dropsOwn',
    faults.deviceRestart,
    /^the model counts the job learned of round \d at device-00, but its "own" is dropped/u,
  ],
  [
    'trainsAgain',
    repeatedRound,
    /^the job learned of round 4 at device-0\d takes "own" of the job learned of round 4/u,
  ],
  [
    'resetsCounter',
    faults.deviceRestart,
    /^"turn" turns back from \d to 1 in the job learned of round \d at device-00$/u,
  ],
  [
    'pads',
    faults.lateMissedRound,
    /^server-00 counts "pull" of the job learned of round 4 at device-0\d twice, in round 4$/u,
  ],
  [
    'keepsPulls',
    faults.lateMissedRound,
    /^server-00 counts "pull" of the job learned of round 3 at device-00 .+ rounds 3 and 4/u,
  ],
  ['relabels', faults.lateMissedRound, /with "round" \d, although the round of that value gives 4$/u],
  ['keepsOldCentre', faults.lostRound, /^"copy" of the job learned of round \d at device-00 is no longer a copy/u],
];

test.each(bugs)('%s is found, and its sound twin passes', async (bug, faultsOfBug, sentence) => {
  const words = { faults: faultsOfBug };
  expect(listSentences(await runWithLaws(makeElastic([bug]), words))).toContainEqual(expect.stringMatching(sentence));
  expect(listSentences(await runWithLaws(makeElastic(), words))).toEqual([]);
});

test('a server may take late results under their own round', async () => {
  const run = await runWithLaws(makeElastic(['acceptsLate']), { faults: faults.lateMissedRound });
  expect([run.verdict, listSentences(run)]).toEqual(['pass', []]);
});

test('a find names the waiver of its one habit, which lifts no other', async () => {
  const words = { faults: faults.deviceRestart };
  const { findings } = await runWithLaws(makeElastic(['dropsOwn']), words);
  expect(findings[0].message).toContain("waives: ['kept learned.own']");
  const judge = async (waives) => (await runWithLaws(makeElastic(['dropsOwn'], { waives }), words)).verdict;
  expect([await judge(['kept learned.own']), await judge(['kept moved.momentum'])]).toEqual(['pass', 'fail']);
});

test('the search aims a single crash between two saves, and the find repeats without learning', async () => {
  const roles = makeElastic(['savesApart']);
  const chaos = { until: '3s', atOnce: { server: 1 }, kinds: ['kill'] };
  const { failure } = await searchScenario(makeScenario(roles, { chaos }), { folder, roles, runs: 12 });
  expect(failure.message).toMatch(
    /the job moved of round (\d) at server-00 takes "momentum" of the job moved of round \1/u,
  );
});

test('a declared law is judged through own jobs, or the run fails', async () => {
  const late = { faults: faults.lateMissedRound };
  expect((await runPlain(makeElastic([], { staleness: 'none' }), late)).verdict).toBe('pass');
  expect(listSentences(await runPlain(makeElastic(['acceptsLate'], { staleness: 'none' }), late))).toEqual([
    expect.stringMatching(/update of device-00 for round 4, which was trained from a model that is \d rounds? old/u),
  ]);
  const discounted = makeElastic(['acceptsLate'], { staleness: { rounds: 9, discounted: true } });
  expect(listSentences(await runPlain(discounted, late))).toEqual([expect.stringContaining('cannot be judged')]);
  expect(listSentences(await runPlain(makeElastic([], { weighs: 'rows' })))).toEqual([
    'the declared law weighs cannot be judged, because Orrery cannot follow the arithmetic of your own jobs',
  ]);
});

test('own jobs leave the laws in force that need no factors', async () => {
  const roles = makeElastic();
  const { set } = await learnLawsOfTest(makeScenario(roles), { folder, roles });
  for (const law of ['descent', 'forward', 'turns', 'heard', 'kept', 'single', 'ahead', 'label', 'counter']) {
    expect(JSON.stringify(set)).toMatch(new RegExp(`\\b${law}\\b`, 'u'));
  }
  expect((await runScenario(makeScenario(roles), { folder, roles, set })).verdict).toBe('pass');
});
