/**
 * SCAFFOLD with an MLP and 20 workers, in each way that Orrery offers, beside a plain PyTorch loop on the same samples.
 *
 * Each side runs as a whole command, as in flower.ts. `ORRERY_PYTHON` names a Python that has PyTorch.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inEmptyFolder, measurePeer } from './both-worlds.ts';
import type { Figure } from './figure.ts';
import { comparedFigures, hasPackages, measureUsage, orrery, writeSamples, type Usage } from './flower.ts';
import { bySize, isTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const name = 'plain-loop';
const loop = 'the plain loop';
const training = { localEpochs: 1, batch: 32, rate: 0.05, momentum: 0, seed: 1 };
const mlp = { model: 'mlp', hidden: 64 } as const;
const workers = bySize(20, 3);
/** The time of a round is the difference between a long and a short run, so that it leaves out the start. */
const rounds = { long: bySize(60, 1), short: bySize(10, 0) };
/** The sides draw other batches. A tiny run ends before they converge, so it allows any difference. */
const accuracyTolerance = bySize(0.02, 1);

const ownFile = (path: string): string => join(import.meta.dirname, path);

/** By way, its keys under `training`, and its world. */
const ways: Readonly<Record<string, readonly [training: object, world: string]>> = {
  'built-in': [{ ...mlp, strategy: 'scaffold' }, 'sim'],
  'built-in, direct': [{ ...mlp, strategy: 'scaffold' }, 'direct'],
  TypeScript: [{ ...mlp, strategy: ownFile('../../examples/learning/scaffold.ts') }, 'sim'],
  Python: [{ strategy: 'trainer', trainer: `"$ORRERY_PYTHON" "${ownFile('scaffold/in_python.py')}"` }, 'sim'],
  'TensorFlow.js': [{ ...mlp, strategy: ownFile('scaffold/in-tfjs.ts') }, 'sim'],
};

type Usages = Readonly<Record<string, Usage>>;

function measureJob(roundCount: number): Usages {
  return inEmptyFolder((folder) => {
    const model = { name: 'mlp', inputs: 784, hidden: mlp.hidden, classes: 10 } as const;
    writeSamples(folder, model, workers, { ...training, ...mlp, rounds: roundCount });
    const measureWay = ([keys, world]: (typeof ways)[string]): Usage => {
      const section = { dataset: 'digits', partition: 'iid', ...training, ...keys, rounds: roundCount };
      const scenario = {
        name,
        nodes: { worker: workers },
        training: section,
        expect: [{ eventually: 'training finished' }],
      };
      writeFileSync(join(folder, 'job.yaml'), JSON.stringify(scenario));
      const flags = ['--world', world, '--threads', '1', '--no-report', '--json', '--quiet'];
      return measureUsage(folder, [process.execPath, orrery, 'run', 'job.yaml', ...flags]);
    };
    const own = Object.entries(ways).map(([way, setting]) => [way, measureWay(setting)]);
    return { ...Object.fromEntries(own), [loop]: measurePeer(folder, 'plain_loop.py') };
  });
}

/** Processor time, memory and accuracy of the long run, and the processor time of a round. */
export async function besidePlainLoop(repeat: number): Promise<readonly Figure[]> {
  if (!hasPackages(name, ['torch'])) return [];
  if (!isTiny) measureJob(1); // Fills the caches of compiled code on both sides.
  const measured = Array.from({ length: repeat }, () => ({
    short: isTiny ? undefined : measureJob(rounds.short),
    long: measureJob(rounds.long),
  }));
  const listMs = (side: string): number[] =>
    measured.map(
      ({ long, short }) =>
        (1_000 * (long[side]!.seconds - (short?.[side]!.seconds ?? 0))) / (rounds.long - rounds.short),
    );

  const ofLoop = listMs(loop);
  const figures = Object.keys(ways).flatMap((way): Figure[] => {
    const pairs = measured.map(({ long }) => [long[way]!, long[loop]!] as const);
    const ratios = listMs(way).map((ms, index) => ms / ofLoop[index]!);
    return [
      ...comparedFigures(name, pairs, accuracyTolerance, [way, loop]),
      { name, what: `a round, ${way} / ${loop}`, unit: '×', digits: 2, spread: spreadOf(ratios) },
    ];
  });
  // The loop's own figures come with each way.
  const distinct = new Map(figures.map((figure) => [figure.what, figure])).values();
  return [...distinct, { name, what: `a round, ${loop}`, unit: 'ms', digits: 0, spread: spreadOf(ofLoop) }];
}
