/** Commands that two pages show. One test runs such a command, and compares its output with both pages. */
import { repositoryRoot } from '../tidy/sources.ts';
import { readCommands, type ShownCommand } from './examples.ts';
import { readPages } from './pages.ts';

const pages = readPages(repositoryRoot);

/** The first pages of the systems, by their paths below docs without the ending. */
export const firstPages: readonly string[] = [...pages.keys()].flatMap(
  (path) => /^docs\/(systems\/.*README)\.md$/u.exec(path)?.[1] ?? [],
);

const ofReadme = readCommands(pages.get('README.md')!).map(({ line, shown }) => ({
  line: line.replace(/ {2,}#.*/u, ''),
  shown,
}));
const ofStepOne = new Set(readCommands(pages.get('docs/start/break-a-training.md')!).map(({ line }) => line));

/** The commands of the README that path.long.test.ts runs. */
export const readmeCommandsOfPath: readonly ShownCommand[] = ofReadme.filter(
  ({ line }) => line.startsWith('npx ') && ofStepOne.has(line),
);

/** The other commands of the README. */
export const ownReadmeCommands: readonly ShownCommand[] = ofReadme.filter(
  (command) => !readmeCommandsOfPath.includes(command),
);
