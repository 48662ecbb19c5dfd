/**
 * The *roster* is the list of a network's nodes and their keys. In format 2 it has a version, and the signature of one
 * node, the *registrar*.
 *
 * The registrar's first public key names the network. An entry is invited, then a member, then removed, and never goes
 * back. Entries stay for ever, so no id and no key is used twice. Only the replacement of the registrar's key
 * (spare-keys.ts) overrides these rules.
 */
import * as Result from 'effect/Result';
import * as Schema from 'effect/Schema';
import * as Parser from 'effect/SchemaParser';
import type { Signer, VerifySignature } from '../../../crypto/identity.ts';
import { statementBytes } from '../../../crypto/statements.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { RosterState } from '../../../kernel/contract.ts';
import { fromHex, toHex } from '../../../kernel/encoding/bytes.ts';
import { compareNodeIds, compareText, parseNodeId, type NodeId, type KeyedNode } from '../../../kernel/ids.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { parseJson } from '../../../kernel/values/plain-values.ts';
import { formatMisfits } from '../schemas/json-form.ts';

export const signedRosterFormat = 2;
/** The most members and open invitations at one time. */
export const rosterMembersMax = 400;
/** The most entries, including removed entries. */
export const entriesMax = 800;
/** How often the registrar's key can be replaced. */
export const spareKeysMax = 16;
/**
 * Each of the registrar's keys signs only in its own range of this many versions. Whatever a replaced key signs is
 * therefore older than all that its successor signs, and everything that compares versions prefers the successor. The
 * first key has this limit even in a roster without spare keys, because a thief could simply leave them out.
 */
export const versionsPerKey = 1_000_000;

const hexOf = (digits: number) =>
  Schema.String.check(
    Schema.isPattern(new RegExp(`^[\\da-f]{${digits}}$`, 'u'), {
      expected: `${digits} hexadecimal digits in lower case`,
    }),
  );
export const KeyHex = hexOf(64);
export const SignatureHex = hexOf(128);
export const Id = Schema.String.check(
  Schema.makeFilter((text) => parseNodeId(text) !== undefined, { expected: 'a node such as worker-03' }),
);
export const IsoTime = Schema.String.check(
  Schema.isPattern(/^\d{4}-(?:0[1-9]|1[0-2])-[0-3]\dT[0-2]\d:[0-5]\d:[0-5]\d\.\d{3}Z$/u, {
    expected: 'a time such as 2030-01-31T12:00:00.000Z',
  }),
);
/**
 * The outline of a multiaddr over TCP. A live node also has libp2p parse each address before the registrar signs it.
 */
const addressPattern = /^(?=.{1,300}$)\/+(?:ip[46]|dns[46]?)\/[\w.:-]+\/tcp\/[\w./:-]+$/u;
export const Addresses = Schema.Array(
  Schema.String.check(Schema.isPattern(addressPattern, { expected: 'an address such as /ip4/192.0.2.1/tcp/4001' })),
).check(Schema.isMaxLength(4, { expected: 'at most 4 addresses' }));

const RosterEntry = Schema.Struct({
  id: Id,
  /** Absent until the node has joined. */
  publicKey: Schema.optionalKey(KeyHex),
  addresses: Schema.optionalKey(Addresses),
  /** The public half of the node's invitation; absent for a node whose key `orrery deploy` made. */
  invitation: Schema.optionalKey(Schema.Struct({ key: KeyHex, expires: IsoTime })),
  /** For a *mate*: the node whose machine it shares. The two nodes join and are removed together. */
  beside: Schema.optionalKey(Id),
  /** The registrar's signature of the removal. It proves the removal to the node without showing it the roster. */
  removed: Schema.optionalKey(SignatureHex),
});
export type RosterEntry = typeof RosterEntry.Type;

const RoleTerms = Schema.Struct({
  /** The roles that would not learn of a further node of this role. */
  unnoticedBy: Schema.Array(Schema.String),
  /** Whether this role's nodes dial each other. */
  needsAddress: Schema.Boolean,
  needsMajority: Schema.Boolean,
  /** The roles of the mates that a further node of this role gets, such as its carrier. */
  mates: Schema.optionalKey(Schema.Array(Schema.String)),
  /**
   * Whether this role's nodes always run the deployed scenario, as a carrier's nodes do, and so take no submitted work.
   */
  keepsScenario: Schema.optionalKey(Schema.Boolean),
  /** Whether this role's nodes take submitted work from a registrar whose role is not the role that asks for work. */
  takesWork: Schema.optionalKey(Schema.Boolean),
  /** Why no further node of this role could do its work. */
  whyFixed: Schema.optionalKey(Schema.String),
});
export type RoleTerms = typeof RoleTerms.Type;

/** The registrar's first key, then its spare keys in their order, and the first key's signature of that list. */
export const RegistrarKeys = Schema.Struct({
  keys: Schema.Array(KeyHex).check(Schema.isMaxLength(1 + spareKeysMax)),
  signature: SignatureHex,
});
export type RegistrarKeys = typeof RegistrarKeys.Type;

