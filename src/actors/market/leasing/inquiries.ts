/** How a call of `market.lease` becomes a request. What the ledger or the owner would refuse is declined at no cost. */
import { isDigest, type BlobRef } from '../../../kernel/blobs.ts';
import type { Value } from '../../../kernel/codec.ts';
import { toBigInt } from '../../../kernel/integers.ts';
import { isLess } from '../../../protocols/chain/ledger/amounts.ts';
import { accountKey, type AccountEntry, type Key } from '../../../protocols/chain/ledger/entries.ts';
import { keepWeightsTask, type KeptWeights } from '../../../protocols/market/data-leases/delivery.ts';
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
import type { LeaseInput } from '../../../protocols/market/data-leases/operations.ts';
import { trainingDefaults, trainingDigest, type LeaseTraining } from '../../../protocols/market/home/terms.ts';
import type { Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { Step } from '../../chain/client/step.ts';
import { accountOf } from '../../chain/client/wallet.ts';
import {
  allHeld,
  hasEnded,
  hold,
  isOnDisk,
  reportOf,
  unansweredRequest,
  type Held,
  type Inquiry,
  type Kept,
  type Leasing,
} from './state.ts';

/** Less than a caller waits, so that no lease begins after its caller has given up. */
const patienceUs = 7_000_000;

export function inquire(step: Step, own: Own<Leasing>, call: string, input: LeaseInput): void {
  const { inquiries } = own.state;
  if (inquiries.length >= dataLeaseLimits.openOfRequester) return step.decline(call, 'tooManyLeases');
  const requester = accountOf(step, step.profile.self).key;
  if (input.start !== undefined) step.compute(keepWeightsTask.name, call, { bytes: input.start, requester });
  const inquiry: Inquiry = {
    call,
    until: step.now + patienceUs,
    product: input.product,
    name: input.name ?? null,
    missedIn: null,
    priceMax: input.priceMax ?? null,
    training: { ...trainingDefaults, ...input.training },
    start: input.start === undefined ? null : 'awaited',
    entries: {},
  };
  own.set({ inquiries: [...inquiries, inquiry] });
}

export function declineInquiry(step: Step, own: Own<Leasing>, call: string, reason: string): void {
  const inquiries = own.state.inquiries.filter((one) => one.call !== call);
  if (inquiries.length < own.state.inquiries.length) step.decline(call, reason);
  own.set({ inquiries });
}

export function weightsKept(step: Step, own: Own<Leasing>, call: string, weights: KeptWeights | null): void {
  if (weights === null) return declineInquiry(step, own, call, 'invalidWeights');
  own.set({ inquiries: own.state.inquiries.map((one) => (one.call === call ? { ...one, ...weights } : one)) });
}

/** The number and the balance for a request are known only when the one before it has been executed or refused. */
function inquiryOnTurn(state: Leasing): Inquiry | undefined {
  if (state.inquiries.length === 0) return undefined;
  return unansweredRequest(state) === undefined ? state.inquiries[0] : undefined;
}

function changeFirst(own: Own<Leasing>, changes: Partial<Inquiry>): void {
  const { inquiries } = own.state;
  own.set({ inquiries: inquiries.with(0, { ...inquiries[0]!, ...changes }) });
}

export function noteEntry(own: Own<Leasing>, key: string, value: Value): void {
  const first = inquiryOnTurn(own.state);
  if (first !== undefined) changeFirst(own, { entries: { ...first.entries, [key]: value } });
}

/** An offer may be on its way, so a missing product is looked for in each status period, until the call's time is up. */
export function lookAgain(step: Step, own: Own<Leasing>): void {
  const { ticks } = step.context;
  if ((own.state.inquiries[0]?.missedIn ?? ticks) < ticks) changeFirst(own, { missedIn: ticks, entries: {} });
}

/** Undefined until a proof has shown it. */
function entryFor<Entry extends Value>(step: Step, { entries }: Inquiry, key: Key<Entry>): Entry | null | undefined {
  if (!(key in entries)) read(step, key);
  return entries[key] as Entry | null | undefined;
}

/** The offered products with the id or the name that was asked for. */
function productsFor(step: Step, inquiry: Inquiry): Product[] | undefined {
  const isId = isDigest(inquiry.product);
  const ids = isId ? [inquiry.product] : entryFor(step, inquiry, productsKey);
  const products = (ids ?? []).map((id) => entryFor(step, inquiry, productKey(id)));
  if (ids === undefined || products.includes(undefined)) return undefined;
  const offered = products.flatMap((product) => (product?.isOffered === true ? [product] : []));
  return offered.filter(({ name }) => isId || name === inquiry.product);
}

function objectionTo({ training, priceMax }: Inquiry, product: Product, lessee: Lessee): string | undefined {
  if (priceMax !== null && isLess(priceMax, product.price)) return 'priceTooHigh';
  if (training.rounds < product.roundsMin) return 'tooFewRounds';
  if (training.epsilon > product.epsilonMaxMilli / 1_000) return 'epsilonTooLarge';
  if (product.leases.length >= dataLeaseLimits.openOfProduct) return 'productBusy';
  return lessee.leases.length >= dataLeaseLimits.openOfRequester ? 'tooManyLeases' : undefined;
}

/** The fees count too: a round that the requester cannot confirm would end the lease. */
function canAfford(step: Step, account: AccountEntry | null, { price }: Product, rounds: number): boolean {
  const cost = toBigInt(price) * BigInt(rounds) + toBigInt(step.context.fee) * BigInt(rounds + 1);
  return cost <= toBigInt(account?.balance ?? 0);
}

const trainingOf = ({ training }: Inquiry, start: BlobRef | null): LeaseTraining => ({
  ...training,
  start: start?.blob ?? null,
});

/** A lease that the ledger deleted unseen may have cost anything. */
const endedWithoutCost = (kept: Kept): boolean =>
  hasEnded(kept) && kept.absence?.status !== 'unknown' && (kept.lease?.spent ?? 0) === 0;

/** The lease that an inquiry repeats. Its product need not be offered any more. */
function repeatedBy(inquiry: Inquiry, state: Leasing): Held | undefined {
  const { product, start } = inquiry;
  if (start === 'awaited') return undefined;
  const terms = trainingDigest(trainingOf(inquiry, start));
  const isOfProduct = ({ request, lease }: Kept): boolean =>
    product === (isDigest(product) ? request.product : lease?.name);
  const isSame = (kept: Kept): boolean =>
    isOfProduct(kept) && kept.request.terms === terms && (kept.name ?? null) === inquiry.name;
  return allHeld(state).findLast(({ kept }) => isSame(kept) && !endedWithoutCost(kept));
}

function decide(step: Step, own: Own<Leasing>, inquiry: Inquiry): void {
  const { call, name, start, possession } = inquiry;
  const { self: node } = step.profile;
  const requester = accountOf(step, node).key;
  const products = productsFor(step, inquiry);
  const account = entryFor(step, inquiry, accountKey(requester));
  const lessee = entryFor(step, inquiry, lesseeKey(requester));
  if (products === undefined || account === undefined || lessee === undefined || start === 'awaited') return;

  const decline = (reason: string): void => declineInquiry(step, own, call, reason);
  const [product] = products;
  if (product === undefined) return changeFirst(own, { missedIn: inquiry.missedIn ?? step.context.ticks });
  if (products.length > 1) return decline('ambiguousProduct');
  const objection = objectionTo(inquiry, product, lessee ?? noLessee);
  if (objection !== undefined) return decline(objection);
  const training = trainingOf(inquiry, start);
  if (!canAfford(step, account, product, training.rounds)) return decline('insufficientFunds');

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
  hold(step, own, call, { ...unbegun, ...given, id, request, training, start });
}

function answerRepetition(step: Step, own: Own<Leasing>, inquiry: Inquiry): void {
  const earlier = repeatedBy(inquiry, own.state);
  if (earlier === undefined || !isOnDisk(earlier)) return;
  step.answer(inquiry.call, { ...reportOf(earlier.kept), isNew: false });
  own.set({ inquiries: own.state.inquiries.filter(({ call }) => call !== inquiry.call) });
}

export function advanceInquiries(step: Step, own: Own<Leasing>): void {
  for (const inquiry of own.state.inquiries) answerRepetition(step, own, inquiry);
  for (const { call, until, missedIn } of own.state.inquiries) {
    if (step.now >= until) declineInquiry(step, own, call, missedIn === null ? 'chainUnavailable' : 'unknownProduct');
  }
  const first = inquiryOnTurn(own.state);
  if (first !== undefined && repeatedBy(first, own.state) === undefined) decide(step, own, first);
}
