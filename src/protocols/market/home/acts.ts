/** What an owner's vault decides: which persons a product has, and whether a round may use those of a lease. */
import { ActRefused, defineAct, type ActContext, type ActDefinition } from '../../../crypto/acts.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { keyBytes } from '../../../crypto/primitives.ts';
import { encode } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { decodeDataset } from '../../../ml/data/dataset.ts';
import { parseEncoding } from '../../../ml/data/encoding.ts';
import { orderPersons } from '../../../ml/data/sites/site-split.ts';
import { fittedTo } from '../../../ml/models/models.ts';
import {
  mostSpent,
  openPersons,
  readConsent,
  storeCharges,
  type OpenedPerson,
  type PersonsOrder,
} from '../../learning/learner/persons.ts';
import { budgetOf, isWithin, withCharge, type Budget, type Charge, type Limit } from '../../personal-data/budget.ts';
import { withoutCharge } from '../../personal-data/charges.ts';
import type { AnyConsent } from '../../personal-data/consent.ts';
import { withHash } from '../../personal-data/documents.ts';
import {
  deleteExpired,
  enrolledPersons,
  hasPersonalData,
  readBudget,
  readRowEncodings,
  readSealedRows,
  type Exclusion,
  type SealedRows,
} from '../../personal-data/store.ts';
import type { Listing } from '../data-leases/fields.ts';
import type { Home } from './enrolment.ts';
import { limitOfPolicy, whyProductIsWithheld } from './policy.ts';
import type { OwnerReason } from './reasons.ts';
import { shapeWords } from './shape.ts';
import { hashesIn, manifestsFile } from './terms.ts';

/** The persons on whom a lease was agreed. `encoding` holds JSON. */
export type Cohort = {
  readonly product: string;
  readonly purpose: string;
  readonly manifests: BlobRef;
  readonly encoding: BlobRef;
};

/** What a product can offer now. All of it is public. `shape.rows` is the number of persons. */
export type Stock = {
  readonly cohort: Cohort;
  readonly shape: Listing['shape'];
  /** The mean rows of a person, rounded down to a power of two, since `tooMuchWork` can reveal it. */
  readonly rowsEach: number;
  readonly vocabulary: number | null;
  readonly about: string;
  /** The least of the persons' budgets. */
  readonly delta: number;
};

export type Survey = {
  /** By product. `stock` is null without a usable person. */
  readonly products: readonly {
    readonly name: string;
    readonly stock: Stock | null;
    readonly excluded: Readonly<Record<string, number>>;
  }[];
  /** By lease, why its cohort can no longer be used. */
  readonly faults: Readonly<Record<string, OwnerReason>>;
  /** When the next consent begins or ends. */
  readonly changesAt: string | null;
  /** Set if a retention has ended since the last survey. */
  readonly isErased?: true;
};

type Stored = { readonly sealed: readonly SealedRows[]; readonly encodings: ReadonlyMap<string, string> };
type Access = Home & Pick<PersonsOrder, 'cost'>;

const paidRoundPrefix = 'personal/paid-round/';

function storedOf({ held }: Home, vault: ActContext): Stored {
  const bytes = held !== null && hasPersonalData(vault) ? vault.blobs.read(held) : undefined;
  const sealed = bytes && readSealedRows(bytes);
  return bytes && sealed ? { sealed, encodings: readRowEncodings(bytes) } : { sealed: [], encodings: new Map() };
}

/**
 * This charge costs next to nothing, but makes the accountant use the looser bound that a lease with other noise would
 * meet.
 */
const otherCharge: Charge = { samplingRate: 1, noiseMultiplier: 10_000, steps: 1 };
const usableShare = 0.9;

/** A person with so little budget would end most leases in their first round, and so leaves the product. */
function isNearlySpent({ charges, limit }: Budget, { policy }: Home): boolean {
  const isUsable = ({ epsilon, delta }: Limit): boolean =>
    isWithin(withCharge(charges, otherCharge), { epsilon: usableShare * epsilon, delta });
  return charges.length > 0 && ![limit, limitOfPolicy(policy) ?? []].flat().every(isUsable);
}

