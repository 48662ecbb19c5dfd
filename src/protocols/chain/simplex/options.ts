/** What a scenario may set under `simplex`. Durations decode to microseconds. */
import * as Schema from 'effect/Schema';
import type { SectionDefinition } from '../../../authoring/protocols/define.ts';
import { described, DurationUs, withDefault } from '../../../authoring/protocols/schemas/quantities.ts';
import type { TimedTransfer, TransferInput } from '../../../authoring/protocols/sections/carried-timeouts.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { Micros } from '../../../kernel/time.ts';

export type SimplexOptions = {
  readonly delta: Micros;
  readonly emptyBlockAfter: Micros;
  readonly steadyBlocks?: boolean;
};

const hourUs = 3_600_000_000;
const from = (minimum: Micros) => DurationUs.check(Schema.isBetween({ minimum, maximum: hourUs }));

/** An allowance for what a validator sends a peer for each block: votes, or a header and proofs. */
const bytesPerBlock = 2_500;

const transferOfBlock = ({ peers }: TransferInput): TimedTransfer => ({
  what: 'the messages of a block',
  bytes: peers * bytesPerBlock,
  largestBytes: bytesPerBlock,
});

export const simplexSection: SectionDefinition = {
  key: 'simplex',
  about: 'How validators agree on blocks.',
  schema: Schema.Struct({
    delta: described(
      withDefault(from(1_000), '250ms'),
      'Δ, the expected bound on the delay of a message. A validator waits 2Δ for a proposal and 3Δ for its notarization.',
    ),
    emptyBlockAfter: described(withDefault(from(0), '200ms'), 'How long a leader without transactions waits for one.'),
    steadyBlocks: described(
      Schema.optionalKey(Schema.Boolean),
      'If true, a leader waits that long with transactions too, so that no sender can shorten deadlines that count blocks.',
    ),
  }),
  timeouts: [
    { key: 'delta', from: 'validator', to: ['validator'], roundTrips: 2 },
    // The ledger's deadlines count blocks, so they grow with this wait.
    { key: 'emptyBlockAfter', from: 'validator', roundTrips: 0.4 },
    {
      key: 'emptyBlockAfter',
      from: 'validator',
      roundTrips: 0,
      transfer: transferOfBlock,
      transfers: 2,
      sparesLine: true,
    },
  ],
};

export const simplexOptionsOf = (config: ValueMap): SimplexOptions => config[simplexSection.key] as SimplexOptions;
