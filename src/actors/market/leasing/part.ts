/**
 * The part of a requester that leases data products from owners. It pays for a round only when the round's files and
 * their proof are on its disk. Like the rest of the role, it is a reconciler (party/role.ts), but has its own records.
 */
import { backOff } from '../../../kernel/time.ts';
import { clockOf } from '../../../protocols/chain/ledger/clock.ts';
import { genesisPlanOf } from '../../../protocols/chain/ledger/genesis.ts';
import type { Order } from '../../../protocols/chain/light-client/wallet-acts.ts';
import type { DataCall } from '../../../protocols/market/data-leases/calls.ts';
import {
  checkDeliveryTask,
  keepWeightsTask,
  leasingTasks,
  readPieceTask,
  type Checked,
  type KeptWeights,
} from '../../../protocols/market/data-leases/delivery.ts';
import { dataLeaseKey, isDisputed } from '../../../protocols/market/data-leases/entries.ts';
import { dataLeasesProtocol } from '../../../protocols/market/data-leases/protocol.ts';
import { hasDataLeases } from '../../../protocols/market/data-leases/rules.ts';
import { homeProtocol } from '../../../protocols/market/home/protocol.ts';
import { definePart, type Happened, type Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { accountOf, mayOrder, outcomeUnknown, placeAction } from '../../chain/client/wallet.ts';
import { dueDispute, pollBalance, sourcesOfRound } from './disputes.ts';
import { advanceInquiries, declineInquiry, lookAgain, noteEntry, takeStartWeights } from './inquiries.ts';
import {
  advanceJoints,
  cancelIfUnneeded,
  finishJointTask,
  giveCommonModel,
  jointTasks,
  mayConfirm,
} from './joint-rounds.ts';
import { takeShape } from './joint-shapes.ts';
import { allJoints, finishJointSave, restoreJoints, saveJoint } from './joint-state.ts';
import { leasingOperations } from './operations.ts';
import { askForRound, finishRoundCheck, giveTraining, lackingRound, takeLeaseProof, takeRoundFiles } from './rounds.ts';
import {
  allHeld,
  changeHeldLease,
  finishLeaseSave,
  firstLeasingState,
  hasLeaseEnded,
  isOnDisk,
  restoreLeases,
  saveLease,
  unansweredRequest,
  type HeldLease,
  type LeasingState,
} from './state.ts';

/** This part asks for an eighth of the proofs that a validator gives one client in a status period. */
const proofsPerPeriod = 64;
const restDoublingsMax = 5;
const leasePrefix = dataLeaseKey('');
const labelWord = 'leasing';

function poll(step: ChainStep, own: Own<LeasingState>): void {
  lookAgain(step, own);
  if (step.now < own.state.pollAt) return;
  const followed = allHeld(own.state).filter((held) => !hasLeaseEnded(held.kept) || lackingRound(held) !== undefined);
  if (followed.length === 0) return;
  for (const { kept } of followed) read(step, dataLeaseKey(kept.id));
  for (const held of followed) pollBalance(step, held);
  own.set({ pollAt: step.now + Math.ceil((followed.length * step.profile.statusEvery) / proofsPerPeriod) });
}

/** The call that is due in a lease. A request that was cancelled early is still sent, since a validator may have it. */
function dueCall(step: ChainStep, held: HeldLease, endedAt: number): DataCall | undefined {
  const { kept, proved, refusal } = held;
  const { id, lease, result, request, cancelling } = kept;
  if (hasLeaseEnded(kept) || proved === null || clockOf(proved.header) < endedAt) return undefined;
  if (lease === null) return isOnDisk(held) && refusal === null ? request : undefined;
  if (cancelling !== null && !isDisputed(lease)) {
    // The end of a lease makes its auditors erase the files.
    const awaitsFiles =
      lackingRound(held) !== undefined && sourcesOfRound(held).some((node) => node !== lease.ownerNode);
    const mayEnd = lease.dispute === undefined || (isOnDisk(held) && !awaitsFiles);
    return mayEnd ? { type: 'cancel-lease', lease: id } : undefined;
  }
  const dispute = dueDispute(step, held);
  if (dispute !== undefined) return dispute;
  if (!isOnDisk(held) || result === null || result.hash !== lease.delivered?.artifact) return undefined;
  return { type: 'confirm-round', lease: id, artifact: result.hash };
}

/** Sends the due call of the lease with the nearest deadline. */
function sendDueCall(step: ChainStep, { state }: Own<LeasingState>): void {
  const account = accountOf(step, step.profile.self);
  if (!mayOrder(account) || step.context.ticks < state.restsUntil) return;
  const deadlineOf = ({ kept }: HeldLease): number => kept.lease?.deadline ?? 0;
  for (const held of allHeld(state).sort((a, b) => deadlineOf(a) - deadlineOf(b))) {
    const call = dueCall(step, held, state.endedAt);
    if (call === undefined) continue;
    // A confirmation that withdraws a dispute is never held back.
    const mayWait = call.type === 'confirm-round' && !isDisputed(held.kept.lease!);
    if (mayWait && !mayConfirm(step, state, held.kept, held.kept.lease!)) continue;
    // The wallet remembers every label for ever, so a label must not contain the id of a lease.
    const label = `${labelWord} ${call.type}`;
    return placeAction(step, account.name, { number: account.purse.taken, label }, { type: 'market', call });
  }
}

/** Notes the end of a call. Each repetition of a refused one raises its fee, so the pauses between them double. */
function finishCall(step: ChainStep, own: Own<LeasingState>, { label }: Order, reason: string | null): void {
  const [word, type] = label?.split(' ') ?? [];
  if (word !== labelWord) return;
  own.set({ endedAt: step.height });
  if (reason === null || reason === outcomeUnknown) return own.set({ refusals: 0 });
  const sent = type === 'lease-data' ? unansweredRequest(own.state) : undefined;
  if (sent !== undefined) return changeHeldLease(own, sent.kept.id, { refusal: reason });
  const { refusals } = own.state;
  own.set({ refusals: refusals + 1, restsUntil: step.context.ticks + backOff(1, refusals, restDoublingsMax) });
}

function finishTask(step: ChainStep, own: Own<LeasingState>, event: Happened<'computed' | 'computeFailed'>): void {
  const { task, key } = event;
  finishJointTask(step, own, event);
  if (event.type === 'computed') {
    if (task === checkDeliveryTask.name) finishRoundCheck(step, own, key, event.result as Checked);
    if (task === keepWeightsTask.name) takeStartWeights(step, own, key, event.result as KeptWeights | null);
    if (task === readPieceTask.name) step.answer(key, { bytes: event.result });
    return;
  }
  if (task === checkDeliveryTask.name) finishRoundCheck(step, own, key, null);
  if (task === keepWeightsTask.name) declineInquiry(step, own, key, event.reason);
  if (task === readPieceTask.name) step.decline(key, event.reason);
}

const part = definePart<LeasingState>({
  name: 'leasing',
  initial: ({ config }) => (hasDataLeases(genesisPlanOf(config).market) ? firstLeasingState : null),
  start(step, own, _, records) {
    restoreLeases(own, records);
    restoreJoints(step, own, records);
  },
  poll,
  proved(_, own, key, value, { header, certificate, proof }) {
    noteEntry(own, key, value);
    const held = key.startsWith(leasePrefix) ? own.state.held[key.slice(leasePrefix.length)] : undefined;
    if (held !== undefined) takeLeaseProof(own, held, { header, certificate, key, value, proof });
  },
  advance(step, own) {
    advanceJoints(step, own);
    advanceInquiries(step, own);
    for (const held of allJoints(own.state)) saveJoint(step, own, held);
    for (const held of allHeld(own.state)) cancelIfUnneeded(own, held);
    for (const held of allHeld(own.state)) {
      saveLease(step, own, held);
      askForRound(step, own, held);
    }
    sendDueCall(step, own);
  },
  ended: (step, own, _, one, reason) => finishCall(step, own, one, reason),
  computed: finishTask,
  saved(step, own, event) {
    finishLeaseSave(step, own, event);
    finishJointSave(step, own, event);
  },
  operations: leasingOperations,
  on: {
    TrainingWanted: giveTraining,
    ResultGiven: takeRoundFiles,
    ShapeGiven: takeShape,
    CommonModelWanted: giveCommonModel,
  },
});

export const leasing = {
  parts: [part],
  protocols: [dataLeasesProtocol, homeProtocol],
  tasks: [...leasingTasks, ...jointTasks],
};
