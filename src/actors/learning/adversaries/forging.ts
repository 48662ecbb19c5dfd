/**
 * Forged updates: a worker trains honestly, and then sends what an attack makes of its own update and of the frames
 * that it has overheard (its `tap`). The arithmetic of each attack is src/ml/attacks; this file decides when it runs
 * and on which inputs.
 *
 * An adversary that reads others waits until it has overheard every honest worker of the round, or until a time-out: a
 * worker that has died sends nothing. Colluding adversaries hear the same frames, so that they send the same forgery.
 */
import {
  changedResult,
  defineAdversary,
  ownPrefix,
  type AdversaryCommand,
  type AdversaryDefinition,
  type AdversaryStart,
  type AdversaryReaction,
  type Wrapped,
} from '../../../authoring/actors/adversaries/define.ts';
import { observe } from '../../../authoring/actors/define.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { InputEvent, Message } from '../../../kernel/contract.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import { notesKey, weakenedKind } from '../../../kernel/verdicts/notes.ts';
import { needsRank } from '../../../ml/attacks/attack.ts';
import { multiplyRows } from '../../../ml/attacks/claimed-rows.ts';
import type { Weakening } from '../../../ml/attacks/forge.ts';
import type { AggregationRule } from '../../../ml/rules/aggregation-rule.ts';
import { sumsSecurely } from '../../../protocols/learning/private-training/options.ts';
import type { TrainingConfig } from '../../../protocols/learning/training/options.ts';
import { workersPerRound } from '../../../protocols/learning/training/participation.ts';
import { forgeryKinds } from './forgery-kinds.ts';
import {
  compressedFormOf,
  isResultOfTraining,
  findRequestedTraining,
  updateInResult,
  type RequestedTraining,
} from './own-training.ts';

export const forgeTaskName = 'learning/forge';
const patienceTimer = `${ownPrefix}patience`;

/** How long an attack waits for honest updates, unless the scenario sets `patience`. */
export const patienceDefaultUs: Micros = 1_000_000;

/** A kind of forged update. */
export interface Forgery {
  readonly name: string;
  readonly about: string;
  /** Whether the forgery is made from the honest updates of the round. */
  readonly readsHonest: boolean;
  /** Whether the attacker needs no data of its own. The default is `readsHonest`. */
  readonly needsNoData?: boolean;
  readonly refuses?: AdversaryDefinition['refuses'];
  readonly reads: AdversaryDefinition['reads'];
  /** The attack as src/ml/attacks knows it, from the options of the scenario. */
  readonly attack: (options: AdversaryStart['options'], rule: AggregationRule) => ValueMap;
}

/** In these fields, a liar is a Byzantine worker. */
type Memory = {
  readonly attack: ValueMap;
  /** How overheard updates are compressed; absent where they are plain. */
  readonly form?: ValueMap;
  /** Present for an attack whose attackers play different parts. */
  readonly rank?: number;
  /** Present for an attacker that may lie about its rows. A site that claims more than `rowsMax` would be dismissed. */
  readonly claim?: { readonly rowsFactor: number; readonly rowsMax?: number };
  readonly patienceUs: Micros;
  readonly honest: readonly NodeId[];
  readonly liars: readonly NodeId[];
  /** Whether only some workers train in a round. */
  readonly isSampled: boolean;
  /** The number of workers per round in that case; null if it depends on their availability. */
  readonly roundSize: number | null;
  /** The rule, and the models of this round and the one before; null unless the attack tries the rule out. */
  readonly defence: { readonly rule: Value; readonly weights: Value; readonly before: Value } | null;
  /** The honest workers that the forgery under way is made of. */
  readonly sources: readonly NodeId[];
  /** The round of the latest forgery, until an honest update of it proves to be missed. */
  readonly forgedRound?: number | null;
  /** The training that its worker asked for last; null before the first. */
  readonly training: RequestedTraining | null;
  /** The worker's training result, withheld until it can be delivered with the forged update. */
  readonly trained: InputEvent | null;
  /** Whether the task that forges a replacement for that result runs. */
  readonly isForging: boolean;
  /** Honest updates of the newest round that was overheard, by worker. */
  readonly overheard: {
    readonly round: number;
    readonly updates: readonly { readonly worker: NodeId; readonly update: BlobRef }[];
  };
};

