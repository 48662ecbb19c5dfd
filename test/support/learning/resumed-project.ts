/** A project whose training is run in parts. */
import { readFileSync } from 'node:fs';
import { concatBytes } from '../../../src/kernel/encoding/bytes.ts';
import { readSafetensors } from '../../../src/ml/models/safetensors-reader.ts';
import { writeSafetensors } from '../../../src/ml/models/safetensors.ts';
import { encodeCheckpointFile, parseCheckpointFile } from '../../../src/protocols/learning/training/checkpoint-file.ts';
import type { Ended } from '../../end-to-end/orrery-process.ts';
import { PrivateProject } from './private-project.ts';

/** A table in which no two rows are alike. */
export function makeTable(count: number, first: number = 0): string {
  const rows = Array.from({ length: count }, (_, place) => first + place);
  return ['a,b,label', ...rows.map((row) => `${((row * 37) % 1009) / 8},${(row * row) % 7},k${row % 2}`)].join('\n');
}

export const atSites = {
  dataset: 'sites',
  sites: { classes: ['k0', 'k1'], columns: { a: { mean: 63, deviation: 36 }, b: { mean: 2, deviation: 1.5 } } },
};

export class ResumedProject extends PrivateProject {
  readonly #training: object;

  constructor(training: object) {
    super();
    this.#training = { dataset: 'csv:table.csv', label: 'label', model: 'softmax', localEpochs: 1, ...training };
    this.write('table.csv', makeTable(100));
    for (const site of [0, 1]) this.write(`sites/site-${site}/rows.csv`, makeTable(100, 100 * site));
  }

  /** Runs the training with these changes into the folder `out`. `more` has further keys of the scenario. */
  attempt(out: string, changes: object, flags: string = '', more: object = {}): Promise<Ended> {
    const nodes = { bootstrap: 1, aggregator: 1, worker: 2, client: 1 };
    const training = { ...this.#training, ...changes };
    const scenario = { name: 'parts', nodes, training, expect: [{ sometimes: 'round-closed' }], ...more };
    this.write('parts.yaml', JSON.stringify(scenario));
    return this.orrery(`run parts.yaml --no-report --threads 1 --out ${out} ${flags}`.trim());
  }

  /** `attempt` for a run that must pass. Returns what it has printed. */
  async run(...parameters: Parameters<ResumedProject['attempt']>): Promise<string> {
    const { exitCode, stderr } = await this.attempt(...parameters);
    if (exitCode !== 0) throw new Error(stderr);
    return stderr;
  }

  readJson(name: string) {
    return JSON.parse(this.read(name));
  }

  /** Takes from a run's checkpoint what 0.5.0 did not record. */
  ageCheckpoint(folder: string): void {
    const read = parseCheckpointFile(readFileSync(this.path(`${folder}/checkpoint`)));
    if (typeof read === 'string') throw new Error(read);
    const { paid: _paid, split: _split, ...checkpoint } = read.checkpoint;
    const named = (name: string): Uint8Array | undefined => read.blobs.find((blob) => blob.name === name)?.bytes;
    const { tensors, metadata } = readSafetensors(new Uint8Array(read.modelFile));
    const { 'orrery.split': _mark, 'orrery.rows': _rows, ...unmarked } = metadata;
    const modelFile = writeSafetensors(tensors, { ...unmarked, 'orrery.version': '0.5.0' });
    this.write(`${folder}/checkpoint`, concatBytes(...encodeCheckpointFile(checkpoint, modelFile, named)!));
  }
}