const SignedRoster = Schema.Struct({
  format: Schema.Literal(signedRosterFormat),
  version: Schema.Int.check(Schema.isGreaterThanOrEqualTo(1)),
  registrar: Id,
  roles: Schema.Record(Schema.String, RoleTerms),
  registrarKeys: Schema.optionalKey(RegistrarKeys),
  nodes: Schema.Array(RosterEntry).check(Schema.isMaxLength(entriesMax)),
  signature: SignatureHex,
});
export type SignedRoster = typeof SignedRoster.Type;

/** What a signature covers. A signature for one `kind` is invalid for every other kind. */
export interface Document {
  readonly kind: string;
  readonly version: number;
  readonly body: Value;
}

const bytesOf = ({ kind, version, body }: Document): Uint8Array =>
  statementBytes({ domain: `network/${kind}`, slot: version, value: body });

export const signDocument = (signer: Signer, document: Document): string => toHex(signer.sign(bytesOf(document)));

export const isSignatureOf = (key: string, document: Document, signature: unknown, verify: VerifySignature): boolean =>
  Schema.is(SignatureHex)(signature) && verify(fromHex(signature), bytesOf(document), fromHex(key));

/** The document that the registrar signs to remove a node. */
export const removalOf = (id: NodeId): Document => ({ kind: 'removal', version: 1, body: id });

/**
 * A site signs this with its new key, to prove that it holds that key. `registrarKey` is the registrar's present key.
 */
export const applicationOf = (registrarKey: string, id: NodeId): Document => ({
  kind: 'application',
  version: 1,
  body: [registrarKey, id],
});

/**
 * The first key signs the spare keys separately from the roster, so that a node which missed that version of the roster
 * can still verify them.
 */
export const documentOfKeys = (keys: readonly string[]): Document => ({
  kind: 'registrar-keys',
  version: 1,
  body: keys,
});

type UnsignedRoster = Omit<SignedRoster, 'format' | 'signature'>;

const documentOf = ({ version, registrar, roles, registrarKeys, nodes }: UnsignedRoster): Document => ({
  kind: 'roster',
  version,
  body: { registrar, roles, nodes, ...(registrarKeys && { registrarKeys }) },
});

export function signRoster(signer: Signer, unsigned: UnsignedRoster): SignedRoster {
  const { version, registrar, roles, registrarKeys } = unsigned;
  const nodes = unsigned.nodes.toSorted((a, b) => compareNodeIds(a.id, b.id));
  const roster = { version, registrar, roles, ...(registrarKeys && { registrarKeys }), nodes };
  return { format: signedRosterFormat, ...roster, signature: signDocument(signer, documentOf(roster)) };
}

/** Decodes a JSON text, or says what is wrong in words that follow the name of its source. */
export function decodeJsonText<Type>(schema: Schema.Codec<Type>, text: string): Type | string {
  const value = parseJson(text.trim());
  // The parser's message would quote the text, which may hold a secret.
  if (value === undefined) return 'is no JSON, or is cut short';
  const decoded = Parser.decodeUnknownResult(schema, { onExcessProperty: 'error' })(value);
  if (Result.isSuccess(decoded)) return decoded.success;

  const path = formatMisfits(decoded.failure).issues[0]?.path ?? [];
  const field = printable(path.join('.').slice(0, 80));
  return field === '' ? 'is no JSON object' : `has a wrong, missing or unknown field "${field}"`;
}

/** A roster that its own registrar has signed, or what is wrong. The caller checks which network it belongs to. */
export function parseSignedRoster(text: string, verify: VerifySignature): SignedRoster | string {
  const roster = decodeJsonText(SignedRoster, text);
  if (typeof roster === 'string') return roster;
  const key = findRosterEntry(roster, roster.registrar)?.publicKey;
  if (key === undefined || !isSignatureOf(key, documentOf(roster), roster.signature, verify)) {
    return `was edited or forged: its signature is not that of the registrar ${roster.registrar}`;
  }

  const list = roster.registrarKeys;
  const isEntitled =
    registrarKeysOf(roster)[keyNumberOf(roster)] === key &&
    (list === undefined || isSignatureOf(firstKeyOf(roster), documentOfKeys(list.keys), list.signature, verify));
  return isEntitled ? roster : `was forged: its key may not sign version ${roster.version}`;
}

/** Whether a text claims to be a signed roster. */
export const isSignedFormat = (text: string): boolean =>
  Schema.decodeUnknownOption(Schema.fromJsonString(Schema.Struct({ format: Schema.Literal(signedRosterFormat) })))(
    text.trim(),
  )._tag === 'Some';

/** Orders the keys of an object in JSON. A record or a trace does not keep their order. */
function withSortedKeys(_: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => compareText(a, b)));
}

