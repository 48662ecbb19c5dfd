/**
 * The role `owner`: it offers its persons' rows as data products, and trains requesters' models on them with
 * differential privacy. It has no folders, but is a reconciler like the other parties (party/role.ts): after each event
 * it derives the calls that are due from the newest proofs and its records.
 */
import { defineRole } from '../../authoring/actors/define.ts';
import type { Value } from '../../kernel/codec.ts';
import { omitKey } from '../../kernel/collections/maps.ts';
import type { StartInput } from '../../kernel/contract.ts';
import type { RecoveryRule } from '../../kernel/storage/recovery.ts';
import { genesisPlanOf } from '../../protocols/chain/ledger/genesis.ts';
import { siteRecords } from '../../protocols/learning/training/site-delivery.ts';
import { isDataCall } from '../../protocols/market/data-leases/calls.ts';
import { checkDeliveryTask } from '../../protocols/market/data-leases/delivery.ts';
import {
  dataLeaseKey,
  isOpen,
  productKey,
  type DataLease,
  type Product,
} from '../../protocols/market/data-leases/entries.ts';
import { dataLeasesProtocol } from '../../protocols/market/data-leases/protocol.ts';
import { hasDataLeases } from '../../protocols/market/data-leases/rules.ts';
import { memberKey, type Member } from '../../protocols/market/entries.ts';
import { openRound, surveyPersons, undoRound } from '../../protocols/market/home/acts.ts';
import { enrolPersons } from '../../protocols/market/home/enrolment.ts';
import { ownerInvariants, ownerRecords } from '../../protocols/market/home/invariants.ts';
import { ownerOperations } from '../../protocols/market/home/operations.ts';
import { ownerOptionsOf, ownerSection } from '../../protocols/market/home/options.ts';
import { checkCommonModelTask, planLeaseTask } from '../../protocols/market/home/planning.ts';
import { homeProtocol } from '../../protocols/market/home/protocol.ts';
import { trainRoundTask } from '../../protocols/market/home/round.ts';
import { marketRoles } from '../../protocols/market/options.ts';
import { hasRules4 } from '../../protocols/market/parameters.ts';
import { timestampOf } from '../../protocols/personal-data/documents.ts';
import { revokeSubject } from '../../protocols/personal-data/revocation.ts';
import { entriesAfterRestore, personalRowsKey } from '../../protocols/personal-data/store.ts';
import { clientRole } from '../chain/client/chart.ts';
import { definePart, serving, type Own } from '../chain/client/part.ts';
import { read } from '../chain/client/reader.ts';
import type { ChainStep } from '../chain/client/step.ts';
import { accountOf, mayOrder, pendingOf, placeAction, withdrawLate } from '../chain/client/wallet.ts';
import { approveDataLease } from './owner/approvals.ts';
import { giveShape, takeCommonModel } from './owner/joint.ts';
import { advanceLease, handleTaskEnd, takeLeaseEntry } from './owner/leases.ts';
import {
  beginEnrolment,
  beginPersonRevocation,
  finishEnrolment,
  finishPersonRevocation,
  finishSurvey,
  renewSurvey,
} from './owner/persons.ts';
import { dueOfProduct, isFollowed, showOffers, takeProductOffer, takeProductProof } from './owner/products.ts';
import { takeTraining } from './owner/requests.ts';
import { giveResult } from './owner/results.ts';
import { beginRoundTraining } from './owner/rounds.ts';
import { dueOfLeaving, noBond, ownBond, pollBond, restoreBond, stakeOperations } from './owner/stake.ts';
import {
  finishOwnerSave,
  firstOwnerState,
  idsOf,
  isSaved,
  offersKey,
  restoreOwner,
  runPrefix,
  saveChangedRecords,
  type DueCall,
  type OwnerState,
} from './owner/state.ts';
import { finishIntentSave, leavingRecord } from './party/leaving.ts';
import { paymentLabel, payments } from './party/payments.ts';
import { partyRecovery } from './party/recovery.ts';

/** How often the pause after a refused call may double. */
const doublingsMax = 6;

function initial({ config }: StartInput): OwnerState | null {
  const { market } = genesisPlanOf(config);
  if (market === undefined || !hasDataLeases(market)) return null;
  return { ...firstOwnerState(ownerOptionsOf(config)), ...(hasRules4(market) && { bond: noBond }) };
}

function poll(step: ChainStep, { state }: Own<OwnerState>): void {
  pollBond(step, state);
  for (const id of idsOf(state.offers)) if (isFollowed(state, id)) read(step, productKey(id));
  for (const id of idsOf({ ...state.runs, ...state.leases })) {
    if (isOpen(state.leases[id]?.entry.status ?? 'running')) read(step, dataLeaseKey(id));
  }
}

function takeProof(step: ChainStep, own: Own<OwnerState>, key: string, value: Value): void {
  const id = key.slice(key.lastIndexOf('/') + 1);
  if (key === memberKey(id)) ownBond(own).set({ member: value as Member | null, memberAt: step.height });
  if (key === dataLeaseKey(id)) takeLeaseEntry(step, own, id, value as DataLease | null);
  if (key !== productKey(id)) return;
  const product = value as Product | null;
  takeProductProof(step, own, id, product);
  for (const lease of product?.leases ?? []) if (!(lease in own.state.leases)) read(step, dataLeaseKey(lease));
}

/**
 * Sends the first due call, unless one is under way. A proof older than the last call may show that call as still due.
 */
