/** The commands of the README print what it shows, from the packed package. */
import { expect, test } from 'vitest';
import { repositoryRoot } from '../tidy/sources.ts';
import { readCommands } from './examples.ts';
import { readPages } from './pages.ts';
import { installForReaders } from './reader.ts';

const createReader = installForReaders();

/** `.ci/run` runs those of npm. The others are in the tests of the guides to Flower and to services. */
const needsProject = /^npm |npm pack|^npx orrery (?:hunt \. |why$|hunt shop)/u;

test('README', async () => {
  const readme = readPages(repositoryRoot).get('README.md')!;
  const reader = createReader(readme);
  const commands = readCommands(readme).filter(({ line }) => !needsProject.test(line));
  expect(commands.length).toBeGreaterThan(15);
  for (const { line, shown } of commands) await reader.follow(line, shown);
});