/** One line for each node. Equal rosters give equal texts. */
export function signedRosterText(roster: SignedRoster): string {
  const { format, version, registrar, roles, registrarKeys, signature, nodes } = roster;
  const head = Object.entries({
    format,
    version,
    registrar,
    roles,
    ...(registrarKeys && { registrarKeys }),
    signature,
  }).map(([key, value]) => `  "${key}": ${JSON.stringify(value, withSortedKeys)},\n`);
  const lines = nodes.map(({ id, publicKey, addresses, invitation: terms, beside, removed }) => {
    const invitation = terms && { key: terms.key, expires: terms.expires };
    return `    ${JSON.stringify({ id, publicKey, addresses, invitation, beside, removed })}`;
  });
  return `{\n${head.join('')}  "nodes": [\n${lines.join(',\n')}\n  ]\n}\n`;
}

export const findRosterEntry = ({ nodes }: SignedRoster, id: NodeId): RosterEntry | undefined =>
  nodes.find((entry) => entry.id === id);

/** The key that has signed this version. */
export const registrarKeyOf = (roster: SignedRoster): string => findRosterEntry(roster, roster.registrar)!.publicKey!;

/** All keys that the registrar has had or can get, in their order. */
export const registrarKeysOf = (roster: SignedRoster): readonly string[] =>
  roster.registrarKeys?.keys ?? [registrarKeyOf(roster)];

/** The registrar's first key, which names the network in every version. */
export const firstKeyOf = (roster: SignedRoster): string => registrarKeysOf(roster)[0]!;

/** The index of the key that may sign a version of the roster, or of another document of the registrar. */
export const keyNumberAt = (version: number): number => Math.floor(version / versionsPerKey);

/** How often the registrar's key has been replaced. */
export const keyNumberOf = ({ version }: SignedRoster): number => keyNumberAt(version);

/** Whether the roster's present key may sign this version of a document. */
export const maySignVersion = (roster: SignedRoster, version: number): boolean =>
  keyNumberAt(version) === keyNumberOf(roster);

/** The spare keys that are left. */
export const spareKeysOf = (roster: SignedRoster): readonly string[] =>
  registrarKeysOf(roster).slice(keyNumberOf(roster) + 1);

export const roleOf = ({ id }: Pick<RosterEntry, 'id'>): string => parseNodeId(id)!.role;

/** The role whose nodes run queued trainings in a network without a client to request them; otherwise undefined. */
export const workingRoleOf = ({ roles }: Pick<SignedRoster, 'roles'>): string | undefined =>
  Object.keys(roles).find((role) => roles[role]!.takesWork === true);

export const isMember = ({ publicKey, removed }: RosterEntry): boolean =>
  publicKey !== undefined && removed === undefined;

type Peer = KeyedNode & { readonly addresses: readonly string[] };

/** The peer of a roster entry. The entry must have a key. */
export const peerOfEntry = ({ id, publicKey, addresses = [] }: RosterEntry): Peer => ({
  id,
  publicKey: fromHex(publicKey!),
  addresses,
});

export const listMemberPeers = ({ nodes }: SignedRoster): Peer[] => nodes.filter(isMember).map(peerOfEntry);

/** The nodes that have joined, and have not been removed. */
export const memberIdsOf = ({ nodes }: SignedRoster): NodeId[] => nodes.filter(isMember).map(({ id }) => id);

/** All nodes that have not been removed. */
export const memberOrInvitedIdsOf = ({ nodes }: SignedRoster): NodeId[] =>
  nodes.filter(({ removed }) => removed === undefined).map(({ id }) => id);

/** The entries of the nodes that share the machine of `id`, and that join and are removed with it. */
export const matesOf = ({ nodes }: SignedRoster, id: NodeId): RosterEntry[] =>
  nodes.filter(({ beside }) => beside === id);

/** The roster as the event `rosterChanged` has it. */
export function rosterStateOf(roster: SignedRoster): RosterState {
  const removed = roster.nodes.filter((entry) => entry.removed !== undefined).map(({ id }) => id);
  return { version: roster.version, nodes: memberIdsOf(roster), removed };
}

/** The members of version 1 with the keys that they had then, which are the same in every version. */
export const listFoundingPeers = (roster: SignedRoster): Peer[] =>
  roster.nodes
    .filter(({ invitation }) => invitation === undefined)
    .map((entry) => peerOfEntry(entry.id === roster.registrar ? { ...entry, publicKey: firstKeyOf(roster) } : entry));

/** The entries of `earlier` whose invitation, key or removal `later` lacks. */
export function forgottenBy(later: SignedRoster, earlier: SignedRoster): RosterEntry[] {
  const entries = new Map(later.nodes.map((entry) => [entry.id, entry]));
  return earlier.nodes.filter(({ id, publicKey, removed }) => {
    const entry = entries.get(id);
    if (entry === undefined) return true;
    if (entry.removed !== undefined) return false;
    return removed !== undefined || (publicKey !== undefined && publicKey !== entry.publicKey);
  });
}
