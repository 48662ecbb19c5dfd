/** What the owner of a live validator can ask of it: the input of each operation, and the type of its result. */
import * as Schema from 'effect/Schema';
import type { NodeId } from '../../kernel/ids.ts';
import { CountSchema, DigestSchema } from '../define.ts';
import type { Block } from '../ledger/blocks.ts';
import { TransactionSchema } from '../ledger/transactions.ts';
import type { SchemeName } from '../simplex/signatures.ts';
import type { Certificate, Digest } from '../simplex/votes.ts';
import { CheckpointSchema } from './heads.ts';
import type { Checkpoint, Head } from './heads.ts';
import { StateKeySchema } from './messages.ts';
import type { ProofGiven } from './messages.ts';

/** `changes` marks an operation that needs the owner's token. Each is declined as `badInput` or `starting` where that applies. */
export const chainOperations = {
  'chain.status': { about: 'Where the validator stands.', changes: false, input: Schema.Struct({}) },
  'chain.block': {
    about: 'A final block. Declined as `notFinal` or `pruned`.', changes: false, input: Schema.Struct({ height: CountSchema }),
  },
  'chain.prove': {
    about: 'An entry of the newest final state, with its proof. Declined as `noFinalBlock` at the genesis.', changes: false,
    input: Schema.Struct({ key: StateKeySchema }),
  },
  'chain.handover': {
    about: 'The head that ends an epoch, with the next validators. Declined as `notFinal` or `pruned`.', changes: false,
    input: Schema.Struct({ epoch: CountSchema }),
  },
  'chain.checkpoint': { about: 'The newest final block, and the validators after it.', changes: false, input: Schema.Struct({}) },
  'chain.submit': {
    about: 'Takes a signed transaction into the mempool and passes it on. Declined with the reason of its refusal.', changes: true,
    input: Schema.Struct({ transaction: TransactionSchema }),
  },
  'chain.trust': {
    about: 'Trusts a checkpoint, and syncs from it. Declined as `otherChain` or `notAhead`.', changes: true,
    input: Schema.Struct({ checkpoint: CheckpointSchema }),
  },
  'chain.possession': {
    about: 'The vote key of the validator, with the proof of possession that an account needs to register it.', changes: true,
    input: Schema.Struct({ account: DigestSchema }),
  },
} as const;

/**
 * `greeting`: it waits for a quorum of validators. `syncing`: others are ahead. `expired`: it needs a new checkpoint. `suspended`: it
 * has lost the record of its votes. `following`: it is no member of this epoch. `halted`: a final block did not execute.
 */
export type Standing = 'greeting' | 'syncing' | 'expired' | 'suspended' | 'following' | 'voting' | 'halted';

export type OperationResults = {
  readonly 'chain.status': {
    readonly node: NodeId; readonly chain: Digest; readonly signatures: SchemeName; readonly standing: Standing; readonly height: number;
    readonly digest: Digest; readonly epoch: number; readonly view: number; readonly leader: NodeId; readonly validators: number;
    readonly oldestBlock: number | null; readonly mempool: number;
  };
  /** A block has no certificate of its own where a descendant made it final. */
  readonly 'chain.block': { readonly block: Block; readonly certificate: Certificate | null };
  readonly 'chain.prove': Omit<ProofGiven, 'kind'>;
  readonly 'chain.handover': Head;
  readonly 'chain.checkpoint': Checkpoint;
  readonly 'chain.submit': { readonly id: Digest };
  readonly 'chain.trust': { readonly height: number };
  readonly 'chain.possession': { readonly node: NodeId; readonly key: string; readonly proof: Uint8Array };
};