/**
 * The options that the adversary of a forgery reads. `rowsFactor` has no default, because the committee takes the rows
 * that an attacker claims only if the attacker has that option.
 */
export function declareOptions(
  { reads, readsHonest }: Forgery,
  patienceUs: Micros,
): Pick<AdversaryDefinition, 'reads' | 'alsoReads'> {
  return { reads: readsHonest ? { ...reads, patience: patienceUs } : reads, alsoReads: ['rowsFactor'] };
}

/** The field of a forging task's input that tells an attacker its part; empty for an attack that has no parts. */
export function makeRankField(attack: ValueMap, liars: readonly NodeId[], self: NodeId): { readonly rank?: number } {
  return needsRank(attack) ? { rank: liars.indexOf(self) } : {};
}

function whyNoLieAboutRows(
  { training = {} }: Readonly<Record<string, ValueMap>>,
  wrapped?: Wrapped,
): string | undefined {
  if ((wrapped?.options.rowsFactor ?? 1) === 1 || !sumsSecurely(training)) return undefined;
  return 'under secureAggregation, a worker weighs its update before it masks it, and states no rows: remove rowsFactor';
}

/** The adversary that sends this forgery. */
export function makeForgingAdversary(forgery: Forgery): AdversaryDefinition {
  const { name, about, readsHonest, needsNoData = readsHonest, refuses } = forgery;
  return defineAdversary<Memory>({
    name,
    about,
    roles: ['worker'],
    tap: readsHonest ? 'allHonest' : 'own',
    overhears: readsHonest ? ['UpdateSubmitted'] : [],
    copies: 1,
    needsNoData,
    ...declareOptions(forgery, patienceDefaultUs),
    refuses: (sections, wrapped) =>
      readsHonest && sumsSecurely(sections['training'] ?? {})
        ? `${name} forges from honest updates, and masks hide them: use an adversary that needs only its own, such as sign-flip`
        : (whyNoLieAboutRows(sections, wrapped) ?? refuses?.(sections, wrapped)),
    start: (start) => firstMemory(forgery, start),
    speak(memory, command) {
      const training = findRequestedTraining(command);
      if (training === undefined || command.type !== 'compute') return undefined;
      const isNewRound = training.round !== memory.training?.round;
      const defence =
        memory.defence === null || !isNewRound
          ? memory.defence
          : { ...memory.defence, weights: (command.input as ValueMap)['weights']!, before: memory.defence.weights };
      const next = { ...memory, training, defence, trained: null, isForging: false };
      if (memory.trained === null || !isNewRound) return { memory: next };
      return {
        memory: next,
        say: [
          command,
          observeWeakening(memory, { cause: 'late', detail: 'the round closed before the forgery was ready' }),
        ],
      };
    },
    hear(memory, { event }) {
      return isResultOfTraining(event, memory.training)
        ? forgeOrWait({ ...memory, trained: event, isForging: false })
        : undefined;
    },
    notice(memory, event) {
      if (event.type === 'overheard') return noteOverheard(memory, event);
      if (event.type === patienceTimer) return isWaiting(memory) ? forge(memory) : {};
      return deliverForgery(memory, event);
    },
  });
}

/** Workers that forge their updates. */
export const forgingAdversaries: readonly AdversaryDefinition[] = forgeryKinds.map(makeForgingAdversary);

