/**
 * Where the forger (forger.ts) acts in the built-in roles: a node trains honestly, and is then given a forgery as the
 * result. So whatever the node does with its update, such as compressing, masking or signing it, it does with the forgery.
 */
import {
  changedResult,
  ownPrefix,
  type AdversaryDefinition,
  type Wrapped,
} from '../../../authoring/actors/adversaries/define.ts';
import { compute } from '../../../authoring/actors/define.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { InputEvent } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { multiplyRows } from '../../../ml/attacks/claimed-rows.ts';
import type { Weakening } from '../../../ml/attacks/forge.ts';
import type { AggregationRule } from '../../../ml/rules/aggregation-rule.ts';
import { sumsSecurely } from '../../../protocols/learning/private-training/options.ts';
import type { TrainingConfig } from '../../../protocols/learning/training/options.ts';
import { workersPerRound } from '../../../protocols/learning/training/participation.ts';
import {
  forgeTaskName,
  hold,
  isSharedByColluders,
  knowsDefence,
  makeForger,
  makeRankField,
  noteWeakening,
  type Forger,
  type Forgery,
  type ForgingPoint,
  type Held,
} from './forger.ts';
import { forgeryKinds } from './forgery-kinds.ts';
import {
  compressedFormOf,
  findRequestedTraining,
  isResultOfTraining,
  updateInResult,
  type RequestedTraining,
} from './own-training.ts';

/** How the attackers of one way of training learn of the honest updates. */
export interface TrainingWay {
  /** A message with the fields `round` and `update`, or tasks that give an `update`. */
  readonly overhears: readonly string[];
  /** Without rounds, an attack takes the latest update of each honest node. */
  readonly hasRounds: boolean;
  readonly skipsAbsent: boolean;
  findRule(config: ValueMap): AggregationRule;
}

/** The result of a training, which the node has not been given yet. */
type HeldResult = Held & { readonly trained: InputEvent; readonly training: RequestedTraining };

type Own = {
  /** How overheard updates are compressed; absent where they are plain. */
  readonly form?: ValueMap;
  /** A site that claims more rows than this would be dismissed. */
  readonly rowsMax?: number;
  /** Whether only some workers train in a round. */
  readonly isSampled: boolean;
  /** The number of workers per round in that case; null if it depends on their availability. */
  readonly roundSize: number | null;
  /** The training that the node has asked for last; null before the first. */
  readonly training: RequestedTraining | null;
  /** The models of this round and the one before, for an attack that tries the rule out. */
  readonly models: { readonly weights: Value; readonly before: Value };
};

type Memory = Forger<HeldResult, Own>;

/** All updates of a round count together, whichever node they are sent to. */
const everyUpdate = { kind: 'update', to: '' } as const;

/**
 * The numbers of all workers and of the Byzantine ones in the round (n and f in the papers). With sampling, attackers
 * fill the remaining slots. If the round's size is unknown, they are taken to be sampled as often as honest workers.
 */
function countWorkers({ honest, liars, own }: Memory, heard: number): { workers: number; liars: number } {
  const { isSampled, roundSize } = own;
  if (!isSampled || heard === 0) return { workers: honest.length + liars.length, liars: liars.length };
  const estimate = roundSize === null ? Math.round((liars.length * heard) / honest.length) : roundSize - heard;
  const sampled = Math.min(liars.length, Math.max(1, estimate));
  return { workers: heard + sampled, liars: sampled };
}

