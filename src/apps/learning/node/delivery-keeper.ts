/**
 * Writes the models that a user's own role delivers into its live node's folder, with metrics.json and artifact.json.
 */
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { ProtocolDefinition, RunOutcome } from '../../../authoring/protocols/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { Observation } from '../../../kernel/properties.ts';
import type { BlobStore } from '../../../kernel/storage/blobs.ts';
import { parseJson } from '../../../kernel/values/plain-values.ts';
import type { JournalEntry } from '../../../live/node/host/journal-entry.ts';
import { addVersion } from '../../../platform/model-version.ts';
import { replaceThrough, writing } from '../../../platform/whole-file.ts';
import type { Artifact } from '../../../protocols/learning/private-training/artifact.ts';
import { artifactOf, jsonOf, setAside } from './delivered-model.ts';
import type { ModelKeeperParts } from './model-keeper.ts';

/** A delivered model. It holds the bytes, because the node may free the blob before the file is written. */
interface Delivery {
  readonly kind: string;
  readonly data: ValueMap;
  readonly round: number;
  readonly blob: string;
  readonly weights: Uint8Array;
  isWritten: boolean;
}

/** The files have the same names as in the folder of a run. */
const modelFile = 'model.safetensors';
const metricsFile = 'metrics.json';
const artifactFile = 'artifact.json';
const namedModelsFolder = 'trained-models';

/** Writes the files when the model of the last round is delivered, and when the actor has ended. */
export class DeliveryKeeper {
  readonly #parts: ModelKeeperParts;
  readonly #outcome: RunOutcome;
  readonly #section: ValueMap;
  /** The newest delivery for each file, by the file's path in the node's folder. */
  readonly #deliveries = new Map<string, Delivery>();
  /** By path, the SHA-256 of what this process has written. Any other content is set aside before it is replaced. */
  readonly #writtenDigests = new Map<string, string>();
  /**
   * The blobs of the section, such as the test rows. Unlike the actor's blobs, they remain after the actor has ended.
   */
  readonly #sectionBlobs: BlobStore;
  readonly #lastRound: number;
  /**
   * The kind of observation that reports the main model. At sites, a model may have no score, and so no
   * `round-evaluated`.
   */
  readonly #modelKind: string;
  /** Whether the current step has delivered a model of the last round. */
  #isDue = false;

  constructor({ outcome, section }: ProtocolDefinition, parts: ModelKeeperParts, shared: BlobStore) {
    this.#parts = parts;
    this.#outcome = outcome!;
    this.#section = parts.sections[section!.key]!;
    this.#lastRound = Number(this.#section['rounds']);
    this.#sectionBlobs = shared;
    const { kind, delivery } = this.#outcome;
    this.#modelKind = delivery?.isFor(parts.role.name ?? '', this.#section) === true ? delivery.kind : kind;
  }

  readonly wrote = (entry: JournalEntry): void => {
    const { namedKind, roundField, modelField } = this.#outcome;
    const modelKind = this.#modelKind;
    if (entry.entry !== 'observed' || (entry.kind !== modelKind && entry.kind !== namedKind)) return;
    const { kind, data } = entry;
    // A role may observe any name, so only its last part is used. The path must not lead out of the folder.
    const name =
      kind === modelKind ? modelFile : join(namedModelsFolder, `${basename(String(data['name']))}.safetensors`);
    const round = Number(data[roundField]);
    const blob = String(data[modelField]);
    const weights = this.#parts.named(blob);
    if (weights === undefined || round < (this.#deliveries.get(name)?.round ?? 0)) return;
    this.#deliveries.set(name, { kind, data, round, blob, weights, isWritten: false });
    this.#isDue ||= round >= this.#lastRound;
  };

  /** Writes the last round's model at the end of its step, because a role need not finish after its last round. */
  readonly settled = (): void => {
    if (this.#isDue) this.write(this.#lastRound);
  };

  /**
   * Writes the new models from `roundMin` on. The metrics are written first, so that a reader who finds a model finds
   * them too.
   */
  write(roundMin: number = 0): void {
    this.#isDue = false;
    const unwritten = [...this.#deliveries].filter(([, { isWritten, round }]) => !isWritten && round >= roundMin);
    if (unwritten.length === 0) return;
    this.#writeFile(metricsFile, 'the metrics', () => this.#makeMetrics());
    for (const [name, delivery] of unwritten) {
      const make = (): Uint8Array => addVersion(this.#outcome.modelFile!(this.#section, delivery.weights));
      if (name === modelFile) this.#writeFile(artifactFile, 'the artifact', () => this.#makeArtifact(delivery, make));
      delivery.isWritten = this.#writeFile(name, `the model of round ${delivery.round}`, make);
    }
  }

  /**
   * The bytes of metrics.json, computed as for a run with only this node's deliveries. They cannot list the learners'
   * shares.
   */
  #makeMetrics(): Uint8Array | undefined {
    const watch = this.#outcome.result?.watch(this.#section);
    for (const { kind, data } of this.#deliveries.values()) watch?.observe({ kind, data, honest: true } as Observation);
    const model = this.#deliveries.get(modelFile);
    const read = (blob: string): Uint8Array | undefined =>
      blob === model?.blob ? model.weights : this.#sectionBlobs.named(blob);
    const result = watch?.end(model?.blob ?? null, {}, read).stated;
    return result && jsonOf(result.document);
  }

  /**
   * The bytes of artifact.json; undefined without privacy. They are also undefined if the stored artifact is for the
   * same model and counts more rounds. A restarted node may have forgotten charges, and must not replace that artifact
   * by a lower ε.
   */
  #makeArtifact({ data }: Delivery, makeModel: () => Uint8Array): Uint8Array | undefined {
    if (this.#outcome.artifact?.isWanted(this.#section) !== true) return undefined;
    const { folder, job = 'training', provenance } = this.#parts;
    const delivered = { outcome: this.#outcome, section: this.#section, job, data };
    const hasOtherSettings = provenance?.hasOtherSettings === true;
    const artifact = artifactOf(folder, { ...delivered, hasOtherSettings }, makeModel()) as Artifact;
    const path = join(folder, artifactFile);
    const stored = Object(existsSync(path) && parseJson(readFileSync(path, 'utf8'))) as Partial<Artifact>;
    const isWeaker = stored.model?.sha256 === artifact.model.sha256 && (stored.rounds ?? 0) > artifact.rounds;
    return isWeaker ? undefined : jsonOf(artifact);
  }

  /**
   * Replaces a file atomically, and returns whether it was written. A folder that cannot be written causes only a
   * warning.
   */
  #writeFile(name: string, what: string, make: () => Uint8Array | undefined): boolean {
    const { folder, log } = this.#parts;
    const path = join(folder, name);
    try {
      const bytes = make();
      if (bytes === undefined) return false;
      const digest = hash('sha256', bytes);
      const existingDigest = existsSync(path) ? hash('sha256', readFileSync(path)) : undefined;
      if (
        existingDigest !== undefined &&
        existingDigest !== digest &&
        existingDigest !== this.#writtenDigests.get(name)
      ) {
        log.say('info', `the earlier ${path} is kept as ${setAside(folder, name)}`);
      }
      mkdirSync(dirname(path), { recursive: true });
      replaceThrough(`${path}.unfinished`, path, writing(bytes, { mode: 0o600, flush: true }));
      this.#writtenDigests.set(name, digest);
    } catch (error) {
      log.say('warn', `could not write ${what} to ${path}: ${(error as Error).message}`);
      return false;
    }
    log.say('info', `wrote ${what} to ${path}`);
    return true;
  }
}
