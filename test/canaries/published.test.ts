/** Each bug of the benchmark has a witness that fails with the bug and passes without it. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { systems } from '../../src/actors/systems.ts';
import { TrialRunner, trialEnd, type TrialEnd } from '../../src/run/trial.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { publishedBugs, smallBugs } from '../support/bugs/published-bugs.ts';

const runner = new TrialRunner();

async function endOf(file: string, overrides: readonly string[]): Promise<TrialEnd> {
  const loaded = await loadScenario({ file, overrides, systems });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  return trialEnd(await runner.execute(loaded.scenario, { registry: loaded.registry, files: new Map(), quick: true }));
}

/** The keys of a scenario without its name and seed, and without the key that brings its faults. */
function setUpOf(file: string, faultsKey: 'chaos' | 'faults'): Record<string, unknown> {
  const keys = Object.entries(parse(readFileSync(file, 'utf8')) as Record<string, unknown>);
  return Object.fromEntries(keys.filter(([key]) => !['name', 'about', 'seed', 'reseed', faultsKey].includes(key)));
}

test.each(publishedBugs())('$name names its source', ({ file }) => {
  expect(readFileSync(file, 'utf8')).toMatch(/^# Source: \S/mu);
});

describe.each([...publishedBugs(), ...smallBugs()])('$name', ({ file, witness, healthy }) => {
  test('differs from its witness only in the faults', async () => {
    expect((await loadScenario({ file, overrides: [], systems })).kind).toBe('loaded');
    expect(setUpOf(witness, 'faults')).toEqual(setUpOf(file, 'chaos'));
  });

  test('violates a property in its witness', async () => {
    const { verdict, findings } = await endOf(witness, []);
    expect(['fail', 'stalled']).toContain(verdict);
    // A stall also has a finding without a property.
    const { property } = findings.find((finding) => finding.property !== '')!;
    expect(readFileSync(file, 'utf8')).toContain(`: ${property}\n`);
  });

  test('has a twin that passes the witness', async () => {
    expect(await endOf(witness, [healthy])).toMatchObject({ verdict: 'pass', findings: [] });
  });
});
