/**
 * `orrery init`: writes a project from `assets/templates/common` and one folder beside it, or drafts the scenario
 * of the service that is there.
 *
 * A file that exists is kept. Only package.json, which `npm install` has usually written before, gets the keys that it
 * lacks.
 */
import { existsSync, lstatSync, readFileSync, readdirSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { assert } from '../../../kernel/assert.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { createFile, replaceFile } from '../../../platform/whole-file.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import type { Surroundings } from '../../../terminal/surroundings.ts';
import { chooseInstallation, planManifest, packageRoot } from './init-manifest.ts';
import { isService, readProject, type Project } from './service/project.ts';
import { draftService } from './service/scenario.ts';

export interface InitFlags {
  readonly template: string;
  /** Whether the user has named no template. */
  readonly isDefault?: boolean;
  readonly withBug?: boolean;
}

/** The file template.json of a template. */
interface Template {
  /** Replaces `__NAME__` in the common files. The template has `src/NAME.ts` and `scenarios/NAME.yaml`. */
  readonly name: string;
  /** Replaces `__ABOUT__`. */
  readonly about: string;
  /** Lines of `src/NAME.ts`, and the lines that `--with-bug` puts in their place. */
  readonly bug: {
    readonly correct: readonly string[];
    readonly planted: readonly string[];
    /** Whether the bug is what the template is about. Its README then leads to it. */
    readonly isAlwaysPlanted?: boolean;
  };
}

type Outcome = 'created' | 'extended' | 'kept';

const npmrcOfCheckout = '; Build and copy the checkout of Orrery, instead of linking it.\ninstall-links=true\n';

const unwritable = (given: string, error: unknown): CommandRefused =>
  new CommandRefused(
    `The project cannot be written to ${given} (${(error as Error).message}). Name a writable folder.`,
    { cause: error },
  );

/** Writes a project in Python. Its template.json has the commands to run `next`. */
function initTrainer(given: string, { template, withBug }: InitFlags, terminal: Surroundings['terminal']): number {
  if (withBug === true) throw new CommandRefused(`The template ${template} has no bug to plant: leave out --with-bug.`);
  const files = readTemplate(template);
  const { next } = JSON.parse(files.get('template.json')!) as { readonly next: readonly string[] };
  files.delete('template.json');
  // The image of a deployment installs Orrery from the project's package.json.
  const installation = chooseInstallation(resolve(given));
  const manifest = { private: true, type: 'module', dependencies: { orrery: installation.specifier } };
  files.set('package.json', `${JSON.stringify(manifest, null, 2)}\n`);
  if (installation.isCheckout) files.set('.npmrc', npmrcOfCheckout);
  return writeFiles(given, { template, files, notes: installation.notes, next }, terminal);
}

function initService(given: string, project: Project, terminal: Surroundings['terminal']): number {
  const { file, files, notes } = draftService(project);
  const isKept = lstatSync(resolve(given, file), { throwIfNoEntry: false }) !== undefined;
  const told = [
    ...(isKept ? [`For a new draft, move ${file} away.`] : notes),
    'The guide is node_modules/orrery/docs/guides/programs.md. Your .gitignore should list runs/',
  ];
  return writeFiles(
    given,
    { template: 'service', files, notes: told, next: [`npx orrery hunt ${file} --first`] },
    terminal,
  );
}

/** Files to write, and the sentences and commands to print after them. */
interface NewFiles {
  readonly template: string;
  readonly files: ReadonlyMap<string, string>;
  readonly notes: readonly string[];
  readonly next: readonly string[];
}

function writeFiles(
  given: string,
  { template, files, notes, next }: NewFiles,
  terminal: Surroundings['terminal'],
): number {
  let kept = 0;
  try {
    for (const [path, text] of files) {
      const outcome = create(resolve(given, path), text);
      if (outcome === 'kept') kept += 1;
      terminal.words(`  ${outcome.padEnd(8)} ${path}`);
    }
  } catch (error) {
    throw unwritable(given, error);
  }
  for (const note of notes) terminal.words(printable(note));
  terminal.words('Next:');
  if (resolve(given) !== process.cwd()) terminal.words(`  cd ${shellWord(given)}`);
  for (const line of next) terminal.words(`  ${line}`);
  terminal.result(`init=done template=${template} written=${files.size - kept} kept=${kept}`);
  return 0;
}

export function init(given: string, flags: InitFlags, { terminal }: Surroundings): number {
  const isAsked = flags.template === 'service';
  const mayDraft = (isAsked || flags.isDefault === true) && flags.withBug !== true && resolve(given) !== packageRoot;
  const project = mayDraft ? readProject(resolve(given)) : undefined;
  if (project !== undefined && (isAsked || isService(project))) return initService(given, project, terminal);
  if (isAsked) {
    throw new CommandRefused(
      'The template service takes an existing service: name the folder of its package.json, without --with-bug.',
    );
  }

  if (readTemplate(flags.template).has('train.py')) return initTrainer(given, flags, terminal);
  const folder = resolve(given);
  const { name, files, isGuided } = filesOf(flags);
  const installation = chooseInstallation(folder);
  const manifest = planManifest(folder, installation.specifier, `scenarios/${name}.yaml`);
  if (installation.isCheckout) files.set('.npmrc', npmrcOfCheckout);

  const outcomes = new Map<string, Outcome>();
  try {
    for (const [path, text] of files) outcomes.set(path, create(join(folder, path), text));
    const path = join(folder, 'package.json');
    outcomes.set('package.json', manifest.text === undefined ? 'kept' : existsSync(path) ? 'extended' : 'created');
    const write = existsSync(path) ? replaceFile : createFile;
    if (manifest.text !== undefined) write(path, manifest.text, { flush: true });
  } catch (error) {
    throw unwritable(given, error);
  }

  for (const [path, outcome] of outcomes) terminal.words(`  ${outcome.padEnd(8)} ${path}`);
  for (const note of [...manifest.notes, ...installation.notes]) terminal.words(note);
  if (outcomes.get('.gitignore') === 'kept') {
    terminal.words(`Your .gitignore is kept. It should list ${files.get('.gitignore')!.trim().replaceAll('\n', ' ')}`);
  }
  const source = `src/${name}.ts`;
  if (flags.withBug === true || isGuided) {
    terminal.words(
      outcomes.get(source) === 'kept'
        ? `No bug was planted, because ${source} exists.`
        : `There is a bug in ${source}.`,
    );
  }
  terminal.words('Next:');
  if (folder !== process.cwd()) terminal.words(`  cd ${shellWord(given)}`);
  for (const line of ['npm install', 'npm test', `npx orrery hunt scenarios/${name}.yaml --search guided --first`]) {
    terminal.words(`  ${line}`);
  }
  terminal.words(`The guide is ${isGuided ? guideOf(outcomes) : 'node_modules/orrery/docs/start/getting-started.md'}.`);
  const kept = [...outcomes.values()].filter((outcome) => outcome === 'kept').length;
  terminal.result(`init=done template=${flags.template} written=${outcomes.size - kept} kept=${kept}`);
  return 0;
}

const guideOf = (outcomes: ReadonlyMap<string, Outcome>): string =>
  outcomes.get('README.md') === 'kept' ? 'node_modules/orrery/assets/templates/program/README.md' : 'README.md';

function create(path: string, text: string): Outcome {
  if (lstatSync(path, { throwIfNoEntry: false }) !== undefined) return 'kept';
  createFile(path, text);
  return 'created';
}

/** The texts of a project by their paths, without package.json. */
function filesOf({ template, withBug }: InitFlags): {
  readonly name: string;
  readonly files: Map<string, string>;
  readonly isGuided: boolean;
} {
  const files = readTemplate(template);
  const { name, about, bug } = JSON.parse(files.get('template.json')!) as Template;
  files.delete('template.json');
  for (const [path, text] of readTemplate('common')) {
    if (!files.has(path)) files.set(path, text.replaceAll('__NAME__', name).replaceAll('__ABOUT__', about));
  }
  const isGuided = bug.isAlwaysPlanted === true;
  if (withBug === true || isGuided) {
    const textOf = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');
    const around = files.get(`src/${name}.ts`)!.split(textOf(bug.correct));
    assert(around.length === 2, `the template ${template} must have the lines that its bug replaces exactly once`);
    files.set(`src/${name}.ts`, around.join(textOf(bug.planted)));
  }
  return { name, files, isGuided };
}

/** A leading `_` of a path stands for a dot, because npm does not pack `.gitignore`. */
function readTemplate(name: string): Map<string, string> {
  const folder = join(packageRoot, 'assets', 'templates', name);
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return new Map(
    entries
      .map((entry) => join(entry.parentPath, entry.name))
      .sort()
      .map((path) => [
        relative(folder, path).replaceAll(sep, '/').replace(/^_/u, '.'),
        readFileSync(path, 'utf8').replaceAll('\r\n', '\n'),
      ]),
  );
}