function stockOf(members: readonly OpenedPerson[], encodingText: string | undefined, vault: ActContext): Stock | null {
  const [first] = members;
  const encoding = parseEncoding(encodingText);
  if (first === undefined || encoding === undefined) return null;
  const { shape: inputs, classes, vocabulary = null } = fittedTo(decodeDataset(first.rows, 'rows'));
  const rows = members.reduce((sum, member) => sum + decodeDataset(member.rows, 'rows').labels.length, 0);
  const persons = members.length;
  const consents = members.map(({ person }) => readConsent(vault, person)!);
  return {
    cohort: {
      product: first.person.dataProduct,
      purpose: consents[0]!.purpose,
      manifests: vault.blobs.write(manifestsFile(consents.map(({ hash }) => hash))),
      encoding: vault.blobs.write(new TextEncoder().encode(encodingText)),
    },
    shape: { persons, rows: persons, inputs, classes },
    rowsEach: 1 << (31 - Math.clz32(rows / persons)),
    vocabulary,
    about: shapeWords(encoding),
    delta: Math.min(...members.map(({ budget }) => budget!.limit.delta)),
  };
}

type Surveying = Home & {
  readonly purposes: readonly (readonly [product: string, purpose: string | null])[];
  readonly cohorts: Readonly<Record<string, Cohort>>;
};

function whyWithheld({ policy }: Home, persons: number, encodingText: string | undefined): string | undefined {
  const encoding = policy && parseEncoding(encodingText);
  return policy && encoding && persons > 0 ? whyProductIsWithheld(policy, persons, encoding) : undefined;
}

function surveyProduct(input: Surveying, stored: Stored, name: string, vault: ActContext): Survey['products'][number] {
  const { opened: members, excluded: reasons } = openPersons(vault, stored.sealed, {
    ...input,
    dataProduct: name,
    purpose: new Map(input.purposes).get(name) ?? null,
    takes: ({ dataProduct }) => dataProduct === name,
    hasBudgetLeft: (budget) => !isNearlySpent(budget, input),
  });
  const excluded = Object.fromEntries(reasons);
  const withheld = whyWithheld(input, members.length, stored.encodings.get(name));
  if (withheld !== undefined) return { name, stock: null, excluded: { ...excluded, [withheld]: members.length } };
  return { name, stock: stockOf(members, stored.encodings.get(name), vault), excluded };
}

const reasonsOfExclusions: Partial<Record<Exclusion, OwnerReason>> = {
  notYetValid: 'clockSetBack',
  expired: 'consentExpired',
  spentBudget: 'budgetSpent',
};

/** All persons of a cohort, or why one is missing. A revocation changes the hash of a consent. */
function membersOf(home: Access, stored: Stored, cohort: Cohort, vault: ActContext): OpenedPerson[] | OwnerReason {
  const encoding = new TextDecoder().decode(vault.blobs.read(cohort.encoding));
  if (stored.encodings.get(cohort.product) !== encoding) return 'dataLost';
  const hashes = new Set(hashesIn(vault.blobs.read(cohort.manifests)));
  if (whyWithheld(home, hashes.size, encoding) !== undefined) return 'againstPolicy';
  const takes = (person: SealedRows): boolean => hashes.has(readConsent(vault, person)?.hash ?? '');
  const order = { ...home, dataProduct: cohort.product, purpose: cohort.purpose, takes, hasBudgetLeft: () => true };
  const { opened, excluded } = openPersons(vault, stored.sealed, order);
  const [exclusion] = excluded.keys();
  if (exclusion !== undefined) return reasonsOfExclusions[exclusion] ?? 'dataLost';
  return opened.length === hashes.size ? opened : 'consentRevoked';
}

function survey(input: Surveying, vault: ActContext): Survey {
  const stored = storedOf(input, vault);
  const isErased = deleteExpired(vault, input.at).size > 0;
  for (const handle of vault.list(paidRoundPrefix)) {
    if (!(handle.slice(paidRoundPrefix.length) in input.cohorts)) vault.forget(handle);
  }
  const faults = Object.entries(input.cohorts).flatMap(([lease, cohort]) => {
    const members = membersOf(input, stored, cohort, vault);
    return typeof members === 'string' ? [[lease, members] as const] : [];
  });
  const names = new Set(stored.sealed.map(({ dataProduct }) => dataProduct));
  // A person can have a key but no rows, if the rows are lost or the node stopped during the enrolment.
  const times = enrolledPersons(vault).flatMap((person) =>
    Object.values<string>(readConsent(vault, person)?.retention ?? {}),
  );
  return {
    products: Array.from(names, (name) => surveyProduct(input, stored, name, vault)),
    faults: Object.fromEntries(faults),
    changesAt: times.filter((time) => time > input.at).sort()[0] ?? null,
    ...(isErased && { isErased }),
  };
}

