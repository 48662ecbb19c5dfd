/** The three commands with which a reader tries a system in an empty folder pass, and print what the pages show. */
import { expect, test } from 'vitest';
import { readHead } from './examples.ts';
import { prepareReaders, readGuide } from './reader.ts';
import { firstPages } from './shared-commands.ts';

const createReader = prepareReaders({ isWarm: true });

test.each(firstPages)('docs/%s.md', async (page) => {
  // A command without output of its own on the page must end with 0.
  expect(readHead(readGuide(page)).commands.map(({ shown }) => shown)).toEqual([[], [], []]);
  await createReader().followHead(page);
});
