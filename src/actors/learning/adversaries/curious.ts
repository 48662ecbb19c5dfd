/**
 * An honest but curious aggregator. It changes no message, and keeps the models that it sent and the plain updates or
 * unmasked totals that it got. When the training ends, it measures what they reveal (ml/leakage). Its victims are the
 * first workers that it sees an update of.
 *
 * It also keeps the shards that it dealt, which a real aggregator would not know. They give only the candidates and the
 * truth for scoring.
 *
 * It takes at most 16 victims, with up to 50 rows and 20 rounds each. It may use a
 * third of the test set as *public* rows. From the rest, each row of a victim gets a *stranger* with the same label.
 */
import {
  defineAdversary,
  ownPrefix,
  type AdversaryDefinition,
  type AdversaryReaction,
  type Wrapped,
} from '../../../authoring/actors/adversaries/define.ts';
import { compute, observe } from '../../../authoring/actors/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { leakageTask, victimsMax, viewsMax } from '../../../ml/tasks/leakage-task.ts';
import type { SumProgress } from '../../../protocols/learning/private-training/leader-acts.ts';
import { sumsSecurely } from '../../../protocols/learning/private-training/options.ts';
import type { TrainingMessage, UpdateSubmitted } from '../../../protocols/learning/training/messages.ts';
import type { TrainingConfig } from '../../../protocols/learning/training/options.ts';
import { compressedFormOf } from './own-training.ts';

type View = { readonly weights: BlobRef; readonly update: BlobRef; readonly isTotal: boolean };
type Victim = {
  readonly worker: NodeId;
  readonly shard: BlobRef;
  readonly lastRound: number;
  readonly views: readonly View[];
};

type Memory = {
  /** The model, the test set, and the form of updates. */
  readonly training: ValueMap;
  readonly isMasked: boolean;
  /** Emptied once all victims are known. */
  readonly shards: readonly { readonly worker: NodeId; readonly shard: BlobRef }[];
  readonly open: { readonly round: number; readonly weights: BlobRef } | null;
  readonly victims: readonly Victim[];
};

function findRefusal({ training = {} }: Readonly<Record<string, ValueMap>>, wrapped?: Wrapped): string | undefined {
  const { consent, clientTest } = training as Partial<TrainingConfig>;
  if (wrapped !== undefined && wrapped.liars > 0 && wrapped.nodes > 1) {
    return 'a member of a committee sees only some updates, so curious would find too little: use one aggregator';
  }
  if (
    (training['model'] !== 'mlp' && training['model'] !== 'softmax') ||
    'trainer' in training ||
    training['predict'] === 'numbers'
  ) {
    return 'curious attacks the dense first layer of a built-in classifier: use the model softmax or mlp';
  }
  if (!clientTest && consent?.rows !== 'enrolled' && consent?.withdrawals === undefined) return undefined;
  return 'curious counts every dealt row as trained on: remove clientTest, consent.withdrawals and enrolled rows';
}

/** The memory with an update of one worker, or the total of several, in the open round. */
function withSeenUpdate(memory: Memory, workers: readonly NodeId[], update: BlobRef): Memory {
  if (memory.open === null) return memory;
  const {
    open: { round, weights },
    shards,
    isMasked,
  } = memory;
  const victims = [...memory.victims];
  for (const worker of workers) {
    const isNew = victims.length < victimsMax && !victims.some((victim) => victim.worker === worker);
    const dealt = isNew ? shards.findLast((one) => one.worker === worker) : undefined;
    if (dealt !== undefined) victims.push({ ...dealt, lastRound: 0, views: [] });
  }
  const withView = (victim: Victim): Victim =>
    workers.includes(victim.worker) && victim.lastRound < round && victim.views.length < viewsMax
      ? { ...victim, lastRound: round, views: [...victim.views, { weights, update, isTotal: isMasked }] }
      : victim;
  return { ...memory, shards: victims.length < victimsMax ? shards : [], victims: victims.map(withView) };
}

function noteSent(memory: Memory, worker: NodeId, message: TrainingMessage): AdversaryReaction<Memory> | undefined {
  if (message.kind === 'RoundOpened' && message.round !== memory.open?.round) {
    return { memory: { ...memory, open: { round: message.round, weights: message.weights } } };
  }
  if (message.kind !== 'JoinAccepted' || message.shard === null || memory.victims.length === victimsMax) {
    return undefined;
  }
  return { memory: { ...memory, shards: [...memory.shards, { worker, shard: message.shard }] } };
}

export const curious: AdversaryDefinition = defineAdversary<Memory>({
  name: 'curious',
  about:
    'Follows the protocol, and then runs membership inference and gradient inversion on the updates and totals that it saw.',
  roles: ['aggregator'],
  tap: 'own',
  overhears: [],
  copies: 1,
  isCurious: true,
  reads: {},
  refuses: findRefusal,
  start({ config }) {
    const training = (config['training'] ?? {}) as ValueMap;
    const { model = null, test = null } = training;
    const isMasked = sumsSecurely(training);
    return { training: { model, test, ...compressedFormOf(config) }, isMasked, shards: [], open: null, victims: [] };
  },
  hear(memory, { event }) {
    if (event.type === 'UpdateSubmitted' && !memory.isMasked) {
      const { round, update } = event['message'] as UpdateSubmitted;
      return round === memory.open?.round
        ? { memory: withSeenUpdate(memory, [event['from'] as NodeId], update) }
        : undefined;
    }
    const progress = event.type === 'vaultDone' ? (event['results'] as readonly (SumProgress | null)[])[0] : undefined;
    if (progress?.kind !== 'unmasked') return undefined;
    return {
      memory: progress.totals.reduce(
        (before, { survivors, total }) => withSeenUpdate(before, survivors, total),
        memory,
      ),
    };
  },
  speak(memory, command) {
    if (command.type === 'send') return noteSent(memory, command.to, command.message as TrainingMessage);
    const isEnd =
      command.type === 'record' && (command.kind === 'training-finished' || command.kind === 'training-stopped');
    if (!isEnd || memory.victims.length === 0) return undefined;
    const input = { ...memory.training, victims: memory.victims.map(({ shard, views }) => ({ shard, views })) };
    return {
      memory: { ...memory, open: null, victims: [] },
      say: [command, compute(leakageTask.name, `${ownPrefix}leakage`, input)],
    };
  },
  notice(_, event) {
    if (event.type !== 'computed') {
      return { say: [observe('task-failed', { task: leakageTask.name, reason: event['reason']! })] };
    }
    return {
      say: [observe('leakage-measured', event['result'] as ValueMap), { type: 'act', what: 'measured what leaked' }],
    };
  },
});
