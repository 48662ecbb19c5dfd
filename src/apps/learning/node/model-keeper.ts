/**
 * Writes the latest and the best model that a live node has reported into the node's folder, as model.safetensors and
 * best-model.safetensors.
 */
import { hash } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import type { RunOutcome } from '../../../authoring/protocols/define.ts';
import type { NodeProvenance } from '../../../authoring/protocols/results/provenance.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { explainError, showsLackOfRoom } from '../../../kernel/verdicts/aborts.ts';
import type { JournalEntry } from '../../../live/node/host/journal-entry.ts';
import type { NodeLog } from '../../../live/service/monitoring/node-log.ts';
import type { LiveNetwork } from '../../../live/service/network/live-network.ts';
import { addVersion } from '../../../platform/model-version.ts';
import { createFile, replaceThrough } from '../../../platform/whole-file.ts';
import { writeDelivered, writeStatistics } from './delivered-model.ts';

export interface ModelKeeperParts {
  readonly role: Pick<RoleDefinition, 'protocols' | 'confidential'> & { readonly name?: string };
  /** The name of the training, for the artifact of a model that the node receives. */
  readonly job?: string;
  /** Whether the training is one of the network's signed list. Its files then move to its own folder when it ends. */
  readonly isListedTraining?: boolean;
  readonly sections: LiveNetwork['sections'];
  readonly folder: string;
  readonly log: Pick<NodeLog, 'say'>;
  /** The bytes of a blob that the node has now. */
  readonly named: (blob: string) => Uint8Array | undefined;
  readonly provenance?: NodeProvenance | undefined;
}

type Reported = { readonly round: number; readonly blob: string; readonly weights: Uint8Array };

const fileNames = { latest: 'model.safetensors', best: 'best-model.safetensors' } as const;

export class ModelKeeper {
  readonly #parts: ModelKeeperParts;
  readonly #outcome: RunOutcome | undefined;
  readonly #section: ValueMap;
  readonly #isReceiver: boolean;
  /** The bytes are held, because the node may free the blob before its life ends. */
  #latest: Reported | undefined;
  #best: Reported | undefined;
  #ownsFiles = false;

  constructor(parts: ModelKeeperParts) {
    const { role, sections } = parts;
    const protocol =
      role.confidential === true ? undefined : role.protocols.find(({ outcome }) => outcome?.modelFile !== undefined);
    this.#parts = parts;
    this.#outcome = protocol?.outcome;
    this.#section = sections[protocol?.section?.key ?? ''] ?? {};
    this.#isReceiver = this.#outcome?.delivery?.isFor(role.name ?? '', this.#section) === true;
  }

