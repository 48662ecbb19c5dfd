/** A folder with the Flower projects of this one, and three sites of unequal size. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, type TestContext } from 'vitest';
import { readSafetensors } from '../../../src/ml/models/safetensors-reader.ts';
import { TrainerProject } from '../../support/learning/trainer-project.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const python = process.env['ORRERY_PYTHON'] ?? 'python3';

export function needs({ skip }: TestContext, name: string): void {
  const { status } = spawnSync(python, ['-c', `import importlib.util as u; exit(u.find_spec("${name}") is None)`]);
  skip(status !== 0, `${python} has no module ${name}; ORRERY_PYTHON names another Python`);
}

export const named = ['weight', 'bias', 'norm.running_var'];

/** The run configuration of `withPyproject`. */
const runConfig = { strategy: 'FedAvg', spread: 1, decays: true, 'local.epochs': 2 };

/** The trainings on Flower's own server that tests compare with: a module, and its run configuration. */
const references = {
  mean: ['messages', runConfig],
  spread: ['messages', { ...runConfig, spread: 2_000 }],
  spreadAndLonger: ['messages', { ...runConfig, spread: 2_000, 'local.epochs': 3 }],
  farSpread: ['messages', { ...runConfig, spread: 1e6 }],
  adaptive: ['messages', { ...runConfig, strategy: 'Adaptive' }],
  momentum: ['lists', { ...runConfig, strategy: 'FedAvgM', decays: false }],
};
type Reference = keyof typeof references;

/** All projects have the same sites, so one Python computes these for all tests. */
let modelsOfFlower: Record<Reference, number[][]> | undefined;

export class FlowerProject extends TrainerProject {
  constructor(training: object = {}, words: object = {}) {
    const sites = { dataset: 'sites', sites: { folder: 'sites' }, rounds: 4, quorum: '100%' };
    super({ ...sites, ...training }, { nodes: { bootstrap: 1, aggregator: 3, worker: 3, client: 1 }, ...words });
    cpSync(import.meta.dirname, this.folder, { recursive: true });
    for (const [site, length] of [8, 21, 50].entries()) {
      const rowOf = (row: number): string =>
        [3, 5, 7, 11, 13].map((step) => ((row * step + site) % 17) / 8 - 1).join(' ');
      mkdirSync(join(this.folder, `sites/${site}`), { recursive: true });
      this.write(`sites/${site}/rows.txt`, Array.from({ length }, (_, row) => rowOf(row)).join('\n'));
    }
  }

  withPyproject(module: string): this {
    const config = 'strategy = "FedAvg"\nspread = 1\ndecays = true\nlocal.epochs = 2';
    this.write(
      'pyproject.toml',
      `[tool.flwr.app.components]\nserverapp = "${module}:server"\n[tool.flwr.app.config]\n${config}`,
    );
    return this;
  }

  python(...words: readonly string[]): string {
    const own = { PYTHONPATH: join(repositoryRoot, 'sdk/python'), PYTHONDONTWRITEBYTECODE: '1', OMP_NUM_THREADS: '1' };
    const env = { ...process.env, ...own, FLWR_TELEMETRY_ENABLED: '0', FLWR_LOG_LEVEL: 'ERROR' };
    return execFileSync(python, words, { cwd: this.folder, env, encoding: 'utf8', stdio: 'pipe' });
  }

  /** Gives what a run has printed, in which no call failed. */
  async pass(...words: readonly string[]): Promise<string> {
    const { verdict, stderr } = await this.run(...words);
    assert.equal(verdict, 'pass', stderr);
    assert.notInclude(stderr, 'A task failed', stderr);
    return stderr;
  }

  differenceFromFlower(reference: Reference, names: readonly string[], folder = 'run'): number {
    modelsOfFlower ??= JSON.parse(this.python('by_flower.py', JSON.stringify(references)));
    return this.differenceFrom(modelsOfFlower![reference], names, folder);
  }

  /** The largest difference from a model whose arrays have these names. Above 10, relative. */
  differenceFrom(model: readonly number[][], names: readonly string[], folder = 'run'): number {
    const expected = model.flat();
    const { tensors } = readSafetensors(new Uint8Array(readFileSync(join(this.folder, folder, 'model.safetensors'))));
    assert.sameMembers(
      tensors.map(({ name }) => name),
      [...names],
    );
    const found = names.flatMap((wanted) => Array.from(tensors.find(({ name }) => name === wanted)!.values));
    assert.lengthOf(found, expected.length);
    const errors = expected.map((value, at) => Math.abs(value - found[at]!) / Math.max(1, Math.abs(value) / 10));
    return Math.max(...errors);
  }
}
