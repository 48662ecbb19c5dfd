/** Properties of disputes: who may open one, its deposit, and its verdict. */
import { toBigInt as big, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { witnessBounds } from '../parameters.ts';
import { alwaysOfHistory, forgetJob, leaseWords, short, take, type ById } from './history.ts';

/**
 * `drawn` are the auditors that have no finding yet, and `rights` names an account once for each dispute that it may
 * still open.
 */
type Rights = { sponsor: string; drawn: readonly string[]; rights: string[] };

export const challengersHaveStanding = alwaysOfHistory(
  'a challenger is the sponsor or an auditor of the lease',
  (): ById<Rights> => ({}),
  {
    'job-drafted'({ job, sponsor }, jobs) {
      jobs[job] = { sponsor, drawn: [], rights: [] };
    },
    'challenge-drawn'({ job: id, auditors }, jobs) {
      const job = jobs[id];
      // The sponsor may dispute the work, and demand the result before and after that.
      if (job !== undefined) [job.drawn, job.rights] = [auditors, [job.sponsor, job.sponsor, job.sponsor]];
    },
    'lease-attested'({ job: id, auditor, finding }, jobs) {
      const job = jobs[id];
      if (job === undefined || !job.drawn.includes(auditor)) return;
      job.drawn = job.drawn.filter((other) => other !== auditor);
      // This dispute may delete a delivered result, which the sponsor may then demand again.
      if (finding === 'disputed') job.rights.push(auditor, job.sponsor);
    },
    'job-moved'({ job, from, to, by }, jobs) {
      const rights = jobs[job]?.rights;
      if (rights === undefined || to !== 'disputed' || from === to) return undefined;
      const place = rights.findIndex((account) => account === by);
      if (place >= 0) rights.splice(place, 1);
      return place >= 0 || `${short(by ?? 'a block')} disputed job ${short(job)}, and had no right to, or had used it`;
    },
    'job-closed': forgetJob,
  },
);

/** `bonded` are the auditors that have unsealed a root. They risk a fine, and may deposit less. */
type Priced = { pay: Unsigned; bonded: string[] };

export const depositsFollowPay = alwaysOfHistory(
  'a deposit is its share of the pay, in tokens',
  (): ById<Priced> => ({}),
  {
    'lease-begun'({ job, pay }, pays) {
      pays[job] = { pay, bonded: [] };
    },
    'finding-unsealed'({ job, auditor, root }, pays) {
      if (root !== null) pays[job]?.bonded.push(auditor);
    },
    'dispute-opened'(dispute, pays, { parameters }) {
      const priced = pays[dispute.job];
      if (priced === undefined || parameters === null) return undefined;
      const { pay, bonded } = priced;
      const share = (big(pay) * BigInt(parameters.depositBps)) / 10_000n;
      const witnessBytes = Math.max(witnessBounds.beforeRules5, parameters.witnessBytesMax ?? 0);
      const least = (BigInt(parameters.depositMin) * BigInt(witnessBytes)) / BigInt(witnessBounds.beforeRules5);
      const due = share > least ? share : least;
      const given = big(dispute.deposit);
      if (given < due && bonded.includes(dispute.challenger)) return true;
      return given === due || `${leaseWords(dispute)} pays ${big(pay)}, so a deposit is ${due}, but it was ${given}`;
    },
    'lease-ended': ({ job }, pays) => void take(pays, job),
  },
);

/**
 * Of this block: the latest lock of a deposit that opened or ended, and the deposits of the disputes that were opened.
 */
type Deposits = { lock: { account: string; amount: Unsigned | null } | null; opened: Unsigned[] };

export const depositsAreLocked = alwaysOfHistory(
  'a deposit leaves the balance of its challenger until the dispute ends',
  (): Deposits => ({ lock: null, opened: [] }),
  {
    'lock-opened'({ purpose, account, amount }, deposits) {
      if (purpose === 'deposit') deposits.lock = { account, amount };
    },
    'lock-ended'({ purpose, account }, deposits) {
      if (purpose === 'deposit') deposits.lock = { account, amount: null };
    },
    'dispute-opened'(dispute, deposits) {
      const { lock } = deposits;
      [deposits.lock, deposits.opened] = [null, [...deposits.opened, dispute.deposit]];
      const isLocked =
        lock?.account === dispute.challenger && lock.amount !== null && big(lock.amount) === big(dispute.deposit);
      return isLocked || `the dispute about ${leaseWords(dispute)} began without a lock of its deposit`;
    },
    'dispute-resolved'(dispute, deposits) {
      const { lock } = deposits;
      deposits.lock = null;
      return (
        (lock?.account === dispute.challenger && lock.amount === null) ||
        `a deposit outlived a dispute on ${leaseWords(dispute)}`
      );
    },
    // The sums are taken from the entries of the state, so they show a lock that no balance has paid for.
    'block-settled'({ height, minted, before, after }, { opened }) {
      if (opened.length === 0) return undefined;
      const unpaid = big(after) - big(before) - big(minted);
      const amounts = opened.map(big);
      const isDeposit = unpaid > 0n && [...amounts, amounts.reduce((sum, amount) => sum + amount)].includes(unpaid);
      return !isDeposit || `block ${height} locked deposits of ${unpaid} that no account has paid`;
    },
    atNewBlock: (deposits) => void Object.assign(deposits, { lock: null, opened: [] }),
  },
);

type Judged = { defender: string; isUpheld: boolean };

export const refereeDecides = alwaysOfHistory(
  'the step that the referee ran decides its dispute',
  (): ById<Judged> => ({}),
  {
    'step-refereed'({ job, defender, claimed, found }, judged) {
      judged[job] = { defender, isUpheld: found === claimed };
    },
    'dispute-resolved'(dispute, judged) {
      const { job, by, subject, challenger, winner } = dispute;
      const step = take(judged, job);
      if (by !== 'referee' || subject === 'delivery') return undefined;
      if (step === undefined) return `the referee decided about ${leaseWords(dispute)} without running a step`;
      return (
        winner === (step.isUpheld ? step.defender : challenger) ||
        `the dispute about ${leaseWords(dispute)} went against the referee`
      );
    },
  },
);
