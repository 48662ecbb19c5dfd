/** The generated scenario reference. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { scenarioSchema } from '../../src/scenario/words.ts';
import { generatedPages } from '../../tools/reference/pages.ts';
import { keysOf } from '../../tools/reference/schema-keys.ts';

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

const pages = generatedPages();

describe('the scenario reference', () => {
  const registry = createRegistry(systems);
  const keys = new Map(keysOf(scenarioSchema(registry).ast).map((key) => [key.path.join('.'), key]));

  it('has every section, observation, measure and adversary on some page', () => {
    const text = [...pages.values()].join('\n');
    const sections = [...keys.values()].filter(({ path }) => path.length > 1).map(({ path }) => path[0]);
    for (const section of new Set(sections)) expect(text.split(`\n### ${section}\n`).length, section).toBe(2);
    const names = [registry.records, registry.measures, registry.adversaries].flatMap((map) => [...map.keys()]);
    expect(names.filter((name) => !text.includes(`\n| \`${name}\` |`))).toEqual([]);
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

it.each([...pages.keys()])('%s is up to date (npm run reference)', (path) => {
  expect(read(path)).toBe(pages.get(path));
});
