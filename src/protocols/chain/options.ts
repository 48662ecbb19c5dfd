/** What a scenario may set under `chain`. Durations decode to microseconds. */
import * as Schema from 'effect/Schema';
import { SectionRefused, type SectionDefinition } from '../../authoring/protocols/define.ts';
import { between, CountSchema, NodeIdSchema } from '../../authoring/protocols/message-definitions.ts';
import { described, DurationUs, withDefault } from '../../authoring/protocols/schemas/quantities.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { batchBlocksMax } from './messages.ts';

export type ChainOptions = {
  readonly statusEvery: Micros;
  readonly snapshotEvery: number;
  readonly keepBlocks: number;
  readonly mempool: number;
  readonly checkpointFrom: NodeId | null;
  readonly neverVoted?: { readonly node: NodeId; readonly height: number };
};

export const chainSection: SectionDefinition = {
  key: 'chain',
  about: 'What validators keep, and how nodes catch up.',
  schema: Schema.Struct({
    statusEvery: described(
      withDefault(DurationUs.check(Schema.isBetween({ minimum: 10_000, maximum: 3_600_000_000 })), '1s'),
      'How often a validator compares its height with another one. Rate limits and time-outs of requests count in this period.',
    ),
    snapshotEvery: described(
      withDefault(between(1, batchBlocksMax), 100),
      'Blocks between two snapshots of the state.',
    ),
    keepBlocks: described(
      withDefault(between(1, 2_048), 1_000),
      'Final blocks that a validator keeps at least. It prunes older ones at each snapshot.',
    ),
    mempool: described(withDefault(between(1, 10_000), 5_000), 'Transactions that may wait at one validator.'),
    checkpointFrom: described(
      withDefault(Schema.NullOr(NodeIdSchema), null),
      'A validator whose word a node takes for a new checkpoint, once its own is as old as the unbonding period. It stands for a ' +
        'source outside the network, and must be honest.',
    ),
    neverVoted: described(
      Schema.optionalKey(
        Schema.Struct({
          node: described(NodeIdSchema, 'The validator.'),
          height: described(
            CountSchema,
            'The height at which the chain stands still. Beyond it, the key has no effect.',
          ),
        }),
      ),
      'A validator that has never voted, and so may sign at once when it starts with an empty folder. Only a chain ' +
        'that has no quorum without this validator needs that. If it has voted after all, it may be barred for ever.',
    ),
  }),
  prepare(section, { counts }) {
    const { checkpointFrom } = section as ChainOptions;
    if (
      checkpointFrom === null ||
      parseNodeId(checkpointFrom)?.role === 'validator' ||
      counts['validator'] === undefined
    ) {
      return section;
    }
    throw new SectionRefused(`${checkpointFrom} is not a validator, and only validators give checkpoints`, [
      'checkpointFrom',
    ]);
  },
  timeouts: [{ key: 'statusEvery', from: 'validator', roundTrips: 1.5 }],
};

export const chainOptionsOf = (config: ValueMap): ChainOptions => config[chainSection.key] as ChainOptions;
