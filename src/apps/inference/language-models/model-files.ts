/** Reads the files of a model, wherever they came from: small ones as text, and safetensors files tensor by tensor. */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import * as Schema from 'effect/Schema';
import { groupDigits } from '../../../kernel/text/plain-words.ts';
import { decodeJson, parseJsonObject } from '../../../ml/language/json-files.ts';
import { LanguageModelRefused, refuse, refusingAs } from '../../../ml/language/refused.ts';
import { checkpointTypes, type StoredTensor } from '../../../ml/language/stored-tensors.ts';
import { headerExtent, headerOf, placedTensors, quotedName } from '../../../ml/models/safetensors-reader.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';

/** The path of one of a model's files on this machine, after any download; undefined if the model has no such file. */
export type ModelFiles = (name: string, bytesMax: number) => Promise<string | undefined>;

const textBytesMax = 48 * 1024 * 1024;
const weightFileBytesMax = 256 * 1024 * 1024 * 1024;
const shardsMax = 1_000;
/** One call of `read` takes less than 2 GiB. */
const readBytesMax = 1024 * 1024 * 1024;
const pointerStart = 'version https://git-lfs';

function sizeOf(path: string, bytesMax: number): number {
  const status = orRefuseAs(LanguageModelRefused, 'read', path, () => statSync(path));
  if (!status.isFile()) refuse(`${basename(path)} is not a file`);
  if (status.size > bytesMax) {
    refuse(`${basename(path)} has ${groupDigits(status.size)} bytes, and at most ${groupDigits(bytesMax)} are read`);
  }
  if (new TextDecoder().decode(readRange(path, 0, Math.min(status.size, pointerStart.length))) === pointerStart) {
    refuse(`${basename(path)} is only a pointer of Git LFS: run "git lfs pull" in the model's folder`);
  }
  return status.size;
}

function readRange(path: string, from: number, length: number): Uint8Array {
  const bytes = refusingAs(
    `${groupDigits(length)} bytes of ${basename(path)} do not fit into memory`,
    () => new Uint8Array(length),
  );
  orRefuseAs(LanguageModelRefused, 'read', path, () => {
    const file = openSync(path, 'r');
    try {
      for (let done = 0; done < length;) {
        const count = readSync(file, bytes.subarray(done), 0, Math.min(readBytesMax, length - done), from + done);
        if (count === 0) refuse(`${basename(path)} became shorter while it was read`);
        done += count;
      }
    } finally {
      closeSync(file);
    }
  });
  return bytes;
}

export async function readText(files: ModelFiles, name: string): Promise<string | undefined> {
  const path = await files(name, textBytesMax);
  if (path === undefined) return undefined;
  const bytes = readRange(path, 0, sizeOf(path, textBytesMax));
  return refusingAs(`${name} is not UTF-8 text`, () => new TextDecoder('utf-8', { fatal: true }).decode(bytes));
}

const indexName = 'model.safetensors.index.json';
const Index = Schema.Struct({ weight_map: Schema.Record(Schema.String, Schema.String) });

/** The tensors of model.safetensors, or of all shards that its index names. Only the headers are read. */
export async function readCheckpoint(files: ModelFiles): Promise<StoredTensor[]> {
  const single = await files('model.safetensors', weightFileBytesMax);
  if (single !== undefined) return tensorsIn(single);
  const index =
    (await readText(files, indexName)) ??
    refuse(
      `it has neither model.safetensors nor ${indexName}; convert other weights with save_pretrained of transformers`,
    );
  const shards = new Set(Object.values(decodeJson(indexName, Index, parseJsonObject(indexName, index)).weight_map));
  if (shards.size > shardsMax) refuse(`${indexName} names more than ${groupDigits(shardsMax)} files`);
  const tensors: StoredTensor[][] = [];
  for (const shard of shards) {
    if (!/^\w[\w.-]{0,150}\.safetensors$/u.test(shard)) {
      refuse(`${indexName} names ${quotedName(shard)}, not a safetensors file beside it`);
    }
    tensors.push(
      tensorsIn((await files(shard, weightFileBytesMax)) ?? refuse(`${shard} is missing, and ${indexName} names it`)),
    );
  }
  return tensors.flat();
}

function tensorsIn(path: string): StoredTensor[] {
  const size = sizeOf(path, weightFileBytesMax);
  const dataBegin = headerExtent(readRange(path, 0, Math.min(size, 8)));
  const placed = refusingAs(basename(path), () => {
    return placedTensors(headerOf(readRange(path, 0, Math.min(size, dataBegin))), size - dataBegin, checkpointTypes);
  });
  return placed.map(({ name, type, shape, begin, end }) => {
    return { name, type, shape, read: () => readRange(path, dataBegin + begin, end - begin) };
  });
}
