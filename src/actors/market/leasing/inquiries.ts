/**
 * How a call of `market.lease` becomes a request on the ledger. Until then the call is an *inquiry*, which collects
 * proofs of the product and the account. So the requester can decline, at no cost, what the ledger or the owner would
 * refuse.
 */
import type { Value } from '../../../kernel/codec.ts';
import { toBigInt } from '../../../kernel/numbers/integers.ts';
import { isSha256Hex, type BlobRef } from '../../../kernel/storage/blobs.ts';
import { isLess } from '../../../protocols/chain/ledger/amounts.ts';
import { accountKey, type AccountEntry, type Key } from '../../../protocols/chain/ledger/entries.ts';
import { isPersonalStart, keepWeightsTask, type KeptWeights } from '../../../protocols/market/data-leases/delivery.ts';
import {
  dataLeaseIdOf,
  lesseeKey,
  noLessee,
  productKey,
  productsKey,
  type Lessee,
  type Product,
} from '../../../protocols/market/data-leases/entries.ts';
import { dataLeaseLimits } from '../../../protocols/market/data-leases/fields.ts';
import { isProductNamed, type LeaseInput, type LeaseReport } from '../../../protocols/market/data-leases/operations.ts';
import { trainingDefaults, trainingDigest, type LeaseTraining } from '../../../protocols/market/home/terms.ts';
import { scaleEpochs } from '../../../protocols/market/result/tuning.ts';
import type { Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { accountOf } from '../../chain/client/wallet.ts';
import { reportOfJoint } from './joint-reports.ts';
import { beginJoint, findRepeatedJoint, makeRoomForJoint } from './joint-requests.ts';
import { isActive, leaveOutMember, needsProduct, type Joint, type JointMember } from './joint-state.ts';
import {
  addLease,
  allHeld,
  endedWithoutCost,
  isOnDisk,
  reportOfLease,
  unansweredRequest,
  type Inquiry,
  type LeaseRecord,
  type LeasingState,
} from './state.ts';

/** An inquiry lasts less long than its caller waits, so that no lease begins after the caller has given up. */
const patienceUs = 7_000_000;

export function inquire(step: ChainStep, own: Own<LeasingState>, call: string, input: LeaseInput): void {
  const { inquiries } = own.state;
  if (inquiries.length >= dataLeaseLimits.openOfRequester) return step.decline(call, 'tooManyLeases');
  if (input.requirePrivate !== false && input.start !== undefined && isPersonalStart(input.start)) {
    return step.decline(call, 'personalStart');
  }

  const { moreProducts = [] } = input;
  const requester = accountOf(step, step.profile.self).key;
  if (input.start !== undefined) step.compute(keepWeightsTask.name, call, { bytes: input.start, requester });
  const unscaled = { ...trainingDefaults, ...input.training };
  const scaled = scaleEpochs(input.training ?? {});
  const inquiry: Inquiry = {
    call,
    until: step.now + patienceUs,
    product: input.product,
    ...(moreProducts.length > 0 && { moreProducts }),
    name: input.name ?? null,
    missedIn: null,
    priceMax: input.priceMax ?? null,
    training: { ...unscaled, ...scaled },
    ...(scaled.localEpochs !== undefined && { unscaled }),
    start: input.start === undefined ? null : 'awaited',
    entries: {},
  };
  own.set({ inquiries: [...inquiries, inquiry] });
}

/** Begins to request the lease of a member, unless that of another is being requested. */
export function inquireForMember(step: ChainStep, own: Own<LeasingState>, joint: Joint, product: Product): void {
  const { inquiries } = own.state;
  const { id: call, training, start, possession } = joint;
  if (inquiries.some((one) => one.call === call)) return;

  const wanted = { product: product.id, priceMax: product.price, training, start, ...(possession && { possession }) };
  const inquiry = { ...wanted, call, until: step.now + patienceUs, name: null, missedIn: null, entries: {} };
  own.set({ inquiries: [...inquiries, inquiry] });
}

function dropInquiry(own: Own<LeasingState>, call: string): void {
  own.set({ inquiries: own.state.inquiries.filter((one) => one.call !== call) });
}

/**
 * Declines the call. In a joint lease the member is left out instead, or is tried again if only proofs were missing.
 */
export function declineInquiry(step: ChainStep, own: Own<LeasingState>, call: string, reason: string): void {
  const inquiry = own.state.inquiries.find((one) => one.call === call);
  if (inquiry === undefined) return;

  dropInquiry(own, call);
  const { joint } = inquiry.training;
  if (joint === undefined) step.decline(call, reason);
  else if (reason !== 'chainUnavailable') leaveOutMember(own, joint.id, inquiry.product, reason);
}

export function takeStartWeights(
  step: ChainStep,
  own: Own<LeasingState>,
  call: string,
  weights: KeptWeights | null,
): void {
  if (weights === null) return declineInquiry(step, own, call, 'invalidWeights');
  own.set({ inquiries: own.state.inquiries.map((one) => (one.call === call ? { ...one, ...weights } : one)) });
}

/** The inquiry that may be decided now. Its number and balance are known only after the previous request has ended. */
function inquiryOnTurn(state: LeasingState): Inquiry | undefined {
  if (state.inquiries.length === 0) return undefined;
  return unansweredRequest(state) === undefined ? state.inquiries[0] : undefined;
}

function changeFirst(own: Own<LeasingState>, changes: Partial<Inquiry>): void {
  const { inquiries } = own.state;
  own.set({ inquiries: inquiries.with(0, { ...inquiries[0]!, ...changes }) });
}

export function noteEntry(own: Own<LeasingState>, key: string, value: Value): void {
  const first = inquiryOnTurn(own.state);
  if (first !== undefined) changeFirst(own, { entries: { ...first.entries, [key]: value } });
}

/**
 * An offer may be on its way, so a missing product is looked for in each status period, until the call's time is up.
 * After half of that time the other calls go first, or theirs would run out too.
 */
export function lookAgain(step: ChainStep, own: Own<LeasingState>): void {
  const { ticks } = step.context;
  const [first, ...others] = own.state.inquiries;
  if (first === undefined || (first.missedIn ?? ticks) >= ticks) return;

  const renewed = { ...first, missedIn: ticks, entries: {} };
  const isOverdue = first.until - step.now < patienceUs / 2;
  const next = isOverdue ? others.filter(({ missedIn }) => missedIn === null) : [];
  own.set({ inquiries: [...next, renewed, ...others.filter((one) => !next.includes(one))] });
}

/**
 * Returns a proved entry, which is null if the ledger lacks it. Before that, asks for a proof and returns undefined.
 */
function requestEntry<Entry extends Value>(
  step: ChainStep,
  { entries }: Inquiry,
  key: Key<Entry>,
): Entry | null | undefined {
  if (!(key in entries)) read(step, key);
  return entries[key] as Entry | null | undefined;
}

/** Returns the offered products that a name or id means, and asks for proofs of them until all have come. */
function requestProducts(step: ChainStep, inquiry: Inquiry, written: string): Product[] | undefined {
  const isId = isSha256Hex(written);
  const ids = isId ? [written] : requestEntry(step, inquiry, productsKey);
  const products = (ids ?? []).map((id) => requestEntry(step, inquiry, productKey(id)));
  if (ids === undefined || products.includes(undefined)) return undefined;

  const offered = products.flatMap((product) => (product?.isOffered === true ? [product] : []));
  if (inquiry.moreProducts !== undefined) return offered.filter((product) => isProductNamed(product, written));
  return offered.filter(({ name }) => isId || name === written);
}

function findObjection({ training, priceMax }: Inquiry, product: Product, lessee: Lessee): string | undefined {
  if (priceMax !== null && isLess(priceMax, product.price)) return 'priceTooHigh';
  if (training.rounds < product.roundsMin) return 'tooFewRounds';
  if (training.epsilon > product.epsilonMaxMilli / 1_000) return 'epsilonTooLarge';
  if (product.leases.length >= dataLeaseLimits.openOfProduct) return 'productBusy';
  return lessee.leases.length >= dataLeaseLimits.openOfRequester ? 'tooManyLeases' : undefined;
}

/**
 * Whether the balance covers all rounds and their fees. A round that the requester cannot confirm would end the lease.
 */
function canAfford(
  step: ChainStep,
  account: AccountEntry | null,
  products: readonly Product[],
  rounds: number,
): boolean {
  const fees = toBigInt(step.context.fee) * BigInt(rounds + 1);
  const cost = products.reduce((sum, { price }) => sum + toBigInt(price) * BigInt(rounds) + fees, 0n);
  return cost <= toBigInt(account?.balance ?? 0);
}

const trainingOf = ({ training }: Inquiry, start: BlobRef | null): LeaseTraining => ({
  ...training,
  start: start?.blob ?? null,
});

type Repeated = { readonly report: LeaseReport; readonly isStored: boolean };

/** The lease that an inquiry repeats. A change of the defaults must not make the same call pay again. */
function repeatedBy(inquiry: Inquiry, state: LeasingState): Repeated | undefined {
  const { unscaled } = inquiry;
  return findSameLease(inquiry, state) ?? (unscaled && findSameLease({ ...inquiry, training: unscaled }, state));
}

/** The lease with the name, products and terms of an inquiry. Its product need not be offered any more. */
function findSameLease(inquiry: Inquiry, state: LeasingState): Repeated | undefined {
  const { product, start } = inquiry;
  if (start === 'awaited' || inquiry.training.joint !== undefined) return undefined;
  if (inquiry.moreProducts !== undefined) {
    const held = findRepeatedJoint(state, inquiry, trainingOf(inquiry, start));
    return held && { report: reportOfJoint(state, held.saved ?? held.joint), isStored: held.saved !== null };
  }

  const terms = trainingDigest(trainingOf(inquiry, start));
  const isOfProduct = ({ request, lease }: LeaseRecord): boolean =>
    product === (isSha256Hex(product) ? request.product : lease?.name);
  const isSame = (kept: LeaseRecord): boolean =>
    isOfProduct(kept) && kept.request.terms === terms && (kept.name ?? null) === inquiry.name;
  const held = allHeld(state).findLast(({ kept }) => isSame(kept) && !endedWithoutCost(kept));
  return held && { report: reportOfLease(held.kept), isStored: isOnDisk(held) };
}

/** Turns an inquiry into a request, or declines it, once its proofs have come. */
function decide(step: ChainStep, own: Own<LeasingState>, inquiry: Inquiry): void {
  const { call, name, start, possession } = inquiry;
  const { self: node } = step.profile;
  const requester = accountOf(step, node).key;
  const products = requestProducts(step, inquiry, inquiry.product);
  const account = requestEntry(step, inquiry, accountKey(requester));
  const lessee = requestEntry(step, inquiry, lesseeKey(requester));
  if (products === undefined || account === undefined || lessee === undefined || start === 'awaited') return;

  const decline = (reason: string): void => declineInquiry(step, own, call, reason);
  const [product] = products;
  if (product === undefined && inquiry.training.joint !== undefined) return decline('unknownProduct');
  if (product === undefined) return changeFirst(own, { missedIn: inquiry.missedIn ?? step.context.ticks });
  if (products.length > 1) return decline('ambiguousProduct');
  const objection = findObjection(inquiry, product, lessee ?? noLessee);
  if (objection !== undefined) return decline(objection);
  const training = trainingOf(inquiry, start);
  if (!canAfford(step, account, [product], training.rounds)) return decline('insufficientFunds');

  const number = lessee?.count ?? 0;
  const id = dataLeaseIdOf(requester, number);
  // After a restart, a validator that lags can prove an earlier count.
  if ((own.state.held[id]?.kept.lease ?? null) !== null) return decline('chainUnavailable');
  const offered = { product: product.id, price: product.price, manifests: product.manifests };
  const terms = trainingDigest(training);
  const request = { type: 'lease-data', ...offered, number, node, terms, rounds: training.rounds } as const;
  own.set({ inquiries: own.state.inquiries.slice(1) });
  const unbegun = { lease: null, absence: null, cancelling: null, result: null };
  const given = { ...(name !== null && { name }), ...(possession !== undefined && { possession }) };
  addLease(step, own, call, { ...unbegun, ...given, id, request, training, start });
}

/**
 * Turns an inquiry into a joint lease. A product that does not allow the terms is left out. An unknown name may be
 * mistyped, so it makes the whole call fail.
 */
function decideJoint(step: ChainStep, own: Own<LeasingState>, inquiry: Inquiry): void {
  const { call, start } = inquiry;
  const requester = accountOf(step, step.profile.self).key;
  const names = [inquiry.product, ...inquiry.moreProducts!];
  const found = names.map((written) => requestProducts(step, inquiry, written));
  const account = requestEntry(step, inquiry, accountKey(requester));
  const lessee = requestEntry(step, inquiry, lesseeKey(requester));
  if (!found.every((one) => one !== undefined)) return;
  if (account === undefined || lessee === undefined || start === 'awaited') return;

  const decline = (reason: string): void => declineInquiry(step, own, call, reason);
  const ids = found.flat().map(({ id }) => id);
  if (found.some(({ length }) => length > 1)) return decline('ambiguousProduct');
  if (new Set(ids).size < ids.length) return decline('repeatedProduct');
  if (ids.length < names.length) return changeFirst(own, { missedIn: inquiry.missedIn ?? step.context.ticks });

  const members = found.flat().map((product): JointMember => {
    const objection = findObjection(inquiry, product, noLessee);
    return { product, leftBecause: objection ?? null, parts: [], last: null };
  });
  const products = members.filter(isActive).map(({ product }) => product);
  if (!canAfford(step, account, products, inquiry.training.rounds)) return decline('insufficientFunds');
  const open = (lessee ?? noLessee).leases.length + products.length;
  if (open > dataLeaseLimits.openOfRequester || !makeRoomForJoint(step, own)) return decline('tooManyLeases');

  dropInquiry(own, call);
  beginJoint(step, own, inquiry, { members, start, training: trainingOf(inquiry, start) });
}

function answerRepetition(step: ChainStep, own: Own<LeasingState>, inquiry: Inquiry): void {
  const earlier = repeatedBy(inquiry, own.state);
  if (earlier === undefined || !earlier.isStored) return;
  step.answer(inquiry.call, { ...earlier.report, isNew: false });
  dropInquiry(own, inquiry.call);
}

export function advanceInquiries(step: ChainStep, own: Own<LeasingState>): void {
  for (const { call, training, product } of own.state.inquiries) {
    if (training.joint && !needsProduct(own.state.joints?.[training.joint.id]?.joint, product)) dropInquiry(own, call);
  }
  for (const inquiry of own.state.inquiries) answerRepetition(step, own, inquiry);
  for (const { call, until, missedIn } of own.state.inquiries) {
    if (step.now >= until) declineInquiry(step, own, call, missedIn === null ? 'chainUnavailable' : 'unknownProduct');
  }
  const first = inquiryOnTurn(own.state);
  if (first === undefined || repeatedBy(first, own.state) !== undefined) return;
  if (first.moreProducts === undefined) decide(step, own, first);
  else decideJoint(step, own, first);
}
