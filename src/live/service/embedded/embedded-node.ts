/**
 * Serves a node inside a user's program: `RunningNode` without the types of a role.
 *
 * Values are copied in both directions, because the program may change its own, and the actor's must never change.
 */
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import { judgeInput } from '../../../host/operation-input.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import { labelKinds } from '../../../kernel/node/labels.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { fromPlain } from '../../../kernel/values/rich-values.ts';
import type { JournalEntry } from '../../node/host/journal-entry.ts';
import type { NodeEnd } from '../node-end.ts';
import { namedMemberOf, superviseMachine, type Embedding, type MachineOptions } from '../supervisor/machine.ts';
import type { Play } from '../supervisor/play.ts';
import { CallDeclined, OutcomeUnknown } from './errors.ts';
import { ObservationBuffer } from './observation-buffer.ts';
import type { CallOptions, ObservationOptions, RunningNode, RunningNodeEnd } from './running-node.ts';

/** Node fires a longer timer at once. */
const timerMsMax = 2 ** 31 - 1;

const unansweredWords: Readonly<Record<OutcomeUnknown['reason'], string>> = {
  timeout: 'its `timeoutMs` ran out',
  aborted: 'its signal fired',
  nodeStopped: 'the node has stopped',
  abandoned: 'the role gave it up',
};

const errorOf = (thrown: unknown): Error => (thrown instanceof Error ? thrown : new Error(String(thrown)));
const forProgram = (value: Value): unknown => fromPlain(structuredClone(value));

export class EmbeddedNode {
  readonly id: NodeId;
  readonly ended: Promise<RunningNodeEnd>;
  readonly #role: RoleDefinition;
  readonly #stopping = new AbortController();
  readonly #observations = new ObservationBuffer(limits.keptObservationsMax, limits.keptObservationBytesMax);
  readonly #ready = Promise.withResolvers<void>();
  #supervisor: Play['supervisor'] | undefined;
  #control: RunningNode['control'];
  #isRestored = false;
  #error: Error | undefined;