function sendDueCall(step: ChainStep, own: Own<OwnerState>, dues: readonly (DueCall | undefined)[]): void {
  const { leases, refused, endedAt } = own.state;
  const account = accountOf(step, step.profile.self);
  const action = pendingOf(account)[0]?.transaction.action;
  if (action?.type === 'market' && isDataCall(action.call) && 'lease' in action.call) {
    const lease = leases[action.call.lease];
    if (lease !== undefined && !isOpen(lease.entry.status)) withdrawLate(step, account, lease.at, 'leaseEnded');
  }
  const due = dues.find((one) => one !== undefined && (refused[one.id]?.until ?? 0) <= step.context.ticks);
  if (due === undefined || due.at < endedAt || !mayOrder(account)) return;
  own.set({ ordered: due.id });
  placeAction(step, account.name, { number: account.purse.taken, label: null }, { type: 'market', call: due.call });
}

function finishCall(step: ChainStep, own: Own<OwnerState>, reason: string | null): void {
  const { ordered, refused, offers, leases, account } = own.state;
  own.set({ ordered: '', endedAt: step.height, refused: omitKey(refused, ordered) });
  if (reason === null || !(ordered in offers || ordered in leases || ordered === account)) return;
  const times = Math.min(doublingsMax, (refused[ordered]?.times ?? -1) + 1);
  own.set({ refused: { ...refused, [ordered]: { reason, times, until: step.context.ticks + (1 << times) } } });
}

/** Products come first, so that a requester whose lease has ended finds the remaining consents on the chain. */
function advance(step: ChainStep, own: Own<OwnerState>): void {
  renewSurvey(step, own);
  saveChangedRecords(step, own);
  const { state } = own;
  if (state.survey === null) return;
  const isStored = isSaved(state, offersKey) && isSaved(state, personalRowsKey);
  const dueForProducts = isStored ? idsOf(state.offers).map((id) => dueOfProduct(step, state, id)) : [];
  const byDeadline = idsOf(state.leases).sort(
    (a, b) => state.leases[a]!.entry.deadline - state.leases[b]!.entry.deadline,
  );
  sendDueCall(step, own, [
    ...dueForProducts,
    ...byDeadline.map((id) => advanceLease(step, own, id)),
    dueOfLeaving(step, state),
  ]);
}

/** The handlers of the vault's answers, by the first word of the question's ticket. */
const vaultAnswers = new Map([
  ['enrol', finishEnrolment],
  ['revoke', finishPersonRevocation],
  ['survey', finishSurvey],
  ['open', beginRoundTraining],
]);

export const owning = definePart<OwnerState>({
  name: 'owner',
  acts: [enrolPersons, revokeSubject, surveyPersons, openRound, undoRound],
  initial,
  accounts: (_, self) => ({ own: [self], others: [] }),
  start(step, own, _, records) {
    own.set({ account: accountOf(step, step.profile.self).key });
    restoreOwner(own, records);
    restoreBond(own, records);
  },
  poll,
  proved: takeProof,
  advance,
  ended: (step, own, _, { label }, reason) => (label === paymentLabel ? undefined : finishCall(step, own, reason)),
  computed: handleTaskEnd,
  saved(step, own, event) {
    if (event.key === leavingRecord) finishIntentSave(step, ownBond(own), event);
    else finishOwnerSave(step, own, event);
  },
  answered(step, own, about, result, refusal) {
    const [word = ''] = about.split(' ', 1);
    vaultAnswers.get(word)?.(step, own, about.slice(word.length + 1), result, refusal);
  },
  on: {
    TrainingGiven: takeTraining,
    ResultWanted: giveResult,
    ShapeWanted: giveShape,
    CommonModelGiven: takeCommonModel,
  },
  operations: {
    ...stakeOperations,
    'market.enrol': serving(ownerOperations['market.enrol'], beginEnrolment),
    'market.offer': serving(ownerOperations['market.offer'], takeProductOffer),
    'market.approve': serving(ownerOperations['market.approve'], approveDataLease),
    'market.offers': serving(ownerOperations['market.offers'], showOffers),
    'privacy.revoke': serving(ownerOperations['privacy.revoke'], beginPersonRevocation),
  },
});

/** The persons in a backup are not restored, since that would undo revocations, deletions and charges of budgets. */
const recovery: RecoveryRule = {
  ...partyRecovery,
  about: 'has its money, but no persons: it ends its leases, withdraws its products, and opens no privacy budget',
  omits: [...partyRecovery.omits, 'personal/', personalRowsKey, runPrefix],
  amend({ records, vault }, restoring) {
    const marked = { ...vault, ...entriesAfterRestore(timestampOf(restoring.atUs)) };
    return partyRecovery.amend({ records, vault: marked }, restoring);
  },
};

export const owner = defineRole({
  ...clientRole({
    name: 'owner',
    about:
      "Offers its persons' rows as data products, and trains requesters' models on them with differential privacy.",
    protocols: [dataLeasesProtocol, homeProtocol],
    knows: marketRoles,
    tasks: [planLeaseTask, checkCommonModelTask, trainRoundTask, checkDeliveryTask],
    parts: [owning, { ...payments, initial: (start) => owning.initial(start) && payments.initial(start) }],
  }),
  section: ownerSection,
  records: { ...ownerRecords, 'site-released': siteRecords['site-released'] },
  invariants: ownerInvariants,
  recovery,
  takesLarge: true,
});
