/** `atEnd`, the baseline run, and the warning about an `eventually` that no longer holds. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { engine } from '../../src/cli/built-in-engine.ts';
import { endProperty, finalMeasuresKind } from '../../src/judge/end-bounds.ts';
import { learnBaseline } from '../../src/run/baseline.ts';
import { toYaml } from '../../src/scenario/write.ts';
import { runScenario, scenarioOf } from '../../src/testing/run-scenario.ts';
import { orrery } from '../cli/console.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** The median holds one liar off until most honest workers die. */
const sound = {
  name: 'late-ruin',
  nodes: { bootstrap: 1, aggregator: 1, worker: 5, client: 1 },
  training: { model: 'bowl', dimensions: 8, rounds: 14, quorum: '40%', aggregate: 'median', byzantine: 0 },
  wrap: { worker: { as: 'sign-flip', ids: ['worker-00'], factor: 10 } },
};
const ruined = { ...sound, faults: [{ id: 'deaths', at: 'round 11', kill: { worker: '2..4' } }] };
const met = { eventually: { accuracy: '>= 0.5' } };

function write(scenario: object, ...expected: object[]): string {
  const file = join(temporaryFolder(), 'late-ruin.yaml');
  writeFileSync(file, JSON.stringify({ ...scenario, expect: expected }));
  return file;
}

async function command(...words: string[]) {
  const ended = await orrery(words, engine);
  return { exitCode: ended.exitCode, text: [...ended.words, ...ended.results].join(' ').replaceAll(/\s+/gu, ' ') };
}

test.each([{ accuracy: '>= 0.8' }, { accuracy: '>= baseline - 0.1' }, { accuracy: '> baseline * 0.9' }])(
  '%j fails a model that is ruined late, and passes its sound twin',
  async (atEnd) => {
    expect((await runScenario(write(sound, { atEnd }))).findings).toEqual([]);
    const { findings, measures } = await runScenario(write(ruined, met, { atEnd }));
    expect(findings).toMatchObject([{ class: 'fail', property: `atEnd accuracy ${atEnd.accuracy}` }]);
    expect(findings[0]!.facts[0]!.words).toBe(`accuracy was ${measures['accuracy']} in round 14`);
  },
);

test('a training that never recovers does not meet a bound that its last value meets', async () => {
  const faults = [{ id: 'end', at: 'round 11', kill: { aggregator: 1 } }];
  const file = write({ ...sound, faults, limits: { virtualTime: '20s' } }, { atEnd: { accuracy: '>= 0.5' } });
  const { findings } = await runScenario(file);
  expect(findings.at(-1)).toMatchObject({ class: 'stalled', message: expect.stringContaining('was unfinished') });
});

test.each([
  [{ values: { loss: 0.7 } }, { holds: true }],
  [{ values: { loss: 0.71 } }, { holds: false, expired: true }],
  [{ values: { loss: NaN } }, { holds: false, expired: true }],
  [{ values: {} }, { holds: false, because: 'loss was never measured' }],
  [{ round: 4 }, { holds: false, because: 'the delivered model, of round 4, was not evaluated' }],
])('the end %j gives %j', (end, outcome) => {
  const measure = { name: 'loss', kind: 'scored', field: 'loss', roundField: 'round' };
  const bound = { kind: 'eventually', comparison: '==', bound: -0.1, baseline: { factor: 1, value: 0.8 } } as const;
  const property = endProperty(measure, bound, true);
  const [state, seen] = [property.start(), { sequence: 1, at: 0, node: '', role: '', honest: true }];
  property.observe(state, { ...seen, kind: 'scored', data: { loss: 0.7, round: 3 } });
  const data = { values: { loss: 0.7 }, round: 3, awaitsNoNode: true, ...end };
  expect(property.observe(state, { ...seen, kind: finalMeasuresKind, data })).toMatchObject(outcome);
});

