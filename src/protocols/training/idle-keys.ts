/** Keys that have no effect beside certain other values, for all sections that have the keys of `training`. */
import { isModulePath } from '../../kernel/modules.ts';
import { ownName } from '../../ml/data/own-options.ts';
import { wordsOfFormats } from '../data-options.ts';
import { idleIf, onlyWith } from '../idle-keys.ts';
import type { IdleKeys, Settings } from '../idle-keys.ts';

const formatOf = ({ at }: Settings): string | undefined => ownName(String(at('dataset')))?.format;

/** Rules for data, model, local optimiser and compression. */
export const idleLearningKeys: readonly IdleKeys[] = [
  ...wordsOfFormats.map(({ what, formats, words }) => idleIf(
    words, (settings) => !formats.some((format) => format === formatOf(settings)),
    `it applies only to ${what}`, 'change dataset',
  )),
  onlyWith('partition', ['dirichlet'], ['alpha']),
  onlyWith('partition', ['similarity'], ['gamma']),
];

/** Rules for the options of aggregation rules. */
export const idleRuleKeys: readonly IdleKeys[] = [
  onlyWith('aggregate', ['centered-clipping'], ['clippingRadius', 'clippingIterations']),
  onlyWith('aggregate', ['geometric-median'], ['smoothing', 'smoothingIterations']),
  onlyWith('aggregate', ['dnc'], ['dncFilter', 'dncCoordinates', 'dncIterations']),
  onlyWith('aggregate', ['monna'], ['trustedWorker']),
  onlyWith('aggregate', ['fltrust'], ['rootSamples']),
  onlyWith('preAggregate', ['bucketing'], ['bucketSize']),
  idleIf(
    ['aggregateOptions'], ({ at }) => !isModulePath(String(at('aggregate'))),
    'only a rule of your own reads it', 'set aggregate to a TypeScript file',
  ),
];

export const idleTrainingKeys: readonly IdleKeys[] = [
  ...idleLearningKeys,
  ...idleRuleKeys,
  onlyWith('consent.rows', ['enrolled'], ['consent.rowsAt']),
  idleIf(
    ['consent.rowsAt'], ({ at }) => at('privacy.mechanism') === 'dp-fedavg' || at('model') === 'bowl',
    'all workers weigh the same under dp-fedavg and with the quadratic model',
  ),
];
