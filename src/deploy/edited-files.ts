/**
 * Decides what a repeated `orrery deploy` does with a file that exists, from the digests of what it wrote there before.
 *
 * An edit is never lost. node.yaml is merged by setting, and roster.json by node. Any other edited file stays if the
 * deployment needs no change of it, and is a conflict otherwise: the deployment wins, and a copy of the file is kept.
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

/** What was generated for a file once: the digest of the whole, and of each part that is merged by itself. */
export const Version = Schema.Struct({ digest: Schema.String, parts: Schema.Record(Schema.String, Schema.String) });
export type Version = typeof Version.Type;

/** The next content of a file. */
export interface Decision {
  readonly content: Content;
  /** Names the user's edits that `content` has. */
  readonly kept: readonly string[];
  /** Why `content` lacks something of the user's. It continues a sentence that begins with the file. */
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

/** The entries of a roster of any scenario; undefined for an invalid one. A signed one gives those of version 1. */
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

/** `versions` has several entries after an interrupted command: the file may then be any of them. */
export function decide(name: string, found: Content, wanted: Content, versions: readonly Version[]): Decision {
  const foundDigest = digestOf(found);
  const wantedDigest = digestOf(wanted);
  const isUnedited = foundDigest === wantedDigest || versions.some(({ digest }) => digest === foundDigest);
  if (isUnedited) return { content: wanted, kept: [] };
  if (versions.length === 0) return { content: wanted, kept: [], conflict: 'was not written by orrery deploy' };
  // No node can use an edited share.
  if (isShareFile(name)) return { content: wanted, kept: [], conflict: 'was changed' };
  // A signed roster is the newest of the folder, or has taken over the edits of an unsigned one.
  if (isRoster(name) && isSignedFormat(textOf(wanted))) return { content: wanted, kept: [] };
  const wantedParts = partsOf(name, wanted);
  if (wantedParts === undefined) {
    if (versions.every(({ digest }) => digest === wantedDigest)) {
      return { content: found, kept: ['your edits'] };
    }
    return { content: wanted, kept: [], conflict: 'was edited, and this deployment changes it too' };
  }
  const foundParts = partsOf(name, found);
  if (foundParts === undefined) return { content: wanted, kept: [], conflict: 'was edited, and was invalid' };
  const differing = [...new Set([...foundParts.keys(), ...wantedParts.keys()])].filter(
    (key) => digestOfPart(foundParts.get(key)) !== digestOfPart(wantedParts.get(key)),
  );
  const edited = differing.filter((key) =>
    versions.every(({ parts }) => parts[key] !== digestOfPart(foundParts.get(key))),
  );
  if (isRoster(name)) return mergedRoster(found, wanted, edited);
  const contested = edited.filter((key) =>
    versions.some(({ parts }) => parts[key] !== digestOfPart(wantedParts.get(key))),
  );
  const kept = edited.filter((key) => !contested.includes(key));
  const outdated = differing.filter((key) => !kept.includes(key));
  const content = withSettings(found, wantedParts, outdated);
  if (contested.length === 0) return { content, kept };
  return { content, kept, conflict: `had your own "${contested.join('", "')}", which this deployment changes too` };
}

/** Changes the user's text, so that its comments stay. */
function withSettings(found: Content, wanted: Parts, keys: readonly string[]): Content {
  if (keys.length === 0) return found;
  const document = parseDocument(textOf(found));
  for (const key of keys) {
    if (wanted.has(key)) document.set(key, wanted.get(key));
    else document.delete(key);
  }
  return document.toString({ lineWidth: 0 });
}

/** Keeps edited addresses. `wanted` has the edited keys already (site-keys.ts). */
function mergedRoster(found: Content, wanted: Content, edited: readonly string[]): Decision {
  const own = new Map(
    rosterEntries(found)
      ?.filter(({ id }) => edited.includes(id))
      .map((entry) => [entry.id, entry]),
  );
  const peers = (rosterEntries(wanted) ?? []).map((entry) => {
    const { addresses = [] } = own.get(entry.id) ?? entry;
    return { id: entry.id, publicKey: fromHex(entry.publicKey), addresses };
  });
  const kept = peers.filter(({ id }) => own.has(id)).map(({ id }) => `the addresses of ${id}`);
  return { content: rosterText(peers), kept };
}