describe('the fact under a broken bound', () => {
  function judge(scores, finalLoss) {
    const measure = { name: 'loss', kind: 'scored', field: 'loss', roundField: 'round' };
    const property = endProperty(measure, { kind: 'eventually', comparison: '<=', bound: 0.1 }, true);
    const [state, seen] = [property.start(), { sequence: 9, at: 0, node: '', role: '', honest: true }];
    for (const [sequence, [node, round, loss]] of scores.entries()) {
      property.observe(state, { ...seen, sequence, node, kind: 'scored', data: { loss, round } });
    }
    const data = { values: { loss: finalLoss }, round: 2, awaitsNoNode: true };
    return property.observe(state, { ...seen, kind: finalMeasuresKind, data });
  }

  test.each([
    ['the peer whose model is delivered', ['peer-01', 2, 0.7], 'loss was 0.5 in round 2'],
    ['the first of peers with equal values', ['peer-01', 2, 0.5], 'loss was 0.5 in round 2'],
    ['no slow peer of an earlier round', ['peer-01', 1, 0.5], 'loss was 0.5 in round 2'],
    ['the largest value, if that is the final one', ['peer-00', 3, 0.2], 'loss was 0.5 in round 2'],
  ])('cites %s', (_, later, words) => {
    expect(judge([['peer-00', 2, 0.5], later], 0.5)).toMatchObject({
      because: 'loss ended at 0.5, not <= 0.1',
      facts: [{ node: 'peer-00', words }],
    });
  });

  test('gives the value of the result, if no node has measured it', () => {
    expect(judge([['peer-00', 2, 0.4]], 0.5).facts).toMatchObject([
      { words: 'loss was measured for the last time, and the result of the run gives it as 0.5' },
    ]);
  });
});

describe('the baseline', () => {
  const atEnd = { accuracy: '>= baseline - 0.1' };

  test('is the run without faults and adversaries, and is stored for a replay', async () => {
    const { wrap: _, ...calm } = sound;
    const { measures } = await runScenario(write(calm, met));
    const [file, out] = [write(ruined, { atEnd }), join(temporaryFolder(), 'run')];
    expect(await command('run', file, '--no-report', '--out', out)).toMatchObject({ exitCode: 20 });
    expect(readFileSync(join(out, 'scenario.resolved.yaml'), 'utf8')).toContain(`baseline: ${measures['accuracy']}\n`);
    expect(readFileSync(join(out, 'verdict.json'), 'utf8')).toContain((await runScenario(file)).trace);
    expect((await command('replay', out)).text).toContain('The replay agreed');
  });

  test.each([met, { atEnd: { accuracy: '>= 0.8' } }, { atEnd: { ...atEnd, baseline: 0.9 } }])(
    'is not run for %j',
    async (line) => {
      const { scenario } = await scenarioOf(write(ruined, line), {});
      expect(await learnBaseline(scenario, () => Promise.reject(new Error('it was run')))).toBe(scenario);
    },
  );

  test('gives no value if it stalls', async () => {
    const { scenario } = await scenarioOf(write(ruined, { atEnd }), {});
    const stalled = { findings: [{ property: '' }], measures: { accuracy: 0.1 } };
    expect(await learnBaseline(scenario, async () => stalled)).toBe(scenario);
  });
});

test.each([
  { accuracy: '>= 90%' },
  { loss: '<=baseline*1.5', baseline: -1e-9 },
  { loss: '< baseline - 0' },
  { metrics: { auc: '> baseline + 1e-7' } },
])('%j is written as it was read', async (atEnd) => {
  const file = write(sound, { atEnd });
  const { scenario, registry } = await scenarioOf(file, {});
  writeFileSync(file, toYaml(scenario, registry));
  expect((await scenarioOf(file, {})).scenario.expect).toEqual(scenario.expect);
});

test.each([
  [{ atEnd: { accuracy: '>= baseline - 3%' } }, '">= baseline - 0.03"'],
  [{ atEnd: { accuracy: '>= 0.9', baseline: 1 } }, 'has no effect'],
  [{ atEnd: { accuracy: '>= 0.9', within: '3 rounds' } }, 'within'],
  [{ atEnd: {} }, 'exactly one measure'],
  [{ eventually: { accuracy: '>= baseline' } }, 'a comparison such as'],
])('%j is refused', async (line, words) => {
  await expect(scenarioOf(write(sound, line), {})).rejects.toThrow(words);
});

test.each([
  ['run', ['--no-report'], 'no longer holds: accuracy ended at'],
  ['hunt', ['--seeds', '1..2', '--jobs', '1'], 'no longer held at the end of 2 runs'],
])('a %s says that an `eventually` no longer holds, and passes', async (verb, flags, words) => {
  const judge = (scenario: object) =>
    command(verb, write(scenario, met), ...flags, '--out', join(temporaryFolder(), 'out'));
  expect(await judge(ruined)).toEqual({ exitCode: 0, text: expect.stringContaining(words) });
  expect(await judge(sound)).toEqual({ exitCode: 0, text: expect.not.stringContaining('no longer') });
});
