/**
 * The scenario key `compression`, which federated rounds, swarms, FedBuff and gossip averaging all have in their
 * sections. The methods of compression are in src/ml/compression.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused } from '../../authoring/protocols/define.ts';
import { Share } from '../../authoring/protocols/schemas/quantities.ts';
import { QsgdLevels, type Compression } from '../../ml/compression/compression.ts';

const Name = Schema.Literals(['off', 'top-k', 'qsgd', 'sign', 'int8', 'ternary']);

const WithOptions = Schema.Struct({
  name: Name.annotateKey({ description: 'The method.' }),
  keep: Schema.optionalKey(Share).annotateKey({
    description: 'Share of the coordinates that top-k sends; 1% unless it is set.',
  }),
  levels: Schema.optionalKey(QsgdLevels).annotateKey({
    description: 'Steps of qsgd between 0 and the norm; 7 unless it is set.',
  }),
  errorFeedback: Schema.optionalKey(Schema.Boolean).annotateKey({
    description: 'Whether a sender adds the error of one vector to its next; by default with top-k, sign and ternary.',
  }),
});

export const compressionOptionFields = {
  compression: Schema.optionalKey(Schema.Union([Name, WithOptions])).annotateKey({
    description: 'How vectors are compressed: top-k, qsgd, sign, int8 or ternary, as in { name: top-k, keep: 5% }.',
  }),
} as const;

export type RawCompressionOptions = Schema.Struct.Type<typeof compressionOptionFields>;

/** The method with its defaults, or null for plain float32. Throws `SectionRefused`. */
export function compressionOf({ compression = 'off' }: RawCompressionOptions): Compression | null {
  const raw: typeof WithOptions.Type = typeof compression === 'string' ? { name: compression } : compression;
  const { name, keep = 0.01, levels = 7, errorFeedback = name !== 'qsgd' && name !== 'int8' } = raw;
  if (name === 'off') return null;
  for (const [key, owner] of [
    ['keep', 'top-k'],
    ['levels', 'qsgd'],
  ] as const) {
    if (raw[key] === undefined || name === owner) continue;
    throw new SectionRefused(`${key} is an option of ${owner}, and ${name} has no use for it: leave it out`, [
      'compression',
      key,
    ]);
  }
  if (!(keep > 0 && keep <= 1)) {
    throw new SectionRefused('top-k keeps more than 0% of the coordinates, and at most 100%', ['compression', 'keep']);
  }
  if (name === 'top-k') return { name, keep, errorFeedback };
  return name === 'qsgd' ? { name, levels, errorFeedback } : { name, errorFeedback };
}

/** The rules that drop the extreme values of each coordinate. */
const trimmingRules: ReadonlySet<string> = new Set(['median', 'trimmed-mean', 'meamed', 'bulyan']);

/** Where few workers send a coordinate, their values are its extremes, and such a rule leaves it at 0. */
export function sparsityAdvice(raw: RawCompressionOptions & { readonly aggregate?: string }): readonly string[] {
  const { aggregate = 'mean' } = raw;
  const method = trimmingRules.has(aggregate) ? compressionOf(raw) : null;
  if (method?.name !== 'top-k' || method.keep > 0.5) {
    return [];
  }
  return [
    `training.aggregate ${aggregate} drops the coordinates that few workers send, so with top-k the model may ` +
      'not change at all: take geometric-median, or the compression int8.',
  ];
}
