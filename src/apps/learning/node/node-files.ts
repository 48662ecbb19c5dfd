/** Reads and writes the small JSON files that a site keeps in its node's folder. */
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import { readOptionalFile } from '../../../platform/optional-file.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { replaceFile } from '../../../platform/whole-file.ts';

/** Undefined if there is no such file. `remedy` says what to do about a damaged one. Throws `FolderRefused`. */
export function readNodeFile<Content>(
  path: string,
  schema: Schema.Codec<Content>,
  remedy: string,
): Content | undefined {
  const bytes = readOptionalFile(FolderRefused, path);
  if (bytes === undefined) return undefined;
  const decoded = Schema.decodeUnknownOption(Schema.fromJsonString(schema))(bytes.toString());
  if (Option.isSome(decoded)) return decoded.value;
  throw new FolderRefused(`${path} is damaged, or a later Orrery wrote it: ${remedy}`, path);
}

/** Writes a file of format 1 that only the owner can read. It is on the disk afterwards. Throws `FolderRefused`. */
export function writeNodeFile(path: string, content: object): void {
  replaceFile(path, `${JSON.stringify({ format: 1, ...content }, null, 2)}\n`, { mode: 0o600, flush: true });
}
