/** The generated scenario reference, and the length of the two introductory documents. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { scenarioSchema } from '../../src/scenario/words.ts';
import { combinationsPage } from '../../tools/reference/combinations-page.ts';
import { scenarioReference } from '../../tools/reference/scenario-reference.ts';
import { keysOf } from '../../tools/reference/schema-keys.ts';

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

describe('docs/reference/scenarios.md', () => {
  const registry = createRegistry(systems);
  const keys = new Map(keysOf(scenarioSchema(registry).ast).map((key) => [key.path.join('.'), key]));

  it('is up to date (npm run reference)', () => {
    expect(read('docs/reference/scenarios.md')).toBe(scenarioReference(registry));
  });

  it('has a description for every key', () => {
    expect([...keys].filter(([, { description }]) => description === '').map(([path]) => path)).toEqual([]);
  });

  it('shows values and defaults as a file writes them', () => {
    expect(keys.get('chaos.strikes')).toMatchObject({ standard: '4..12', isRequired: false });
    expect(keys.get('chaos.until')).toMatchObject({ values: 'duration', isRequired: true });
    expect(keys.get('faults.link.loss')).toMatchObject({ values: 'percentage', standard: undefined });
    expect(keys.has('chaos.lasting.min')).toBe(false);
  });

  it('begins with a valid scenario', async () => {
    const text = /```yaml\n(.*?)```/su.exec(read('docs/reference/scenarios.md'))![1]!;
    expect(
      await loadScenario({ file: 'example.yaml', text, overrides: ['faults.crash.kill.worker=10'], systems }),
    ).toMatchObject({ kind: 'loaded' });
  });
});

it('docs/reference/combinations.md is up to date (npm run reference)', () => {
  expect(read('docs/reference/combinations.md')).toBe(combinationsPage());
});

it.each([
  ['README.md', 600],
  ['ARCHITECTURE.md', 1_200],
])('%s has at most %i words', (document, limit) => {
  expect(read(document).trim().split(/\s+/u).length).toBeLessThanOrEqual(limit);
});
