/** Properties of the beacon and of the audits that it draws. */
import { toBigInt as big } from '../../../kernel/numbers/integers.ts';
import { alwaysOfHistory, leaseWords, short, take, type ById } from './history.ts';

/**
 * `committed` holds the last round that had opened at each commitment. `closed` is the round that this block closed
 * with a value.
 */
type Rounds = { opened: number; committed: ById<number>; closed: number | null };

export const challengesComeLater = alwaysOfHistory(
  'a challenge comes from a round of the beacon that opened after the commitment',
  (): Rounds => ({ opened: 0, committed: {}, closed: null }),
  {
    'beacon-opened': ({ round }, rounds) => void Object.assign(rounds, { opened: round }),
    'beacon-closed': ({ round, value }, rounds) =>
      void Object.assign(rounds, { closed: value === null ? null : round }),
    'lease-committed'({ job }, { committed, opened }) {
      committed[job] = opened;
    },
    'challenge-drawn'(drawn, { committed, closed }, { isWhole }) {
      const before = take(committed, drawn.job);
      if (closed !== drawn.round) {
        return `${leaseWords(drawn)} got its challenge where round ${drawn.round} gave no value`;
      }
      if (before === undefined) {
        return isWhole ? `${leaseWords(drawn)} got a challenge without a commitment` : undefined;
      }
      return (
        drawn.round > before ||
        `${leaseWords(drawn)} got its challenge from round ${drawn.round}, which opened before its commitment`
      );
    },
    'lease-ended': ({ job }, { committed }) => void take(committed, job),
    atNewBlock: (rounds) => void Object.assign(rounds, { closed: null }),
  },
);

export const withholdingAudits = alwaysOfHistory(
  'a withheld secret makes every audit of its round certain',
  () => ({ biased: 0 }),
  {
    'beacon-closed'({ round, withheld }, memory) {
      if (withheld.length > 0) memory.biased = round;
    },
    'challenge-drawn'(drawn, { biased }) {
      if (drawn.round !== biased) return undefined;
      return (
        drawn.cause !== null || `a secret of round ${biased} was withheld, and ${leaseWords(drawn)} is not audited`
      );
    },
  },
);

const hasRepeats = (items: readonly (string | number)[]): boolean => new Set(items).size < items.length;

/** An audit draws its first panel and two in reserve. */
const panelsDrawn = 3;

export const panelsAreFull = alwaysOfHistory('an audit draws its full number of different auditors', () => ({}), {
  'challenge-drawn'(drawn, _, { parameters }) {
    const { cause, auditors, segments, candidates } = drawn;
    if (cause === null) return undefined;
    if (segments.length === 0 || hasRepeats(segments)) {
      return `the audit of ${leaseWords(drawn)} samples the segments [${segments.join()}]`;
    }
    if (hasRepeats(auditors)) return `the audit of ${leaseWords(drawn)} drew an auditor twice`;
    const due = parameters === null ? auditors.length : Math.min(candidates, panelsDrawn * parameters.panel);
    return (
      auditors.length === due ||
      `the audit of ${leaseWords(drawn)} drew ${auditors.length} of ${candidates} auditors, not ${due}`
    );
  },
});

/**
 * `isRefuted`: a challenger has won a dispute about a sampled segment. `roots` are those that auditors unsealed
 * in a trial, and `committed` is the worker's.
 */
type Confirmed = { auditors: string[]; isRefuted: boolean; roots?: ById<string>; committed?: string };

export const auditorsLoseForCause = alwaysOfHistory(
  'an auditor is convicted only for confirming a wrong segment',
  (): ById<Confirmed> => ({}),
  {
    'lease-begun'({ job }, leases) {
      leases[job] = { auditors: [], isRefuted: false };
    },
    'lease-attested'({ job, auditor, finding }, leases) {
      if (finding === 'sound') leases[job]?.auditors.push(auditor);
    },
    'finding-unsealed'({ job, auditor, root }, leases) {
      const lease = leases[job];
      if (lease !== undefined && root !== null) lease.roots = { ...lease.roots, [auditor]: root };
    },
    'trial-ended': ({ job, root }, leases) => void Object.assign(leases[job] ?? {}, { committed: root }),
    'dispute-resolved': ({ job, subject, challenger, winner }, leases) =>
      void Object.assign(leases[job] ?? {}, { isRefuted: subject === 'segment' && winner === challenger }),
    'market-charged'({ job, account, for: charge }, leases, { isWhole }) {
      const lease = job === null ? undefined : leases[job];
      if (charge !== 'falseAttestation' || (lease === undefined && !isWhole)) return undefined;
      const root = take(lease?.roots ?? {}, account);
      if (root !== undefined && root !== lease?.committed && lease?.isRefuted === false) return true;
      const isGuilty = lease?.isRefuted === true && lease.auditors.includes(account);
      if (isGuilty) lease.auditors = lease.auditors.filter((other) => other !== account);
      return isGuilty || `auditor ${short(account)} was slashed, but no dispute refuted a segment that it confirmed`;
    },
    'lease-ended': ({ job }, leases) => void take(leases, job),
  },
);

/** The memory has the stake of each auditor, in decimal digits. */
export const auditorsLoseShares = alwaysOfHistory(
  'an auditor loses only the share of its stake that is set for its offence',
  (): ById<string> => ({}),
  {
    'member-joined'({ account, role, stake }, stakes) {
      if (role === 'auditor') stakes[account] = `${big(stake)}`;
      else delete stakes[account];
    },
    'member-staked'({ account, amount }, stakes) {
      if (stakes[account] !== undefined) stakes[account] = `${BigInt(stakes[account]) + big(amount)}`;
    },
    'market-charged'({ account, amount, for: charge }, stakes, { parameters }) {
      const stake = stakes[account];
      if (stake === undefined || parameters === null) return undefined;
      if (charge !== 'silence' && charge !== 'falseAttestation') return undefined;
      stakes[account] = `${BigInt(stake) - big(amount)}`;
      const shareBps = charge === 'silence' ? parameters.auditorSilenceBps : parameters.auditorSlashBps;
      const isWithin = big(amount) * 10_000n <= BigInt(stake) * BigInt(shareBps);
      return isWithin || `auditor ${short(account)} lost ${big(amount)} of its stake of ${stake} for ${charge}`;
    },
  },
);
