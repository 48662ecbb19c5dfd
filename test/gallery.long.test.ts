/**
 * Every shipped study, made anew on its small grid and compared with the gallery, byte for byte. gallery.test.ts makes
 * the quick ones.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { readHead } from './docs/examples.ts';
import { prepareReaders } from './docs/reader.ts';
import { findSection } from './docs/sections.ts';
import { quickStudies, smallTable } from './support/bugs/small-study.ts';

const root = new URL('..', import.meta.url);
const readText = (path: string): string => readFileSync(new URL(path, root), 'utf8');
const studies = readdirSync(new URL('sims', root)).flatMap((name) => /^(.*)\.yaml$/u.exec(name)?.[1] ?? []);

/** The commands of the guide's section on leakage, by their studies. */
const ofGuide = new Map(
  readHead(findSection(readText('docs/learning/privacy.md'), 'What updates leak')).commands.map(({ line }) => [
    /sims\/(.*)\.yaml/u.exec(line)![1]!,
    line,
  ]),
);

it.each(studies.filter((study) => !quickStudies.includes(study) && !ofGuide.has(study)))('%s', async (study) => {
  expect(await smallTable(study)).toBe(readText(`docs/gallery/${study}/small.csv`));
});

describe('by the command of its guide, from the packed package', () => {
  const createReader = prepareReaders({ isWarm: true });

  it.each([...ofGuide])('%s', async (study, line) => {
    const reader = createReader();
    await reader.follow(`${line} --grid small --out small`);
    expect(reader.read('small/table.csv')).toBe(readText(`docs/gallery/${study}/small.csv`));
  });
});
