/**
 * The forms of the state's entries that verbs show, by the first part of their keys, or the first two in the market.
 *
 * A node that names the validator set itself can prove any value, so a proof does not vouch for a form.
 */
import * as Schema from 'effect/Schema';
import { AmountSchema as Amount } from '../../../protocols/chain/ledger/amounts.ts';
import { candidatesMax } from '../../../protocols/chain/ledger/elections.ts';
import { parameterNames, parameterRules } from '../../../protocols/chain/ledger/parameters.ts';
import { ValidatorSetSchema, VoteKeySchema } from '../../../protocols/chain/simplex/votes.ts';
import {
  between,
  CountSchema as Count,
  DigestSchema as Digest,
  listOf,
  NodeIdSchema,
} from '../../../protocols/define.ts';
import { jobsPerSweepMax } from '../../../protocols/market/jobs.ts';
import { rosterMax } from '../../../protocols/market/members.ts';
import { marketParameterRules } from '../../../protocols/market/parameters.ts';

const { Array: list, NullOr: orNull, String: Text, Struct: struct } = Schema;

const Digests = listOf(Digest, candidatesMax);
const Poll = struct({
  snapshot: Count,
  deadline: Count,
  quorum: Amount,
  for: Amount,
  against: Amount,
  abstain: Amount,
});

const Word = Text.check(Schema.isPattern(/^[A-Za-z]{1,64}$/u));
const offerFields = { worker: Digest, first: Count, steps: Count, pay: Amount };
const { sweepBlocks } = marketParameterRules;

const entrySchemas: Readonly<Record<string, Schema.Codec<unknown>>> = {
  account: struct({ balance: Amount, nonce: Count, last: orNull(Digest) }),
  stake: struct({ bonded: Amount, unbonding: list(struct({ amount: Amount, until: orNull(Count) })) }),
  validator: struct({
    node: NodeIdSchema,
    key: VoteKeySchema,
    jailedUntil: orNull(Count),
    isTombstoned: Schema.Boolean,
    turns: Text,
  }),
  reputation: struct({ score: Schema.Int, at: Count }),
  job: struct({
    sponsor: Digest,
    status: Text,
    model: Digest,
    round: Count,
    rounds: Count,
    reward: Amount,
    escrow: Amount,
    deadline: Count,
  }),
  round: struct({
    model: Digest,
    base: Digest,
    evidence: Digest,
    height: Count,
    contributors: list(struct({ account: Digest, update: Digest, samples: Count, pay: Amount })),
  }),
  proposal: struct({
    proposer: Digest,
    title: Text,
    changes: list(struct({ parameter: Text, value: Amount })),
    status: Text,
    poll: orNull(Poll),
    executesAt: orNull(Count),
  }),
  parameters: struct(
    Object.fromEntries(parameterNames.map((name) => [name, parameterRules[name].max === null ? Amount : Count])),
  ),
  council: struct({ members: Digests, threshold: Count, nonce: Count }),
  set: ValidatorSetSchema,
  candidates: Digests,
  proposals: Digests,
  market: struct({ sweepBlocks: between(sweepBlocks.min, sweepBlocks.max) }),
  'market/prices': struct({ baseFee: Amount }),
  'market/beacon': struct({ round: Count, open: orNull(struct({ deadline: Count })) }),
  'market/workers': listOf(Digest, rosterMax.worker),
  'market/auditors': listOf(Digest, rosterMax.auditor),
  'market/sweep': listOf(Digest, jobsPerSweepMax),
  'market/sponsor': struct({ drafted: Count, jobs: list(Digest) }),
  'market/member': struct({
    role: Word,
    node: NodeIdSchema,
    standing: Word,
    stake: Amount,
    locked: Amount,
    freeAt: orNull(Count),
    jobs: list(Digest),
    slots: Count,
    priceMin: Amount,
    speed: Count,
    paid: Count,
  }),
  'market/job': struct({
    id: Digest,
    sponsor: Digest,
    status: Word,
    done: Count,
    steps: Count,
    deadline: Count,
    artifact: Digest,
    holder: NodeIdSchema,
    leases: Count,
    failures: Count,
    reward: Amount,
    escrow: Amount,
    spent: Amount,
    offer: orNull(struct(offerFields)),
    lease: orNull(
      struct({ ...offerFields, seats: list(struct({ account: Digest, node: NodeIdSchema, finding: orNull(Word) })) }),
    ),
    dispute: orNull(struct({ challenger: Digest, subject: Word })),
  }),
};

export const entrySchemaOf = (key: string): Schema.Codec<unknown> =>
  entrySchemas[key.split('/', key.startsWith('market/') ? 2 : 1).join('/')]!;
