/**
 * Properties of the trials under version 2 of the rules: their order, their planted errors, and what their findings
 * earn.
 */
import { alwaysOfHistory, leaseWords, short, take, type ById } from './history.ts';

/** `closed` are the auditors whose seals are neither opened nor overdue. */
type Seals = { closed: string[]; isPublic: boolean };

export const findingsAreBlind = alwaysOfHistory(
  'a finding is sealed before any other finding or the plant is public',
  (): ById<Seals> => ({}),
  {
    'checkpoints-shown'({ job }, trials) {
      trials[job] = { closed: [], isPublic: false };
    },
    'finding-sealed'(finding, trials) {
      const trial = trials[finding.job];
      if (trial === undefined) return undefined;
      trial.closed.push(finding.auditor);
      return !trial.isPublic || `${short(finding.auditor)} sealed its finding on ${leaseWords(finding)} too late`;
    },
    'finding-unsealed'(finding, trials) {
      const trial = trials[finding.job];
      if (trial === undefined) return undefined;
      const wasClosed = trial.closed.includes(finding.auditor);
      trial.closed = trial.closed.filter((auditor) => auditor !== finding.auditor);
      trial.isPublic = true;
      return wasClosed || `${short(finding.auditor)} unsealed a finding on ${leaseWords(finding)} without a seal`;
    },
    'trial-ended': ({ job }, trials) => void Object.assign(trials[job] ?? {}, { isPublic: true }),
    'lease-ended': ({ job }, trials) => void take(trials, job),
  },
);

export const plantsAreDrawn = alwaysOfHistory(
  'a worker reveals other checkpoints than it showed exactly when it had to plant',
  (): ById<string> => ({}),
  {
    'checkpoints-shown'({ job, root }, shown) {
      shown[job] = root;
    },
    'trial-ended'(trial, shown) {
      const root = shown[trial.job];
      if (root === undefined) return undefined;
      if (trial.plant === null) {
        return root === trial.root || `${leaseWords(trial)} took back an error that was no plant`;
      }
      return root !== trial.root || `${leaseWords(trial)} had to plant an error, and revealed what it had shown`;
    },
    'lease-ended': ({ job }, shown) => void take(shown, job),
  },
);

/** `roots` has the unsealed root of each auditor, and `committed` the worker's. */
type Findings = { roots: ById<string | null>; committed: string | null };

export const onlyCheckingIsPaid = alwaysOfHistory(
  'an auditor of a trial is paid only if it sealed the root of the paid work',
  (): ById<Findings> => ({}),
  {
    'checkpoints-shown'({ job }, trials) {
      trials[job] = { roots: {}, committed: null };
    },
    'finding-sealed': ({ job, auditor }, trials) => void Object.assign(trials[job]?.roots ?? {}, { [auditor]: null }),
    'finding-unsealed': ({ job, auditor, root }, trials) =>
      void Object.assign(trials[job]?.roots ?? {}, { [auditor]: root }),
    'trial-ended': ({ job, root }, trials) => void Object.assign(trials[job] ?? {}, { committed: root }),
    'market-paid'({ job, account, for: earning }, trials) {
      const trial = trials[job ?? ''];
      if (earning !== 'audit' || trial?.roots[account] === undefined) return undefined;
      return trial.roots[account] === trial.committed || `auditor ${short(account)} was paid for a wrong finding`;
    },
    'lease-ended': ({ job }, trials) => void take(trials, job),
  },
);
