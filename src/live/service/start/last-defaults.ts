/**
 * The file defaults.json in a node's folder, which holds the defaults of the node's last start.
 *
 * `orrery deploy` writes the defaults into its copy of a scenario. But a node may also read a user's own file, or have
 * overrides of its own. This file keeps the settings of such a node the same through an upgrade
 * (scenario/stored/kept-defaults.ts).
 */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { parseJson } from '../../../kernel/values/plain-values.ts';
import { keepFolderOutOfGit } from '../../../platform/git-ignore.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { replaceFile } from '../../../platform/whole-file.ts';
import type { UnderWay } from '../../../scenario/stored/beginning.ts';
import { firstEdition } from '../../../scenario/stored/edition.ts';
import { KeptDefaults } from '../../../scenario/stored/kept-defaults.ts';
import { lastDefaultsName } from '../../node/storage/node-folder.ts';
import { NodeFolderRefused } from '../../node/storage/refused.ts';
import type { NodeConfiguration } from '../configuration/node-configuration.ts';
import { allFileNames } from '../data/system-files.ts';
import { hasRunIn } from '../machine/member-places.ts';

const format = 1;
const LastDefaults = Schema.Struct({ format: Schema.Literal(format), defaults: KeptDefaults });

const readText = (file: string): string =>
  orRefuseAs(NodeFolderRefused, 'read', file, () => readFileSync(file, 'utf8'));

/** What a node's folder says of the work that it has begun. Throws `NodeFolderRefused`. */
export function readUnderWay({ id, data }: Pick<NodeConfiguration, 'id' | 'data'>): UnderWay {
  // The nodes of a machine have their folders below `data`.
  const folder = [data, join(data, id)].find(hasRunIn);
  if (folder === undefined) return {};

  const file = join(folder, lastDefaultsName);
  // Only Orrery 0.5.0 and earlier versions have run a node without writing the file.
  if (!existsSync(file)) return { unmarkedEdition: firstEdition };
  const content: unknown = parseJson(readText(file));
  if (Schema.is(LastDefaults)(content)) return { lastStart: content.defaults as KeptDefaults };

  const remedy = `put back a copy, or replace its content by {"format":${format},"defaults":{}} to use the scenario alone`;
  throw new NodeFolderRefused(`${file} is damaged, or of a later Orrery: ${remedy}`, file);
}

/** Stores the defaults with which a node starts, before it writes any record. Throws `NodeFolderRefused`. */
export function saveLastDefaults(folder: string, defaults: KeptDefaults): void {
  const file = join(folder, lastDefaultsName);
  const text = `${JSON.stringify({ format, defaults })}\n`;
  const before = existsSync(file) ? readText(file) : undefined;
  if (before === text) return;
  // A new folder may hold a user's file of that name.
  if (before !== undefined && !Schema.is(LastDefaults)(parseJson(before))) {
    throw new NodeFolderRefused(`${file} is not a node's file, and the node needs that name: move the file away`, file);
  }

  orRefuseAs(NodeFolderRefused, 'write to', folder, () => {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    keepFolderOutOfGit(folder, allFileNames);
    replaceFile(file, text, { mode: 0o600, flush: true });
  });
}
