/**
 * Writes releases.jsonl, which tells a site's owner what has left the site. Each *release*, such as an update that is
 * sent to another node, gets one line of JSON. All trainings share the file.
 *
 * A line is on the disk before its release is sent. A node that cannot write it stops.
 */
import { appendFileSync, closeSync, fstatSync, fsyncSync, openSync, readSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeWatcher } from '../../../live/node/host/watcher.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import { valueToJson } from '../../../platform/json-value.ts';
import { isFilePresent } from '../../../platform/optional-file.ts';
import { FolderRefused, orRefuse } from '../../../platform/refused.ts';
import { syncFolder } from '../../../platform/whole-file.ts';

const releaseLogName = 'releases.jsonl';

/** A release is sent again until it is acknowledged. This many of the latest are remembered, and logged only once. */
const rememberedMax = 64;

/** Why the existing log in a node's folder cannot be opened. A full disk shows only when a line is written. */
export function whyLogIsUnwritable(folder: string): string | undefined {
  const path = join(folder, releaseLogName);
  try {
    if (isFilePresent(FolderRefused, path)) orRefuse('write', path, () => closeSync(openSync(path, 'a+')));
    return undefined;
  } catch (error) {
    if (error instanceof FolderRefused) return error.message;
    throw error;
  }
}

/** A full disk or a power loss may have left half a line. */
function endsWithinLine(descriptor: number): boolean {
  const { size } = fstatSync(descriptor);
  if (size === 0) return false;
  const lastByte = Buffer.alloc(1);
  readSync(descriptor, lastByte, 0, 1, size - 1);
  return lastByte.toString() !== '\n';
}

function appendDurably(path: string, line: string): void {
  const isNew = !isFilePresent(FolderRefused, path);
  const descriptor = openSync(path, 'a+', 0o600);
  try {
    appendFileSync(descriptor, `${endsWithinLine(descriptor) ? '\n' : ''}${line}\n`);
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
  if (isNew) syncFolder(dirname(path));
}

type LastLine = { readonly training: number; readonly isReset: boolean };

/** The start of a line. JSON escapes the line breaks within a value, so no role's message can imitate it. */
const lineStart = /\n\{"time":"[^"]*","training":(\d+),("what":"reset")?/gu;

/** The start of a line that a site writes once it has used its rows in a round. */
const roundLineStart = /\n\{"time":"[^"]*","training":(\d+),"what":"(?!refusal")[^"]*","round":/gu;

/** Reads ever longer ends of the file, because a line has no fixed length. */
function readLastLine(path: string, start: RegExp): LastLine | undefined {
  const descriptor = openSync(path, 'r');
  try {
    const { size } = fstatSync(descriptor);
    for (let length = 65_536; ; length *= 4) {
      const end = Buffer.alloc(Math.min(length, size));
      readSync(descriptor, end, 0, end.length, size - end.length);
      const isWhole = end.length === size;
      const last = [...`${isWhole ? '\n' : ''}${end.toString()}`.matchAll(start)].at(-1);
      if (last !== undefined) return { training: Number(last[1]), isReset: last[2] !== undefined };
      if (isWhole) return undefined;
    }
  } finally {
    closeSync(descriptor);
  }
}

function findLastLine(folder: string, start: RegExp = lineStart): LastLine | undefined {
  const path = join(folder, releaseLogName);
  return isFilePresent(FolderRefused, path) ? orRefuse('read', path, () => readLastLine(path, start)) : undefined;
}

/** The number of the present training at a site of own roles, where no registrar numbers the trainings. */
export const findLoggedTraining = (folder: string): number => findLastLine(folder)?.training ?? 1;

/** The number of the last training in which the site has released something of a round. Throws `FolderRefused`. */
export const findTrainingOfLastRound = (folder: string): number | undefined =>
  findLastLine(folder, roundLineStart)?.training;

/** Begins the next training in such a site's log, unless the present one has no line yet. Throws `NodeRefused`. */
export function logReset(folder: string): void {
  const last = findLastLine(folder);
  if (last !== undefined && !last.isReset) new ReleaseLog(folder, last.training + 1).append({ what: 'reset' });
}

/** Appends to the log of one node. */
export class ReleaseLog {
  readonly #path: string;
  readonly #training: number;
  #latest: readonly string[] = [];

  /** `folder` is the node's own, and `training` the number of the one that it is in. */
  constructor(folder: string, training: number) {
    this.#path = join(folder, releaseLogName);
    this.#training = training;
  }

  /** Appends each observation of this kind. Its error drops the later effects of the step, and so the release. */
  watch(kind: string): NodeWatcher {
    return {
      wrote: (entry) => {
        if (entry.entry === 'observed' && entry.kind === kind) this.append(entry.data);
      },
      settled: () => {},
    };
  }

  /** Throws `NodeRefused`, and the release must not be sent then. */
  append(release: ValueMap): void {
    const key = valueToJson(release);
    if (this.#latest.includes(key)) return;

    const line = valueToJson({ time: new Date().toISOString(), training: this.#training, ...release });
    try {
      orRefuse('write', this.#path, () => appendDurably(this.#path, line));
    } catch (error) {
      if (!(error instanceof FolderRefused)) throw error;
      const effect = 'This site releases nothing until it can write its log';
      throw new NodeRefused(`${error.message}. ${effect}: correct that, and start the node again`, { cause: error });
    }
    this.#latest = [key, ...this.#latest].slice(0, rememberedMax);
  }
}
