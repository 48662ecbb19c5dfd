/**
 * The keys that keep local steps stable, and that keep a model of few rows from overfitting. Federated rounds, swarms,
 * FedBuff and gossip all have these keys.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { Off } from '../../../authoring/protocols/schemas/quantities.ts';
import { GradientNormMax, L2Penalty } from '../../../ml/tasks/task-inputs.ts';

/** A section spreads these into its schema. */
export const regulariserOptionFields = {
  gradientNormMax: Schema.optionalKey(Schema.Union([GradientNormMax, Off])).annotateKey({
    description: 'The gradient of a local step is scaled down to this length if it is longer.',
  }),
  l2Penalty: Schema.optionalKey(L2Penalty).annotateKey({
    description: 'A weight decay that weakens as the rows grow: each worker adds this number, divided by its rows.',
  }),
  adaptivePenalty: Schema.optionalKey(L2Penalty).annotateKey({
    description: 'Raises the weight decay of the mlp on noisy rows, and fades as the model finds a pattern.',
  }),
} as const;

type RawOptions = Schema.Struct.Type<typeof regulariserOptionFields> & {
  readonly trainer?: string;
  readonly optimizer?: string;
  readonly privacy?: { readonly mechanism: string };
};

/** Throws `SectionRefused` if one of these keys cannot work beside the other keys. */
export function refuseUnfitRegularisers(raw: RawOptions): void {
  const { gradientNormMax, trainer, privacy } = raw;
  if (trainer !== undefined && gradientNormMax) {
    throw new SectionRefused('a trainer takes its own steps: remove this key, and clip there', ['gradientNormMax']);
  }
  if (raw.adaptivePenalty && raw.optimizer === 'adamw') {
    throw new SectionRefused('adamw keeps its decay out of the gradient: remove this key, or take adam', [
      'adaptivePenalty',
    ]);
  }

  const penalty = (['l2Penalty', 'adaptivePenalty'] as const).find((key) => raw[key]);
  if (penalty === undefined) return;

  const remedy = 'remove this key, or write weightDecay instead';
  if (trainer !== undefined) throw new SectionRefused(`a trainer may count its own rows: ${remedy}`, [penalty]);
  if (privacy?.mechanism === 'dp-sgd') {
    throw new SectionRefused(`it depends on the count of rows, which has no noise: ${remedy}`, [penalty]);
  }
}
