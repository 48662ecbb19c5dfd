/**
 * The part of a requester that leases data products. Its calls follow from the newest proofs and its records, so a
 * restart needs no code of its own. It pays for a round only when the files and their proof are on its disk.
 */
import { backOff } from '../../../kernel/time.ts';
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
import { requesterOptionsOf } from '../../../protocols/market/exchange/options.ts';
import { homeProtocol } from '../../../protocols/market/home/protocol.ts';
import { definePart, type Happened, type Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { Step } from '../../chain/client/step.ts';
import { accountOf, mayOrder, outcomeUnknown, placeAction } from '../../chain/client/wallet.ts';
import { dueDispute, pollBalance, sourcesOf } from './disputes.ts';
import { advanceInquiries, declineInquiry, lookAgain, noteEntry, weightsKept } from './inquiries.ts';
import {
  advanceJoints,
  cancelIfUnneeded,
  giveCommonModel,
  jointTaskEnded,
  jointTasks,
  mayConfirm,
} from './joint-rounds.ts';
import { takeShape } from './joint-shapes.ts';
import { allJoints, jointSaveEnded, restoreJoints, saveJoint } from './joint-state.ts';
import { operations } from './operations.ts';
import { askForRound, giveTraining, lackingRound, roundChecked, takeLease, takeRound } from './rounds.ts';
import {
  allHeld,
  change,
  hasEnded,
  idle,
  isOnDisk,
  restoreLeases,
  saveChanges,
  saveEnded,
  unansweredRequest,
  type Held,
  type Leasing,
} from './state.ts';

/** An eighth of what a validator gives one client in a status period. */
const proofsPerPeriod = 64;
const restDoublingsMax = 5;
const leasePrefix = dataLeaseKey('');
const labelWord = 'leasing';

function poll(step: Step, own: Own<Leasing>): void {
  lookAgain(step, own);
  if (step.now < own.state.pollAt) return;
  const followed = allHeld(own.state).filter((held) => !hasEnded(held.kept) || lackingRound(held) !== undefined);
  if (followed.length === 0) return;
  for (const { kept } of followed) read(step, dataLeaseKey(kept.id));
  for (const held of followed) pollBalance(step, held);
  own.set({ pollAt: step.now + Math.ceil((followed.length * step.profile.statusEvery) / proofsPerPeriod) });
}

/** A request that is cancelled early is still sent, because a validator may have it already. */
function dueCall(step: Step, held: Held, endedAt: number): DataCall | undefined {
  const { kept, proved, refusal } = held;
  const { id, lease, result, request, cancelling } = kept;
  if (hasEnded(kept) || proved === null || proved.header.height < endedAt) return undefined;
  if (lease === null) return isOnDisk(held) && refusal === null ? request : undefined;
  if (cancelling !== null && !isDisputed(lease)) {
    // The end of a lease makes its auditors erase the files.
    const awaitsFiles = lackingRound(held) !== undefined && sourcesOf(held).some((node) => node !== lease.ownerNode);
    const mayEnd = lease.dispute === undefined || (isOnDisk(held) && !awaitsFiles);
    return mayEnd ? { type: 'cancel-lease', lease: id } : undefined;
  }
  const dispute = dueDispute(step, held);
  if (dispute !== undefined) return dispute;
  if (!isOnDisk(held) || result === null || result.hash !== lease.delivered?.artifact) return undefined;
  return { type: 'confirm-round', lease: id, artifact: result.hash };
}

/** The lease with the nearest deadline goes first. */
function order(step: Step, { state }: Own<Leasing>): void {
  const account = accountOf(step, step.profile.self);
  if (!mayOrder(account) || step.context.ticks < state.restsUntil) return;
  const deadlineOf = ({ kept }: Held): number => kept.lease?.deadline ?? 0;
  for (const held of allHeld(state).sort((a, b) => deadlineOf(a) - deadlineOf(b))) {
    const call = dueCall(step, held, state.endedAt);
    if (call === undefined) continue;
    // A confirmation that withdraws a dispute is never held back.
    const mayWait = call.type === 'confirm-round' && !isDisputed(held.kept.lease!);
    if (mayWait && !mayConfirm(step, state, held.kept, held.kept.lease!)) continue;
    // The purse remembers every label, so none names a lease.
    const label = `${labelWord} ${call.type}`;
    return placeAction(step, account.name, { number: account.purse.taken, label }, { type: 'market', call });
  }
}

/** Each repetition of a refused call raises its fee, so the pauses between them double. */
function ended(step: Step, own: Own<Leasing>, { label }: Order, reason: string | null): void {
  const [word, type] = label?.split(' ') ?? [];
  if (word !== labelWord) return;
  own.set({ endedAt: step.height });
  if (reason === null || reason === outcomeUnknown) return own.set({ refusals: 0 });
  const sent = type === 'lease-data' ? unansweredRequest(own.state) : undefined;
  if (sent !== undefined) return change(own, sent.kept.id, { refusal: reason });
  const { refusals } = own.state;
  own.set({ refusals: refusals + 1, restsUntil: step.context.ticks + backOff(1, refusals, restDoublingsMax) });
}

function computed(step: Step, own: Own<Leasing>, event: Happened<'computed' | 'computeFailed'>): void {
  const { task, key } = event;
  jointTaskEnded(step, own, event);
  if (event.type === 'computed') {
    if (task === checkDeliveryTask.name) roundChecked(step, own, key, event.result as Checked);
    if (task === keepWeightsTask.name) weightsKept(step, own, key, event.result as KeptWeights | null);
    if (task === readPieceTask.name) step.answer(key, { bytes: event.result });
    return;
  }
  if (task === checkDeliveryTask.name) roundChecked(step, own, key, null);
  if (task === keepWeightsTask.name) declineInquiry(step, own, key, event.reason);
  if (task === readPieceTask.name) step.decline(key, event.reason);
}

const part = definePart<Leasing>({
  name: 'leasing',
  initial({ config }) {
    if (!hasDataLeases(genesisPlanOf(config).market)) return null;
    return requesterOptionsOf(config).tuning === 'scaled' ? { ...idle, scalesEpochs: true } : idle;
  },
  start(step, own, _, records) {
    restoreLeases(own, records);
    restoreJoints(step, own, records);
  },
  poll,
  proved(_, own, key, value, { header, certificate, proof }) {
    noteEntry(own, key, value);
    const held = key.startsWith(leasePrefix) ? own.state.held[key.slice(leasePrefix.length)] : undefined;
    if (held !== undefined) takeLease(own, held, { header, certificate, key, value, proof });
  },
  advance(step, own) {
    advanceJoints(step, own);
    advanceInquiries(step, own);
    for (const held of allJoints(own.state)) saveJoint(step, own, held);
    for (const held of allHeld(own.state)) cancelIfUnneeded(own, held);
    for (const held of allHeld(own.state)) {
      saveChanges(step, own, held);
      askForRound(step, own, held);
    }
    order(step, own);
  },
  ended: (step, own, _, one, reason) => ended(step, own, one, reason),
  computed,
  saved(step, own, event) {
    saveEnded(step, own, event);
    jointSaveEnded(step, own, event);
  },
  operations,
  on: {
    TrainingWanted: giveTraining,
    ResultGiven: takeRound,
    ShapeGiven: takeShape,
    CommonModelWanted: giveCommonModel,
  },
});

export const leasing = {
  parts: [part],
  protocols: [dataLeasesProtocol, homeProtocol],
  tasks: [...leasingTasks, ...jointTasks],
};
