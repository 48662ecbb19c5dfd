/** The words with which an owner refuses or stops a lease. None of them depends on the values in a row. */
export const ownerReasons = {
  notOffered: 'the owner does not offer the product now',
  offerChanged: 'the price, purpose or deadlines are not those of the present offer: lease it again',
  manifestsChanged: "the product's consents have changed: lease it again",
  badTerms: 'the rounds of the terms are not those of the lease',
  epsilonTooHigh: "ε is above the product's limit for one lease: lower it",
  deltaTooHigh: "δ is above that of the persons' budgets: lower it",
  epsilonTooLow: 'no noise keeps so small an ε: raise it, or train fewer rounds',
  unknownModel: "the owner has installed no model of this name: the product's description lists them",
  unfitModel: "the model does not fit the product's inputs and outputs, or the owner's trainer does not start",
  modelNotPrivate: 'DP-SGD cannot train the model: it has running statistics, or its trainer adds no noise',
  severalRows: "the owner's Orrery is too old to give a trainer several rows of a person: take another model",
  againstPolicy: "the owner's policy does not allow this model, or no longer allows the product",
  notApproved: 'the owner approves each lease, and did not in time: agree on a time, and lease it again',
  unfitWeights: 'the first weights are not those of this model and product',
  weightsNotHeld: 'the requester named first weights that it does not have',
  weightsForTrainer:
    "the owner's trainer starts only from a model of one of its last leases: lease it alone and without first weights, or ask the owner for --foreign-weights",
  otherColumns: 'its columns, label or classes are not those of the other products, or of the first weights',
  tooManyParts:
    'the models of all owners and rounds would take more than 512 MiB: take fewer rounds or a smaller model',
  noCommonModel: 'the requester did not give the common model in time',
  tooMuchWork: 'the model or a round is larger than the owner computes: take a smaller model or fewer epochs',
  consentRevoked:
    'a person revoked or replaced a consent: lease the product again under a new name, with the remaining ones',
  consentExpired: 'a consent has expired: lease the product again under a new name, with the remaining ones',
  clockSetBack: "the owner's clock went back to before a consent began: lease the product later, under a new name",
  budgetSpent: "a person's privacy budget cannot pay another round",
  trainingFailed: "the training diverged, or the owner's trainer failed",
  dataLost: 'the owner has lost its rows, budgets or the state of the training',
} as const;

export type OwnerReason = keyof typeof ownerReasons;

export const isOwnerReason = (word: string): word is OwnerReason => Object.hasOwn(ownerReasons, word);

/** Why a task of an owner failed. Only `code` may leave the node. */
export type TaskFailure = { readonly code: OwnerReason; readonly details: string };

/** A host reports a failed task as text, which an owner's tasks begin with `CODE:`. Other text gets `fallback`. */
export function parseTaskFailure(text: string, fallback: OwnerReason): TaskFailure {
  const [prefix = ''] = text.split(':', 1);
  return { code: isOwnerReason(prefix) ? prefix : fallback, details: text };
}