function firstMemory(forgery: Forgery, { self, options, honest, liars, config }: AdversaryStart): Memory {
  const {
    aggregate: rule = { name: 'mean' },
    selection,
    sites,
  } = (config['training'] ?? {}) as Partial<TrainingConfig>;
  const attack = forgery.attack(options, rule);
  const form = compressedFormOf(config);
  return {
    attack,
    ...(form && { form }),
    ...makeRankField(attack, liars, self),
    ...(options.rowsFactor !== undefined && {
      claim: { rowsFactor: options.rowsFactor, ...(sites && { rowsMax: sites.samplesMax }) },
    }),
    patienceUs: options.patience ?? 0,
    honest: forgery.readsHonest ? honest : [],
    liars,
    isSampled: selection !== undefined,
    roundSize:
      selection && !selection.availability ? workersPerRound({ selection }, honest.length + liars.length) : null,
    defence: knowsDefence(attack) ? { rule, weights: null, before: null } : null,
    sources: [],
    training: null,
    trained: null,
    isForging: false,
    overheard: { round: 0, updates: [] },
  };
}

/** Whether an attack is given the rule and the model. */
export const knowsDefence = (attack: ValueMap): boolean => 'evaluations' in attack || 'file' in attack;

/** The attack as `as` names it. */
export const readAttackName = (attack: ValueMap): Value => attack['file'] ?? attack['name']!;

/** The observation that an attack was weaker in this round than its definition. weakened.ts reports these. */
function observeWeakening({ attack, training }: Memory, weakening: Weakening): AdversaryCommand {
  return observe(weakenedKind, { attack: readAttackName(attack), round: training!.round, ...weakening });
}

function honestOfRound({ training, overheard }: Memory): readonly { worker: NodeId; update: BlobRef }[] {
  return overheard.round === training?.round ? overheard.updates : [];
}

/** Whether the adversary holds an update to replace, and has not started to forge. */
function isWaiting({ trained, isForging }: Memory): boolean {
  return trained !== null && !isForging;
}

function forgeOrWait(memory: Memory): AdversaryReaction<Memory> {
  if (honestOfRound(memory).length >= memory.honest.length) return { ...forge(memory), give: [] };
  const patience: AdversaryCommand = {
    type: 'arm',
    id: patienceTimer,
    delayUs: memory.patienceUs,
    event: patienceTimer,
  };
  return { memory, give: [], say: [patience] };
}

function forgeryKey({ round }: RequestedTraining): string {
  return `${ownPrefix}round-${round}`;
}

/** Colluders ask for these costly forgeries with one input, so that the cache of tasks computes each once. */
export function isSharedByColluders({ name, against }: ValueMap): boolean {
  return against === 'krum' || ['min-max', 'min-sum', 'mimic', 'optimal-alie', 'optimal-ipm'].includes(name as string);
}

/**
 * Converts the index of mimic's victim among all honest workers into its index among the overheard ones, which the task
 * needs.
 */
export function withVictimIndexAmong(
  { attack, honest }: Pick<Memory, 'attack' | 'honest'>,
  sources: readonly NodeId[],
): ValueMap {
  const victim = typeof attack['victim'] === 'number' ? honest[attack['victim']] : undefined;
  return victim === undefined
    ? attack
    : { ...attack, victim: sources.includes(victim) ? sources.indexOf(victim) : null };
}

/**
 * The numbers of all workers and of the Byzantine ones in the round (n and f in the papers).
 * With sampling, attackers fill the remaining slots; if the round's size is unknown, they are
 * assumed to be sampled at the same rate as honest workers.
 */
function countsOf({ honest, liars, isSampled, roundSize }: Memory, heard: number): { workers: number; liars: number } {
  if (!isSampled || heard === 0) return { workers: honest.length + liars.length, liars: liars.length };
  const estimate = roundSize === null ? Math.round((liars.length * heard) / honest.length) : roundSize - heard;
  const sampled = Math.min(liars.length, Math.max(1, estimate));
  return { workers: heard + sampled, liars: sampled };
}

