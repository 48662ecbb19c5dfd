/**
 * What a coordinator may ask of a worker. An order can only choose the sizes of a built-in network; it never names
 * code.
 */
import * as Schema from 'effect/Schema';
import { samplesInBytes } from '../../../ml/data/dataset.ts';
import { forwardOperations, parameterCount, type NetworkModel } from '../../../ml/models/models.ts';
import { acceptanceOf } from '../../acceptance.ts';
import { between, CountSchema, DigestSchema } from '../../define.ts';
import { pieceBytes } from '../bundles/acts.ts';
import { piecesMax } from '../requests/messages.ts';

export const trainingLimits = {
  workersMax: 32,
  /** A model fits one message. */
  parametersMax: 131_072,
  fileBytesMax: 8 * 1024 * 1024,
  shardBytesMax: piecesMax * pieceBytes,
  /** With the owner's gradients, a round stays below `mergedSamplesMax`. */
  samplesMax: 65_536,
  submittedMax: 4,
  submittedSamplesMax: 16_000,
  /** Floating-point operations of one worker in one round. */
  operationsMax: 5e10,
  timeoutSecondsMax: 3_600,
  epochsMax: 20,
  curvePointsMax: 200,
} as const;

export const Settings = Schema.Struct({
  inputs: between(1, 4_096),
  /** 0 for softmax regression. */
  hidden: between(0, 512),
  classes: between(2, 256),
  epochs: between(1, trainingLimits.epochsMax),
  batch: between(1, 1_024),
  rate: Schema.Finite.check(Schema.isGreaterThan(0), Schema.isLessThanOrEqualTo(1_000)),
  seed: CountSchema,
});
export type Settings = typeof Settings.Type;

/** The payload of a packet with the intent `compute`. */
const Order = Schema.Struct({
  ...Settings.fields,
  round: between(1, Number.MAX_SAFE_INTEGER),
  weights: DigestSchema,
  shard: DigestSchema,
  shardBytes: between(1, trainingLimits.shardBytesMax),
});
export type Order = typeof Order.Type;
export const isOrder = acceptanceOf(Order) as (value: unknown) => value is Order;

export function modelOf({ inputs, hidden, classes }: Settings): NetworkModel {
  return hidden === 0 ? { name: 'softmax', inputs, classes } : { name: 'mlp', inputs, hidden, classes };
}

export const parametersOf = (settings: Settings): number => parameterCount(modelOf(settings));

export const pieceName = (piece: number): string => `shard-${piece}`;

/** The names of the bundles that hold a shard. */
export function pieceNames(shardBytes: number): string[] {
  return Array.from({ length: Math.ceil(shardBytes / pieceBytes) }, (_, piece) => pieceName(piece));
}

/** Why a round would be too large; undefined if it is within the limits. */
export function excessOf(settings: Settings, shardBytes: number): string | undefined {
  const { parametersMax, operationsMax } = trainingLimits;
  const parameters = parametersOf(settings);
  if (parameters > parametersMax) {
    return `the model has ${parameters} parameters, and the limit is ${parametersMax}: lower \`hidden\``;
  }
  const operations =
    3 * forwardOperations(modelOf(settings)) * samplesInBytes(shardBytes, settings.inputs) * settings.epochs;
  if (operations > operationsMax) {
    return `a round takes ${operations} operations, and the limit is ${operationsMax}: lower \`epochs\``;
  }
  return undefined;
}

const tableDefaults = { stepsPerRound: 100, rate: 0.2, featuresAtFullRate: 100 } as const;

/** The epochs and the rate for shards of a table with so many rows. A gradient grows with the number of features. */
export function fitToTable(
  rows: number,
  { inputs, batch }: Pick<Settings, 'inputs' | 'batch'>,
): Pick<Settings, 'epochs' | 'rate'> {
  const { stepsPerRound, rate, featuresAtFullRate } = tableDefaults;
  return {
    epochs: Math.min(trainingLimits.epochsMax, Math.ceil(stepsPerRound / Math.ceil(rows / batch))),
    rate: rate * Math.min(1, featuresAtFullRate / inputs),
  };
}
