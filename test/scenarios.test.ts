/**
 * Every scenario that ships keeps its promises with the first of twenty seeds, with the surrogate where it
 * trains, and in the trace that is pinned; test/scenarios/later-seeds.long.test.ts takes the other seeds, and
 * test/scenarios/trained.long.test.ts its real training. A scenario that breaks promises on purpose passes
 * if it breaks those that it names.
 */
import { describe, expect, test } from 'vitest';
import { lineOf, pinnedLines, pinnedScenarios } from './support/pinned-traces.ts';
import { verdictOf } from './support/shipped-scenarios.ts';

const pins = pinnedLines();

test('there are scenarios to run', () => expect(pinnedScenarios()).toContain('scenarios/kill-five-workers.yaml'));

describe.each(pinnedScenarios())('%s', (file) => {
  test('passes with seed 1, in the trace that is pinned (npm run pin -- "REASON" pins another)', async () => {
    const verdict = await verdictOf(file, 1, 'surrogate');
    expect(verdict).toMatchObject({ findings: [], verdict: 'pass' });
    expect(lineOf(file, verdict)).toBe(pins.get(file)?.line);
  });
});

test('every pin is of a scenario that ships, and says why it last changed', () => {
  expect([...pins.keys()].sort()).toEqual([...pinnedScenarios()].sort());
  for (const { reason } of pins.values()) expect(reason).toMatch(/^\S.{9,}$/u);
});
