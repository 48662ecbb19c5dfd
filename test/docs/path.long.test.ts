/** The pages of the path print what they show, when one reader follows them in order with the packed package. */
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { freeRange } from '../support/ports.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { readCommands, readFiles, readHead } from './examples.ts';
import { readPages } from './pages.ts';
import { prepareReaders } from './reader.ts';
import { readmeCommandsOfPath } from './shared-commands.ts';

const createReader = prepareReaders({ isWarm: true });

const pages = readPages(repositoryRoot);
const path = [
  'docs/start/break-a-training.md',
  'docs/start/write-learning-actors.md',
  'docs/start/attack-and-test.md',
  'docs/start/deploy-your-actors.md',
].map((page) => pages.get(page)!);

/** A busy machine must neither end the hunt early nor make a device late, and other tests use ports too. */
async function adaptToSharedMachine(line: string): Promise<string> {
  if (line.includes('orrery hunt')) return `${line} --runs 200`;
  if (line.includes('orrery deploy')) return `${line.replace('wait=5s', 'wait=20s')} --port ${await freeRange(10)}`;
  return line;
}

test('a reader breaks a training, and writes, attacks, tests and deploys two roles', async () => {
  const reader = createReader(...path);
  // The first block packs and installs Orrery, which `prepareReaders` does without a registry.
  const installation = readHead(path[0]!).commands;
  expect(installation.at(-1)!.line).toMatch(/^npm install /u);
  const commands = path.flatMap(readCommands).slice(installation.length);
  expect(commands.length).toBeGreaterThan(15);
  for (const { line, shown } of commands) {
    // Step 1 shows the cause of its failure, whose search a busy machine must not cut short.
    reader.variables['ORRERY_STORY_SECONDS'] = shown.includes('cause:') ? '600' : '0';
    await reader.follow(await adaptToSharedMachine(line), shown);
  }

  // The README begins with the same scenario and commands.
  const ofReadme = new Map(readFiles(pages.get('README.md')!));
  expect(parse(ofReadme.get('hostile.yaml')!)).toEqual(parse(reader.read('hostile.yaml')));
  for (const { line, shown } of readmeCommandsOfPath) reader.recall(line, shown);

  // Step 3 says that this line makes its property test fail.
  reader.write('stale.yaml', `${reader.read('stale.yaml')}fedavg: { careless: true }\n`);
  await reader.follow('npx orrery-node --test fedavg.test.ts', ['"updates are no staler than declared"', 'fail 1']);
});
