/** Writes a finished model that a live node has received into its folder, with its metrics and its artifact. */
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { RunOutcome } from '../../../authoring/protocols/define.ts';
import type { RunStatistics } from '../../../authoring/protocols/results/statistics.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { parseJson } from '../../../kernel/values/plain-values.ts';
import { removeVersion } from '../../../platform/model-version.ts';
import { version } from '../../../platform/version.ts';
import { publishDraft, replaceThrough, writing } from '../../../platform/whole-file.ts';
import type { Artifact } from '../../../protocols/learning/private-training/artifact.ts';
import { spendingOf } from '../../../protocols/learning/private-training/spending.ts';

export interface DeliveredModel {
  readonly outcome: RunOutcome;
  readonly section: ValueMap;
  /** The name of the training. */
  readonly job: string;
  /** The data of the observation that reported the model. */
  readonly data: ValueMap;
  readonly hasOtherSettings?: boolean;
  readonly fileOf: (blob: string) => Uint8Array | undefined;
}

/** The content of a JSON file. */
export const jsonOf = (document: object): Uint8Array => Buffer.from(`${JSON.stringify(document, null, 2)}\n`);

const holds = (path: string, content: Uint8Array): boolean => existsSync(path) && readFileSync(path).equals(content);

/** Returns the file at `path` if it differs from `model` only in the version that wrote it, and otherwise `model`. */
export function preferStored(path: string, model: Uint8Array | undefined): Uint8Array | undefined {
  if (model === undefined || !existsSync(path)) return model;
  const stored = readFileSync(path);
  return Buffer.compare(removeVersion(stored), removeVersion(model)) === 0 ? stored : model;
}

/** Moves a file of another training, or of the user, out of the way. Returns its new path. */
export function setAside(folder: string, name: string): string {
  const path = join(folder, name);
  const digest = hash('sha256', readFileSync(path));
  mkdirSync(join(folder, 'earlier-models'), { recursive: true });
  const aside = join(folder, 'earlier-models', `${digest.slice(0, 12)}-${basename(name)}`);
  publishDraft(path, aside);
  return aside;
}

/** Leaves this content under a name, or no file if there is no content. Another file of that name is set aside. */
export function putFile(folder: string, name: string, content: Uint8Array | undefined): void {
  const path = join(folder, name);
  if (content !== undefined && holds(path, content)) return;
  if (existsSync(path)) setAside(folder, name);
  if (content !== undefined) replaceThrough(`${path}.unfinished`, path, writing(content, { mode: 0o600, flush: true }));
}

/** Whether a finished training of the node's network has a model without an artifact, or statistics without noise. */
function hasUnprotectedModel(folder: string): boolean {
  const models = join(folder, 'models');
  const has = (training: string, name: string): boolean => existsSync(join(models, training, name));
  const trainings = existsSync(models) ? readdirSync(models) : [];
  const hasExactStatistics = (training: string): boolean =>
    has(training, 'statistics.json') &&
    /"noise":\s*null/u.test(readFileSync(join(models, training, 'statistics.json'), 'utf8'));
  return trainings.some(
    (training) =>
      (has(training, 'model.safetensors') && !has(training, 'artifact.json')) || hasExactStatistics(training),
  );
}

/** The artifact of a model's file; undefined if the training has none. */
export function artifactOf(
  folder: string,
  delivered: Omit<DeliveredModel, 'fileOf'>,
  model: Uint8Array,
): object | undefined {
  const { outcome, section, job, data, hasOtherSettings = false } = delivered;
  if (outcome.artifact?.isWanted(section) !== true) return undefined;
  const { document } = outcome.artifact.make(section, {
    job,
    orrery: version(),
    modelDigest: hash('sha256', model),
    round: Number(data[outcome.roundField]),
    mostOfOneNode: outcome.delivery!.roundsBegun(data, section),
    isSimulated: false,
    hasOtherSettings,
    spent: spendingOf(data),
    followsUnprotected: hasUnprotectedModel(folder),
    atUs: Date.now() * 1_000,
  });
  return document;
}

/** Whether a stored artifact has at least the rounds of another, and no stronger unit. */
function claimsNoMore(text: string, other: Partial<Artifact> = {}): boolean {
  const stored = (parseJson(text) ?? {}) as Partial<Artifact>;
  const isOfRows = ({ guarantees }: Partial<Artifact>): boolean => guarantees?.[0]?.unit === 'row';
  return (stored.rounds ?? 0) >= (other.rounds ?? 0) && (isOfRows(stored) || !isOfRows(other));
}

/** The model comes last, so a reader of it finds the other files too. Returns its path. Throws the system's errors. */
export function writeDelivered(folder: string, delivered: DeliveredModel): string {
  const { outcome, data, fileOf } = delivered;
  const { bestField, metrics } = outcome.delivery!;
  const path = join(folder, 'model.safetensors');
  const model = preferStored(path, fileOf(String(data[outcome.modelField])));
  if (model === undefined) throw new Error("it is not the scenario's model");
  const best = data[bestField];
  const bestModel = typeof best === 'string' ? fileOf(best) : undefined;
  const artifact = artifactOf(folder, delivered, model);
  // A restarted node receives its model again. The artifact keeps its first date, unless more has been charged since.
  const stored = join(folder, 'artifact.json');
  const hasArtifact = existsSync(stored) && holds(path, model) && claimsNoMore(readFileSync(stored, 'utf8'), artifact);
  if (!hasArtifact) putFile(folder, 'artifact.json', artifact && jsonOf(artifact));
  putFile(folder, 'metrics.json', jsonOf(metrics(data, delivered.section)));
  putFile(folder, 'best-model.safetensors', preferStored(join(folder, 'best-model.safetensors'), bestModel));
  putFile(folder, 'model.safetensors', model);
  return path;
}

/** Returns the path of the document. Throws the system's errors. */
export function writeStatistics(folder: string, { document, lines }: RunStatistics): string {
  putFile(folder, 'statistics.txt', Buffer.from(`${lines.join('\n')}\n`));
  putFile(folder, 'statistics.json', jsonOf(document));
  return join(folder, 'statistics.json');
}
