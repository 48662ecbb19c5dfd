/** What the owner of a live validator can ask of it: the input and the result of each operation. */
import * as Schema from 'effect/Schema';
import { CountSchema, DigestSchema, NodeIdSchema } from '../../authoring/protocols/message-definitions.ts';
import type { Value } from '../../kernel/codec.ts';
import { AnyBlockSchema, FrozenBlockSchema } from './frozen-blocks.ts';
import { CheckpointSchema, HeadSchema } from './heads.ts';
import { HeaderSchema } from './ledger/blocks.ts';
import { pauseFields } from './ledger/clock.ts';
import { PartStartSchema, statePartFields, StateProofSchema } from './ledger/state-tree.ts';
import { TransactionSchema } from './ledger/transactions.ts';
import { StateKeySchema } from './messages.ts';
import { schemeNames } from './simplex/signatures.ts';
import { CertificateSchema, ChainSignatureSchema, VoteKeySchema } from './simplex/votes.ts';

/**
 * `greeting`: it waits for a quorum of validators. `syncing`: others are ahead. `expired`: it needs a new checkpoint.
 * `suspended`: it has lost the record of its votes. `following`: it is no member of this epoch. `halted`: a final block
 * did not execute.
 */
const StandingSchema = Schema.Literals([
  'greeting',
  'syncing',
  'expired',
  'suspended',
  'following',
  'voting',
  'halted',
]);
export type Standing = typeof StandingSchema.Type;

/**
 * `changes` marks an operation that needs the owner's token. Each is declined as `badInput` or `starting` where that
 * applies.
 */
export const chainOperations = {
  'chain.status': {
    about: 'Where the validator stands.',
    changes: false,
    input: Schema.Struct({}),
    result: Schema.Struct({
      node: NodeIdSchema,
      chain: DigestSchema,
      signatures: Schema.Literals(schemeNames),
      standing: StandingSchema,
      height: CountSchema,
      digest: DigestSchema,
      epoch: CountSchema,
      view: CountSchema,
      leader: NodeIdSchema,
      validators: CountSchema,
      oldestBlock: Schema.NullOr(CountSchema),
      mempool: CountSchema,
      // It is suspended only because it began with an empty folder.
      mayBeNew: Schema.optionalKey(Schema.Boolean),
      ...pauseFields,
    }),
  },
  'chain.block': {
    about: 'A final block. Declined as `notFinal`, `pruned`, or `laterActions` if only `chain.anyBlock` can show it.',
    changes: false,
    input: Schema.Struct({ height: CountSchema }),
    // A block has no certificate of its own where a descendant made it final.
    result: Schema.Struct({ block: FrozenBlockSchema, certificate: Schema.NullOr(CertificateSchema) }),
  },
  'chain.anyBlock': {
    about: 'A final block, whose transactions may be of types that later releases add.',
    changes: false,
    input: Schema.Struct({ height: CountSchema }),
    result: Schema.Struct({ block: AnyBlockSchema, certificate: Schema.NullOr(CertificateSchema) }),
  },
  'chain.prove': {
    about: 'An entry of the newest final state, with its proof. Declined as `noFinalBlock` at the genesis.',
    changes: false,
    input: Schema.Struct({ key: StateKeySchema }),
    result: Schema.Struct({
      header: HeaderSchema,
      certificate: CertificateSchema,
      key: StateKeySchema,
      value: Schema.Unknown as Schema.Codec<Value>,
      proof: StateProofSchema,
    }),
  },
  'chain.entries': {
    about:
      'All entries of a subtree of the newest final state, with its proof. Declined as `noFinalBlock` at the genesis.',
    changes: false,
    input: Schema.Struct({ start: PartStartSchema }),
    result: Schema.Struct({
      header: HeaderSchema,
      certificate: CertificateSchema,
      start: PartStartSchema,
      ...statePartFields,
    }),
  },
  'chain.handover': {
    about: 'The head that ends an epoch, with the next validators. Declined as `notFinal` or `pruned`.',
    changes: false,
    input: Schema.Struct({ epoch: CountSchema }),
    result: HeadSchema,
  },
  'chain.checkpoint': {
    about: 'The newest final block, and the validators after it.',
    changes: false,
    input: Schema.Struct({}),
    result: CheckpointSchema,
  },
  'chain.submit': {
    about: 'Takes a signed transaction into the mempool and passes it on. Declined with the reason of its refusal.',
    changes: true,
    input: Schema.Struct({ transaction: TransactionSchema }),
    result: Schema.Struct({ id: DigestSchema }),
  },
  'chain.trust': {
    about: 'Trusts a checkpoint, and syncs from it. Declined as `otherChain` or `notAhead`.',
    changes: true,
    input: Schema.Struct({ checkpoint: CheckpointSchema }),
    result: Schema.Struct({ height: CountSchema }),
  },
  'chain.possession': {
    about: 'The vote key of the validator, with the proof of possession that an account needs to register it.',
    changes: true,
    input: Schema.Struct({ account: DigestSchema }),
    result: Schema.Struct({ node: NodeIdSchema, key: VoteKeySchema, proof: ChainSignatureSchema }),
  },
} as const;

export type OperationResults = {
  readonly [Name in keyof typeof chainOperations]: (typeof chainOperations)[Name]['result']['Type'];
};
