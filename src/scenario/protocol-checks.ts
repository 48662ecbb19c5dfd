/** Checks a scenario against the protocols that its roles speak. */
import type { Registry } from './registry.ts';
import type { ResolveContext } from './resolve-context.ts';
import type { ResolvedScenario } from './resolved.ts';

/** A run has one model, and one series of each measure. */
export function checkOutcomes({ protocols }: Registry, report: ResolveContext['report']): void {
  const training = [...protocols.values()].filter(({ outcome }) => outcome !== undefined);
  if (training.length < 2 || !training.some(({ outcome }) => outcome?.isExclusive === true)) return;
  const ways = training
    .map(({ name, section }) => section?.key ?? name)
    .sort()
    .join(', ');
  report(
    ['nodes'],
    `has roles of ${training.length} ways of training (${ways}), but a run has one model and one accuracy: ` +
      'give each way a scenario of its own, and compare their runs with "orrery report A B --compare"',
  );
}

/** An environment setting that affects only datagrams, in a scenario without datagrams. */
export function checkDatagrams(
  scenario: ResolvedScenario,
  vocabulary: Registry,
  report: ResolveContext['report'],
): void {
  if ([...vocabulary.protocols.values()].some(({ transport }) => transport === 'datagram')) return;
  for (const key of ['duplicate', 'reorder', 'corrupt'] as const) {
    if (scenario.weather.network[key] > 0) {
      report(['network', key], 'cannot happen on a stream; no role of this scenario uses a datagram protocol');
    }
  }
}
