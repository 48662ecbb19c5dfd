/**
 * The role `sponsor`: it posts a job, hands out its models, and closes each round with the updates that the chain
 * names.
 *
 * Proofs tell it where the job stands, so after a restart it needs only its wallet and its models.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { contributionsKey, jobKey, type Contribution, type JobEntry } from '../../protocols/chain/ledger/entries.ts';
import { vectorBytesOf, type ModelWanted, type UpdateGiven } from '../../protocols/chain/training/messages.ts';
import { chainTrainingOptionsOf } from '../../protocols/chain/training/options.ts';
import { chainTrainingProtocol } from '../../protocols/chain/training/protocol.ts';
import { roleTasks } from '../learning/tasks.ts';
import { clientRole } from './client/chart.ts';
import { patienceTicks } from './client/follower.ts';
import { nodesOf } from './client/job.ts';
import { definePart, type Own } from './client/part.ts';
import { read } from './client/reader.ts';
import type { ChainStep } from './client/step.ts';
import { accountOf, mayOrder, placeAction } from './client/wallet.ts';
import { computed, countShares, declineToSponsor, makeFirstModel, makeNextModel, saved } from './sponsor/making.ts';
import {
  currentOf,
  jobIdOf,
  jobLabel,
  modelRecords,
  optionsOf,
  type HeldModel,
  type Making,
  type State,
  type Update,
} from './sponsor/state.ts';

/** The update of a contributor, if the chain names it for the open round and its bytes are here. */
function updateOf({ named, given }: State, worker: NodeId): Update | undefined {
  const contribution = named[worker];
  const update = given[worker]?.update;
  return contribution && update?.blob === contribution.update
    ? { worker, update, samples: contribution.samples }
    : undefined;
}

function poll(step: ChainStep, { state }: Own<State>): void {
  const id = jobIdOf(step);
  const { job, contributors, keys, named } = state;
  if (id === null || (job !== null && job.status !== 'open')) return;
  read(step, jobKey(id));
  if (job === null || state.making !== null) return;
  for (const [index, node] of contributors.entries()) {
    if (named[node] === undefined) read(step, contributionsKey(keys[index]!));
    else if (named[node] !== null && updateOf(state, node) === undefined) {
      step.send(node, { kind: 'UpdateWanted', round: job.round + 1 });
    }
  }
}

function takeJob(step: ChainStep, own: Own<State>, id: string, job: JobEntry): void {
  const before = own.state;
  own.set({ job, shownAt: step.height });
  if (before.job?.round === job.round) return;
  const absent = before.job === null ? [] : before.contributors.filter((node) => before.named[node] === undefined);
  // A contributor that has the new model already has seen the proof first.
  own.set({ named: {}, openedAt: step.now, absent: absent.filter((node) => before.served[node]?.round !== job.round) });
  const current = currentOf(own.state);
  const { round, model } = job;
  if (current === undefined) step.observe('model-lost', { job: id, round, model });
  else step.observe('model-current', { job: id, round, model, accuracy: current.accuracy });
}

function handleProvedValue(step: ChainStep, own: Own<State>, key: string, value: Value): void {
  const id = jobIdOf(step);
  const { job, contributors, keys, shares, named } = own.state;
  if (id === null || value === null) return;
  if (key === jobKey(id)) return takeJob(step, own, id, value as JobEntry);
  const node = contributors[keys.findIndex((one) => contributionsKey(one) === key)];
  if (node === undefined || job === null || shares === null || named[node] !== undefined) return;
  const found = (value as readonly Contribution[]).find((one) => one.job === id && one.round === job.round + 1);
  if (found === undefined) return;
  // Pay and weight follow the samples that a contributor claims.
  if (found.samples > shares[node]!) declineToSponsor(step, own, node, 'tooManySamples');
  else own.set({ named: { ...named, [node]: { update: found.update, samples: found.samples } } });
}

/**
 * The number of an order is its round. If a refused transaction is executed after all, the wallet does not repeat its
 * replacement.
 */
function order(step: ChainStep, own: Own<State>, { round, updates, weights }: Making): void {
  const { job, contributors, keys } = own.state;
  const name = step.profile.self;
  const { rounds, reward, deadlineBlocks } = optionsOf(own.state);
  const id = jobIdOf(step);
  const model = weights!.blob;
  own.set({ making: null });
  if (id === null) {
    const deadline = step.height + deadlineBlocks;
    placeAction(step, name, { number: 0, label: jobLabel }, { type: 'post-job', model, rounds, reward, deadline });
  } else if (job?.round === round - 1) {
    const accepted = updates.map(({ worker }) => keys[contributors.indexOf(worker)]!);
    placeAction(step, name, { number: round, label: null }, { type: 'close-round', job: id, round, model, accepted });
  }
}