function forge(memory: Memory): AdversaryReaction<Memory> {
  const training = memory.training!;
  const { round, model, seed, worker } = training;
  const sources = inIdOrder(honestOfRound(memory).map((one) => one.worker));
  const honest = sources.map((node) => honestOfRound(memory).find((one) => one.worker === node)!.update);
  const counts = countsOf(memory, sources.length);
  const input = {
    model,
    seed,
    round,
    honest,
    ...counts,
    ...memory.form,
    ...(memory.rank !== undefined && { rank: memory.rank }),
    attack: withVictimIndexAmong(memory, sources),
    ...(isSharedByColluders(memory.attack)
      ? { worker: memory.liars[0], own: null }
      : { worker, own: updateInResult(memory.trained!) }),
    ...(memory.defence && {
      defence: { ...memory.defence, senders: [...sources, ...memory.liars.slice(0, counts.liars)] },
    }),
  };
  const task: AdversaryCommand = {
    type: 'compute',
    task: forgeTaskName,
    key: forgeryKey(training),
    input: input as unknown as Value,
  };
  const say: AdversaryCommand[] = memory.honest.length === 0 ? [task] : [task, { type: 'cancel', id: patienceTimer }];
  return { memory: { ...memory, sources, isForging: true, forgedRound: round }, say };
}

function noteOverheard(memory: Memory, event: InputEvent): AdversaryReaction<Memory> {
  const from = event['from'] as NodeId;
  const { round, update } = event['message'] as Message & { readonly round: number; readonly update: BlobRef };
  const known = memory.overheard;
  if (!memory.honest.includes(from) || round < known.round) return {};
  const earlier = round === known.round ? known.updates : [];
  if (earlier.some(({ worker }) => worker === from)) return {};
  const next: Memory = { ...memory, overheard: { round, updates: [...earlier, { worker: from, update }] } };
  // A worker may be dead or not sampled, so only a later update shows that the attacker has not waited long enough.
  if (round === memory.forgedRound) {
    const detail = `its patience ended before it overheard the update of ${from}`;
    return {
      memory: { ...next, forgedRound: null },
      say: [observeWeakening(memory, { cause: 'partial knowledge', detail })],
    };
  }
  // Forge when the last awaited update arrives; later ones can only be duplicates.
  const isComplete = isWaiting(next) && honestOfRound(next).length === memory.honest.length;
  return isComplete ? forge(next) : { memory: next };
}

/** The result of the worker's training, with the forged update and the rows that the attacker claims. */
function replaceTrained({ claim }: Memory, trained: InputEvent, forged: InputEvent): InputEvent {
  const { rowsFactor = 1 } = forged['result'] as { readonly rowsFactor?: number };
  const { samples } = trained['result'] as { readonly samples: number };
  return changedResult(trained, {
    update: updateInResult(forged),
    ...(claim && { samples: multiplyRows(samples, claim.rowsFactor * rowsFactor, claim.rowsMax) }),
  });
}

/** Delivers the forged update to the worker, or its honest update if forging failed. */
function deliverForgery(memory: Memory, event: InputEvent): AdversaryReaction<Memory> {
  const { trained, training } = memory;
  if (trained === null || training === null || event['key'] !== forgeryKey(training)) return {};
  const next = { ...memory, trained: null, isForging: false };
  if (event.type !== 'computed') {
    const detail = `it sent its honest update: ${String(event['reason'])}`;
    return {
      memory: next,
      give: [{ copy: 0, event: trained }],
      say: [observeWeakening(memory, { cause: 'not forged', detail })],
    };
  }
  const { attack, honest, sources } = memory;
  const { victim, [notesKey]: notes = [] } = event['result'] as { victim?: number; [notesKey]?: readonly Weakening[] };
  // Mimic stays with the victim that it found first.
  const found = attack['victim'] === null &&
    victim !== undefined && { attack: { ...attack, victim: honest.indexOf(sources[victim]!) } };
  return {
    memory: { ...next, ...found },
    give: [{ copy: 0, event: replaceTrained(memory, trained, event) }],
    say: [
      { type: 'act', what: 'sent a forged update' },
      ...notes.map((weakening) => observeWeakening(memory, weakening)),
    ],
  };
}