  /** The best model is written at once, so that a kill does not lose it. */
  readonly settled = (): void => {
    if (this.#best !== undefined) this.#write(fileNames.best, this.#best);
    this.#best = undefined;
  };

  readonly wrote = (entry: JournalEntry): void => {
    if (this.#outcome?.statistics?.isWanted(this.#section) === true) return this.#receiveStatistics(entry);
    if (this.#isReceiver) return this.#receive(entry);
    if (entry.entry === 'life') this.#begin();
    if (entry.entry !== 'observed' || this.#outcome === undefined) return;
    if (entry.kind !== this.#outcome.kind && entry.kind !== this.#outcome.evaluatedKind) return;
    const round = entry.data[this.#outcome.roundField];
    const blob = entry.data[this.#outcome.modelField];
    if (typeof round !== 'number' || typeof blob !== 'string' || round < (this.#latest?.round ?? 0)) return;
    this.#parts.provenance?.advance(round, blob);
    const weights = this.#parts.named(blob);
    if (weights === undefined) return;
    this.#latest = { round, blob, weights };
    if (this.#outcome.isBest?.(entry.data) === true) this.#best = this.#latest;
  };

  /**
   * Replaces the file atomically, if a model was reported since the last call. A folder that cannot be written costs
   * only a warning.
   */
  write(): void {
    if (this.#latest !== undefined) this.#write(fileNames.latest, this.#latest);
    this.#latest = undefined;
  }

  #fileOf(blob: string, weights: Uint8Array): Uint8Array | undefined {
    const { provenance, isListedTraining } = this.#parts;
    const file = provenance ? provenance.modelFile(blob, weights) : this.#outcome!.modelFile!(this.#section, weights);
    // The signed list of trainings names their models by SHA-256, on which nodes of all versions must agree.
    return file === undefined || isListedTraining === true ? file : addVersion(file);
  }

  /** A finished model is written at once, before the node acknowledges it. */
  #receive(entry: JournalEntry): void {
    const outcome = this.#outcome!;
    if (entry.entry !== 'observed' || entry.kind !== outcome.delivery!.kind) return;
    const { folder, log, named, job = 'training' } = this.#parts;
    const { hasOtherSettings = false } = this.#parts.provenance ?? {};
    const { data } = entry;
    const fileOf = (blob: string): Uint8Array | undefined => {
      const weights = named(blob);
      return weights && this.#fileOf(blob, weights);
    };
    try {
      const file = writeDelivered(folder, { outcome, section: this.#section, job, data, fileOf, hasOtherSettings });
      log.say(this.#parts.isListedTraining === true ? 'debug' : 'info', `the finished model is in ${file}`);
    } catch (error) {
      this.#reportUnwritten('the finished model', error);
    }
  }

  /** Sums are no model, so only the nodes that receive the finished ones write a file. */
  #receiveStatistics(entry: JournalEntry): void {
    const { delivery, statistics, modelField } = this.#outcome!;
    if (!this.#isReceiver || entry.entry !== 'observed' || entry.kind !== delivery!.kind) return;
    const { folder, log, named, isListedTraining } = this.#parts;
    try {
      const sums = named(String(entry.data[modelField]));
      const made = sums && statistics!.make(this.#section, sums, Number(entry.data['stepsCharged'] ?? 0));
      if (made === undefined) return log.say('warn', 'there are no statistics, because no round had enough sites');
      const file = writeStatistics(folder, made);
      log.say(isListedTraining === true ? 'debug' : 'info', `the statistics are in ${file}`);
    } catch (error) {
      this.#reportUnwritten('the file of statistics', error);
    }
  }

  /** Without room, the node ends, so that it does not count as finished and its supervisor starts it again. */
  #reportUnwritten(what: string, error: unknown): void {
    const { folder, log } = this.#parts;
    const remedy = 'Mend that and restart the node, which then receives it again';
    const message = `${what} was not written to ${folder}: ${(error as Error).message}. ${remedy}`;
    if (showsLackOfRoom(error)) throw new Error(message, { cause: error });
    log.say('error', message);
  }

  #write(name: string, { round, blob, weights }: Reported): void {
    const { folder, log } = this.#parts;
    const file = join(folder, name);
    const warn = (why: string): void =>
      log.say('warn', `the model of round ${round} was not written to ${file}: ${why}`);
    const bytes = this.#fileOf(blob, weights);
    if (bytes === undefined) return warn("it is not the scenario's model");
    try {
      replaceThrough(`${file}.unfinished`, file, (draft) => {
        writeFileSync(draft, bytes, { mode: 0o600, flush: true });
        this.#setEarlierAside();
      });
    } catch (error) {
      return warn(explainError(error));
    }
    log.say('info', `wrote the model of round ${round} to ${file}`);
  }

  /** Once a new training has records, a restart could not tell its files from those of the one before. */
  #begin(): void {
    try {
      this.#setEarlierAside();
    } catch (error) {
      this.#parts.log.say('warn', `an earlier model was not set aside: ${(error as Error).message}`);
    }
  }

  /** Copies the files of another training, or of the user. The last model stays too, because `start` may name it. */
  #setEarlierAside(): void {
    const { folder, log, provenance } = this.#parts;
    if (this.#ownsFiles || provenance === undefined) return;
    for (const name of Object.values(fileNames)) {
      const file = join(folder, name);
      const bytes = existsSync(file) ? new Uint8Array(readFileSync(file)) : undefined;
      if (bytes === undefined || provenance.continues(bytes)) continue;
      const aside = join(folder, 'earlier-models', `${hash('sha256', bytes).slice(0, 12)}-${name}`);
      if (!existsSync(aside)) createFile(aside, bytes, { mode: 0o600, flush: true });
      if (name === fileNames.best) rmSync(file);
      log.say('warn', `${file} is not of this training, and is kept as ${aside}`);
    }
    this.#ownsFiles = true;
  }
}
