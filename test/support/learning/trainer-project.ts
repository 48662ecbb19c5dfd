/** A user's folder with a scenario, a small table, and the trainer of planted-trainer.ts. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { join } from 'node:path';
import type { VerdictFile } from '../../../src/run/folder/verdict-file.ts';
import type { Ended } from '../../end-to-end/orrery-process.ts';
import { orreryHere } from '../orrery-here.ts';
import { platformHas, skipWithout } from '../platform.ts';
import { temporaryFolder } from '../temporary-folder.ts';

export const planted = (words: string = ''): string => `exec "${process.execPath}" trainer.mjs ${words}`.trim();

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    // An orphan that was killed stays listed until it is reaped.
    return !platformHas('linux') || !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ');
  } catch {
    return false;
  }
}

export class TrainerProject {
  readonly folder: string;

  constructor(training: object = {}, words: object = {}, folder: string = temporaryFolder()) {
    const hasTrainer = !('trainer' in training) || training.trainer !== undefined;
    if (hasTrainer) skipWithout('shell');
    this.folder = folder;
    const rows = Array.from(
      { length: 90 },
      (_, row) => `${(row % 3) + (row % 7) / 9},${(row % 5) / 3},${'abc'[row % 3]}`,
    );
    this.write('table.csv', ['u,v,label', ...rows].join('\n'));
    this.write(
      'trainer.mjs',
      stripTypeScriptTypes(readFileSync(join(import.meta.dirname, 'planted-trainer.ts'), 'utf8')),
    );
    this.write(
      'small.yaml',
      JSON.stringify({
        name: 'small',
        nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 },
        training: { trainer: planted(), dataset: 'csv:table.csv', rounds: 2, quorum: '50%', ...training },
        expect: [{ sometimes: { attendance: '>= 1' } }, { eventually: 'training finished' }],
        ...words,
      }),
    );
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.folder, name), text);
  }

  read(name: string): string {
    return readFileSync(join(this.folder, name), 'utf8');
  }

  orrery(...words: readonly string[]): Promise<Ended> {
    return orreryHere(words, { folder: this.folder });
  }

  /** Runs the scenario into the folder `run`. */
  async run(...words: readonly string[]): Promise<Ended & VerdictFile> {
    const ended = await this.orrery(
      'run',
      'small.yaml',
      '--out',
      'run',
      '--no-report',
      '--json',
      '--threads',
      '1',
      ...words,
    );
    return { ...ended, ...(JSON.parse(ended.stdout) as VerdictFile) };
  }

  /** The process id and the shared folder of each start of the trainer. */
  starts(): readonly string[] {
    return existsSync(join(this.folder, 'starts.txt')) ? this.read('starts.txt').trim().split('\n') : [];
  }

  leftBehind(): readonly string[] {
    return this.starts().filter(
      (line) => isAlive(Number.parseInt(line, 10)) || existsSync(line.slice(line.indexOf(' ') + 1)),
    );
  }
}
