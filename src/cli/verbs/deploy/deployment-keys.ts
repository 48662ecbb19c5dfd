/** Chooses each node's key: a site's own from a roster, the one in the folder `keys`, or a new one. */
import { existsSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { rosterEntries } from '../../../deploy/edited-files.ts';
import { siteKeysIn, type FoundRoster, type KeyHistory } from '../../../deploy/site-keys.ts';
import { fromHex, toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { decodeText } from '../../../kernel/text/text-encoding.ts';
import { allFileNames } from '../../../live/service/data/system-files.ts';
import { keyFileOf, newKey, readKeyFile, saveKeyFiles } from '../../../live/service/network/key-files.ts';
import { keepFolderOutOfGit } from '../../../platform/git-ignore.ts';
import { replaceFile } from '../../../platform/whole-file.ts';
import { problemText } from '../../../scenario/problems.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { contentOf, keepCopy, rosterNamesIn, type DeploymentRecord } from '../../../terminal/deployment-record.ts';

export interface ChosenKeys {
  readonly publicKeys: ReadonlyMap<NodeId, Uint8Array>;
  readonly history: KeyHistory;
  readonly words: readonly string[];
  /** The secret key of a node in PEM; undefined if a site keeps it. */
  pemOf(node: NodeId): string | undefined;
  /** Writes the new keys, and each node's copy. Nothing is written before. */
  save(): void;
}

/** The public key of a file in hexadecimal; undefined if there is no file. */
function publicKeyIn(file: string): string | undefined {
  if (!existsSync(file)) return undefined;
  const key = readKeyFile(file);
  if (typeof key === 'string') throw new CommandRefused(problemText({ at: { file }, path: '', message: key }));
  return toHex(key);
}

type RosterFile = FoundRoster & { readonly name: string };

function rostersIn(folder: string, { files, hasUnrecordedFiles }: DeploymentRecord): RosterFile[] {
  return rosterNamesIn(folder)
    .filter((name) => name in files || hasUnrecordedFiles)
    .map((name) => {
      const entries = rosterEntries(contentOf(join(folder, name)) ?? '');
      if (entries === undefined) {
        const form = 'a key has 64 hexadecimal digits in lower case';
        throw new CommandRefused(`${join(folder, name)} is no valid roster (${form}): mend it, or move it away`);
      }
      const keys = new Map(entries.map(({ id, publicKey }) => [id, publicKey]));
      const versions = files[name] ?? [];
      const written = Object.keys(versions[0]?.parts ?? {}).filter((node) =>
        versions.every(({ parts }) => node in parts),
      );
      return { name, keys, deleted: written.filter((node) => !keys.has(node)) };
    });
}

/**
 * For a folder without a record. A key counts as generated if `keys` has it. So do the keys of a roster that is
 * not newer than README.txt, which was written last, unless a machine lacks the node's copy.
 */
function guessedHistory(folder: string, rosters: readonly RosterFile[], held: ReadonlyMap<NodeId, string>): KeyHistory {
  const changedMs = (name: string): number => statSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const copiedKey = (roster: string, node: NodeId): string | undefined =>
    publicKeyIn(join(folder, dirname(roster), node, 'data', 'identity.pem'));
  const hasCopy = (node: NodeId, key: string): boolean => rosters.some(({ name }) => copiedKey(name, node) === key);
  const unedited = rosters.filter(({ name }) => changedMs(name) <= changedMs('README.txt'));
  const isOutvoted = (node: NodeId, key: string): boolean =>
    rosters.some((roster) => !unedited.includes(roster) && (roster.keys.get(node) ?? key) !== key);
  const generated = unedited.flatMap(({ name, keys }) =>
    [...keys]
      .filter(([node, key]) => key !== held.get(node))
      .filter(([node, key]) => name === 'roster.json' || hasCopy(node, key) || isOutvoted(node, key)),
  );
  // Where a site's key took the place of a generated one, only the node's copy may still have that.
  const listed = new Set(rosters.flatMap(({ keys }) => [...keys.values()]));
  const displaced = rosters
    .filter((roster) => !unedited.includes(roster))
    .flatMap(({ name, keys }) =>
      [...keys.keys()]
        .filter((node) => !held.has(node))
        .flatMap((node) => copiedKey(name, node) ?? [])
        .filter((key) => !listed.has(key)),
    );
  return { written: [...held.values(), ...generated.map(([, key]) => key), ...displaced], ofSites: {} };
}

/** `copies` names the file from which each node reads its key, where that is not in `keys`. */
export function chooseKeys(
  folder: string,
  record: DeploymentRecord,
  nodes: readonly NodeId[],
  copies: ReadonlyMap<NodeId, string>,
): ChosenKeys {
  const keys = join(folder, 'keys');
  const rosters = rostersIn(folder, record);
  const listed = new Set(rosters.flatMap((roster) => [...roster.keys.keys()]));
  const held = new Map(
    [...new Set([...nodes, ...listed])].flatMap((node): [NodeId, string][] => {
      const key = publicKeyIn(join(keys, keyFileOf(node)));
      return key === undefined ? [] : [[node, key]];
    }),
  );
  const before = record.keys ?? guessedHistory(folder, rosters, held);
  const found = siteKeysIn(rosters, before, held);
  if (found.kind === 'ambiguous') {
    throw new CommandRefused(`the rosters in ${folder} give ${found.node} different new keys: correct the wrong one`);
  }
  const { ofSites } = found;
  const made = new Map<NodeId, string>();
  const publicKeys = new Map(
    nodes.map((node) => {
      const known = ofSites[node] ?? held.get(node);
      if (known !== undefined) return [node, fromHex(known)];
      const { publicKey, pem } = newKey();
      made.set(node, pem);
      return [node, publicKey];
    }),
  );
  const written = new Set([...before.written, ...[...publicKeys.values()].map(toHex)]);
  refuseUnlistedKeys(copies, written);
  return {
    publicKeys,
    history: { written: [...written], ofSites },
    words: keyWords(keys, nodes, [...made.keys()], { ofSites, listed, hasCopies: copies.size > 0 }),
    pemOf(node) {
      if (node in ofSites) return undefined;
      return made.get(node) ?? decodeText(readFileSync(join(keys, keyFileOf(node)))).text;
    },
    save() {
      saveKeyFiles(keys, made);
      for (const [node, copy] of copies) {
        installKey(join(keys, keyFileOf(node)), copy, toHex(publicKeys.get(node)!), node in ofSites);
      }
    },
  };
}

function refuseUnlistedKeys(copies: ReadonlyMap<NodeId, string>, written: ReadonlySet<string>): void {
  for (const [node, copy] of copies) {
    const key = publicKeyIn(copy);
    if (key === undefined || written.has(key)) continue;
    const advice = `to use it, give ${node} the public key ${key} in roster.json; otherwise move it away`;
    throw new CommandRefused(`${copy} is a key that orrery deploy did not make, and nothing was changed: ${advice}`);
  }
}

function installKey(original: string, copy: string, wanted: string, isOfSite: boolean): void {
  mkdirSync(dirname(copy), { recursive: true });
  keepFolderOutOfGit(dirname(copy), allFileNames);
  const found = publicKeyIn(copy);
  if (found === wanted) return;
  // `keys` may have been moved away by mistake, and this be the last copy of the former key.
  if (found !== undefined && found !== publicKeyIn(original)) keepCopy(original, readFileSync(copy), 0o600);
  // Copying the machine's folder must not put an unused key over the site's own.
  if (isOfSite) rmSync(copy, { force: true });
  else replaceFile(copy, readFileSync(original), { mode: 0o600, flush: true });
}

function keyWords(
  keys: string,
  nodes: readonly NodeId[],
  made: readonly NodeId[],
  { ofSites, listed, hasCopies }: Pick<KeyHistory, 'ofSites'> & { listed: ReadonlySet<NodeId>; hasCopies: boolean },
): string[] {
  const sites = nodes.filter((node) => node in ofSites);
  const replaced = made.filter((node) => listed.has(node));
  const words = [`${keys} has the keys of ${nodes.length - sites.length} nodes, ${made.length} of them new.`];
  if (replaced.length > 0) {
    words.push(`These nodes have other keys than before, which ${keys} lacked: ${replaced.join(', ')}.`);
  }
  if (sites.length === 0) return words;
  words.push(`Kept the roster's own keys of ${sites.join(', ')}. To replace one, delete its line and deploy again.`);
  if (!hasCopies) words.push(`Where their containers start, ${join(keys, 'NODE.pem')} must have those secret keys.`);
  return words;
}
