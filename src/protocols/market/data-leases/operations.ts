/** What a requester's node does with data leases when it is asked. */
import * as Schema from 'effect/Schema';
import { AmountSchema } from '../../chain/ledger/amounts.ts';
import { chainOperations } from '../../chain/operations.ts';
import { CountSchema, DigestSchema } from '../../define.ts';
import { Name } from '../../personal-data/documents.ts';
import { described } from '../../quantities.ts';
import { LeaseTraining } from '../home/terms.ts';

const { optionalKey } = Schema;

const { start: _, ...settings } = LeaseTraining.fields;
type Optional = { [Key in keyof typeof settings]: Schema.optionalKey<(typeof settings)[Key]> };

/** The terms that differ from `trainingDefaults`. */
export const TrainingChanges = Schema.Struct(
  Object.fromEntries(Object.entries(settings).map(([key, field]) => [key, optionalKey(field)])) as Optional,
);

export type LeaseReport = typeof LeaseReport.Type;
const LeaseReport = Schema.Struct({
  lease: DigestSchema,
  product: DigestSchema,
  status: described(
    Schema.String,
    "The ledger's status; `sending` before it has one; `declined` if it never will; `unknown` if it was deleted unseen.",
  ),
  reason: Schema.NullOr(Schema.String),
  hasEnded: Schema.Boolean,
  rounds: CountSchema,
  done: CountSchema,
  price: AmountSchema,
  spent: AmountSchema,
  modelRound: described(Schema.NullOr(CountSchema), 'The round whose model the node has.'),
});

const lease = described(
  Schema.Union([DigestSchema, CountSchema]),
  "Its id, or its number among the account's leases, from 0.",
);
const File = Schema.Struct({ sha256: DigestSchema, size: CountSchema });

export const leaseOperations = {
  'market.lease': {
    about:
      'Leases a data product for a private training, and answers once the request is on the disk. A repetition gives ' +
      'the earlier lease, unless that has ended without cost.',
    changes: true,
    input: Schema.Struct({
      product: described(Name, 'Its id, or its name if only one owner offers that name.'),
      name: described(optionalKey(Name), 'A new one leases the same product on the same terms once more.'),
      training: optionalKey(TrainingChanges),
      start: described(optionalKey(Schema.Uint8Array), 'A safetensors file with the first weights.'),
      priceMax: described(optionalKey(AmountSchema), 'The most that a round may cost.'),
    }),
    result: Schema.Struct({ ...LeaseReport.fields, isNew: described(Schema.Boolean, 'False for a repetition.') }),
  },
  'market.leases': {
    about: "The node's data leases, oldest first.",
    changes: false,
    input: Schema.Struct({}),
    result: Schema.Struct({ leases: Schema.Array(LeaseReport) }),
  },
  'market.cancelLease': {
    about:
      'Ends a data lease. A delivered round costs its price, and one in training half. Declined as `unknownLease` or `leaseEnded`.',
    changes: true,
    input: Schema.Struct({ lease }),
    result: LeaseReport,
  },
  'market.leaseResult': {
    about:
      "The files of a data lease's newest round, its terms and its proof. Declined as `unknownLease` or `noModel`.",
    changes: true,
    input: Schema.Struct({ lease }),
    result: Schema.Struct({
      chain: DigestSchema,
      proved: chainOperations['chain.prove'].result,
      terms: described(Schema.Unknown, 'All settings of the training.'),
      model: File,
      artifact: File,
      manifests: File,
    }),
  },
  'market.leaseFile': {
    about:
      'Up to 4 MiB of a file of `market.leaseResult`. Declined as `unknownFile` once a later round has replaced it.',
    changes: true,
    input: Schema.Struct({ lease, sha256: DigestSchema, offset: CountSchema }),
    result: Schema.Struct({ bytes: Schema.Uint8Array }),
  },
} as const;

export type LeaseInput = (typeof leaseOperations)['market.lease']['input']['Type'];