  /** Resolves once the role has its records. If it rejects, nothing stays open. */
  static async start(settings: MachineOptions): Promise<EmbeddedNode> {
    const node = new EmbeddedNode(settings);
    const end = await Promise.race([node.#ready.promise, node.ended]);
    if (end?.error !== undefined) throw end.error;
    return node;
  }

  private constructor(settings: MachineOptions) {
    this.id = settings.configuration.id;
    this.#role = namedMemberOf(settings).loaded.specification.role;
    const embedding = this.#embedding(settings.token);
    this.ended = superviseMachine({ ...settings, embedding }, this.#stopping.signal)
      .then((end) => {
        if (end.how === 'crashed') settings.log.say('error', `crashed: ${end.words}`);
        return end;
      })
      .catch((thrown: unknown): NodeEnd => {
        this.#error = errorOf(thrown);
        return { how: 'crashed', words: this.#error.message };
      })
      .then(({ how, words }) => {
        this.#supervisor = undefined;
        this.#observations.close(this.#error);
        return { how, words, ...(this.#error && { error: this.#error }) };
      });
  }

  #embedding(token: string | undefined): Embedding {
    return {
      served: (address) => {
        this.#control = { address, token };
      },
      prepared: (play) => {
        this.#supervisor = play.supervisor;
        play.watch({ wrote: (entry) => this.#wrote(entry), settled: () => this.#settled() });
      },
      rested: this.#ready.resolve,
      thrown: (thrown) => {
        this.#error = errorOf(thrown);
      },
    };
  }

  #settled(): void {
    if (this.#isRestored) this.#ready.resolve();
  }

  #wrote(entry: JournalEntry): void {
    if (entry.entry === 'input' && entry.input.event.type === 'restored') this.#isRestored = true;
    if (entry.entry !== 'observed' || entry.kind.startsWith('world-')) return;
    this.#observations.add({ kind: entry.kind, data: entry.data, node: this.id, at: entry.at });
  }

  /** A getter, so that a program that prints the node does not print its token. */
  get control(): RunningNode['control'] {
    return this.#control;
  }

  async call(name: string, given: unknown = {}, options: CallOptions = {}): Promise<unknown> {
    const { timeoutMs = 10_000, signal, ...others } = options;
    const [other] = Object.keys(others);
    if (other !== undefined) throw new TypeError(`a call has no option "${other}": give timeoutMs or signal`);
    if (!(timeoutMs > 0)) throw new RangeError(`timeoutMs is ${timeoutMs}: give a number of milliseconds above 0`);
    const judged = judgeInput(this.#role.operations, name, given);
    if ('declined' in judged) throw this.#declined(name, judged.declined, judged.message, judged.field);
    const wait = new AbortController();
    const abort = (): void => wait.abort('aborted');
    if (signal?.aborted === true) abort();
    signal?.addEventListener('abort', abort);
    const timer = timeoutMs > timerMsMax ? undefined : setTimeout(() => wait.abort('timeout'), timeoutMs);
    try {
      return forProgram(await this.#operate(name, structuredClone(judged.input), wait.signal));
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
    }
  }

  async #operate(name: string, input: ValueMap, wait: AbortSignal): Promise<Value> {
    // A node restarts by itself when its journal is full.
    const incarnation = this.#supervisor?.living ?? (await this.#supervisor?.running(wait));
    const endOfWait = () => (wait.reason === 'timeout' ? 'timeout' : 'aborted');
    if (incarnation === undefined || wait.aborted) {
      const reason = wait.aborted ? endOfWait() : 'nodeStopped';
      throw this.#declined(name, reason, this.#wordsOf(reason));
    }
    const outcome = await incarnation.node.operate(name, input, [], wait);
    if ('result' in outcome) return outcome.result;
    const { declined } = outcome;
    if (declined === 'aborted' && wait.aborted) throw this.#unknown(name, endOfWait());
    if (declined !== 'nodeStopped' && declined !== 'outcomeUnknown') throw this.#declined(name, declined, declined);
    throw this.#unknown(name, incarnation.node.hasEnded ? 'nodeStopped' : 'abandoned');
  }

  #wordsOf(reason: OutcomeUnknown['reason']): string {
    return this.#error === undefined ? unansweredWords[reason] : `the node has crashed: ${this.#error.message}`;
  }

  #declined(name: string, reason: string, words: string, field = ''): CallDeclined {
    const message = printable(`${this.id} declined the call of ${name}: ${words}`);
    return new CallDeclined(message, reason, { field, ...(this.#error && { cause: this.#error }) });
  }

  #unknown(name: string, reason: OutcomeUnknown['reason']): OutcomeUnknown {
    const message = `the call of ${name} at ${this.id} may or may not take effect, because ${this.#wordsOf(reason)}`;
    return new OutcomeUnknown(printable(message), reason, this.#error && { cause: this.#error });
  }

  observations({ from = 'start', labels = false, signal }: ObservationOptions = {}): AsyncGenerator<unknown, void> {
    if (from !== 'start' && from !== 'now') throw new RangeError(`from is ${String(from)}: give 'start' or 'now'`);
    const hidden = labels || this.#role.labels === undefined ? [] : Object.keys(labelKinds);
    return allForProgram(this.#observations.read(from === 'now' ? this.#observations.next : 0, signal), hidden);
  }

  stop(): Promise<RunningNodeEnd> {
    this.#stopping.abort();
    return this.ended;
  }

  async leave(): Promise<RunningNodeEnd> {
    const incarnation = await this.#supervisor?.running();
    await incarnation?.node.leave();
    return this.stop();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}

async function* allForProgram(
  observations: AsyncIterable<ValueMap>,
  hiddenKinds: readonly string[],
): AsyncGenerator<unknown, void> {
  for await (const observation of observations) {
    if (!hiddenKinds.includes(String(observation['kind']))) yield forProgram(observation);
  }
}
