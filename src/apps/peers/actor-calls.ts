/** Gives the operations of a peer's owner to its supervised actor. Fields of bytes travel to and from it as blobs. */
import { addAbortListener } from 'node:events';
import { present } from '../../kernel/assert.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { isBlobRef, forEachBlobRef, type BlobStore } from '../../kernel/storage/blobs.ts';
import type { JournalEntry } from '../../live/node/host/journal-entry.ts';
import type { LiveNode } from '../../live/node/host/live-node.ts';
import type { Supervisor } from '../../live/service/supervisor/supervisor.ts';
import { makeRefusalFromReason } from './reasons.ts';

/** One incarnation of a peer. */
export interface PeerIncarnation {
  readonly node: LiveNode;
  readonly blobs: BlobStore;
}

type Supervised = Pick<Supervisor<PeerIncarnation>, 'current' | 'running' | 'restart'>;

const mapFields = (fields: ValueMap, map: (value: Value) => Value): ValueMap =>
  Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, map(value)]));

/** `wrote` must get the entries of the peer's journal. */
export class ActorCalls {
  readonly #supervisor: Supervised;
  readonly #pending = new Set<Promise<unknown>>();
  /** The blobs of this turn's answers, by name. The node may free them before `operate` has read them. */
  readonly #answered = new Map<string, Uint8Array | undefined>();
  #restarted: Promise<void> = Promise.resolve();

  constructor(supervisor: Supervised) {
    this.#supervisor = supervisor;
  }

  /** What transport, host and role have refused in this incarnation, by reason. */
  get refused(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#supervisor.current?.node.counters.rejected ?? []);
  }

  wrote(entry: JournalEntry): void {
    if (entry.entry !== 'command' || (entry.command as ValueMap)['type'] !== 'answer') return;
    forEachBlobRef(entry.command, ({ blob }) => {
      if (this.#answered.size === 0) setImmediate(() => this.#answered.clear());
      this.#answered.set(blob, this.#supervisor.current?.blobs.named(blob));
    });
  }

  /** Throws `OperationRefused`. */
  operate(name: string, input: ValueMap, privateFields: readonly string[], signal: AbortSignal): Promise<ValueMap> {
    const asked = this.#waitForRestart(signal).then(async () => {
      const incarnation = await this.#supervisor.running(signal);
      if (incarnation === undefined) throw makeRefusalFromReason(signal.aborted ? 'aborted' : 'nodeStopped');

      const { node, blobs } = incarnation;
      const stored = mapFields(input, (value) => (value instanceof Uint8Array ? blobs.put(value) : value));
      const outcome = await node.operate(name, stored, privateFields, signal);
      if ('declined' in outcome) throw makeRefusalFromReason(outcome.declined);

      const read = (blob: string): Uint8Array =>
        present(blobs.named(blob) ?? this.#answered.get(blob), `a file of ${name}`);
      return mapFields(outcome.result as ValueMap, (value) => (isBlobRef(value) ? read(value.blob) : value));
    });
    this.#pending.add(asked);
    return asked.finally(() => this.#pending.delete(asked));
  }

  /** Resolves early if the signal fires. */
  async #waitForRestart(signal: AbortSignal): Promise<void> {
    const aborted = Promise.withResolvers<unknown>();
    const listener = addAbortListener(signal, aborted.resolve);
    await Promise.race([this.#restarted, aborted.promise]).finally(() => listener[Symbol.dispose]());
  }

  /** Operations under way end in the old incarnation, and later ones wait for the new one. */
  restartWhenAnswered(): void {
    this.#restarted = Promise.allSettled(this.#pending).then(() => this.#supervisor.restart());
  }
}
