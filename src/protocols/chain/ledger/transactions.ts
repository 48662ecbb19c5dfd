/** Transactions: their form, their ids, and the signatures that make them valid. */
import * as Schema from 'effect/Schema';
import {
  between,
  CountSchema,
  DigestSchema,
  listOf,
  NodeIdSchema,
} from '../../../authoring/protocols/message-definitions.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { statementBytes } from '../../../crypto/statements.ts';
import { encode } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { declarations, moduleActionSchemas } from '../../ledger-modules/declarations.ts';
import type { SignatureCheck } from '../simplex/signatures.ts';
import { ballotBytes, ChainSignatureSchema, VoteKeySchema, type Digest, type Evidence } from '../simplex/votes.ts';
import { AmountSchema } from './amounts.ts';

export const transactionBytesMax = 6 * 1024;
export const councilMax = 16;
export const changesMax = 8;
/** Contributors that one round pays. */
export const acceptedMax = 64;
export const roundsMax = 1_000_000;
export const samplesMax = 0xffff_ffff;

export const choices = ['for', 'against', 'abstain'] as const;

const structWithType = <Type extends string, Fields extends Schema.Struct.Fields>(type: Type, fields: Fields) =>
  Schema.Struct({ type: Schema.Literal(type), ...fields });

const AccountSchema = DigestSchema;
const RoundSchema = between(1, roundsMax);
const ChangeSchema = Schema.Struct({
  parameter: Schema.String.check(Schema.isPattern(/^[A-Za-z]{1,40}$/u)),
  value: AmountSchema,
});
const motion = {
  title: Schema.String.check(Schema.isPattern(/^[ -~]{0,200}$/u)),
  changes: listOf(ChangeSchema, changesMax),
};

/** The orders that every chain takes. Version 1 of the node API and of the event `council-acted` know only these. */
export const GoverningOrderSchema = Schema.Union([
  structWithType('cancel', { proposal: DigestSchema }),
  structWithType('schedule', motion),
  structWithType('set-members', { members: listOf(AccountSchema, councilMax), threshold: between(0, councilMax) }),
]);

export type CouncilOrder = typeof CouncilOrderSchema.Type;
export const CouncilOrderSchema = Schema.Union([
  ...GoverningOrderSchema.members,
  structWithType('pause', {}),
  structWithType('resume', {}),
]);

/** A councillor's signature of `councilBytes`. */
export type Approval = typeof ApprovalSchema.Type;
const ApprovalSchema = Schema.Struct({ signer: AccountSchema, signature: ChainSignatureSchema });

/** An order with its approvals. `nonce` is the council's own. */
export const CouncilActionSchema = structWithType('council', {
  nonce: CountSchema,
  order: CouncilOrderSchema,
  approvals: listOf(ApprovalSchema, councilMax),
});

/** A job and a proposal are named by the id of the transaction that made them. Rounds count from 1. */
export type Action = typeof ActionSchema.Type;
export const ActionSchema = Schema.Union([
  structWithType('transfer', { to: AccountSchema, amount: AmountSchema }),
  structWithType('stake', { amount: AmountSchema }),
  structWithType('unstake', { amount: AmountSchema }),
  structWithType('register', { node: NodeIdSchema, key: VoteKeySchema, possession: ChainSignatureSchema }),
  structWithType('unjail', {}),
  structWithType('propose', motion),
  structWithType('vote', { proposal: DigestSchema, choice: Schema.Literals(choices) }),
  CouncilActionSchema,
  structWithType('post-job', { model: DigestSchema, rounds: RoundSchema, reward: AmountSchema, deadline: CountSchema }),
  structWithType('contribute', {
    job: DigestSchema,
    round: RoundSchema,
    base: DigestSchema,
    update: DigestSchema,
    samples: between(1, samplesMax),
  }),
  structWithType('close-round', {
    job: DigestSchema,
    round: RoundSchema,
    model: DigestSchema,
    accepted: listOf(AccountSchema, acceptedMax),
  }),
  ...moduleActionSchemas,
]);

export type ActionOf<Type extends Action['type']> = Extract<Action, { readonly type: Type }>;

/** `from` is the account: an Ed25519 key in hexadecimal. Its nonces count from 0. */
export type Transaction = typeof TransactionSchema.Type;
export const TransactionSchema = Schema.Struct({
  from: AccountSchema,
  nonce: CountSchema,
  fee: AmountSchema,
  action: ActionSchema,
  signature: ChainSignatureSchema,
}).annotate({ identifier: 'Transaction' });

export type UnsignedTransaction = Omit<Transaction, 'signature'>;

const ids = new WeakMap<UnsignedTransaction, Digest>();
const sizes = new WeakMap<Transaction, number>();

/**
 * The id leaves out the sender's signature, so it is known before signing, and a second signature makes no second
 * transaction.
 */
export function transactionId(transaction: UnsignedTransaction): Digest {
  let id = ids.get(transaction);
  if (id === undefined) {
    const { from, nonce, fee, action } = transaction;
    ids.set(transaction, (id = toHex(sha256Pure(encode(['orrery/chain/transaction/1', from, nonce, fee, action])))));
  }
  return id;
}

export function transactionSize(transaction: Transaction): number {
  let size = sizes.get(transaction);
  if (size === undefined) sizes.set(transaction, (size = encode(transaction).length));
  return size;
}

/** What the sender signs. `chain` is the digest of the genesis, so a transaction counts on one chain only. */
export const bytesToSign = (chain: Digest, { from, nonce, fee, action }: UnsignedTransaction): Uint8Array =>
  statementBytes({ domain: 'chain/transaction', slot: nonce, value: [chain, from, fee, action] });

/** What a vote key signs to be registered. It names the account, so another account cannot reuse the proof. */
export const possessionBytes = (chain: Digest, account: string, voteKey: string): Uint8Array =>
  statementBytes({ domain: 'chain/possession', slot: 0, value: [chain, account, voteKey] });

/** What a councillor signs. `nonce` is the council's own, so any account may send the order. */
export const councilBytes = (chain: Digest, nonce: number, order: CouncilOrder): Uint8Array =>
  statementBytes({ domain: 'chain/council', slot: nonce, value: [chain, order] });

/** Every signature of a transaction, the sender's first. Execution assumes that they have passed. */
export function signatureChecksOf(chain: Digest, transaction: Transaction): SignatureCheck[] {
  const { from, action } = transaction;
  const checks: SignatureCheck[] = [
    { by: 'account', key: from, bytes: bytesToSign(chain, transaction), signature: transaction.signature },
  ];
  if (action.type === 'register') {
    checks.push({
      by: 'vote',
      key: action.key,
      bytes: possessionBytes(chain, from, action.key),
      signature: action.possession,
    });
  } else if (action.type === 'council') {
    const bytes = councilBytes(chain, action.nonce, action.order);
    for (const { signer, signature } of action.approvals) checks.push({ by: 'account', key: signer, bytes, signature });
  } else {
    const declaration = declarations.find(({ actionType }) => actionType === action.type);
    checks.push(...(declaration?.signatureChecks?.(chain, from, action) ?? []));
  }
  return checks;
}

export const evidenceChecksOf = (chain: Digest, { key, first, second }: Evidence): SignatureCheck[] =>
  [first, second].map(({ ballot, signature }) => ({ by: 'vote', key, bytes: ballotBytes(chain, ballot), signature }));
