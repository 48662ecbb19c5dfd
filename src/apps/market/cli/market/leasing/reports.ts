/** The data leases of a requester's node: finding one, waiting for it, and saying where it stands. */
import { setTimeout as sleep } from 'node:timers/promises';
import * as Schema from 'effect/Schema';
import { toBigInt } from '../../../../../kernel/numbers/integers.ts';
import { alignRows } from '../../../../../kernel/text/aligned-lines.ts';
import { counted, printable } from '../../../../../kernel/text/plain-words.ts';
import { deliveryFaults } from '../../../../../protocols/market/data-leases/delivery.ts';
import { leaseOperations, type LeaseReport } from '../../../../../protocols/market/data-leases/operations.ts';
import { ownerReasons } from '../../../../../protocols/market/home/reasons.ts';
import { requesterOperations } from '../../../../../protocols/market/posting/operations.ts';
import { Name } from '../../../../../protocols/personal-data/documents.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { countOf, decimal, type Call } from '../../../../chain/cli/flags.ts';
import { ChainFailed, type Shown } from '../../../../chain/cli/outcomes.ts';
import { describePauseChange } from '../../../../chain/cli/pauses.ts';
import { modelCommandOf, partyOf, type PartyNode } from '../party.ts';

export type LeasingNode = PartyNode<typeof leaseOperations>;

const pauseMs = 250;

export const leasingNodeOf = (call: Call): LeasingNode => partyOf(call, 'requester', leaseOperations);
export const shortHex = (id: string): string => id.slice(0, 8);

/** For the reasons of the owner, the requester and the ledger. */
export const reasonWords: Readonly<Record<string, string>> = {
  ...ownerReasons,
  ...deliveryFaults,
  allRounds: 'all rounds are paid',
  byRequester: 'the requester cancelled it',
  ownerSilent: 'the owner missed its deadline. If that repeats, it may be gone: lease another product',
  notConfirmed:
    'the requester did not confirm a round in time, which is paid nevertheless. It was away, or the owner gave no files',
  withheld: 'the owner gave auditors no sound files of a round. That round is refunded, and the owner has lost stake',
  tooManyDisputes: 'three rounds arrived only after a dispute: check the connection, or lease another product',
  deleted: 'the ledger has refunded the rest, and deleted the lease before the requester saw its end',
  unknownProduct: 'the product is not offered: `orrery market jobs` lists those that are',
  priceChanged: 'the owner has changed the price: try again',
  manifestsChanged: 'the consents of the product have changed: try again',
  productBusy: 'the product has as many open leases as it may: try again later',
  tooManyLeases: 'the requester has as many open leases as it may: wait for one, or cancel it',
  insufficientFunds: "the requester's balance does not cover the escrow and the fees",
  priceTooHigh: 'a round costs more than --price-max, or its price has just risen',
  tooFewRounds: 'the product is leased only for more --rounds',
  epsilonTooLarge: 'the product allows only a lower --epsilon',
  ambiguousProduct: 'several owners offer a product of that name: write NAME@NODE, or its id',
  repeatedProduct: 'a product is named twice',
  noAnswer: 'the owner did not tell its columns. It is away, or its Orrery has no joint leases',
  tooLate: 'the other owners could wait no longer for its round',
  unfitPart: 'its model does not continue the common one',
  noProductLeft: 'every product has left',
  invalidWeights: '--start names no safetensors file',
  chainUnavailable: 'the node got no proofs in time, and leased nothing: try again',
  saveFailed: 'the node cannot write to its disk, and leased nothing',
  notOnThisChain: 'data leases need a chain with `ledger.market.rules: 2` or later',
};

export function statusWords({ status, reason }: Pick<LeaseReport, 'status' | 'reason'>): string {
  if (reason === null || status === 'settled') return printable(status);
  const why = Object.hasOwn(reasonWords, reason) ? `: ${reasonWords[reason]}` : '';
  return printable(`${status} (${reason}${why})`);
}

function shownJoint(report: LeaseReport, members: NonNullable<LeaseReport['members']>): Shown {
  const shown = members.map((member) => ({ ...member, lease: member.lease && shownLease(member.lease) }));
  const rows = shown.map(({ name, lease }, place) => [
    `  ${printable(name)}`,
    lease === null ? 'no lease' : `lease ${shortHex(members[place]!.lease!.lease)}`,
    lease?.lines[1] ?? '',
  ]);
  const departures = members.flatMap(({ name, leftBecause: reason, merged }) => {
    const status = merged === 0 ? `${name} is left out` : `${name} left after round ${merged}`;
    return reason === null ? [] : [`${statusWords({ status, reason })}.`];
  });

  const price = decimal(report.price);
  const spent = decimal(report.spent);
  const progress = `${report.done} of ${counted(report.rounds, 'round')} merged, ${spent} paid`;
  return {
    json: {
      ...report,
      price,
      spent,
      members: shown.map((member) => ({ ...member, lease: member.lease?.json ?? null })),
    },
    lines: [
      `Joint lease ${shortHex(report.lease)} is ${statusWords(report)}: ${progress}.`,
      ...alignRows(rows),
      ...departures,
    ],
  };
}

