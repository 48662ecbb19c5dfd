/** Properties of workers and auditors: their tickets, their speed and their withdrawal. */
import { pow } from '../../../kernel/arithmetic.ts';
import { alwaysOfHistory, short, type ById } from './history.ts';

export const ticketsMeetTargets = alwaysOfHistory('a ticket meets all 256 bits of its target', () => ({}), {
  'member-joined'({ account, role, ticket, target }) {
    if (role !== 'worker') return undefined;
    // Both have 64 hexadecimal digits, so their order as text is their order as numbers.
    const isMet = ticket !== null && target !== null && ticket <= target;
    return isMet || `worker ${short(account)} joined with the ticket ${ticket}, and the target was ${target}`;
  },
});

/** ASERT's cubic is within 0.013% of the power of two that it stands for. */
const targetTolerance = 0.001;

/** `due` is the height by which the schedule would have admitted all workers so far. */
export const targetsFollowSchedule = alwaysOfHistory(
  'the target of tickets follows from heights and admissions alone',
  () => ({ due: 0 }),
  {
    'member-joined'({ account, target, height }, schedule, { isWhole, parameters }) {
      if (target === null || parameters === null || !isWhole) return undefined;
      const ahead = Math.max(0, schedule.due - height);
      schedule.due = height + ahead + parameters.admissionBlocks;
      const given = Number(BigInt(`0x${target}`));
      const due = pow(2, 256 - ahead / parameters.admissionHalfLife) / parameters.ticketTries;
      const isScheduled = Math.abs(given - due) <= targetTolerance * due + 1;
      return (
        isScheduled ||
        `the target of worker ${short(account)} was ${Math.round((100 * given) / due)}% of what the schedule gives`
      );
    },
  },
);

export const speedIsMeasured = alwaysOfHistory(
  'only its own leases change the speed of a worker',
  (): ById<number> => ({}),
  {
    'member-joined'({ account, role }, speeds, { parameters }) {
      if (role === 'worker' && parameters !== null) speeds[account] = parameters.newcomerSpeed;
      else delete speeds[account];
    },
    'lease-ended'({ worker, speed }, speeds) {
      speeds[worker] = speed;
    },
    'lease-offered'({ worker, speed }, speeds) {
      const measured = speeds[worker];
      if (measured === undefined) return undefined;
      return (
        speed === measured ||
        `worker ${short(worker)} got an offer for the speed ${speed}, and was measured at ${measured}`
      );
    },
  },
);

/** `leftAt` is null while a member takes part. `leases` counts those that it has begun and not ended. */
type Bond = { leftAt: number | null; leases: number };

export const stakeStaysBonded = alwaysOfHistory(
  'no member withdraws its stake before its time',
  (): ById<Bond> => ({}),
  {
    'member-joined'({ account }, bonds) {
      bonds[account] = { leftAt: null, leases: 0 };
    },
    'owner-joined'({ account }, bonds) {
      bonds[account] = { leftAt: null, leases: 0 };
    },
    'member-moved'({ account, to, height }, bonds) {
      if (to === 'left' || to === 'banned') bonds[account] = { leftAt: height, leases: bonds[account]?.leases ?? 0 };
    },
    'lease-begun'({ worker }, bonds) {
      if (bonds[worker] !== undefined) bonds[worker].leases += 1;
    },
    'lease-ended'({ worker }, bonds) {
      if (bonds[worker] !== undefined) bonds[worker].leases = Math.max(0, bonds[worker].leases - 1);
    },
    'member-withdrew'({ account, height }, bonds, { parameters }) {
      const bond = bonds[account];
      if (bond === undefined) return undefined;
      if (bond.leftAt === null || bond.leases > 0) return `member ${short(account)} withdrew while it took part`;
      const freeAt = bond.leftAt + (parameters?.leaveBlocks ?? 1);
      return (
        height >= freeAt ||
        `member ${short(account)} withdrew at height ${height}, and its stake was bonded until ${freeAt}`
      );
    },
  },
);
