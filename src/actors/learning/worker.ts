/**
 * The worker, which papers on federated learning call a client. It holds a shard of the data, trains the shared model
 * on that shard, and submits the change of the weights, which is its update. A worker at a site, such as a hospital,
 * trains on the site's own rows instead.
 *
 * Read worker/plain-round.ts first: it has a whole round of FedAvg. The other files in worker/ add to that round:
 *
 * - optional-steps.ts inserts the steps that a scenario may ask for. Their code is in training.ts (local metrics and
 *   saved state), compressing.ts, privacy.ts and trial.ts.
 * - chart.ts puts the round into the whole state chart, with joining and heartbeats. joining.ts has their code.
 * - site-gate.ts decides what a site may send. site-requests.ts and comparing.ts evaluate models on a site's rows.
 * - context.ts has the worker's data, setup.ts its guards and delays, and step.ts shows how to add a message.
 */
import { defineRole } from '../../authoring/actors/define.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { notesOnDeclining, whySiteDeclines } from '../../protocols/learning/learner/site-limit.ts';
import { membershipProtocol } from '../../protocols/learning/membership/protocol.ts';
import { isAtSites, isPrivate } from '../../protocols/learning/private-training/options.ts';
import { privateTrainingProtocol } from '../../protocols/learning/private-training/protocol.ts';
import { workerRecovery } from '../../protocols/learning/private-training/recovery.ts';
import { grantScore } from '../../protocols/learning/private-training/site-score.ts';
import { countSpending } from '../../protocols/learning/private-training/step-count.ts';
import { workerActs } from '../../protocols/learning/private-training/worker-acts.ts';
import { trainingOptionsOf } from '../../protocols/learning/training/options.ts';
import { trainingProtocol } from '../../protocols/learning/training/protocol.ts';
import { revocationOperations, revokeSubject } from '../../protocols/personal-data/revocation.ts';
import { attackWorkerByFile } from './adversaries/attack-file.ts';
import { presencePoints } from './presence.ts';
import { workerTasks } from './tasks.ts';
import { workerChart } from './worker/chart.ts';
import { workerSection, type WorkerContext } from './worker/context.ts';
import { describeWait } from './worker/plain-round.ts';

export const worker = defineRole({
  name: 'worker',
  about: 'Trains on its share of the data and submits what it learned.',
  machine: workerChart(),
  protocols: [membershipProtocol, trainingProtocol, privateTrainingProtocol],
  knows: ['bootstrap'],
  recovery: workerRecovery,
  describeWait: (context) => describeWait(context as WorkerContext),
  ticks: true,
  tasks: workerTasks,
  makeFileAdversary: attackWorkerByFile,
  acts: [...workerActs, grantScore, countSpending, revokeSubject],
  operations: revocationOperations,
  hasOwnToken: true,
  needsVault: (config) => isPrivate(config) || isAtSites((config['training'] ?? {}) as ValueMap),
  whyUnwilling: whySiteDeclines,
  notesIfUnwilling: notesOnDeclining,
  sensesDevice: (config) => trainingOptionsOf(config).selection?.devices !== undefined,
  section: workerSection,
  buggifyPoints: {
    'share dropped': 'a restarted worker ignores the shard on its disk',
    'heartbeat late': 'the next heartbeat comes after twice the time',
    'asked again early': 'a request is repeated after an eighth of the time',
    ...presencePoints,
  },
});
