/**
 * Reads `_spark_metadata`, in which Spark's structured streaming lists the files that it has committed. Each batch has
 * a file `N`, with "v1" and then a line of JSON for each part. A file `N.compact` replaces all before it.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { unescape } from 'node:querystring';
import * as Schema from 'effect/Schema';
import { parseJson } from '../../../kernel/values/plain-values.ts';
import { isFolder } from '../../../platform/site-folders.ts';

const batchBytesMax = 256 * 1024 * 1024;
const LogEntry = Schema.Struct({ path: Schema.String, action: Schema.optionalKey(Schema.String) });

/** An error with a code and a path, so that it is reported like an error of the file system. */
const unreadableLog = (code: string, path: string): Error =>
  Object.assign(new Error(`${code}: ${path}`), { code, path });

function readBatch(path: string): (typeof LogEntry.Type)[] {
  if (statSync(path).size > batchBytesMax) throw unreadableLog('Spark log above 256 MiB', path);
  const [version, ...lines] = readFileSync(path, 'utf8').trim().split(/\r?\n/u);
  const entries: unknown[] = lines.map((line) => parseJson(line));
  const valid = entries.filter(Schema.is(LogEntry));
  if (version !== 'v1' || valid.length < entries.length) throw unreadableLog('damaged Spark log', path);
  return valid;
}

function currentBatches(log: string): string[] {
  const names = readdirSync(log).filter((name) => /^\d+(?:\.compact)?$/u.test(name));
  const ordered = names.toSorted((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10));
  const compact = ordered.findLastIndex((name) => name.endsWith('.compact'));
  return ordered.slice(Math.max(0, compact));
}

const lastPartOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** Makes the test of whether a path in `folder` is committed. Undefined without a log. Throws for a damaged one. */
export function readSparkLog(folder: string): ((name: string) => boolean) | undefined {
  const log = join(folder, '_spark_metadata');
  if (!isFolder(log)) return undefined;
  const committed = new Set<string>();
  for (const { path, action } of currentBatches(log).flatMap((name) => readBatch(join(log, name)))) {
    const decoded = `/${unescape(path).normalize('NFC')}`;
    if (action === 'delete') committed.delete(decoded);
    else committed.add(decoded);
  }

  // The log has absolute URIs, and the folder may have been copied since.
  const byFileName = Map.groupBy(committed, lastPartOf);
  return (name) => byFileName.get(lastPartOf(name))?.some((path) => path.endsWith(`/${name}`)) === true;
}
