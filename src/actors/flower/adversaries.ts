/** The Byzantine workers of learning, in the forms in which they wrap a SuperNode. They leave evaluations honest. */
import {
  changedResult,
  defineAdversary,
  ownPrefix,
  type AdversaryCommand,
  type AdversaryDefinition,
  type FileAdversaryMaker,
  type AdversaryReaction,
} from '../../authoring/actors/adversaries/define.ts';
import { compute, type IssuedCommand } from '../../authoring/actors/define.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { InputEvent } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Weakening } from '../../ml/attacks/forge.ts';
import { forgeReplyTask, type ForgeResult } from '../../protocols/flower/forge-task.ts';
import type { FlowerMessage, Instruction } from '../../protocols/flower/messages.ts';
import { flowerOptionsOf } from '../../protocols/flower/options.ts';
import type { ClientInput, ClientResult } from '../../protocols/flower/tasks.ts';
import { attackByFile } from '../learning/adversaries/attack-file.ts';
import { declareOptions, makeRankField, noteWeakening, type Forgery } from '../learning/adversaries/forger.ts';
import { forgeryKinds } from '../learning/adversaries/forgery-kinds.ts';

const alone = { roles: ['supernode'], tap: 'own', overhears: [], copies: 1 } as const;
const patienceTimer = `${ownPrefix}patience`;
const patienceDefaultUs: Micros = 60_000_000;

/** `instruction` is the message that the ClientApp handles. */
type Watcher = { readonly instruction: Instruction | null };

function watchCalls<Memory extends Watcher>(
  memory: Memory,
  command: IssuedCommand,
): AdversaryReaction<Memory> | undefined {
  if (command.type !== 'compute') return undefined;
  return { memory: { ...memory, instruction: (command.input as ClientInput).instruction } };
}

/** The content in a ClientApp's result, unless that is an error, an evaluation or the first model. */
function contentToAlter({ instruction }: Watcher, event: InputEvent): BlobRef | null {
  if (event.type !== 'computed' || instruction === null || /^(?:evaluate|get_)/u.test(instruction.type)) return null;
  return (event['result'] as Partial<ClientResult>).content ?? null;
}

type Forger = Watcher & {
  /** The fields of `ForgeInput` that never change. */
  readonly input: ValueMap;
  readonly patienceUs: Micros;
  /** The nodes whose replies it waits for, and the last reply of each. */
  readonly honest: readonly NodeId[];
  readonly overheard: { readonly [node: NodeId]: { readonly askedUs: Micros; readonly content: BlobRef | null } };
  /** The ClientApp's result, withheld until it is forged. */
  readonly held: InputEvent | null;
  readonly isForging: boolean;
  /** When the batch of the latest forgery was asked for, until an honest reply of it proves to be missed. */
  readonly forgedUs?: Micros | null;
};

/** The honest nodes that have answered a message of the same batch. */
function listHeard({ honest, overheard, instruction }: Forger): NodeId[] {
  return honest.filter((node) => overheard[node]?.askedUs === instruction!.createdUs);
}

function beginForging(memory: Forger, isPatient: boolean): AdversaryReaction<Forger> {
  if (memory.held === null || memory.isForging) return { memory };
  const heard = listHeard(memory);
  if (isPatient && heard.length < memory.honest.length) return { memory };

  const { content: sent, round, createdUs: forgedUs } = memory.instruction!;
  const honest = heard.flatMap((node) => memory.overheard[node]!.content ?? []);
  const input = { ...memory.input, round, sent, honest, own: contentToAlter(memory, memory.held) };
  return {
    memory: { ...memory, isForging: true, forgedUs },
    say: [compute(forgeReplyTask.name, `${ownPrefix}forge`, input)],
  };
}

function noteWeakReply({ input, instruction }: Forger, weakening: Weakening): AdversaryCommand {
  return noteWeakening({ attack: input['attack'] as ValueMap }, instruction!.round, weakening);
}

function noteReply(memory: Forger, event: InputEvent): AdversaryReaction<Forger> {
  const from = event['from'] as NodeId;
  const { askedUs, reply } = event['message'] as Extract<FlowerMessage, { kind: 'FlowerReply' }>;
  const next = { ...memory, overheard: { ...memory.overheard, [from]: { askedUs, content: reply.content } } };
  const isNews = memory.honest.includes(from) && memory.overheard[from]?.askedUs !== askedUs;
  if (!isNews || askedUs !== memory.forgedUs) return beginForging(next, true);

  // A node may be dead or not sampled, so only a later reply shows that the attacker has not waited long enough.
  const detail = `its patience ended before it overheard the reply of ${from}`;
  return { memory: { ...next, forgedUs: null }, say: [noteWeakReply(memory, { cause: 'partial knowledge', detail })] };
}