function makePoint({ overhears, hasRounds, skipsAbsent, findRule }: TrainingWay): ForgingPoint<HeldResult, Own> {
  const point: ForgingPoint<HeldResult, Own> = {
    overhears,
    hearsColluders: false,
    skipsAbsent,
    findRule,
    readRound: ({ training }) => training.round,

    start({ config, honest, liars }) {
      const { selection, sites } = (config['training'] ?? {}) as Partial<TrainingConfig>;
      const form = compressedFormOf(config);
      const hasSize = selection !== undefined && !selection.availability;
      return {
        ...(form && { form }),
        ...(sites && { rowsMax: sites.samplesMax }),
        isSampled: selection !== undefined,
        roundSize: hasSize ? workersPerRound({ selection }, honest.length + liars.length) : null,
        training: null,
        models: { weights: null, before: null },
      };
    },

    speak(memory, command) {
      const training = findRequestedTraining(command);
      if (training === undefined || command.type !== 'compute') return undefined;
      const { own, held, attack } = memory;
      const isNewRound = training.round !== own.training?.round;
      const newModels = { weights: (command.input as ValueMap)['weights']!, before: own.models.weights };
      const models = isNewRound && knowsDefence(attack) ? newModels : own.models;
      const late: Weakening = { cause: 'late', detail: 'the round closed before the forgery was ready' };
      const notes = isNewRound ? held.map((missed) => noteWeakening(memory, missed.training.round, late)) : [];
      return { memory: { ...memory, held: [], own: { ...own, training, models } }, say: [command, ...notes] };
    },

    hear(memory, { event: trained }) {
      const { training } = memory.own;
      if (training === null || !isResultOfTraining(trained, training)) return undefined;
      const exchange = { ...everyUpdate, round: hasRounds ? training.round : 0 };
      const id = `${ownPrefix}round-${training.round}`;
      const held = { ...exchange, id, vector: updateInResult(trained), sources: null, trained, training };
      return { ...hold(point, { ...memory, held: [] }, held), give: [] };
    },

    overhear({ honest, overheard, own }, event) {
      const { from, message } = event as InputEvent & { from: NodeId; message: { round: number; update: Value } };
      if (!honest.includes(from)) return undefined;
      const round = hasRounds ? message.round : 0;
      // A peer may lag behind others, so it needs the updates from its own round on. Federated rounds have one round open.
      const newest = Math.max(round, overheard.exchanges.at(-1)?.round ?? 0);
      const roundMin = skipsAbsent ? Math.min(newest, (own.training?.round ?? 0) - 1) : newest;
      return round < roundMin ? undefined : { ...everyUpdate, round, from, vector: message.update, roundMin };
    },

    request(memory, { id, training }, input, { honest }) {
      const { self, attack, liars, rule, own } = memory;
      const { round, model, seed, worker } = training;
      const counts = countWorkers(memory, honest.length);
      const senders = [...honest, ...liars.slice(0, counts.liars)];
      return compute(forgeTaskName, id, {
        ...input,
        model,
        seed,
        round,
        worker: isSharedByColluders(attack) ? liars[0]! : worker,
        ...counts,
        ...own.form,
        ...makeRankField(attack, liars, self),
        ...(knowsDefence(attack) && { defence: { rule, ...own.models, senders } }),
      });
    },

    release({ rowsFactor, own }, { trained }, forged) {
      if (forged === undefined) return { give: [{ copy: 0, event: trained }] };
      const { samples } = trained['result'] as { readonly samples: number };
      const claim = rowsFactor !== undefined && {
        samples: multiplyRows(samples, rowsFactor * (forged.rowsFactor ?? 1), own.rowsMax),
      };
      const event = changedResult(trained, { update: forged.update, ...claim });
      return { give: [{ copy: 0, event }], say: [{ type: 'act', what: 'sent a forged update' }] };
    },
  };
  return point;
}

/** The adversary that replaces the result of each training by this forgery. */
export function makeTrainingForger(forgery: Forgery, way: TrainingWay): AdversaryDefinition {
  return { ...makeForger(forgery, makePoint(way)), needsNoData: forgery.needsNoData ?? forgery.readsHonest };
}

/** An unsampled worker may be sampled in the next round, so the attack waits for every honest worker each time. */
const federatedRounds: TrainingWay = {
  overhears: ['UpdateSubmitted'],
  hasRounds: true,
  skipsAbsent: false,
  findRule: ({ training = {} }) => (training as Partial<TrainingConfig>).aggregate ?? { name: 'mean' },
};

function whyMasksForbid({ name, readsHonest }: Forgery, wrapped?: Wrapped): string | undefined {
  if (readsHonest) {
    return `${name} forges from honest updates, and masks hide them: use an adversary that needs only its own, such as sign-flip`;
  }
  if ((wrapped?.options.rowsFactor ?? 1) === 1) return undefined;
  return 'under secureAggregation, a worker weighs its update before it masks it, and states no rows: remove rowsFactor';
}

/** The adversary that makes this forgery at a worker of federated rounds. */
export function makeWorkerForger(forgery: Forgery): AdversaryDefinition {
  return {
    ...makeTrainingForger(forgery, federatedRounds),
    roles: ['worker'],
    refuses: (sections, wrapped) =>
      (sumsSecurely(sections['training'] ?? {}) ? whyMasksForbid(forgery, wrapped) : undefined) ??
      forgery.refuses?.(sections, wrapped),
  };
}

/** Workers that forge their updates. */
export const forgingAdversaries: readonly AdversaryDefinition[] = forgeryKinds.map(makeWorkerForger);