export function shownLease(report: LeaseReport): Shown {
  if (report.members !== undefined) return shownJoint(report, report.members);

  const { lease, status, hasEnded, rounds, done } = report;
  const price = decimal(report.price);
  const spent = decimal(report.spent);
  const json = { ...report, price, spent };
  const state = `Lease ${lease} is ${statusWords(report)}.`;
  if (status === 'declined') return { json, lines: [state, 'Nothing was paid or locked.'] };
  if (status === 'sending' || status === 'unknown') return { json, lines: [state] };
  const rest = String(toBigInt(report.price) * BigInt(rounds) - toBigInt(report.spent));
  const money = `${spent} paid, ${rest} ${hasEnded ? 'refunded' : 'in escrow'}`;
  return {
    json: { ...json, escrow: hasEnded ? '0' : rest, refund: hasEnded ? rest : '0' },
    lines: [state, `${done} of ${counted(rounds, 'round')} at ${price} each: ${money}.`],
  };
}

type Listed = { readonly leases: readonly LeaseReport[]; readonly joint?: readonly LeaseReport[] };

const allOf = ({ leases, joint = [] }: Listed): LeaseReport[] => [...leases, ...joint];

async function findById(call: Call, written: string): Promise<LeaseReport | undefined> {
  if (!/^[0-9a-f]{4,64}$/iu.test(written)) return undefined;
  const all = allOf(await leasingNodeOf(call).ask('market.leases', {}));
  const found = all.filter(({ lease }) => lease.startsWith(written.toLowerCase()));
  if (found.length > 1) throw new CommandRefused(`${found.length} leases begin with ${written}: write more digits`);
  return found[0];
}

/** An attempt that ended without cost counts only if there is no other. */
async function findByName(call: Call, name: string): Promise<LeaseReport | undefined> {
  if (!Schema.is(Name)(name)) return undefined;
  const named = allOf(await leasingNodeOf(call).ask('market.leasesNamed', { name }));
  const found = named.filter(({ hasEnded, spent }) => !hasEnded || toBigInt(spent) > 0n);
  if (found.length <= 1) return found[0] ?? named.at(-1);

  const choices = found.map(({ lease, status }) => `${shortHex(lease)} (${printable(status)})`).join(', ');
  throw new CommandRefused(`${found.length} leases are named ${name}: write one of ${choices}`);
}

/** The requester's lease whose id begins with `written`, or else the one of that name. */
export async function findLease(call: Call, written: string): Promise<LeaseReport | undefined> {
  try {
    return (await findById(call, written)) ?? (await findByName(call, written));
  } catch (error) {
    if (error instanceof ChainFailed && error.reason === 'notOnThisChain') return undefined;
    throw error;
  }
}

export const timeoutMsOf = ({ flags }: Call): number =>
  1_000 * countOf(flags.timeout!.replace(/s$/u, ''), '--timeout', 0, 86_400);

/** Whether the requester has seen that the council has paused the chain. It says so with the list of its jobs. */
async function askIfPaused(call: Call): Promise<boolean> {
  const { isChainPaused = false } = await partyOf(call, 'requester', requesterOperations).ask('market.jobs', {});
  return isChainPaused;
}

/** Outlasts a restart of the node. Throws `ChainFailed` as `pending` when `--timeout` has passed. */
export async function awaitLease(
  call: Call,
  first: LeaseReport,
  isAwaited: (report: LeaseReport) => boolean,
): Promise<LeaseReport> {
  const { terminal } = call;
  const untilMs = terminal.nowMs() + timeoutMsOf(call);
  let report = first;
  let trouble = '';
  let wasPaused = false;
  while (!isAwaited(report)) {
    if (terminal.nowMs() >= untilMs || terminal.interrupted.aborted) {
      const state = `lease ${report.lease} is still ${statusWords(report)}, after ${counted(report.done, 'round')}`;
      const advice = `it goes on without this command, and ${modelCommandOf(call, shortHex(report.lease))} waits for it`;
      throw new ChainFailed('pending', 'timeout', `${state}: ${advice}${trouble}`, { lease: report.lease });
    }
    await sleep(pauseMs);
    try {
      report = (await findLease(call, first.lease)) ?? report;
      const isPaused = await askIfPaused(call);
      if (isPaused !== wasPaused) terminal.words(describePauseChange(isPaused));
      wasPaused = isPaused;
      trouble = isPaused ? '. But the council has paused the chain' : '';
    } catch (error) {
      if (!(error instanceof ChainFailed)) throw error;
      trouble = `. But ${error.message}`;
    }
  }
  return report;
}

/** Fails with the lease's reason, and says where its money is. */
export function leaseFailed(report: LeaseReport, what: string): ChainFailed {
  const { json, lines } = shownLease(report);
  return new ChainFailed(
    'declined',
    report.reason ?? 'noModel',
    `${what}. ${lines.join(report.members ? '\n' : ' ')}`,
    json,
  );
}

/** `orrery market cancel` for a data lease. Repeating it changes nothing. */
export async function cancelLease(call: Call, report: LeaseReport): Promise<Shown> {
  timeoutMsOf(call);
  if (report.hasEnded) return shownLease(report);
  const cancelling = await leasingNodeOf(call).ask('market.cancelLease', { lease: report.lease });
  return shownLease(await awaitLease(call, cancelling, ({ hasEnded }) => hasEnded));
}
