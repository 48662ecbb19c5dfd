/** Four validators and three paying light clients as processes, through ten minutes of kills and partitions. */
import type { Figure } from './figure.ts';
import { runProcesses } from './live-processes.ts';
import { spreadOf } from './spread.ts';

const tenMinutesUs = 600_000_000;

export async function chainSoak(): Promise<readonly Figure[]> {
  const {
    verdict,
    observations,
    memory: samples,
    disk,
  } = await runProcesses('tools/bench/scenarios/chain-soak.yaml', [], 'Pss_Anon');
  if (verdict !== 'pass') throw new Error(`the soak of the chain ended as ${verdict}`);
  const of = (kind: string) => observations.filter((one) => one.kind === kind);
  const firstOfEach = (kind: string, field: string): number[] =>
    [
      ...new Map(
        of(kind)
          .toReversed()
          .map(({ data, at }) => [data[field], at]),
      ).values(),
    ].sort((a, b) => a - b);
  const [blocks, transfers] = [firstOfEach('block-finalized', 'height'), firstOfEach('transaction-finalized', 'id')];
  // While the run is judged, its nodes have left and only small helper processes remain.
  const memory = samples.filter((mebibytes) => mebibytes > 20);
  const third = (index: number): readonly number[] =>
    memory.slice(Math.floor((index * memory.length) / 3), Math.floor(((index + 1) * memory.length) / 3));
  const figure = (what: string, unit: string, digits: number, ...values: readonly number[]): Figure => ({
    name: 'chain-soak',
    what,
    unit,
    digits,
    spread: spreadOf(values),
  });
  return [
    figure('final blocks', '', 0, blocks.length),
    figure('final transfers', '', 0, transfers.length),
    figure('of those, in the first ten minutes', '', 0, transfers.filter((at) => at <= tenMinutesUs).length),
    figure('the last transfer, after', 's', 0, transfers.at(-1)! / 1_000_000),
    figure('restarts of validators after SIGKILL', '', 0, of('chain-restored').length - 4),
    figure(
      'longest time without a final block',
      's',
      1,
      Math.max(...blocks.slice(1).map((at, index) => at - blocks[index]!)) / 1_000_000,
    ),
    ...['first', 'second', 'last'].map((which, index) =>
      figure(`memory of seven nodes, ${which} third`, 'MiB', 0, ...third(index)),
    ),
    ...(['records', 'journals'] as const).map((part) =>
      figure(
        `${part} of a validator`,
        'MiB',
        1,
        ...Object.entries(disk)
          .filter(([node]) => node.startsWith('validator-'))
          .map(([, bytes]) => bytes[part] / 1_048_576),
      ),
    ),
  ];
}
