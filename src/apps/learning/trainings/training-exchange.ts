/**
 * Passes the list of trainings, and the files that it names, between nodes.
 *
 * Every node asks the registrar, so a site needs only outgoing connections. While the registrar is down, it asks its
 * other peers. None of them is trusted: the list is signed, and names each file by its digest.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import * as Schema from 'effect/Schema';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { backOff } from '../../../kernel/time.ts';
import type { Transport } from '../../../live/node/transport/transport.ts';
import type { NodeLog } from '../../../live/service/node-log.ts';
import { trainingOperations, type TrainingFile } from '../../../protocols/learning/training-operations.ts';
import { Report, type Attendance } from './attendance.ts';
import { receiveFile } from './pieces.ts';
import type { TrainingFiles } from './training-files.ts';
import { hasBegun, type TrainingList } from './training-list.ts';

/** The registrar holds a question for so long, unless the list changes. */
const holdMs = 4_000;
const firstRetryMs = 250;

const ListQuestion = Schema.Struct({
  version: Schema.Int,
  report: Schema.NullOr(Report),
  waits: Schema.Boolean,
  /** For whom the asking node's actor waits. Earlier releases ignore it. */
  waiting: Schema.optionalKey(Schema.NullOr(Schema.String)),
});
const PieceQuestion = trainingOperations['training.read'].input;

export interface ExchangeParts {
  readonly self: NodeId;
  readonly registrar: NodeId;
  readonly list: TrainingList;
  readonly files: TrainingFiles;
  readonly attendance: Attendance;
  readonly log: Pick<NodeLog, 'say'>;
  /** Undefined between two incarnations. */
  readonly links: () => Pick<Transport, 'connected' | 'ask'> | undefined;
  /** For whom this node's actor has waited for some seconds. */
  readonly waiting: () => string | null;
}

/** Waits before a retry, or until the signal fires. */
export const pause = (retries: number, signal: AbortSignal, doublingsMax = 3): Promise<void> =>
  sleep(backOff(firstRetryMs, retries, doublingsMax), undefined, { signal }).catch(() => {});

export class TrainingExchange {
  readonly #parts: ExchangeParts;
  readonly #refusals = new Map<NodeId, string>();
  #firstUnbegun: number | undefined;

  constructor(parts: ExchangeParts) {
    this.#parts = parts;
  }

  /** For the transport. */
  readonly answers = {
    trainings: (peer: NodeId, question: Value): Promise<Value> => this.#answerList(peer, question),
    'training-piece': (_peer: NodeId, question: Value): Promise<Value> => this.#answerPiece(question),
  };

  /** Whether the registrar has shown this process a list in which the training had not begun. */
  sawBeforeItBegan(number: number): boolean {
    return number >= (this.#firstUnbegun ?? Infinity);
  }

  async #answerList(peer: NodeId, question: Value): Promise<Value> {
    if (!Schema.is(ListQuestion)(question)) return null;
    const { self, registrar, list, attendance } = this.#parts;
    const { version, report, waits, waiting = null } = question;
    if (self === registrar) {
      // A registrar that was restored from a backup learns what it has signed since.
      if (version > list.version) await this.#askForList(peer, false);
      attendance.hear(peer, waiting);
      if (report !== null && list.numbered(report.number) !== undefined) attendance.note(peer, report);
    }
    if (waits) await list.until(() => list.version > version, AbortSignal.timeout(holdMs));
    return list.version > version ? (list.signed ?? null) : null;
  }

  async #answerPiece(question: Value): Promise<Value> {
    if (!Schema.is(PieceQuestion)(question)) return null;
    const training = this.#parts.list.numbered(question.number);
    return (training && (await this.#parts.files.pieceOf(training, question.file, question.offset))) ?? null;
  }

  /** Undefined if the peer does not answer. */
  async #ask(peer: NodeId, name: string, question: Value, signal?: AbortSignal): Promise<Value | undefined> {
    try {
      return await this.#parts.links()?.ask?.(peer, name, question, signal);
    } catch {
      return undefined; // Every node closes its connections when a training begins or ends.
    }
  }

  /** Whether the peer has answered, with no news or with an acceptable list. */
  async #askForList(peer: NodeId, waits: boolean, signal?: AbortSignal): Promise<boolean> {
    const { self, registrar, list, attendance, log } = this.#parts;
    const report = peer === registrar ? (attendance.reportOf(self) ?? null) : null;
    const waiting = peer === registrar ? this.#parts.waiting() : null;
    const answer = await this.#ask(peer, 'trainings', { version: list.version, report, waits, waiting }, signal);
    if (answer === undefined) return false;
    const refusal = answer === null ? undefined : list.adopt(answer);
    if (refusal === undefined) return true;
    if (this.#refusals.get(peer) !== refusal) log.say('warn', `refuses the trainings of ${peer}: the list ${refusal}`);
    this.#refusals.set(peer, refusal);
    return false;
  }

  #otherPeers(): NodeId[] {
    return (this.#parts.links()?.connected ?? []).filter((peer) => peer !== this.#parts.registrar);
  }

  /** Keeps the list current until the signal fires. Throws `FolderRefused`. */
  async follow(signal: AbortSignal): Promise<void> {
    const { registrar, list } = this.#parts;
    let failures = 0;
    while (!signal.aborted) {
      if (await this.#askForList(registrar, this.#firstUnbegun !== undefined, signal)) {
        failures = 0;
        this.#firstUnbegun ??= list.current !== undefined && hasBegun(list.current) ? list.turn + 1 : list.turn;
        continue;
      }
      const others = this.#otherPeers();
      const other = others[failures % others.length];
      if (other !== undefined) await this.#askForList(other, false, signal);
      await pause(failures, signal);
      failures += 1;
    }
  }

  /** Tells the registrar at once. `follow` repeats it. */
  async report(report: Report, signal: AbortSignal): Promise<void> {
    const { self, registrar, attendance } = this.#parts;
    attendance.note(self, report);
    if (self !== registrar) await this.#askForList(registrar, false, signal);
  }

  /** Asks each peer once for a file of a training. False if none has given all of it. */
  async fetch(number: number, file: TrainingFile, path: string, signal: AbortSignal): Promise<boolean> {
    const { self, registrar } = this.#parts;
    for (const peer of self === registrar ? this.#otherPeers() : [registrar, ...this.#otherPeers()]) {
      const pieceAt = async (offset: number): Promise<Uint8Array | undefined> => {
        if (signal.aborted) return undefined;
        const piece = await this.#ask(peer, 'training-piece', { number, file: file.name, offset }, signal);
        return piece instanceof Uint8Array ? piece : undefined;
      };
      if (await receiveFile(path, file, pieceAt)) return true;
    }
    return false;
  }
}