function advance(step: ChainStep, own: Own<State>): void {
  const { job, making, shares, contributors, named, absent, openedAt, shownAt, endedAt, restUntil } = own.state;
  // Contributors cannot name their updates during a pause, so their time for the round begins again after it.
  if (step.isPaused) return own.set({ openedAt: step.now });
  const isFree = mayOrder(accountOf(step, step.profile.self));
  if (making !== null) return making.isSaved && isFree ? order(step, own, making) : undefined;
  if (step.context.ticks < restUntil) return;
  if (shares === null) return countShares(step, own);
  if (!isFree) return;
  if (jobIdOf(step) === null) return makeFirstModel(step, own);
  if (job?.status !== 'open' || shownAt < endedAt || currentOf(own.state) === undefined) return;
  const updates = contributors.flatMap((node) => updateOf(own.state, node) ?? []);
  const isAwaited = (node: NodeId): boolean =>
    shares[node]! > 0 &&
    named[node] !== null &&
    !absent.includes(node) &&
    !updates.some(({ worker }) => worker === node);
  const isDue = step.now - openedAt >= optionsOf(own.state).roundTimeout || !contributors.some(isAwaited);
  if (updates.length > 0 && isDue) makeNextModel(step, own, job.round + 1, updates);
}

function giveModel(step: ChainStep, own: Own<State>, from: NodeId, { model }: ModelWanted): void {
  const { job, models, contributors, served, absent } = own.state;
  const { ticks } = step.context;
  const held = models.find(({ weights }) => weights.blob === model);
  if (held === undefined || !contributors.includes(from)) {
    return step.reject(held ? 'notContributor' : 'unknownModel', { from });
  }
  // Within a status period a contributor gets only newer models, so it cannot make the sponsor send without end.
  if (served[from]?.at === ticks && served[from].round >= held.round) return step.reject('rateLimited', { from });
  // After a restart of the sponsor, contributors may take some periods to ask again. Their time begins with the first
  // request.
  if (held.round === job?.round && Object.values(served).every(({ round }) => round !== held.round)) {
    own.set({ openedAt: step.now });
  }
  own.set({
    served: { ...served, [from]: { round: held.round, at: ticks } },
    absent: absent.filter((node) => node !== from),
  });
  step.send(from, { kind: 'ModelGiven', weights: held.weights });
}

const sponsoring = definePart<State>({
  name: 'sponsoring',
  initial: ({ config }) => ({
    options: chainTrainingOptionsOf(config) as unknown as ValueMap,
    vectorBytes: vectorBytesOf(config),
    contributors: nodesOf(config, 'contributor'),
    keys: [],
    shares: null,
    models: [],
    job: null,
    shownAt: 0,
    endedAt: 0,
    openedAt: 0,
    named: {},
    given: {},
    absent: [],
    served: {},
    making: null,
    restUntil: 0,
  }),
  accounts: ({ contributors }, self) => ({ own: [self], others: contributors }),
  start: (_, own, keys, records) =>
    own.set({ keys, models: modelRecords.flatMap((key) => (records[key] as HeldModel | undefined) ?? []) }),
  ended: (step, own, _, __, reason) =>
    own.set({ endedAt: step.height, restUntil: reason === null ? 0 : step.context.ticks + patienceTicks }),
  poll,
  proved: handleProvedValue,
  advance,
  computed,
  saved,
  on: {
    JobWanted(step, _, from) {
      const job = jobIdOf(step);
      if (job !== null) step.send(from, { kind: 'JobNamed', job });
    },
    ModelWanted: giveModel,
    UpdateGiven(step, own, from, { round, update }: UpdateGiven) {
      const { contributors, vectorBytes, given } = own.state;
      if (!contributors.includes(from)) return step.reject('notContributor', { from });
      if (update.bytes !== vectorBytes) return step.reject('wrongSizeUpdate', { from });
      if (round >= (given[from]?.round ?? 0)) own.set({ given: { ...given, [from]: { round, update } } });
    },
  },
});

export const sponsor = clientRole({
  name: 'sponsor',
  about: 'Posts a training job with its rewards, merges the updates that the chain names, and closes each round there.',
  protocols: [chainTrainingProtocol],
  tasks: roleTasks,
  parts: [sponsoring],
});
