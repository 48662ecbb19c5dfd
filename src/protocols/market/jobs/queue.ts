/**
 * The order in which waiting jobs get their offers.
 *
 * Before version 3 of the rules, a job that has had an offer goes to the front. A few jobs that every worker declines,
 * or the many jobs of one sponsor, can then keep all others waiting. Under version 3 the sponsors take turns (round
 * robin), so one whose job fits a worker waits for at most one offer to each other sponsor.
 */
import { isLess } from '../../chain/ledger/amounts.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import type { Books } from '../books.ts';
import { queueKey, sponsorKey, type MarketJob } from '../entries.ts';
import { hasRules3 } from '../parameters.ts';
import { priceOf } from '../pricing/prices.ts';

const openJobsOf = ({ draft }: Books, sponsor: string): ReadonlySet<Digest> =>
  new Set(draft.need(sponsorKey(sponsor)).jobs);

/** The index at which a job enters the queue. `wasDeclined` also covers an offer that got no answer. */
export function placeInQueue(books: Books, job: MarketJob, wasDeclined: boolean): number {
  const queue = books.list(queueKey);
  if (job.offers === 0) return queue.length;
  if (!hasRules3(books.parameters)) return 0;
  if (wasDeclined) return queue.length;

  // A job that has begun takes its sponsor's next turn, so that the sponsor's jobs end one after another.
  const sponsorsJobs = openJobsOf(books, job.sponsor);
  const nextTurn = queue.findIndex((id) => sponsorsJobs.has(id));
  return nextTurn < 0 ? queue.length : nextTurn;
}

/**
 * These waiting jobs once `offered` has got an offer. Under version 3 of the rules, the others of its sponsor go to the
 * back.
 */
export function queueAfterOffer(books: Books, queue: readonly Digest[], offered: MarketJob): Digest[] {
  const rest = queue.filter((id) => id !== offered.id);
  if (!hasRules3(books.parameters)) return rest;

  const sponsorsJobs = openJobsOf(books, offered.sponsor);
  return [...rest.filter((id) => !sponsorsJobs.has(id)), ...rest.filter((id) => sponsorsJobs.has(id))];
}

/**
 * The waiting job that must give its place in a full market to `newcomer`, if any. That is the cheapest one below the
 * newcomer's price. Failing that, version 3 of the rules takes an untrained job of the same price from the sponsor with
 * most jobs.
 */
export function findDisplaced(books: Books, newcomer: MarketJob): MarketJob | undefined {
  const { parameters } = books;
  const isCheaper = (a: MarketJob, b: MarketJob): boolean => isLess(priceOf(a, parameters), priceOf(b, parameters));
  const waiting = books.list(queueKey).map((id) => books.job(id)!);

  const cheapest = waiting.reduce((least, job) => (isCheaper(job, least) ? job : least), newcomer);
  if (cheapest !== newcomer) return cheapest;
  if (!hasRules3(parameters)) return undefined;

  // A lead of two jobs is needed, or two sponsors could displace each other's jobs for ever.
  const bySponsor = Map.groupBy(waiting, ({ sponsor }) => sponsor);
  const countOf = ({ sponsor }: MarketJob): number => bySponsor.get(sponsor)?.length ?? 0;
  return waiting
    .filter((job) => job.done === 0 && !isCheaper(newcomer, job) && countOf(job) >= countOf(newcomer) + 2)
    .sort((a, b) => countOf(a) - countOf(b))
    .at(-1);
}
