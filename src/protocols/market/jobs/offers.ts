/** Matches jobs with workers. A worker risks nothing until it accepts, so it fetches the job's data first. */
import { toBigInt, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { isLess, minus } from '../../chain/ledger/amounts.ts';
import { digestOf } from '../../chain/ledger/blocks.ts';
import { reputationKey } from '../../chain/ledger/entries.ts';
import { decayed, reputationMax } from '../../chain/ledger/reputation.ts';
import { stateLimits } from '../../chain/ledger/state-tree.ts';
import { drawWeighted } from '../audits/draws.ts';
import { affords } from '../audits/redo.ts';
import type { Books, Handler } from '../books.ts';
import type { Calls } from '../calls.ts';
import { beaconKey, pricesKey, queueKey, rosterKey, type MarketJob, type Offer } from '../entries.ts';
import { payOf, priceOf, stakeFor, stepsFor } from '../pricing/prices.ts';
import { consentRefusal } from './consents.ts';
import { closeJob, enqueue, fundedMax, passedOver } from './jobs.ts';
import { queueAfterOffer } from './queue.ts';

/**
 * A sponsor declares its steps' gas, so it can make a friend look fast. Speed therefore weighs this many times a
 * newcomer's at most.
 */
const speedWeightMax = 4;

/** A worker with a free slot. */
type Supplier = {
  readonly account: string;
  readonly speed: number;
  readonly priceMin: Unsigned;
  readonly free: Unsigned;
  readonly weight: bigint;
};

/** The weight is linear in the free stake, so a stake gets the same work whether it has one identity or many. */
function supplierOf(books: Books, account: string): Supplier[] {
  const { draft, parameters, height } = books;
  const { standing, jobs, slots, stake, locked, speed, priceMin } = books.member(account);
  if (standing !== 'active' || jobs.length >= slots) return [];
  const { score } = decayed(draft.get(reputationKey(account)) ?? { score: 0, at: height }, height, draft.parameters);
  const free = minus(stake, locked);
  const counted = Math.min(speed, speedWeightMax * parameters.newcomerSpeed);
  const weight = toBigInt(free) * BigInt(counted) * BigInt(reputationMax + parameters.reputationWeight * score);
  return [{ account, speed, priceMin, free, weight }];
}

/** The steps that the worker's speed allows, halved until its stake and the escrow cover them. */
function offerTo(books: Books, job: MarketJob, { account: worker, speed, free }: Supplier): Offer | undefined {
  const { parameters } = books;
  for (
    let steps = Math.min(job.steps - job.done, stepsFor(speed, job.terms.stepGas, parameters));
    steps > 0;
    steps >>= 1
  ) {
    if (!affords(books, job, steps)) continue;
    const pay = payOf(job, { first: job.done, steps });
    const stake = stakeFor(pay, parameters);
    if (stake !== undefined && !isLess(free, stake)) return { worker, first: job.done, steps, pay, stake };
  }
  return undefined;
}

function suits({ parameters }: Books, job: MarketJob): (worker: Omit<Supplier, 'weight'>) => boolean {
  const price = priceOf(job, parameters);
  const stepStake = stakeFor(payOf(job, { first: job.done, steps: 1 }), parameters);
  return ({ account, speed, priceMin, free }) =>
    speed >= job.speedMin &&
    !isLess(price, priceMin) &&
    account !== job.sponsor &&
    stepStake !== undefined &&
    !isLess(free, stepStake);
}

function findOffer(books: Books, job: MarketJob, suppliers: readonly Supplier[]): Offer | undefined {
  const isSuited = suits(books, job);
  const weights = suppliers.map((one) => (isSuited(one) && !job.passedOver.includes(one.account) ? one.weight : 0n));
  const seed = digestOf('market-offer', [books.draft.need(beaconKey).value, job.id, job.offers]);
  const supplier = suppliers[drawWeighted(seed, 'worker', weights)];
  return supplier === undefined ? undefined : offerTo(books, job, supplier);
}

/** No lease begins that could not be audited. */
export function makeOffers(books: Books): void {
  const { draft, parameters, height } = books;
  const queue = books.list(queueKey);
  if (queue.length === 0 || draft.bytes > stateLimits.entries || books.active('auditor').length < parameters.panel) {
    return;
  }
  let suppliers = books.list(rosterKey('worker')).flatMap((account) => supplierOf(books, account));
  const offered: MarketJob[] = [];
  let unvisited = [...queue];
  while (unvisited.length > 0 && suppliers.length > 0) {
    const id = unvisited.shift()!;
    const job = books.job(id)!;
    const refusal = affords(books, job, 1) ? consentRefusal(books, job) : 'escrowSpent';
    if (refusal !== undefined) closeJob(books, job, 'failed', refusal);
    const offer = refusal === undefined && height < job.expiresAt ? findOffer(books, job, suppliers) : undefined;
    if (offer === undefined) continue;
    const { worker, steps, stake } = offer;
    unvisited = queueAfterOffer(books, unvisited, job);
    offered.push(job);
    books.engage(worker, id, stake);
    books.moveJob(
      { ...job, offer, offers: job.offers + 1 },
      'funded',
      Math.min(job.expiresAt, height + parameters.offerBlocks),
    );
    draft.emit('lease-offered', { job: id, offer: job.offers + 1, worker, steps, speed: books.member(worker).speed });
    suppliers = suppliers.flatMap((one) => (one.account === worker ? supplierOf(books, worker) : [one]));
  }
  for (const job of offered) draft.setList(queueKey, queueAfterOffer(books, books.list(queueKey), job));
  if (draft.need(pricesKey).funded >= fundedMax) expireUnservable(books);
}

/** Jobs that no worker fits, busy or not, must not keep all others out of a full market. */
function expireUnservable(books: Books): void {
  const workers = books
    .active('worker')
    .map(({ account, stake }) => ({ ...books.member(account), account, free: stake }));
  const id = books.list(queueKey).find((one) => !workers.some(suits(books, books.job(one)!)));
  if (id !== undefined) closeJob(books, books.job(id)!, 'expired', 'crowdedOut');
}

function offeredJob(books: Books, from: string, { job: id, offer }: Calls['accept']): MarketJob | string {
  const job = books.jobIn(id, 'funded');
  return typeof job === 'string' || (job.offer?.worker === from && job.offers === offer) ? job : 'notOffered';
}

export const accept: Handler<'accept'> = (books, from, call) => {
  const { draft, parameters, height } = books;
  const job = offeredJob(books, from, call);
  if (typeof job === 'string') return job;
  const { node, standing } = books.member(from);
  const refusal = standing === 'banned' ? 'banned' : consentRefusal(books, job);
  if (refusal !== undefined) return refusal;
  const { id, consent, artifact } = job;
  const offer = job.offer!;
  const number = job.leases + 1;
  const lease = {
    ...offer,
    number,
    node,
    consent,
    artifact,
    beganAt: height,
    commitment: null,
    challenge: null,
    result: null,
    ends: [],
    seats: [],
    review: [],
  };
  books.moveJob({ ...job, offer: null, lease, leases: number }, 'assigned', height + parameters.leaseBlocks);
  draft.emit('lease-begun', {
    job: id,
    lease: number,
    consent,
    artifact,
    ...offer,
    gas: offer.steps * job.terms.stepGas,
  });
  return undefined;
};

export function takeOfferBack(books: Books, job: MarketJob): void {
  const { worker, stake } = job.offer!;
  books.release(worker, job.id, stake);
  enqueue(books, passedOver({ ...job, offer: null }, worker), { wasDeclined: true });
}

export const declineOffer: Handler<'decline'> = (books, from, call) => {
  const job = offeredJob(books, from, call);
  if (typeof job === 'string') return job;
  takeOfferBack(books, job);
  return undefined;
};
