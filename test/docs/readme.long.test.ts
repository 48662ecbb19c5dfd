/**
 * The commands of the README print what it shows, from the packed package. Those that it shares with the manual run in
 * path.long.test.ts.
 */
import { expect, test } from 'vitest';
import { repositoryRoot } from '../tidy/sources.ts';
import { readPages } from './pages.ts';
import { prepareReaders } from './reader.ts';
import { ownReadmeCommands } from './shared-commands.ts';

const createReader = prepareReaders();

/** `.ci/run` runs those of npm. The others are in the tests of the guides to Flower, services and invitations. */
const needsProject = /^npm |npm pack|^npx orrery (?:hunt \. |why$|hunt shop|node )/u;

test('README', async () => {
  const reader = createReader(readPages(repositoryRoot).get('README.md')!);
  const commands = ownReadmeCommands.filter(({ line }) => !needsProject.test(line));
  expect(commands.length).toBeGreaterThan(5);
  for (const { line, shown } of commands) await reader.follow(line, shown);
});
