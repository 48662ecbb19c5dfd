/** The files and commands of a guide, in a folder outside of the checkout that has no node_modules. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { linkPackage } from '../end-to-end/deployed/packed-package.ts';
import { environmentOf, orrery } from '../end-to-end/orrery-process.ts';
import { WarmCommandLine } from '../end-to-end/warm-command-line.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';

type Pair = readonly [string, string];

const listPairs = (text: string, pattern: RegExp): Pair[] =>
  Array.from(text.matchAll(pattern), ([, first, second]) => [first!, second!]);

const splitWords = (command: string): string[] => command.replaceAll("'", '').split(' ');

/** Flags that spare a command its report and further processes, and do not change its result. */
function listThriftyFlags(words: readonly string[]): string[] {
  if (words[0] === 'hunt') return ['--jobs', '1'];
  if (words[0] !== 'run') return [];
  return words.includes('tcp') ? ['--no-report', '--pack', '10'] : ['--no-report'];
}

export class GuideProject {
  readonly folder: string = mkdtempSync(join(realpathSync(tmpdir()), 'orrery-guide-'));
  /** The name and the text of each file. */
  readonly files: readonly Pair[];
  /** Each command without `npx orrery`, and a text that it prints. */
  readonly commands: readonly Pair[];
  readonly #commandLine = new WarmCommandLine();

  /** Call this while tests are collected. */
  constructor(page: string) {
    this.files = listPairs(page, /^```(?:ts|yaml)\n(?:\/\/|#) (\S+)\n(.*?)^```/gmsu);
    this.commands = listPairs(page, /^npx orrery (.+?) {2}# (.+)$/gmu);
    beforeAll(() => this.#saveIn(this.folder));
    afterAll(() => rmSync(this.folder, { recursive: true, force: true }));
  }

  #saveIn(folder: string): void {
    for (const [name, text] of this.files) writeFileSync(join(folder, name), text);
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.folder, name), text);
  }

  /** Runs a command in the process that all tests of the file share, and returns what it printed. */
  async run(command: string, folder = this.folder): Promise<string> {
    const words = splitWords(command);
    const request = { words: [...words, ...listThriftyFlags(words)], folder, environment: environmentOf({ folder }) };
    const { stdout, stderr } = await this.#commandLine.run(request);
    return stdout + stderr;
  }

  /** Runs a command in a new process. The shared one would keep a module whose file a test removes later. */
  async runAlone(command: string, folder = this.folder): Promise<string> {
    const { stdout, stderr } = await orrery(splitWords(command), { folder });
    return stdout + stderr;
  }

  /** What the compiler finds in the files, against the package's declarations. It would check all sources again. */
  findTypeErrors(): string {
    const folder = temporaryFolder();
    linkPackage(folder);
    this.#saveIn(folder);
    const typeRoots = [join(repositoryRoot, 'node_modules/@types')];
    const settings = {
      extends: join(repositoryRoot, 'tsconfig.json'),
      compilerOptions: { paths: {}, incremental: false, tsBuildInfoFile: null, typeRoots },
      include: ['*.ts'],
    };
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(settings));
    const words = [join(repositoryRoot, 'node_modules/typescript/bin/tsc'), '-p', '.', '--singleThreaded'];
    const { stdout, stderr } = spawnSync(process.execPath, words, { cwd: folder, encoding: 'utf8' });
    return stdout + stderr;
  }
}
