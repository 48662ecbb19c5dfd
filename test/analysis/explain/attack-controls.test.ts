/** A control run counts only if it fails in the same way, and a rule that no role applies is never blamed. */
import { expect, test } from 'vitest';
import { runAttackControls } from '../../../src/analysis/explain/attack-controls.ts';
import { builtInScenario, runAttacked, starScenario } from '../../apps/learning/merges/scenarios.ts';

async function runControls(scenario: object) {
  const run = await runAttacked(scenario);
  const [, baseline, dead, reference] = await runAttackControls({ ...run, property: run.findings[0].property });
  return { baseline, dead, reference };
}

test('controls that pass leave the blame with the rule', async () => {
  for (const line of Object.values(await runControls(starScenario()))) {
    expect(line).toMatch(/: accuracy [\d.]+, passes$/u);
  }
});

test('a control that runs as far, and misses the bound, counts', async () => {
  const { baseline, dead } = await runControls(starScenario({ expect: [{ atEnd: { accuracy: '>= 1.5' } }] }));
  expect(baseline).toMatch(/fails too, so the failure needs no attack$/u);
  expect(dead).toMatch(/fails too, so the failure needs no forged update$/u);
});

test.each([
  ['stalls', { wait: '0s' }, {}, /stalled before its first round had ended: server-00 had not finished/u],
  [
    'gives up',
    { quorum: 7, givesUp: true },
    {},
    /ended before its first round had ended, and the failing run after 3/u,
  ],
  ['lacks a quorum', { quorum: 7 }, {}, /merged updates in 0 rounds, and the failing run in 3$/u],
  [
    'has too few updates for its rule',
    {},
    { aggregate: 'average', preAggregate: ['nnm'], byzantine: 3 },
    /merged updates in 0 rounds, and the failing run in 3: .*among 5 updates/u,
  ],
])('a control that %s without the attackers does not clear them', async (_, star, training, words) => {
  const { dead } = await runControls(starScenario({ star, training, expect: [{ atEnd: { accuracy: '>= 1.5' } }] }));
  expect(dead).toMatch(/^with the attackers dead: not shown, because /u);
  expect(dead).toMatch(words);
});

test('a control that only meets its bound too late does not clear them', async () => {
  const { dead } = await runControls(
    starScenario({ expect: [{ eventually: { accuracy: '>= 0.6', within: '1900ms' } }] }),
  );
  expect(dead).toMatch(/not shown, because the run reached the bound on accuracy, only too late$/u);
});

test('a reference rule that cannot merge so few updates is not said to be broken', async () => {
  // Multi-Krum needs seven updates, and one device is dead.
  const faults = [{ id: 'gone', at: '100ms', kill: { id: 'device-06' } }];
  const words = { faults, training: { aggregate: 'median' }, expect: [{ atEnd: { accuracy: '>= 1.5' } }] };
  const { reference } = await runControls(starScenario(words));
  expect(reference).toMatch(
    /^the same attack on the rule multi-krum: not shown, because the run merged .* among 6 updates/u,
  );
});

test('a stall counts for a run that has stalled in the same round', async () => {
  const words = { star: { wait: '0s' }, expect: [{ sometimes: 'job-done' }] };
  const killIn = async (round: number) => {
    const wrap = { device: [{ who: '0..0', as: 'ipm' }] };
    const faults = [{ id: 'cut', at: `round ${round}`, kill: { id: 'device-05' } }];
    return (await runControls(starScenario({ ...words, wrap, faults }))).dead;
  };
  expect(await killIn(1)).toMatch(/fails too, so the failure needs no forged update$/u);
  expect(await killIn(3)).toMatch(/not shown, because the run stalled before its first round had ended/u);
});

test('a built-in training that loses its quorum does not clear the attackers', async () => {
  const { dead } = await runControls(builtInScenario());
  expect(dead).toMatch(/not shown, because the run ended without accuracy; it /u);
});

test.each([
  ['sum', 'median'],
  ['sum', 'mean'],
  ['mean', 'trimmed-mean'],
])('no rule is blamed where the server merges by %s, and the scenario names %s', async (by, aggregate) => {
  const { reference } = await runControls(starScenario({ star: { by }, training: { aggregate, byzantine: 2 } }));
  expect(reference).toMatch(
    /: not shown, because no role applies the rule of training.aggregate, so no rule is to blame$/u,
  );
});
