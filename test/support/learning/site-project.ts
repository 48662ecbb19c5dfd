/** A user's folder with a scenario of three sites: with a table each, or with a trainer that reads its own file. */
import { mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { TrainerProject } from './trainer-project.ts';

/** It opens own.json once, by a relative path. Its one weight becomes that file's `weight`. */
export const readingTrainer = `
import { existsSync, readFileSync, readSync, writeFileSync } from 'node:fs';
const own = existsSync('own.json') ? JSON.parse(readFileSync('own.json', 'utf8')) : {};
const say = (head) => writeFileSync(1, JSON.stringify({ ...head, ...(head.orrery ? {} : { base: own.base }) }) + '\\n');
const byte = Buffer.alloc(1);
const read = () => (readSync(0, byte) === 0 ? process.exit(0) : byte.toString());
say({ orrery: 1 });
for (;;) {
  let line = '';
  while (!line.endsWith('\\n')) line += read();
  const { id, call, bytes, site } = JSON.parse(line);
  for (let at = 0; at < bytes; at += 1) read();
  if (site !== process.env.ORRERY_SITE) process.exit(1);
  if (call === 'evaluate') say({ id, loss: 1, samples: 1 });
  else if (call === 'train' && own.error) say({ id, error: own.error });
  else {
    say({ id, bytes: 4, loss: 1, samples: own.count, tensors: [{ name: own.tensor ?? 'w', shape: [1] }] });
    writeFileSync(1, Float32Array.of(call === 'train' ? own.weight : 0));
  }
}`;

export const tableSites = {
  trainer: undefined,
  model: 'softmax',
  label: 'outcome',
  sites: { columns: { age: { mean: 50, deviation: 10 }, sex: ['m', 'f'] }, classes: ['well', 'ill'] },
};

export const readingSites = { trainer: `exec "${process.execPath}" reading.mjs`, sites: { folder: 'sites' } };

/** Those above 50 are ill. */
export function patients(count: number): string {
  const ages = Array.from({ length: count }, (_, row) => 31.25 + ((row * 7) % 40));
  return ['sex,outcome,age', ...ages.map((age, row) => `${'mf'[row % 2]},${age > 50 ? 'ill' : 'well'},${age}`)].join(
    '\n',
  );
}

/** The same rows with a column `patient`, in which each has four. */
export const visits = (count: number): string =>
  patients(count)
    .split('\n')
    .map((line, row) => `${line},${row === 0 ? 'patient' : `p${row % (count / 4)}`}`)
    .join('\n');

export class SiteProject extends TrainerProject {
  /** Each site is the text of its table, or the content of its own.json. */
  constructor(training: object, sites: readonly (string | object)[], words: object = {}) {
    const nodes = { bootstrap: 1, aggregator: 3, worker: sites.length, client: 1 };
    super({ dataset: 'sites', quorum: '100%', ...training }, { nodes, ...words });
    this.write('reading.mjs', readingTrainer);
    for (const [index, site] of sites.entries()) {
      if (typeof site === 'string') this.write(`sites/site-${index}/rows.csv`, site);
      else this.write(`sites/site-${index}/own.json`, JSON.stringify(site));
    }
  }

  override write(name: string, text: string): void {
    mkdirSync(dirname(join(this.folder, name)), { recursive: true });
    super.write(name, text);
  }

  /** The last number of the model that `run` has written. */
  lastWeight(): number {
    return readFileSync(join(this.folder, 'run/model.safetensors')).subarray(-4).readFloatLE();
  }

  /** The lines of the run's trace that contain a text. */
  async events(text: string): Promise<string[]> {
    const { stdout } = await this.orrery('export', 'run', '--format', 'jsonl', '--out', '-');
    return stdout.split('\n').filter((line) => line.includes(text));
  }
}
