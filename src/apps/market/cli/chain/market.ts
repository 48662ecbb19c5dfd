/** What `orrery chain` shows of the market for training: the whole, or one of its members, sponsors or jobs. */
import { jobsTable, type JobSummary } from '../../../../actors/chain/explorer/job-summary.ts';
import { alignRows } from '../../../../kernel/text/aligned-lines.ts';
import { counted } from '../../../../kernel/text/plain-words.ts';
import { jobKey } from '../../../../protocols/chain/ledger/entries.ts';
import {
  beaconKey,
  jobIdOf,
  marketJobKey,
  marketKey,
  memberKey,
  pricesKey,
  rosterKey,
  sponsorKey,
  sweepKey,
  type MarketJob,
  type Member,
  type Sponsor,
} from '../../../../protocols/market/entries.ts';
import { decimal, type Call } from '../../../chain/cli/flags.ts';
import { linesOf } from '../../../chain/cli/job-view.ts';
import type { AccountPart, ModuleView } from '../../../chain/cli/module-view.ts';
import { ChainFailed, type Shown } from '../../../chain/cli/outcomes.ts';
import { readerOf, type Reader } from '../../../chain/cli/reader.ts';
import { shownJob } from '../../../chain/cli/reading.ts';
import type { State } from '../../../chain/cli/state.ts';
import { accountToRead } from '../../../chain/cli/wallets.ts';
import { addLocks } from '../overview/from-state.ts';
import { readSummariesOfWork, shownMarketJob, workJson } from '../overview/one-job.ts';
import { marketJobsIn } from '../overview/summaries.ts';
import { entrySchemas } from './entry-schemas.ts';

/** How many of a sponsor's newest jobs are looked up, besides its open ones. */
const newestJobs = 64;

function memberJson(
  account: string,
  { role, node, standing, stake, locked, freeAt, jobs, slots, priceMin, speed, paid }: Member,
) {
  const work = role === 'worker' ? { speed, paid, slots, priceMin: decimal(priceMin) } : null;
  return { account, role, node, standing, stake: decimal(stake), locked: decimal(locked), freeAt, jobs, work };
}

const jobLines = (jobs: readonly JobSummary[]): string[] =>
  linesOf(jobsTable(jobs, { job: (id) => id, account: (account) => account.slice(0, 8) }));

const deletionWords = (sweepBlocks: number): string =>
  `The ledger deletes a job ${sweepBlocks} to ${2 * sweepBlocks} blocks after its end.`;

/** A job may be deleted between the proof of a list and its own. */
async function jobsIn(reader: Reader, ids: Iterable<string>): Promise<MarketJob[]> {
  const jobs = [];
  for (const id of ids) jobs.push(await reader.entry(marketJobKey(id)));
  return jobs.filter((job) => job !== null);
}

async function membersIn(reader: Reader, role: Member['role']) {
  const members = [];
  for (const account of (await reader.entry(rosterKey(role))) ?? []) {
    members.push(memberJson(account, (await reader.need(memberKey(account))).entry));
  }
  return members;
}

async function overview(reader: Reader, sweepBlocks: number): Promise<Shown> {
  const baseFee = decimal((await reader.need(pricesKey)).entry.baseFee);
  const {
    entry: { round, open },
  } = await reader.need(beaconKey);
  const workers = await membersIn(reader, 'worker');
  const auditors = await membersIn(reader, 'auditor');
  const owners = await membersIn(reader, 'owner');
  const jobs = [];
  for (let remainder = 0; remainder < sweepBlocks; remainder += 1) {
    jobs.push(...(await jobsIn(reader, (await reader.entry(sweepKey(remainder))) ?? [])));
  }
  const members = [...workers, ...auditors, ...owners].map(({ node, role, standing, stake, work, account }) => [
    node,
    role,
    standing,
    stake,
    work?.speed ?? '',
    work?.paid ?? '',
    account,
  ]);
  const summaryOf = await readSummariesOfWork(reader);
  const heads = ['node', 'role', 'standing', 'stake', 'gas per block', 'paid leases', 'account'];
  const beacon =
    round === 0 ? 'no round yet' : `round ${round}, ${open === null ? 'closed' : `open until block ${open.deadline}`}`;
  return reader.shown(
    {
      baseFee,
      beacon: { round, deadline: open?.deadline ?? null },
      workers,
      auditors,
      ...(owners.length > 0 && { owners }),
      jobs: jobs.map((job) => workJson(job, summaryOf)),
    },
    [
      ...alignRows([
        ['base fee', `${baseFee} for a unit of work`],
        ['beacon', beacon],
      ]),
      '',
      `The market has ${counted(workers.length, 'worker')} and ${counted(auditors.length, 'auditor')}.`,
      ...(members.length === 0 ? [] : alignRows([heads, ...members])),
      '',
      `The state holds ${counted(jobs.length, 'job')}. ${deletionWords(sweepBlocks)}`,
      ...jobLines(jobs.map(summaryOf)),
    ],
  );
}

