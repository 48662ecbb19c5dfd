/** The paths and commands of docs/project/origins.md. manual.test.ts follows its links. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseLine } from '../cli/parse-line.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { linksOf } from './pages.ts';

const read = (path: string): string => readFileSync(join(repositoryRoot, path), 'utf8');
const exists = (path: string): boolean => existsSync(join(repositoryRoot, path));
const codeIn = (text: string): string[] => Array.from(text.matchAll(/`([^`]+)`/gu), ([, code]) => code!);

const path = 'docs/project/origins.md';
const page = read(path);
const { scripts } = JSON.parse(read('package.json')) as { scripts: object };

/** The verbs whose first argument is a scenario. */
const scenarioVerbs = new Set(['run', 'hunt', 'soak', 'deploy', 'study', 'market estimate', 'privacy plan']);
const isScenario = (name: string): boolean =>
  name.endsWith('.yaml')
    ? exists(name)
    : ['scenarios', 'scenarios/soaks'].some((folder) => exists(`${folder}/${name}.yaml`));

const checkPath = (file: string): string[] => (exists(file) ? [] : [`there is no path ${file}`]);

function checkCommand(line: string): string[] {
  const script = /^npm (?:run )?(\S+)/u.exec(line)?.[1];
  if (script !== undefined) return Object.hasOwn(scripts, script) ? [] : [`there is no script ${script}`];
  try {
    const { verb, args } = parseLine(line);
    if (scenarioVerbs.has(verb.join(' ')) && !isScenario(args[0]!)) return [`there is no scenario ${args[0]}`];
    return args.filter((arg) => arg.startsWith('examples/')).flatMap(checkPath);
  } catch (error) {
    return [`${line}: ${(error as Error).message}`];
  }
}

function checkRow(row: string): string[] {
  const [capability, guide = '', source = '', toTry = ''] = row.slice(2, -2).split(' | ');
  const paths = codeIn(source);
  const commands = codeIn(toTry).filter((code) => /^(?:orrery|npm) /u.test(code));
  const isWhole = linksOf(path, guide).length > 0 && paths.length > 0 && commands.length > 0;
  if (!isWhole) return [`${capability} lacks a guide, a path or a command`];
  return [...paths.flatMap(checkPath), ...commands.flatMap(checkCommand)];
}

test.each(['Pangea Net', 'go-p2p', 'bcai', 'Pandacea', 'Betanet'])('the rows of %s are valid', (design) => {
  const section = page.split(/^## /mu).find((text) => text.startsWith(`${design}\n`))!;
  const rows = section.match(/^\| (?!capability ).*/gmu)!;
  expect(rows.flatMap(checkRow)).toEqual([]);
  expect(section).toContain(`### What differs from ${design}`);
});

test.each([
  ['`src/cli/gone.ts`', '`orrery run calm`', 'there is no path src/cli/gone.ts'],
  ['`src/cli`', '`orrery walk calm`', "unknown command 'walk'"],
  ['`src/cli`', '`orrery peer bundle launch`', "unknown command 'launch'"],
  ['`src/cli`', '`orrery run calm --sede 2`', "unknown option '--sede'"],
  ['`src/cli`', '`orrery run calm --world moon`', "'moon' is invalid"],
  ['`src/cli`', '`orrery run calm`, `orrery run --seed 2 clam`', 'there is no scenario clam'],
  ['`src/cli`', '`orrery study sims/gone.yaml`', 'there is no scenario sims/gone.yaml'],
  ['`src/cli`', '`orrery vm run examples/gone.asm`', 'there is no path examples/gone.asm'],
  ['`src/cli`', '`npm run gone`', 'there is no script gone'],
  ['`src/cli`', '`orery run calm`', 'lacks a guide, a path or a command'],
])('a mistake in %s or %s is found', (source, toTry, finding) => {
  expect(checkRow(`| a | [guide](releases.md) | ${source} | ${toTry} |`)).toEqual([expect.stringContaining(finding)]);
});

test('the README links to the page', () => {
  expect(linksOf('README.md', read('README.md')).map((link) => link.path)).toContain(path);
});
