/**
 * The role `contributor`: it trains its shard on the current model of a job, and names its update on the chain.
 *
 * Training is deterministic, so after a restart it makes the same update again, and only its wallet needs a disk.
 */
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { deviceFailed } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { cutShardTask } from '../../ml/tasks/shard-tasks.ts';
import { trainTask } from '../../ml/tasks/training-tasks.ts';
import type { ActionOf } from '../../protocols/chain/ledger/transactions.ts';
import type { ModelGiven, UpdateWanted } from '../../protocols/chain/training/messages.ts';
import { chainTrainingOptionsOf, type ChainTrainingOptions } from '../../protocols/chain/training/options.ts';
import { chainTrainingProtocol } from '../../protocols/chain/training/protocol.ts';
import { roleTasks } from '../learning/tasks.ts';
import { clientRole } from './client/chart.ts';
import { patienceTicks } from './client/follower.ts';
import { firstView, jobProved, nodesOf, pollJob, takeJobName, type JobView } from './client/job.ts';
import { definePart, type Happened, type Own } from './client/part.ts';
import type { ChainStep } from './client/step.ts';
import { accountOf, mayOrder, pendingOf, placeAction, withdrawLate } from './client/wallet.ts';

type Trained = { readonly round: number; readonly base: string; readonly update: BlobRef };

/** Times count status periods. */
type State = JobView & {
  readonly options: ValueMap;
  readonly contributors: readonly NodeId[];
  readonly share: { readonly shard: BlobRef | null; readonly samples: number } | null;
  readonly weights: BlobRef | null;
  readonly wanted: { readonly model: string; readonly at: number } | null;
  /** The task under way. Round 0 cuts the shard. */
  readonly working: { readonly round: number; readonly base: string } | null;
  /** The last round whose task was refused, which another try would not change. */
  readonly failed: number;
  readonly trained: Trained | null;
  readonly givenAt: number;
};

const optionsOf = ({ options }: State): ChainTrainingOptions => options as unknown as ChainTrainingOptions;

function giveUpdate(step: ChainStep, own: Own<State>, { round, update }: Trained): void {
  own.set({ givenAt: step.context.ticks });
  step.send(own.state.sponsor, { kind: 'UpdateGiven', round, update });
}

function work(step: ChainStep, own: Own<State>): void {
  const { job, share, weights, wanted, working, failed, trained, sponsor, contributors: workers } = own.state;
  const { model, train, seed, partition, localEpochs: epochs, batch, rate, momentum } = optionsOf(own.state);
  const worker = step.profile.self;
  const { ticks } = step.context;
  if (working !== null) return;
  if (share === null) {
    if (failed === 0) return;
    own.set({ working: { round: 0, base: '' } });
    return step.compute(cutShardTask.name, 'shard', { model, train, seed, partition, workers, worker });
  }
  if (job?.status !== 'open' || share.samples === 0 || Math.max(failed, trained?.round ?? 0) > job.round) return;
  if (weights?.blob !== job.model) {
    if (wanted?.model === job.model && ticks - wanted.at < patienceTicks) return;
    own.set({ wanted: { model: job.model, at: ticks } });
    return step.send(sponsor, { kind: 'ModelWanted', model: job.model });
  }
  const round = job.round + 1;
  const { shard } = share;
  own.set({ working: { round, base: job.model } });
  const input = { model, weights, shard, seed, worker, round, epochs, batch, rate, momentum };
  step.compute(trainTask.name, `round-${round}`, input);
}

function handleTaskEnd(step: ChainStep, own: Own<State>, event: Happened<'computed' | 'computeFailed'>): void {
  const { round, base } = own.state.working!;
  own.set({ working: null });
  if (event.type === 'computeFailed') {
    if (event.reason !== deviceFailed) own.set({ failed: round });
    return step.reject('taskFailed', { round, reason: event.reason });
  }
  if (round === 0) return own.set({ share: event.result as State['share'] });
  const { update, samples } = event.result as { readonly update: BlobRef; readonly samples: number };
  const trained = { round, base, update };
  own.set({ trained });
  const account = accountOf(step, step.profile.self).key;
  step.observe('update-trained', { job: own.state.id, round, base, account, update: update.blob, samples });
  if (own.state.job?.round === round - 1) giveUpdate(step, own, trained);
}

/** The number of an order is its round, so the purse says whether a round has one. */
function contribute(step: ChainStep, state: State): void {
  const { id, job, shownAt, trained, share } = state;
  if (id === null || job === null) return;
  const account = accountOf(step, step.profile.self);
  const isOpen = (round: number): boolean => job.status === 'open' && round > job.round;
  const pending = pendingOf(account)[0]?.transaction.action as ActionOf<'contribute'> | undefined;
  if (pending !== undefined && !isOpen(pending.round)) return withdrawLate(step, account, shownAt, 'roundClosed');
  if (trained === null || !isOpen(trained.round) || account.purse.taken > trained.round || !mayOrder(account)) return;
  const {
    round,
    base,
    update: { blob: update },
  } = trained;
  const samples = optionsOf(state).samplesEach ?? share!.samples;
  placeAction(
    step,
    account.name,
    { number: round, label: null },
    { type: 'contribute', job: id, round, base, update, samples },
  );
}

const contributing = definePart<State>({
  name: 'contributing',
  initial: ({ config }) => ({
    ...firstView(nodesOf(config, 'sponsor')[0]!),
    options: chainTrainingOptionsOf(config) as unknown as ValueMap,
    contributors: nodesOf(config, 'contributor'),
    share: null,
    weights: null,
    wanted: null,
    working: null,
    failed: -1,
    trained: null,
    givenAt: 0,
  }),
  accounts: ({ sponsor }, self) => ({ own: [self], others: [sponsor] }),
  start: (_, own, [sponsorKey]) => own.set({ sponsorKey: sponsorKey! }),
  poll: (step, { state }) => pollJob(step, state),
  proved: (step, own, key, value) => void jobProved(step, own, key, value),
  advance(step, own) {
    work(step, own);
    contribute(step, own.state);
  },
  computed: handleTaskEnd,
  on: {
    JobNamed: takeJobName,
    ModelGiven(step, own, from, { weights }: ModelGiven) {
      // The name of a blob is its digest, so the host has verified the bytes.
      if (weights.blob === own.state.job?.model) own.set({ weights });
      else step.reject('notCurrentModel', { from });
    },
    UpdateWanted(step, own, from, { round }: UpdateWanted) {
      const { sponsor, trained, givenAt } = own.state;
      if (from === sponsor && trained?.round === round && step.context.ticks > givenAt + 1) {
        giveUpdate(step, own, trained);
      }
    },
  },
});

export const contributor = clientRole({
  name: 'contributor',
  about: 'Trains its shard on the model that the chain proves to be current, and is paid for each accepted update.',
  protocols: [chainTrainingProtocol],
  tasks: roleTasks,
  parts: [contributing],
});
