/**
 * Every scenario that ships keeps its promises with the first of twenty seeds, with the surrogate where it
 * trains, and in the trace that is pinned; test/scenarios/later-seeds.long.test.ts takes the other seeds, and
 * test/scenarios/trained.long.test.ts its real training. A scenario that breaks promises on purpose passes
 * if it breaks those that it names.
 */
import { describe, expect, test } from 'vitest';
import { breaksItsSchema, declaredKinds, kindsByRole } from './support/actors/observation-shapes.ts';
import { lineOf, pinnedLines, pinnedScenarios } from './support/simulations/pinned-traces.ts';
import { verdictOf } from './support/simulations/shipped-scenarios.ts';

const pins = pinnedLines();

test('there are scenarios to run', () => expect(pinnedScenarios()).toContain('scenarios/kill-five-workers.yaml'));

describe.each(pinnedScenarios())('%s', (file) => {
  test('passes with seed 1, in the trace that is pinned (npm run pin -- "REASON" pins another)', async () => {
    const misshapen: Record<string, unknown> = {};
    const verdict = await verdictOf(file, 1, 'surrogate', {
      onObservation(observation) {
        if (breaksItsSchema(observation)) misshapen[observation.kind] ??= observation.data;
      },
    });
    expect(verdict).toMatchObject({ findings: [], verdict: 'pass' });
    expect(lineOf(file, verdict)).toBe(pins.get(file)?.line);
    expect(misshapen, 'these differ from their schemas in observations.ts').toEqual({});
  });
});

test('each schema of an observation is the only one of a kind that a role declares', () => {
  const kinds = declaredKinds.map(([kind]) => kind);
  expect(kinds).toEqual([...new Set(kinds)]);
  expect(kinds.filter((kind) => ![...kindsByRole.values()].some((own) => own.has(kind)))).toEqual([]);
  expect(breaksItsSchema({ role: 'mix', kind: 'mix-tags-restored', data: { keys: '2' } })).toBe(true);
});

test('every pin is of a scenario that ships, and says why it last changed', () => {
  expect([...pins.keys()].sort()).toEqual([...pinnedScenarios()].sort());
  for (const { reason } of pins.values()) expect(reason).toMatch(/^\S.{9,}$/u);
});
