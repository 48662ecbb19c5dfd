/** The commands of the README and at the head of each guide print what these pages show, from the packed package. */
import { expect, test } from 'vitest';
import { needs } from '../support/python.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { readCommands } from './examples.ts';
import { followedGuides } from './heads.ts';
import { readPages } from './pages.ts';
import { installForReaders, readGuide } from './reader.ts';

const createReader = installForReaders();

/** `.ci/run` runs those of npm. The others are in the tests of the guides to Flower and to services. */
const needsProject = /^npm |^npx orrery (?:hunt \. |why$|hunt shop)/u;

test('README', async () => {
  const readme = readPages(repositoryRoot).get('README.md')!;
  const reader = createReader(readme);
  const commands = readCommands(readme).filter(({ line }) => !needsProject.test(line));
  expect(commands.length).toBeGreaterThan(15);
  for (const { line, shown } of commands) await reader.follow(line, shown);
});

test.for(Object.entries(followedGuides))('%s', async ([guide, { filesOf, setUp, suffix, pythonModule }], context) => {
  expect.hasAssertions();
  if (pythonModule !== undefined) needs(context, pythonModule);
  const reader = createReader(readGuide(guide), filesOf === undefined ? '' : readGuide(filesOf));
  if (setUp !== undefined) await reader.follow(setUp);
  await reader.followHead(guide, { rewrite: (line) => `${line} ${suffix ?? ''}` });
});
