/** Properties of the work that version 2 of the rules redoes after a conviction. */
import { toBigInt as big } from '../../../kernel/numbers/integers.ts';
import { alwaysOfHistory, forgetJob, leaseWords, short, type ById, type Judgement } from './history.ts';

/**
 * `spent` is what the job had cost its sponsor before the lease, in decimal digits. `roots` are those that auditors
 * unsealed. A lease `isAudited` once an auditor has confirmed it, and has not just conceded.
 */
type Work = {
  lease: number;
  worker: string;
  first: number;
  artifact: string;
  spent: string;
  roots: ById<string | null>;
  committed: string | null;
  isAudited: boolean;
  isConvicted: boolean;
};

/** `leases` are those on which the model rests, and the running one. */
type Lineage = { leases: Work[]; spent: string };

const convictions: ReadonlySet<string> = new Set(['refuted', 'unrevealed', 'withheld']);

function judgeLineage(job: string, lineage: Lineage | undefined): Judgement {
  const kept = lineage?.leases.find(({ isAudited, isConvicted }) => isConvicted && !isAudited);
  if (kept === undefined) return undefined;
  return `${leaseWords({ job, lease: kept.lease })} was not audited, and stays after the conviction of its worker`;
}

export const convictsAreRedone = alwaysOfHistory(
  "a convict's unaudited work is redone, and a job goes back for no other reason",
  (): ById<Lineage> => ({}),
  {
    'job-drafted'({ job }, jobs, { parameters }) {
      if (parameters?.rules !== undefined) jobs[job] = { leases: [], spent: '0' };
    },
    'lease-begun'({ job, lease, worker, first, artifact }, jobs) {
      const lineage = jobs[job];
      const work = { lease, worker, first, artifact, roots: {}, committed: null, isAudited: false, isConvicted: false };
      lineage?.leases.push({ ...work, spent: lineage.spent });
      return judgeLineage(job, lineage);
    },
    'finding-unsealed': ({ job, auditor, root }, jobs) =>
      void Object.assign(jobs[job]?.leases.at(-1)?.roots ?? {}, { [auditor]: root }),
    'trial-ended': ({ job, root }, jobs) => void Object.assign(jobs[job]?.leases.at(-1) ?? {}, { committed: root }),
    'lease-attested'({ job, auditor, finding }, jobs) {
      const work = jobs[job]?.leases.at(-1);
      if (work === undefined || finding !== 'sound') return;
      work.isAudited ||= (work.roots[auditor] ?? work.committed) === work.committed;
    },
    'market-paid'({ job, amount, for: earning }, jobs) {
      const lineage = jobs[job ?? ''];
      if (lineage === undefined || (earning !== 'work' && earning !== 'audit')) return;
      lineage.spent = `${BigInt(lineage.spent) + big(amount)}`;
    },
    'lease-ended'({ job, worker, outcome }, jobs) {
      if (outcome !== 'paid') jobs[job]?.leases.pop();
      if (!convictions.has(outcome)) return;
      for (const work of Object.values(jobs).flatMap(({ leases }) => leases)) {
        work.isConvicted ||= work.worker === worker;
      }
    },
    'job-rewound'(back, jobs) {
      const lineage = jobs[back.job];
      if (lineage === undefined) return undefined;
      const work = lineage.leases.find(({ lease, worker }) => lease === back.lease && worker === back.worker);
      if (work?.isConvicted !== true) return `${leaseWords(back)} was undone without a conviction of its worker`;
      const owed = BigInt(lineage.spent) - BigInt(work.spent);
      lineage.leases = lineage.leases.filter(({ lease }) => lease < back.lease);
      lineage.spent = `${BigInt(lineage.spent) - big(back.repaid)}`;
      if (back.done !== work.first || back.artifact !== work.artifact) {
        return `${leaseWords(back)} was undone to another model than it began with`;
      }
      if (big(back.owed) !== owed) return `${leaseWords(back)} was undone for ${big(back.owed)}, and had cost ${owed}`;
      return big(back.repaid) <= owed || `${short(back.worker)} repaid ${big(back.repaid)} for work that cost ${owed}`;
    },
    'job-closed'(closed, jobs) {
      const judgement = judgeLineage(closed.job, jobs[closed.job]);
      forgetJob(closed, jobs);
      return judgement;
    },
  },
);
