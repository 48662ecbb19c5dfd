/** A reader of the manual, who saves a page's files, and types its commands into a shell with the packed package. */
import { spawn } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { assert, beforeEach, expect } from 'vitest';
import { sharedInstallation } from '../end-to-end/deployed/packed-package.ts';
import { User } from '../end-to-end/journeys/user.ts';
import { ended } from '../end-to-end/orrery-process.ts';
import { patiently } from '../support/patience.ts';
import { skipWithout } from '../support/platform.ts';
import { python } from '../support/python.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { makeOnce } from '../tiers/made-once.ts';
import { findMissingLines, mustSucceed, readFiles, readHead, type ShownCommand } from './examples.ts';
import { readPages } from './pages.ts';

const pages = readPages(repositoryRoot);

/** The text of a guide, by its path below docs without the ending. */
export const readGuide = (guide: string): string => pages.get(`docs/${guide}.md`)!;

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

/** A user with a shell, in which `$CHECKOUT` is the repository. */
export class Reader extends User {
  readonly #programs: string;
  /** The earlier `cd` and `export`, since each command gets a new shell. */
  #settings = '';

  constructor(texts: readonly string[]) {
    const { installation, programs } = prepareInstallation();
    super(installation);
    this.#programs = programs;
    for (const [name, text] of texts.flatMap(readFiles)) this.write(name, text);
  }

  /** Runs a command, checks its exit code and its output, and returns the output. */
  async follow(line: string, shown: readonly string[] = [], isAwaited = false): Promise<string> {
    const path = [this.#programs, dirname(process.execPath), dirname(python), process.env['PATH']].join(delimiter);
    const env = { PATH: path, HOME: this.folder, TMPDIR: tmpdir(), CHECKOUT: repositoryRoot };
    let printed = '';
    const findMismatch = async (): Promise<string> => {
      const end = await ended(spawn('/bin/sh', ['-c', this.#settings + line], { cwd: this.folder, env }));
      printed = end.stderr + end.stdout;
      const missing = findMissingLines(shown, printed).map((one) => `did not print: ${one}`);
      if (mustSucceed(shown) && end.exitCode !== 0) missing.push(`ended with ${end.exitCode}`);
      return missing.length === 0 ? '' : [line, ...missing, printed].join('\n');
    };
    await expectNoMismatch(findMismatch, isAwaited);
    this.#settings += /^(?:cd \S+|export .*)/u.exec(line)?.[0].concat('\n') ?? '';
    return printed;
  }

  /** Follows the first commands of a guide. */
  async followHead(guide: string, { rewrite = (line) => line, varying, awaited }: Departures = {}): Promise<void> {
    const head = readHead(readGuide(guide));
    const loosen = ({ shown }: Pick<ShownCommand, 'shown'>): string[] =>
      varying === undefined ? shown : shown.map((line) => line.replaceAll(varying, '…'));
    let printed = '';
    for (const command of head.commands) {
      printed += await this.follow(rewrite(command.line), loosen(command), awaited?.test(command.line));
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

/** Returns the function that creates a reader of some pages, who has the package installed. */
export function installForReaders(): (...texts: string[]) => Reader {
  beforeEach(() => skipWithout('shell'));
  return (...texts) => new Reader(texts);
}
