/** Lists the keys of `training` that protect persons or the model, and that a resumed run must therefore not forget. */
import type { Protection } from '../../../authoring/protocols/results/checkpoints.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { isAtSites } from '../private-training/options.ts';

const ofConsent: readonly Protection[] = [
  { path: ['consent'], off: 'off' },
  { path: ['consent', 'rows'], off: 'dealt' },
  { path: ['consent', 'purpose'] },
  { path: ['consent', 'dataProduct'] },
  { path: ['consent', 'tables'] },
  { path: ['consent', 'withdrawals'], off: [] },
];

/** Both sections are as a file writes them. */
export function listProtections(earlier: ValueMap, now: ValueMap): Protection[] {
  const columns = Object.keys(earlier['consentColumns'] ?? {});
  const impliesMasks = (now['privacy'] as ValueMap | undefined)?.['mechanism'] === 'dp-fedavg';
  return [
    { path: ['privacy'], off: 'off' },
    { path: ['privacy', 'delta'] },
    ...(impliesMasks ? [] : [{ path: ['secureAggregation'], off: 'off' }]),
    { path: ['secureAggregation', 'threshold'], off: 'present' },
    { path: ['secureAggregation', 'colluders'], off: 0 },
    ...(earlier['siteMetrics'] === 'local' ? [{ path: ['siteMetrics'], off: 'shared' }] : []),
    // At sites, each owner's policy decides on consents and persons.
    ...(isAtSites(now)
      ? []
      : [
          ...(isAtSites(earlier) ? [] : ofConsent),
          { path: ['person'], off: 'off' },
          { path: ['consentColumns'] },
          ...columns.map((column) => ({ path: ['consentColumns', column], off: 'ignore' })),
        ]),
    { path: ['aggregate'], off: 'mean' },
    { path: ['preAggregate'], off: [] },
    ...(now['aggregate'] === earlier['aggregate'] ? [{ path: ['byzantine'], off: 0 }] : []),
  ];
}
