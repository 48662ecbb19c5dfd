/**
 * The tests of examples/counter, run as their reader would run them, and held against docs/guides/testing.md:
 * each part that the page shows is a part of the file, letter for letter.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';

await import('../../examples/counter/counter.test.ts');

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

/** Parts between `// docs: NAME` and `// docs: end`, without what they are indented by, as a user would write them. */
function partsOf(text: string): ReadonlyMap<string, string> {
  const parts = [...text.matchAll(/^( *)\/\/ docs: (?!end)(\w+)\n([\s\S]*?)^ *\/\/ docs: end$/gmu)];
  return new Map(
    parts.map(([, indent, name, body]) => [name!, body!.replaceAll(new RegExp(`^${indent!}`, 'gmu'), '').trim()]),
  );
}

/** Code blocks of a page, by the name that a comment above each gives. */
function shownIn(text: string): ReadonlyMap<string, string> {
  const blocks = [...text.matchAll(/<!-- examples\/counter\/counter\.test\.ts: (\w+) -->\n```ts\n([\s\S]*?)\n```/gu)];
  return new Map(blocks.map(([, name, body]) => [name!, body!]));
}

describe('docs/guides/testing.md', () => {
  it('shows the parts of examples/counter/counter.test.ts as they stand there', () => {
    const parts = partsOf(read('examples/counter/counter.test.ts'));
    expect([...parts.keys()]).toEqual(['example', 'hasty', 'search']);
    expect(Object.fromEntries(shownIn(read('docs/guides/testing.md')))).toEqual(Object.fromEntries(parts));
  });
});
