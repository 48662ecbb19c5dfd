/**
 * Speed of a simulated mixnet, with stand-in cryptography. It says nothing about real packets, which `sphinx` measures.
 */
import { mixnetScorer } from '../../src/protocols/mixnet/anonymity/measures.ts';
import type { Figure } from './figure.ts';
import { observedRun, scenarioRun } from './scenario-runs.ts';
import { spreadOf } from './spread.ts';

const file = new URL('../../scenarios/global-observer.yaml', import.meta.url);
const lasting = (seconds: number): string[] => [
  `limits.virtualTime=${seconds}s`,
  'expect=[{ sometimes: mix-message-answered }]',
];

async function processorSeconds(repeat: number, work: () => unknown): Promise<number[]> {
  const seconds: number[] = [];
  while (seconds.length < repeat) {
    const before = process.cpuUsage();
    await work();
    const { user, system } = process.cpuUsage(before);
    seconds.push((user + system) / 1e6);
  }
  return seconds;
}

const figure = (what: string, unit: string, values: readonly number[]): Figure => ({
  name: 'mixnet',
  what,
  unit,
  digits: 0,
  spread: spreadOf(values),
});

export async function mixnetFigures(repeat: number): Promise<readonly Figure[]> {
  const unobserved = [...lasting(30), 'wrap.mix.count=0', 'wrap.mix-observer.count=0'];
  const forwarded = (await observedRun(file, unobserved)).observations.filter(
    ({ kind }) => kind === 'mix-forwarded',
  ).length;
  const runs = await processorSeconds(repeat, await scenarioRun(file, unobserved));
  const figures = [
    figure(
      'simulated packets through a mix, the whole network included',
      '/s',
      runs.map((one) => forwarded / one),
    ),
  ];
  for (const seconds of [15, 120]) {
    const { observations } = await observedRun(file, lasting(seconds));
    const seen = observations.filter(({ kind }) => kind === 'mix-link-seen').length;
    const analyses = await processorSeconds(repeat, () => mixnetScorer.score(observations));
    figures.push(
      figure(
        `analysis of ${seen} sightings, for each`,
        'µs',
        analyses.map((one) => (1e6 * one) / seen),
      ),
    );
  }
  return figures;
}
