/** Verifies which model of the sponsor's job is current, and who earned it. */
import { roundKey, type RoundEntry } from '../../../protocols/chain/ledger/entries.ts';
import { roundEvidence } from '../../../protocols/chain/ledger/jobs.ts';
import { chainTrainingOptionsOf } from '../../../protocols/chain/training/options.ts';
import { firstView, jobProved, nodesOf, pollJob, takeJobName, type JobView } from '../client/job.ts';
import { definePart } from '../client/part.ts';
import { read } from '../client/reader.ts';

export const models = definePart<JobView & { readonly verified: number }>({
  name: 'models',
  initial({ self, config }) {
    const [sponsor] = nodesOf(config, 'sponsor');
    const isWatcher =
      sponsor !== undefined && nodesOf(config, 'light-client').indexOf(self) < chainTrainingOptionsOf(config).watchers;
    return isWatcher ? { ...firstView(sponsor), verified: 0 } : null;
  },
  accounts: ({ sponsor }) => ({ own: [], others: [sponsor] }),
  start: (_, own, [sponsorKey]) => own.set({ sponsorKey: sponsorKey! }),
  poll: (step, { state }) => pollJob(step, state),
  on: { JobNamed: takeJobName },
  proved(step, own, key, value) {
    const isJob = jobProved(step, own, key, value);
    const { id, job, verified } = own.state;
    if (id === null || job === null || job.round <= verified) return;
    const { round, rounds } = job;
    if (isJob) read(step, roundKey(id, round));
    if (key !== roundKey(id, round) || value === null) return;
    const { model, base, evidence, contributors } = value as RoundEntry;
    if (model !== job.model || evidence !== roundEvidence(id, round, base, contributors)) {
      return step.reject('badEvidence', { round });
    }
    own.set({ verified: round });
    step.observe('model-verified', {
      job: id,
      round,
      model,
      base,
      evidence,
      contributors,
      height: step.blockHeight,
      isLast: round === rounds,
    });
  },
});
