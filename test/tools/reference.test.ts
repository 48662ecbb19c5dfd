/** The generated scenario reference. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { scenarioSchema } from '../../src/scenario/words.ts';
import { generatedPages } from '../../tools/reference/pages.ts';
import { renewQuotations } from '../../tools/reference/quotations.ts';
import { listPrintedKeys } from '../../tools/reference/scenario-reference.ts';
import { keysOf } from '../../tools/reference/schema-keys.ts';

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

const pages = generatedPages();

describe('the scenario reference', () => {
  const registry = createRegistry(systems);
  const keys = new Map(keysOf(scenarioSchema(registry).ast).map((key) => [key.path.join('.'), key]));

  it('has every section, observation, measure and adversary on some page', () => {
    const text = [...pages.values(), read('docs/reference/events.md')].join('\n');
    const sections = [...keys.values()].filter(({ path }) => path.length > 1).map(({ path }) => path[0]);
    for (const section of new Set(sections)) expect(text.split(`\n### ${section}\n`).length, section).toBe(2);
    const names = [registry.records, registry.measures, registry.adversaries].flatMap((map) => [...map.keys()]);
    expect(names.filter((name) => !text.includes(`\n| \`${name}\` |`))).toEqual([]);
  });

  it('describes every key in its section, or names it there with a link to an equal key', () => {
    const text = [...pages.values()].join('\n');
    const sectionOf = (name: string): string => text.split(`\n### ${name}\n`)[1]!.split('\n#')[0]!;
    for (const { path, ...meaning } of listPrintedKeys(registry).filter((key) => key.path.length > 1)) {
      const [section, name] = [sectionOf(path[0]!), path.slice(1).join('.')];
      if (section.includes(`\n| \`${name}\` |`)) continue;
      const maps = path.slice(1).map((_, depth) => `${path.slice(1, depth + 2).join('.')}.*`);
      const isNamedIn = (line: string): boolean => [name, ...maps].some((one) => line.includes(` \`${one}\``));
      const link = section.split('\n').find((line) => line.startsWith('These keys') && isNamedIn(line));
      const home = /\[`(.*?)`\]/u.exec(link ?? '')?.[1];
      expect(keys.get(`${home}.${name}`), path.join('.')).toMatchObject(meaning);
      expect(sectionOf(home!)).toContain(`\n| \`${name}\` |`);
    }
  });

  it('leaves out only the keys that are the names of measures', () => {
    const printed = new Set(listPrintedKeys(registry).map(({ path }) => path.join('.')));
    const ofMeasures = [...registry.measures.keys()].map((name) => `expect.atEnd.${name}`);
    expect(new Set(keys.keys()).difference(printed)).toEqual(new Set(ofMeasures));
  });

  it('lists every expectation', () => {
    const lines = new Set([...pages.values()].flatMap((text) => text.split('\n')));
    const items = Array.from(
      registry.properties.values(),
      ({ property }) => `- \`${property.kind}: ${property.name}\``,
    );
    expect(items.filter((item) => !lines.has(item))).toEqual([]);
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

it('cli.md describes an option of many verbs once, and each of those verbs links to it', () => {
  const page = pages.get('docs/reference/cli.md')!;
  expect(page.match(/the wallet that signs: a name or a file/gu)).toHaveLength(1);
  const anchor = /<a id="([^"]+)"><\/a>`--from <wallet>` \| the wallet that signs/u.exec(page)![1];
  const sectionOf = (verb: string): string => page.split(`# orrery ${verb}\n`)[1]!.split('\n#')[0]!;
  expect(sectionOf('chain stake')).toContain(`[\`--from\`](#${anchor})`);
  expect(sectionOf('chain status')).not.toContain('--from');
});

it('cli.md lists an option of all commands of a verb only under that verb', () => {
  const sectionOf = (verb: string): string =>
    pages.get('docs/reference/cli.md')!.split(`# orrery ${verb}\n`)[1]!.split('\n#')[0]!;
  expect(sectionOf('chain')).toMatch(/^All of these commands take: .*`--json`/mu);
  expect(sectionOf('chain stake')).not.toContain('--json');
  expect(sectionOf('chain')).not.toMatch(/^All of these commands take: .*`--from`/mu);
});

it('a quotation follows its source, and the written text around it stays', () => {
  const pageWith = (name: string): string =>
    `Before.\n\n<!-- Quotes src/judge/trace-format.ts ${name} -->\n\`\`\`ts\noutdated\n\`\`\`\n\nAfter.\n`;
  expect(renewQuotations(pageWith('recordOffsets'))).toMatch(/^Before\..*const recordOffsets =.*```\n\nAfter\.\n$/su);
  expect(renewQuotations(pageWith('recordOffsets'))).not.toContain('outdated');
  expect(() => renewQuotations(pageWith('missingName'))).toThrow('missingName');
});

it.each([...pages.keys()])('%s is up to date (npm run reference)', (path) => {
  expect(read(path)).toBe(pages.get(path));
});