async function marketModel(reader: Reader, id: string, round: number | undefined): ReturnType<ModuleView['model']> {
  const shown = await shownMarketJob(reader, id);
  if (shown === undefined) {
    const parameters = await reader.entry(marketKey);
    if (parameters === null) return {};
    return { hint: `If it was a job of the market: ${deletionWords(parameters.sweepBlocks)}` };
  }
  if (round === undefined) return shown;
  const message = 'the state keeps only the current model of a job of the market: leave out --round';
  throw new ChainFailed('declined', 'unknownRound', message);
}

function memberRows({
  role,
  node,
  standing,
  stake,
  locked,
  freeAt,
  work,
}: ReturnType<typeof memberJson>): (string | number)[][] {
  return [
    [role, `${node}, ${standing}`],
    ['stake', `${stake}, of which ${locked} is locked`],
    ...(freeAt === null ? [] : [['may withdraw', `from block ${freeAt}`]]),
    ...(work === null
      ? []
      : [
          ['gas per block', work.speed],
          ['paid leases', work.paid],
          ['slots', work.slots],
          ['least price', work.priceMin],
        ]),
  ];
}

function jobIdsOf(account: string, { drafted, jobs }: Sponsor): string[] {
  const length = Math.min(drafted, newestJobs);
  return [...Array.from({ length }, (_, index) => jobIdOf(account, drafted - length + index)), ...jobs];
}

async function shownParty(reader: Reader, account: string, sweepBlocks: number): Promise<Shown> {
  const entry = await reader.entry(memberKey(account));
  const sponsor = await reader.entry(sponsorKey(account));
  if (entry === null && sponsor === null) {
    throw new ChainFailed(
      'declined',
      'notInMarket',
      `the market has no member, sponsor or job ${account}. ${deletionWords(sweepBlocks)}`,
    );
  }
  const member = entry && memberJson(account, entry);
  const jobs = await jobsIn(
    reader,
    new Set([...(sponsor === null ? [] : jobIdsOf(account, sponsor)), ...(entry?.jobs ?? [])]),
  );
  const summaryOf = await readSummariesOfWork(reader);
  const counts = sponsor && { drafted: sponsor.drafted, open: sponsor.jobs.length };
  return reader.shown({ account, member, sponsor: counts, jobs: jobs.map((job) => workJson(job, summaryOf)) }, [
    ...alignRows([
      ['account', account],
      ...(member === null ? [] : memberRows(member)),
      ...(counts === null ? [] : [['sponsor', `${counted(counts.drafted, 'job')} drafted, ${counts.open} open`]]),
    ]),
    ...jobLines(jobs.map(summaryOf)),
    ...(counts === null ? [] : [deletionWords(sweepBlocks)]),
  ]);
}

export async function showMarket(call: Call, name: string | undefined): Promise<Shown> {
  const id = name === undefined ? undefined : accountToRead(name, call);
  const reader = await readerOf(call);
  const parameters = await reader.entry(marketKey);
  if (parameters === null) {
    throw new ChainFailed(
      'declined',
      'noMarket',
      'this chain has no market: give `chain init` a scenario with `ledger.market`',
    );
  }
  if (id === undefined) return overview(reader, parameters.sweepBlocks);
  if ((await reader.entry(jobKey(id))) !== null) return shownJob(call, reader, id);
  return (await shownMarketJob(reader, id)) ?? shownParty(reader, id, parameters.sweepBlocks);
}

async function stakeOf(entries: State | Reader, account: string): Promise<AccountPart | undefined> {
  const member = await entries.entry(memberKey(account));
  if (member === null) return undefined;
  const { role, standing, stake, locked } = memberJson(account, member);
  return {
    json: { market: { role, standing, stake, locked } },
    rows: [['market stake', `${stake}, of which ${locked} is locked; ${role}, ${standing}`]],
  };
}

export const marketView: ModuleView = {
  entrySchemas,
  accountKeyKinds: ['market/member', 'market/sponsor'],
  sharingRoles: ['requester', 'provider', 'auditor', 'owner'],
  account: stakeOf,
  addLocks,
  jobs: marketJobsIn,
  model: marketModel,
};
