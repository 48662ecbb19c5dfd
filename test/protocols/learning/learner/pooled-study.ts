/** Kinds of data at sites, and by how much a way of training falls short of scikit-learn on their pooled rows. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { TrainingResult } from '../../../../src/protocols/learning/result/training-result.ts';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import type { Way } from '../../../support/learning/unequal-sites.ts';
import { python } from '../../../support/python.ts';

/** A site has `shares` of the classes, or for a regression a `shift` of its features. It holds out as many rows again. */
type Site = { readonly rows: number; readonly shares?: readonly number[]; readonly shift?: number };

const equal = [250, 250, 250, 250];
const unequal = [30, 100, 300, 1000];
const even = [0.25, 0.25, 0.25, 0.25];
const mostly = (label: number): number[] => even.map((_, other) => (other === label ? 0.91 : 0.03));

const kinds = {
  equal: equal.map((rows): Site => ({ rows, shares: even })),
  sizes: unequal.map((rows): Site => ({ rows, shares: even })),
  skew: equal.map((rows, site): Site => ({ rows, shares: mostly(site) })),
  rare: unequal.map((rows): Site => ({ rows, shares: [0.95, 0.05] })),
  regression: unequal.map((rows, site): Site => ({ rows, shift: 0.4 * site })),
  late: unequal.map((rows, site): Site => ({ rows, shares: mostly(site) })),
  twelve: Array.from({ length: 12 }, (_, site): Site => ({ rows: 100, shares: mostly(Math.floor(site / 3)) })),
};
export type Kind = keyof typeof kinds;

const unscaled = { mean: 0, deviation: 1 };
const columns = Object.fromEntries(Array.from('abcdef', (name) => [name, unscaled]));

function describeTask(kind: Kind, folder: string): object {
  const classes = kinds[kind][0]!.shares?.length;
  return classes === undefined
    ? { model: { layers: ['dense 1'] }, sites: { folder, columns, targets: { y: unscaled } } }
    : { model: 'softmax', label: 'y', sites: { folder, columns, classes } };
}

export class PooledStudy {
  readonly #folder: string;
  readonly #scores: Readonly<Record<string, number>>;

  /**
   * Writes the tables of sites for each seed. A name is a kind of data, or a data set of scikit-learn. `--pooled` adds
   * train.csv and test.csv, sorted by label.
   */
  constructor(folder: string, names: readonly string[], seeds: readonly number[], ...flags: '--pooled'[]) {
    const sites = Object.fromEntries(names.map((name) => [name, name in kinds ? kinds[name as Kind] : name]));
    const given = [join(import.meta.dirname, 'pooled-study.py'), JSON.stringify([folder, sites, seeds]), ...flags];
    this.#folder = folder;
    this.#scores = JSON.parse(execFileSync(python, given, { encoding: 'utf8' })) as Record<string, number>;
  }

  /** Where the data lie, and the score of scikit-learn on them. */
  dataOf(name: string, seed: number): { folder: string; score: number } {
    return { folder: join(this.#folder, `${name}-${seed}`), score: this.#scores[`${name}-${seed}`]! };
  }

  /** Trains with the defaults of `draws`, but for the keys of `section`. */
  async train({ key, role, servers }: Way, kind: Kind, seed: number, { draws = 5, section = {} } = {}) {
    const name = `${kind}-${seed}`;
    const lateStart = { id: 'late', at: '16ms', kill: { id: `${role}-03` }, restart: '20s' };
    const scenario = {
      name,
      draws,
      nodes: { ...servers, [role]: kinds[kind].length },
      [key]: { dataset: 'sites', ...describeTask(kind, name), ...section },
      network: { latency: '50ms' },
      faults: kind === 'late' ? [lateStart] : [],
      expect: [{ eventually: 'every site has the model' }],
    };
    const { execution } = await runScenario(scenario, { folder: this.#folder });
    const { evaluation, warnings = [] } = execution.outcome.result!.document as TrainingResult;
    return { gap: this.#scores[name]! - evaluation!.accuracy!, sites: evaluation!.sites, warnings };
  }
}
