/**
 * What adversaries report. All other measures ignore them, because a Byzantine node may record anything.
 *
 * `{ measure: adversary-score, with: { of: leakage-measured, field: auc } }` is the last such value.
 */
import * as Schema from 'effect/Schema';
import type { LooseSchema } from '../../../scenario/words.ts';
import { refuseUnknownKind } from './counts.ts';
import type { MeasureWatch, StudyMeasure } from './define.ts';

export const adversaryScore: StudyMeasure = {
  name: 'adversary-score',
  about: 'The last number from 0 to 1 that a wrapped node recorded in a field of an observation: with { of, field }.',
  unit: '',
  isShare: false,
  worksDirectly: true,
  bounds: { min: 0, max: 1 },
  parameters: Schema.Struct({ of: Schema.String, field: Schema.String }) as unknown as LooseSchema,
  refuse: refuseUnknownKind,
  start({ of, field }): MeasureWatch {
    let last: number | null = null;
    return {
      observe({ kind, honest, data }) {
        const value = !honest && kind === of ? data[String(field)] : undefined;
        if (typeof value === 'number') last = value >= 0 && value <= 1 ? value : null;
      },
      end: () => last,
    };
  },
};
