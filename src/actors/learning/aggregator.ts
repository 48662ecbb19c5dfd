/**
 * The aggregator of federated learning. Aggregators form a Raft committee, which commits one model per round.
 *
 * Together the members do what the server does in FedAvg, as a hierarchy of two levels:
 *
 * 1. Each member sends the model to the workers that are assigned to it, and sums their updates. It offers that partial
 *    aggregate, or part, to the leader.
 * 2. The leader merges the parts into the new model, and proposes the model together with the inputs of the merge.
 * 3. The other members recompute the model from that evidence before they acknowledge it. Raft then commits the model
 *    to the replicated state, the ledger, and the next round opens.
 *
 * In the folder aggregator, a plain round passes through assigning-workers.ts (`openNextRound`), making-parts.ts,
 * closing-rounds.ts and verifying.ts. chart.ts has the states, and says which file has the code of each. context.ts has
 * the data, and step.ts shows how to add a message.
 */
import { defineRole } from '../../authoring/actors/define.ts';
import { membershipProtocol } from '../../protocols/learning/membership/protocol.ts';
import { leaderActs } from '../../protocols/learning/private-training/leader-acts.ts';
import { privateTrainingProtocol } from '../../protocols/learning/private-training/protocol.ts';
import { roundCommitProtocol } from '../../protocols/learning/round-commit/protocol.ts';
import { trainingOptionsOf } from '../../protocols/learning/training/options.ts';
import { trainingProtocol } from '../../protocols/learning/training/protocol.ts';
import { workSharingProtocol } from '../../protocols/learning/work-sharing/protocol.ts';
import { raftRecovery } from '../../protocols/raft/recovery.ts';
import { seatPoints } from '../raft/seat.ts';
import { aggregatorInvariants, aggregatorChart } from './aggregator/chart.ts';
import { committeeViewOf } from './aggregator/committee-members.ts';
import type { AggregatorContext } from './aggregator/context.ts';
import { describeAggregatorWait } from './aggregator/describe-wait.ts';
import { presencePoints } from './presence.ts';
import { aggregatorTasks } from './tasks.ts';

export const aggregator = defineRole({
  name: 'aggregator',
  ticks: true,
  about: 'Serves its share of the workers, and decides with the others on one model a round.',
  machine: aggregatorChart(),
  protocols: [membershipProtocol, trainingProtocol, workSharingProtocol, roundCommitProtocol, privateTrainingProtocol],
  knows: ['bootstrap', 'aggregator'],
  recovery: raftRecovery,
  knowsKeysOf: ['worker'],
  followsRoster: true,
  committeeView: (context) => committeeViewOf((context as AggregatorContext).agreement),
  describeWait: (context) => describeAggregatorWait(context as AggregatorContext),
  tasks: aggregatorTasks,
  records: {
    'leakage-measured': 'a curious aggregator scored membership inference and gradient inversion on what it saw',
  },
  acts: leaderActs,
  needsVault: (config) => trainingOptionsOf(config).secureAggregation !== undefined,
  agreements: aggregatorInvariants,
  buggifyPoints: {
    ...seatPoints,
    'lead given up': 'a leader steps down although nothing is wrong',
    'checkpoint each round': 'a checkpoint is taken at a round that has no need of one',
    'round overdue early': 'a leader asks for parts after an eighth of the time',
    'part requested again early': 'a leader asks for parts again after an eighth of the time',
    'one update a request': 'updates are asked for one by one',
    ...presencePoints,
  },
});
