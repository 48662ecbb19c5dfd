/** The three commands with which a reader tries a system in an empty folder pass, and print what the pages show. */
import { dirname } from 'node:path';
import { expect, test } from 'vitest';
import { readHead } from './examples.ts';
import { prepareReaders, readGuide } from './reader.ts';
import { firstPages, triedGuides } from './shared-commands.ts';

const createReader = prepareReaders({ isWarm: true });

test.each(firstPages)('docs/%s.md', async (page) => {
  // A command without output of its own on the page must end with 0.
  expect(readHead(readGuide(page)).commands.map(({ shown }) => shown)).toEqual([[], [], []]);
  const reader = createReader();
  await reader.followHead(page);
  for (const guide of triedGuides) if (dirname(guide) === dirname(page)) await reader.followHead(guide);
});
