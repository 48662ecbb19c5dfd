/** A copy of the project stored/COMMIT, with what that commit wrote in it, and with today's Orrery installed. */
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { assert } from 'vitest';
import type { RunKey } from '../../src/analysis/results/entry.ts';
import { Ledger } from '../../src/analysis/results/ledger.ts';
import { readSafetensors } from '../../src/ml/models/safetensors-reader.ts';
import type { VerdictFile } from '../../src/run/folder/verdict-file.ts';
import type { Ended } from '../end-to-end/orrery-process.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { python } from '../support/python.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { archiveName, copyProject, storedFolder } from './projects.ts';
import { expectOpenRun } from './stored-run.ts';

/** It lasts until the end of the test. */
export class ReleaseProject {
  readonly folder = temporaryFolder();
  /** The environment of the commands. */
  readonly environment: Record<string, string> = { PATH: process.env['PATH']!, ORRERY_PYTHON: python };

  constructor(commit: string) {
    copyProject(join(storedFolder, commit), this.folder, repositoryRoot);
    execFileSync('tar', ['-xzf', archiveName], { cwd: this.folder });
  }

  readBytes(path: string): Buffer {
    return readFileSync(join(this.folder, path));
  }

  read(path: string): string {
    return this.readBytes(path).toString();
  }

  readVerdict(run: string): VerdictFile {
    return JSON.parse(this.read(`${run}/verdict.json`)) as VerdictFile;
  }

  orrery(line: string): Promise<Ended> {
    return orreryHere(line.split(' '), { folder: this.folder, environment: this.environment });
  }

  /** Runs a command that must succeed, and gives its output. */
  async run(line: string): Promise<string> {
    const { exitCode, stdout, stderr } = await this.orrery(line);
    assert.equal(exitCode, 0, `orrery ${line}: ${stdout}${stderr}`);
    return stdout;
  }

  /** Gives what a command that must succeed prints with `--json`. */
  async ask(line: string) {
    return JSON.parse(await this.run(`${line} --json`));
  }

  /** The metadata of a model file name the version that wrote it, so only the tensors can be compared. */
  readTensors(file: string): ReturnType<typeof readSafetensors>['tensors'] {
    return readSafetensors(this.readBytes(file)).tensors;
  }

  /** Runs the user's test files in one process, and gives what they print. */
  runTests(first: string, ...others: readonly string[]): string {
    const words = ['--test-reporter=tap', ...others.map((file) => `--import=./${file}`), first];
    const { stdout, stderr } = spawnSync(process.execPath, words, { cwd: this.folder, encoding: 'utf8' });
    return stdout + stderr;
  }

  /** Counts the rows of a folder's ledger that today's code finds. */
  async countLedgerRuns(name: string): Promise<number> {
    const file = join(this.folder, name, 'ledger.sqlite');
    const database = new DatabaseSync(file, { readOnly: true });
    const keys = database.prepare('SELECT code, scenario, seed FROM runs').all() as unknown as RunKey[];
    database.close();
    const ledger = await Ledger.open(file);
    const found = keys.filter((key) => ledger.find(key)?.seed === key.seed);
    ledger.close();
    return found.length;
  }
}

/** Expects a run to open whole without the project's scenarios and data. */
export function expectWholeRun(project: ReleaseProject, run: string): Promise<void> {
  rmSync(join(project.folder, 'scenarios'), { recursive: true });
  return expectOpenRun(project, run);
}
