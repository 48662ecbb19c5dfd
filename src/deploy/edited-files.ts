/**
 * Decides what a repeated `orrery deploy` does with an existing file, from the digests of the contents that it wrote
 * before.
 *
 * A user's edit is never lost. node.yaml is merged setting by setting, and roster.json node by node. Any other edited
 * file stays if the deployment does not change it. Otherwise there is a conflict: the deployment wins, and a copy of
 * the edited file is kept.
 */
import { hash } from 'node:crypto';
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import { isMap, parseDocument } from 'yaml';
import { listFoundingPeers, isSignedFormat } from '../authoring/protocols/roster/signed-roster.ts';
import { fromHex, toHex } from '../kernel/encoding/bytes.ts';
import { isShareFile } from '../live/service/data/share-files.ts';
import { parseRosterText } from '../live/service/membership/roster-store.ts';
import { rosterText } from '../live/service/network/roster.ts';

export type Content = string | Uint8Array;

/** The digests of a generated file: of its whole content, and of each part that is merged separately. */
export const Version = Schema.Struct({ digest: Schema.String, parts: Schema.Record(Schema.String, Schema.String) });
export type Version = typeof Version.Type;

/** The next content of a file. */
export interface Decision {
  readonly content: Content;
  /** Descriptions of the user's edits that `content` keeps. */
  readonly kept: readonly string[];
  /** Why `content` lacks an edit of the user, worded to follow the file's name. */
  readonly conflict?: string;
}

export const digestOf = (content: Content): string => hash('sha256', content, 'hex').slice(0, 32);
export const textOf = (content: Content): string =>
  typeof content === 'string' ? content : new TextDecoder().decode(content);
const digestOfPart = (value: unknown): string | undefined =>
  value === undefined ? undefined : digestOf(JSON.stringify(value));

const Roster = Schema.fromJsonString(
  Schema.Struct({
    nodes: Schema.Array(
      Schema.Struct({
        id: Schema.String,
        publicKey: Schema.String.check(Schema.isPattern(/^[\da-f]{64}$/u)),
        addresses: Schema.optionalKey(Schema.Array(Schema.String)),
      }),
    ),
  }),
);

/**
 * The entries of any scenario's roster; undefined if it is invalid. For a signed roster these are the entries of
 * version 1.
 */
export function rosterEntries(content: Content): (typeof Roster.Type)['nodes'] | undefined {
  const text = textOf(content);
  if (!isSignedFormat(text)) return Option.getOrUndefined(Schema.decodeUnknownOption(Roster)(text))?.nodes;
  const roster = parseRosterText(text);
  if (typeof roster === 'string') return undefined;
  return listFoundingPeers(roster).map((peer) => ({ ...peer, publicKey: toHex(peer.publicKey) }));
}

const isRoster = (name: string): boolean => /(?:^|\/)roster\.json$/u.test(name);
const isSettings = (name: string): boolean => /(?:^|\/)node\.yaml$/u.test(name);

type Parts = ReadonlyMap<string, unknown>;

function partsOf(name: string, content: Content): Parts | undefined {
  if (isRoster(name)) {
    const entries = rosterEntries(content);
    return entries && new Map(entries.map(({ id, addresses = [] }) => [id, addresses]));
  }
  if (!isSettings(name)) return undefined;
  const document = parseDocument(textOf(content));
  if (document.errors.length > 0 || !isMap(document.contents)) return undefined;
  try {
    return new Map(Object.entries(JSON.parse(JSON.stringify(document.toJS()))));
  } catch {
    return undefined; // An alias is unresolved or circular.
  }
}

export function versionOf(name: string, content: Content): Version {
  const parts = [...(partsOf(name, content) ?? [])].map(([key, value]) => [key, digestOf(JSON.stringify(value))]);
  return { digest: digestOf(content), parts: Object.fromEntries(parts) };
}

/**
 * Decides the next content of a file. `versions` are the contents that were generated for it. There are several after
 * an interrupted command, and the file may then be any of them.
 */
export function decide(name: string, existing: Content, generated: Content, versions: readonly Version[]): Decision {
  const existingDigest = digestOf(existing);
  const generatedDigest = digestOf(generated);
  const isUnedited = existingDigest === generatedDigest || versions.some(({ digest }) => digest === existingDigest);
  if (isUnedited) return { content: generated, kept: [] };
  if (versions.length === 0) return { content: generated, kept: [], conflict: 'was not written by orrery deploy' };
  // No node can use an edited share.
  if (isShareFile(name)) return { content: generated, kept: [], conflict: 'was changed' };
  // A signed roster that is generated is the folder's newest, or already includes the edits of an unsigned roster.
  if (isRoster(name) && isSignedFormat(textOf(generated))) return { content: generated, kept: [] };
  const generatedParts = partsOf(name, generated);
  if (generatedParts === undefined) {
    if (versions.every(({ digest }) => digest === generatedDigest)) {
      return { content: existing, kept: ['your edits'] };
    }
    return { content: generated, kept: [], conflict: 'was edited, and this deployment changes it too' };
  }
  const existingParts = partsOf(name, existing);
  if (existingParts === undefined) return { content: generated, kept: [], conflict: 'was edited, and was invalid' };
  const differing = [...new Set([...existingParts.keys(), ...generatedParts.keys()])].filter(
    (key) => digestOfPart(existingParts.get(key)) !== digestOfPart(generatedParts.get(key)),
  );
  const edited = differing.filter((key) =>
    versions.every(({ parts }) => parts[key] !== digestOfPart(existingParts.get(key))),
  );
  if (isRoster(name)) return mergedRoster(existing, generated, edited);
  const contested = edited.filter((key) =>
    versions.some(({ parts }) => parts[key] !== digestOfPart(generatedParts.get(key))),
  );
  const kept = edited.filter((key) => !contested.includes(key));
  const outdated = differing.filter((key) => !kept.includes(key));
  const content = withSettings(existing, generatedParts, outdated);
  if (contested.length === 0) return { content, kept };
  return { content, kept, conflict: `had your own "${contested.join('", "')}", which this deployment changes too` };
}

/** Sets `keys` in the user's own text of node.yaml, so that the user's comments stay. */
function withSettings(existing: Content, generated: Parts, keys: readonly string[]): Content {
  if (keys.length === 0) return existing;
  const document = parseDocument(textOf(existing));
  for (const key of keys) {
    if (generated.has(key)) document.set(key, generated.get(key));
    else document.delete(key);
  }
  return document.toString({ lineWidth: 0 });
}

/**
 * Merges a roster, and keeps the addresses that the user has edited. `generated` already has the edited keys
 * (site-keys.ts).
 */
function mergedRoster(existing: Content, generated: Content, edited: readonly string[]): Decision {
  const editedEntries = new Map(
    rosterEntries(existing)
      ?.filter(({ id }) => edited.includes(id))
      .map((entry) => [entry.id, entry]),
  );
  const peers = (rosterEntries(generated) ?? []).map((entry) => {
    const { addresses = [] } = editedEntries.get(entry.id) ?? entry;
    return { id: entry.id, publicKey: fromHex(entry.publicKey), addresses };
  });
  const kept = peers.filter(({ id }) => editedEntries.has(id)).map(({ id }) => `the addresses of ${id}`);
  return { content: rosterText(peers), kept };
}
