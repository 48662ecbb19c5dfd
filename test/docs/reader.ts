/** A reader of the manual, who saves a page's files, and types its commands into a shell with the packed package. */
import { spawn } from 'node:child_process';
import { readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { assert, beforeEach, expect } from 'vitest';
import { sharedInstallation } from '../end-to-end/deployed/packed-package.ts';
import { User } from '../end-to-end/journeys/user.ts';
import { ended, type Ended } from '../end-to-end/orrery-process.ts';
import { WarmCommandLine } from '../end-to-end/warm-command-line.ts';
import { patiently } from '../support/patience.ts';
import { skipWithout } from '../support/platform.ts';
import { python } from '../support/python.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { makeOnce } from '../tiers/made-once.ts';
import { findMissingLines, mustSucceed, readFiles, readHead, readPlainWords, type ShownCommand } from './examples.ts';
import { readPages } from './pages.ts';
import { findSection } from './sections.ts';

const pages = readPages(repositoryRoot);

/** The text of a guide, by its path below docs without the ending. `PATH#HEADING` gives one section. */
export function readGuide(guide: string): string {
  const [path, heading] = guide.split('#');
  const text = pages.get(`docs/${path}.md`)!;
  return heading === undefined ? text : findSection(text, heading);
}

/** Where a test has to depart from a guide. */
export interface Departures {
  /** Changes a command, for example to the port of this test. */
  readonly rewrite?: (line: string) => string;
  /** The parts of the shown output that depend on the machine or the moment. */
  readonly varying?: RegExp;
  /** The commands that are repeated until live nodes have reached the shown state. */
  readonly awaited?: RegExp;
}

async function expectNoMismatch(findMismatch: () => Promise<string>, isAwaited: boolean): Promise<void> {
  if (isAwaited) await expect.poll(findMismatch, { ...patiently, interval: 2_000 }).toBe('');
  else expect.soft(await findMismatch()).toBe('');
}

/** The verbs that need no process of their own. */
const warmVerbs = new Set(
  'backup check data deploy export hunt market privacy ready replay report run shrink status study why'.split(' '),
);

/** A short hunt or study gets one worker process, since each would optimise the same code again. */
const limitJobs = (words: string[]): string[] =>
  ['hunt', 'study'].includes(words[0]!) && !words.includes('--jobs') ? [...words, '--jobs', '1'] : words;

/** Spares a run its report and the search for the cause of its failure, where the page shows nothing of them. */
export const skipReport = (line: string): string => (line.startsWith('npx orrery run ') ? `${line} --no-report` : line);

/** A user with a shell, in which `$CHECKOUT` is the repository. */
export class Reader extends User {
  readonly #programs: string;
  /** The earlier `cd` and `export`, since each command gets a new shell. */
  #settings = '';
  readonly #warm: WarmCommandLine | undefined;
  /** How each command has ended, for a later guide that begins with the same command. */
  readonly #ends = new Map<string, Ended>();

  constructor(texts: readonly string[], warm?: WarmCommandLine) {
    const { installation, programs } = prepareInstallation();
    super(installation);
    this.#programs = programs;
    this.#warm = warm;
    this.variables['ORRERY_STORY_SECONDS'] = '0';
    for (const [name, text] of texts.flatMap(readFiles)) this.write(name, text);
  }

  #execute(line: string): Promise<Ended> {
    const path = [this.#programs, dirname(process.execPath), dirname(python), process.env['PATH']].join(delimiter);
    const env = { PATH: path, HOME: this.folder, TMPDIR: tmpdir(), CHECKOUT: repositoryRoot, ...this.variables };
    const words = this.#settings === '' ? readPlainWords(line) : undefined;
    if (this.#warm !== undefined && words !== undefined && warmVerbs.has(words[0]!)) {
      return this.#warm.run({ words: limitJobs(words), folder: this.folder, environment: env });
    }
    return ended(spawn('/bin/sh', ['-c', this.#settings + line], { cwd: this.folder, env }));
  }

  /** Runs a command, checks its exit code and its output, and returns the output. */
  async follow(line: string, shown: readonly string[] = [], isAwaited = false): Promise<string> {
    const findMismatch = async (): Promise<string> => {
      this.#ends.set(line, await this.#execute(line));
      return this.#findMismatch(line, shown);
    };
    await expectNoMismatch(findMismatch, isAwaited);
    this.#settings += /^(?:cd \S+|export .*)/u.exec(line)?.[0].concat('\n') ?? '';
    return this.#printedBy(line);
  }

  /** Compares a command that was followed before with what another page shows of it, and returns its output. */
  recall(line: string, shown: readonly string[]): string {
    assert.equal(this.#findMismatch(line, shown), '');
    return this.#printedBy(line);
  }

  #printedBy(line: string): string {
    const { stderr, stdout } = this.#ends.get(line)!;
    return stderr + stdout;
  }

  #findMismatch(line: string, shown: readonly string[]): string {
    const [printed, { exitCode }] = [this.#printedBy(line), this.#ends.get(line)!];
    const problems = findMissingLines(shown, printed).map((one) => `did not print: ${one}`);
    if (mustSucceed(shown) && exitCode !== 0) problems.push(`ended with ${exitCode}`);
    if (printed.includes('The report could not be written')) problems.push('wrote no report');
    return problems.length === 0 ? '' : [line, ...problems, printed].join('\n');
  }

  /** Follows the first commands of a guide. One that this reader has run for another page is not run again. */
  async followHead(guide: string, { rewrite = (line) => line, varying, awaited }: Departures = {}): Promise<void> {
    const head = readHead(readGuide(guide));
    const loosen = ({ shown }: Pick<ShownCommand, 'shown'>): string[] =>
      varying === undefined ? shown : shown.map((line) => line.replaceAll(varying, '…'));
    const earlier = new Set(this.#ends.keys());
    let printed = '';
    for (const command of head.commands) {
      const [line, shown] = [rewrite(command.line), loosen(command)];
      printed += earlier.has(line)
        ? this.recall(line, shown)
        : await this.follow(line, shown, awaited?.test(command.line));
    }
    assert.deepEqual(findMissingLines(loosen(head), printed), [], printed);
  }
}

/** The installation of all readers, and a folder for their PATH with the package's commands. */
function prepareInstallation(): { readonly installation: string; readonly programs: string } {
  const installation = sharedInstallation(['fast-check', 'webgpu']);
  const programs = makeOnce('programs of readers', (folder) => {
    const installed = join(installation, 'node_modules', 'orrery');
    const { bin } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'));
    for (const [name, path] of Object.entries<string>(bin)) symlinkSync(join(installed, path), join(folder, name));
    // The real npx would ask a registry for a missing command.
    writeFileSync(join(folder, 'npx'), '#!/bin/sh\nexec "$@"\n', { mode: 0o755 });
  });
  return { installation, programs };
}

/**
 * Returns the function that creates a reader of some pages, who has the package installed. With `isWarm`, the plain
 * commands of all these readers run in one process of that package.
 */
export function prepareReaders({ isWarm = false } = {}): (...texts: string[]) => Reader {
  beforeEach(() => skipWithout('shell'));
  const findCode = (): string => realpathSync(join(prepareInstallation().installation, 'node_modules/orrery/dist'));
  const warm = isWarm ? new WarmCommandLine(findCode) : undefined;
  return (...texts) => new Reader(texts, warm);
}
