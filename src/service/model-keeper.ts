/** Leaves the last model that a live node reported in its folder, as a run does in its own. */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RoleDefinition } from '../actors/define.ts';
import type { ValueMap } from '../kernel/codec.ts';
import type { JournalEntry } from '../node/host/journal-entry.ts';
import type { RunOutcome } from '../protocols/define.ts';
import type { LiveNetwork } from './live-network.ts';
import type { NodeLog } from './node-log.ts';

export interface ModelKeeperParts {
  readonly role: Pick<RoleDefinition, 'protocols' | 'confidential'>;
  readonly sections: LiveNetwork['sections'];
  readonly folder: string;
  readonly log: Pick<NodeLog, 'say'>;
  /** The bytes of a blob that the node has now. */
  readonly named: (blob: string) => Uint8Array | undefined;
}

export class ModelKeeper {
  readonly #parts: ModelKeeperParts;
  readonly #outcome: RunOutcome | undefined;
  readonly #section: ValueMap;
  /** The bytes are held, because the node may free the blob before its life ends. */
  #latest: { readonly round: number; readonly weights: Uint8Array } | undefined;

  constructor(parts: ModelKeeperParts) {
    const { role, sections } = parts;
    const protocol = role.confidential === true ? undefined : role.protocols.find(({ outcome }) => outcome?.modelFile !== undefined);
    this.#parts = parts;
    this.#outcome = protocol?.outcome;
    this.#section = sections[protocol?.section?.key ?? ''] ?? {};
  }

  readonly settled = (): void => {};

  readonly wrote = (entry: JournalEntry): void => {
    if (entry.entry !== 'observed' || entry.kind !== this.#outcome?.kind) return;
    const [round, blob] = [entry.data[this.#outcome.roundField], entry.data[this.#outcome.modelField]];
    if (typeof round !== 'number' || typeof blob !== 'string' || round < (this.#latest?.round ?? 0)) return;
    const weights = this.#parts.named(blob);
    if (weights !== undefined) this.#latest = { round, weights };
  };

  /** Replaces the file atomically, if a model was reported since the last call. A folder that cannot be written costs only a warning. */
  write(): void {
    const [latest, { folder, log }] = [this.#latest, this.#parts];
    if (latest === undefined) return;
    this.#latest = undefined;
    const [file, bytes] = [join(folder, 'model.safetensors'), this.#outcome!.modelFile!(this.#section, latest.weights)];
    try {
      writeFileSync(`${file}.unfinished`, bytes, { flush: true });
      renameSync(`${file}.unfinished`, file);
    } catch (error) {
      return log.say('warn', `the model of round ${latest.round} was not written to ${file}: ${(error as Error).message}`);
    }
    log.say('info', `wrote the model of round ${latest.round} to ${file}`);
  }
}
