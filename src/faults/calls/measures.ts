/** The measures of a run's calls, which every scenario has whose roles have operations. */
import type { Measure } from '../../authoring/protocols/define.ts';

const counted = { kind: 'world-operations-counted', bounds: { min: 0 }, isFinal: true };

export const callMeasures: readonly Measure[] = [
  { ...counted, name: 'calls-answered', field: 'answered', about: 'The calls that were answered.' },
  { ...counted, name: 'calls-declined', field: 'declined', about: 'The calls that were declined.' },
  { ...counted, name: 'calls-open', field: 'open', about: 'The calls whose outcome is unknown.' },
  {
    ...counted,
    name: 'call-latency',
    field: 'medianMs',
    unit: 'ms',
    about: 'The median time from a call to its answer, in milliseconds.',
  },
  {
    ...counted,
    name: 'call-latency-p99',
    field: 'p99Ms',
    unit: 'ms',
    about: 'The 99th percentile of the times until an answer, in milliseconds.',
  },
];