/** Also erases the persons whose retentions have ended, and forgets the leases that are not named. */
export const surveyPersons: ActDefinition<Surveying, Survey> = {
  ...defineAct('home/survey', survey),
  clearsCompute: (result) => (result as Survey).isErased === true,
};

export type RoundOpening = Home & {
  readonly lease: string;
  readonly round: number;
  readonly cohort: Cohort;
  readonly charge: Charge;
  /** How many persons are not trained on. */
  readonly heldOut?: number;
};

/** The content of `secrets`. The seed of the noise also salts the blob's name, which journals keep. */
export type RoundSecrets = SeededRows & { readonly heldOut?: SeededRows };
type SeededRows = { readonly seed: Uint8Array; readonly rows: readonly Uint8Array[] };

/** An owner holds out the same persons as a site would. */
function splitMembers(
  members: readonly OpenedPerson[],
  { heldOut = 0 }: RoundOpening,
  vault: ActContext,
): RoundSecrets {
  const withSeed = (some: readonly OpenedPerson[]): SeededRows => ({
    seed: vault.random(keyBytes),
    rows: some.map(({ rows }) => rows),
  });
  if (heldOut === 0) return withSeed(members);

  const subjects = members.map(({ person }) => person.subject);
  const ordered = orderPersons(subjects, { sha256: sha256Pure }).map((place) => members[place]!);
  return { ...withSeed(ordered.slice(heldOut)), heldOut: withSeed(ordered.slice(0, heldOut)) };
}

export type OpenedRound = {
  /** Plaintext. No record or message may name it. */
  readonly secrets: BlobRef;
  readonly persons: readonly number[];
  /** The most that one of them has spent, and the widest of their limits. */
  readonly epsilon: number;
  readonly limit: Limit;
  readonly isSimulated: boolean;
};

/**
 * Charges a round to all persons of a lease or to none, and decrypts their rows. The charges are on disk before the
 * actor learns of them. A round that a restart interrupted is not charged again: the ledger takes one model for each
 * round, and the owner gives out no other.
 */
export const openRound = defineAct('home/open-round', (input: RoundOpening, vault): OpenedRound => {
  const { lease, round, cohort, charge } = input;
  const isPaid = vault.get(paidRoundPrefix + lease) === round;
  const cost = isPaid ? null : { charge, limit: limitOfPolicy(input.policy) };
  const members = membersOf({ ...input, cost }, storedOf(input, vault), cohort, vault);
  if (typeof members === 'string') throw new ActRefused(members);
  if (!isPaid) storeCharges(vault, members);
  vault.put(paidRoundPrefix + lease, round, 'disk');
  const secrets = splitMembers(members, input, vault);
  const budgets = members.map(({ budget }) => budget!);
  const most = (figureOf: (budget: Budget) => number): number => Math.max(...budgets.map(figureOf));
  return {
    secrets: vault.blobs.write(encode(secrets)),
    persons: members.map(({ place }) => place),
    epsilon: mostSpent(budgets),
    limit: { epsilon: most(({ limit }) => limit.epsilon), delta: most(({ limit }) => limit.delta) },
    isSimulated: vault.primitives.isDeployed !== true,
  };
});

/** The hash that a consent had before any revocation. */
const grantedHashOf = (consent: AnyConsent): string =>
  consent.revocation === null ? consent.hash : withHash({ ...consent, revocation: null }).hash;

/**
 * Takes back the charge of a round, if it was made. The caller has a proof that the lease ended, and has kept no model
 * of that round, so nothing of it leaves the owner. A person whose consent was replaced meanwhile stays charged.
 */
export const undoRound = defineAct('home/undo-round', (input: RoundOpening, vault): null => {
  const { node, lease, round, cohort, charge } = input;
  if (vault.get(paidRoundPrefix + lease) !== round) return null;
  vault.forget(paidRoundPrefix + lease);
  const hashes = new Set(hashesIn(vault.blobs.read(cohort.manifests)));
  for (const person of storedOf(input, vault).sealed) {
    const consent = readConsent(vault, person);
    if (consent === undefined || !hashes.has(grantedHashOf(consent))) continue;
    const charged = readBudget(vault, node, person);
    if (typeof charged === 'string') continue;
    const budget = budgetOf(vault.primitives, { ...charged, charges: withoutCharge(charged.charges, charge) });
    storeCharges(vault, [{ person, budget }]);
  }
  return null;
});
