/** A small project with a public table, a scenario that trains on enrolled rows, and the folder of one worker. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { assert } from 'vitest';
import type { Account } from '../../../src/protocols/personal-data/store.ts';
import type { Ended } from '../../end-to-end/orrery-process.ts';
import { orreryHere } from '../orrery-here.ts';
import { temporaryFolder } from '../temporary-folder.ts';

const publicRow = (row: number): string =>
  [
    20 + 2 * row,
    60 + ((row * 7) % 30),
    1.5 + (row % 5) / 10,
    ['north', 'south', 'west'][row % 3],
    row < 12 ? 'low' : 'high',
  ].join();

export const publicTable = [
  'age,pulse,height,site,label',
  ...Array.from({ length: 24 }, (_, row) => publicRow(row)),
].join('\n');

export const privacy = { mechanism: 'dp-sgd', epsilon: 8, noiseMultiplier: 2, samplingRate: '50%' };

export const clinic = (training: object = {}, workers: number = 2): string =>
  JSON.stringify({
    name: 'clinic',
    nodes: { bootstrap: 1, aggregator: 1, worker: workers, client: 1 },
    training: {
      dataset: 'csv:public.csv',
      model: 'softmax',
      rounds: 2,
      localEpochs: 1,
      privacy,
      consent: { rows: 'enrolled' },
      ...training,
    },
    expect: [{ sometimes: 'round-closed' }],
  });

export class PrivateProject {
  readonly folder: string;

  constructor(folder: string = temporaryFolder()) {
    this.folder = folder;
    mkdirSync(this.path('nodes/worker-00'), { recursive: true });
    this.write('public.csv', publicTable);
    this.write('clinic.yaml', clinic());
    const rows = ['ada,31,70,1.7,north,low', '007,62,81,1.8,west,high', 'ada,32,72,1.7,north,low'];
    this.write('rows.csv', ['subject,age,pulse,height,site,label', ...rows, ''].join('\n'));
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  read(name: string): string {
    return readFileSync(this.path(name), 'utf8');
  }

  write(name: string, content: string | Uint8Array): void {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    writeFileSync(this.path(name), content);
  }

  orrery(line: string, environment: Readonly<Record<string, string>> = {}): Promise<Ended> {
    return orreryHere(line.split(' '), { folder: this.folder, environment });
  }

  /** What a command that must succeed prints. */
  async output(line: string, environment: Readonly<Record<string, string>> = {}): Promise<string> {
    const { exitCode, stdout, stderr } = await this.orrery(line, environment);
    assert.equal(exitCode, 0, stderr);
    return stdout;
  }

  /** The message of a command that must be refused. */
  async refusal(line: string, environment: Readonly<Record<string, string>> = {}): Promise<string> {
    const { exitCode, stderr } = await this.orrery(line, environment);
    assert.equal(exitCode, 2, stderr);
    return stderr;
  }

  async consent(subjects: string, flags: string = '--from 2020-01-01 --until 2999-01-01'): Promise<void> {
    this.write('consents.jsonl', await this.output(`privacy consent ${subjects} ${flags}`));
  }

  /** By subject. */
  async accounts(folder: string = 'nodes/worker-00'): Promise<Record<string, Account>> {
    const { persons } = JSON.parse(await this.output(`privacy spent ${folder} --json`)) as { persons: Account[] };
    return Object.fromEntries(persons.map((person) => [person.subject, person]));
  }
}