/** Gives the node the forged result, or the honest one if nothing could be forged. */
function finishForging(memory: Forger, event: InputEvent): AdversaryReaction<Forger> {
  const held = memory.held!;
  const note = (weakening: Weakening): AdversaryCommand => noteWeakReply(memory, weakening);
  const unchanged = { memory: { ...memory, held: null, isForging: false }, give: [{ copy: 0, event: held }] };
  if (event.type !== 'computed') {
    const detail = `it sent its honest reply: ${String(event['reason'])}`;
    return { ...unchanged, say: [note({ cause: 'not forged', detail })] };
  }

  const forged = event['result'] as ForgeResult;
  if (forged === null) return unchanged;

  const say: AdversaryCommand[] = [{ type: 'act', what: 'sent a forged update' }, ...forged.weakenings.map(note)];
  return { ...unchanged, give: [{ copy: 0, event: changedResult(held, { content: forged.content }) }], say };
}

function defineForger(forgery: Forgery): AdversaryDefinition {
  const { name, about, readsHonest, refuses, attack } = forgery;
  return defineAdversary<Forger>({
    ...alone,
    ...(readsHonest && { tap: 'allHonest', overhears: ['FlowerReply'] }),
    ...(refuses && { refuses }),
    readRound: (command) =>
      command.type === 'compute' ? (command.input as ClientInput).instruction?.round : undefined,
    name,
    about,
    ...declareOptions(forgery, patienceDefaultUs),
    start: ({ self, config, options, honest, liars }) => ({
      input: {
        attack: attack(options, { name: 'mean' }),
        seed: flowerOptionsOf(config).seed,
        worker: self,
        workers: honest.length + liars.length,
        liars: liars.length,
        ...makeRankField(attack(options, { name: 'mean' }), liars, self),
        ...(options.rowsFactor !== undefined && { rowsFactor: options.rowsFactor }),
      },
      patienceUs: options.patience ?? 0,
      honest: readsHonest ? honest : [],
      overheard: {},
      instruction: null,
      held: null,
      isForging: false,
    }),
    speak: watchCalls,
    hear(memory, { event }) {
      if (contentToAlter(memory, event) === null) return undefined;
      const turn = beginForging({ ...memory, held: event }, true);
      const wait = { type: 'arm', id: patienceTimer, delayUs: memory.patienceUs, event: patienceTimer } as const;
      return { ...turn, give: [], say: turn.say ?? [wait] };
    },
    notice(memory, event) {
      if (event.type === patienceTimer) return beginForging(memory, false);
      return event.type === 'overheard' ? noteReply(memory, event) : finishForging(memory, event);
    },
  });
}

const staleReplay = defineAdversary<Watcher & { readonly lag: number; readonly past: readonly BlobRef[] }>({
  ...alone,
  name: 'stale-replay',
  about: 'Sends its reply of `lag` trainings ago again.',
  reads: { lag: 1 },
  start: ({ options }) => ({ instruction: null, lag: options.lag ?? 1, past: [] }),
  speak: watchCalls,
  hear(memory, { copy, event }) {
    const content = contentToAlter(memory, event);
    if (content === null) return undefined;

    const past = [...memory.past, content];
    if (past.length <= memory.lag) return { memory: { ...memory, past } };
    return {
      memory: { ...memory, past: past.slice(1) },
      give: [{ copy, event: changedResult(event, { content: past[0]! }) }],
      say: [{ type: 'act', what: 'sent an old update' }],
    };
  },
});

const silence = defineAdversary<null>({
  ...alone,
  name: 'silence',
  about: 'Sends heartbeats, but no reply.',
  reads: {},
  start: () => null,
  hear: (_, { event }) =>
    event.type === 'computed' ? { give: [], say: [{ type: 'act', what: 'kept a reply back' }] } : undefined,
});

/** Runs a user's attack on a SuperNode's replies. */
export const attackSupernodeByFile: FileAdversaryMaker = attackByFile(defineForger, () => true);

/** Attacks that try out the aggregation rule are missing, because only the app knows that rule. */
export const supernodeAdversaries: readonly AdversaryDefinition[] = [
  ...forgeryKinds.filter(({ reads }) => reads.evaluations === undefined).map(defineForger),
  staleReplay,
  silence,
];
