/** The options of a node that has no configuration file, and the configuration that follows from them. */
import { isIP } from 'node:net';
import { resolve } from 'node:path';
import * as Schema from 'effect/Schema';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { problemText, type Problem } from '../../../scenario/problems.ts';
import { decodeStrictly } from '../../../scenario/text/schema-problems.ts';
import { isLoopback } from '../../node/control/loopback.ts';
import { addressAt, type NodePlace } from '../../node/node-address.ts';
import { journalBytesDefault, type NodeConfiguration } from '../configuration/node-configuration.ts';
import { controlAddressOf, nodeSchema } from '../configuration/node-words.ts';
import { isToken, tokenForm } from '../configuration/secret-file.ts';
import { NodeRefused } from '../node-refused.ts';

/** The settings of `startNode` for a node without scenario, roster and key file. */
export interface StartNodeOptions {
  /** The role's name, a dash and at least two digits: `store-00`. */
  readonly id: NodeId;
  /** Holds the node's records and journal. It is made if it is missing; otherwise the node restarts from it. */
  readonly folder: string;
  /** `host:port` of every node of every role, by id, this one included. Without it the node is alone. */
  readonly peers?: Readonly<Record<NodeId, string>> | undefined;
  /** Options under the name of their role or protocol, as in a scenario: `{ raft: { heartbeatEvery: '50ms' } }`. */
  readonly options?: Readonly<Record<string, object>> | undefined;
  /** At least 32 random characters that all nodes share, and derive their keys from. Required beyond loopback. */
  readonly secret?: string | undefined;
  /** The `host:port` to listen on, where it differs from the node's address under `peers`. */
  readonly listen?: string | undefined;
  /** Serves the HTTP API at this `host:port`; port 0 takes a free one. */
  readonly control?: string | undefined;
  /** The token of the HTTP API; by default a random one, which `node.control` tells. */
  readonly token?: string | undefined;
  /** As for `orrery node`; `write` by default. */
  readonly journal?: 'write' | 'fsync' | 'off' | undefined;
  /** The disk space for all journals of the node; `4 GiB` by default. */
  readonly journalMax?: string | undefined;
  /** Receives each line of the node's log. Without it nothing is logged. */
  readonly write?: ((line: string) => void) | undefined;
  /** The least level that `write` receives; `info` by default. */
  readonly logLevel?: 'debug' | 'info' | 'warn' | 'error' | undefined;
}

/** Any peer learns a public key, and could try shorter secrets against it. */
const secretCharactersMin = 32;

const { control, journal, journalMax, logLevel } = nodeSchema.fields;
const optional = Schema.optionalKey;

const optionsSchema = Schema.Struct({
  id: Schema.String,
  folder: Schema.NonEmptyString,
  peers: optional(Schema.Record(Schema.String, Schema.String)),
  options: optional(Schema.Record(Schema.String, Schema.Unknown)),
  listen: optional(Schema.String),
  control,
  journal,
  journalMax,
  logLevel,
  write: optional(
    Schema.Unknown.check(Schema.makeFilter((it) => typeof it === 'function', { expected: 'a function' })),
  ),
  // A schema's refusal would quote these two.
  secret: optional(Schema.Unknown),
  token: optional(Schema.Unknown),
});

export function optionsRefused(problems: readonly Omit<Problem, 'at'>[]): NodeRefused {
  return new NodeRefused(problems.map((problem) => problemText({ ...problem, at: { file: 'startNode' } })).join('\n'));
}

export function refuseOption(path: string, message: string): never {
  throw optionsRefused([{ path, message }]);
}

/** The options that are not undefined, decoded. Throws `NodeRefused`. */
export function decodeOptions<Type>(schema: Schema.Codec<Type, unknown>, options: object): Type {
  const given = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
  const decoded = decodeStrictly(schema, given);
  if (decoded.kind === 'decoded') return Schema.decodeUnknownSync(schema)(given);
  throw optionsRefused(decoded.problems.map((problem) => ({ ...problem, path: problem.path.join('.') })));
}

export interface ReadOptions {
  readonly configuration: NodeConfiguration;
  /** The multiaddr of every node. */
  readonly addresses: ReadonlyMap<NodeId, string>;
}

/** Checks the options for a node of a role. Throws `NodeRefused`. */
export function readStartOptions(role: string, options: StartNodeOptions): ReadOptions {
  const words = decodeOptions(optionsSchema, options);
  const { id, peers = { [id]: '127.0.0.1:0' } } = words;
  if (parseNodeId(id)?.role !== role) refuseOption('id', `"${id}" is no node of this role: write one like ${role}-00`);
  const places = placesOf(peers);
  const own = places.get(id) ?? refuseOption('peers', `lacks ${id}: list every node, this one included`);
  // A host name may stand for an address that the machine does not have, such as that of its router.
  const byDefault = isIP(own.host) === 0 ? { ...own, host: '0.0.0.0' } : own;
  const listen = words.listen === undefined ? byDefault : placeOf('listen', words.listen);
  if (isIP(listen.host) === 0) refuseOption('listen', 'expected an IP address and a port, such as 0.0.0.0:7000');
  checkSecrets(options, [...places.values(), listen]);
  const configuration: NodeConfiguration = {
    ...withoutFiles,
    id,
    data: resolve(words.folder),
    listen: [multiaddrOf(listen)],
    announce: listen === own ? [] : [multiaddrOf(own)],
    journal: words.journal ?? 'write',
    journalMax: words.journalMax ?? journalBytesDefault,
    control: controlAddressOf(words.control ?? 'off'),
    logLevel: words.logLevel ?? 'info',
  };
  return { configuration, addresses: new Map([...places].map(([peer, place]) => [peer, multiaddrOf(place)])) };
}

const withoutFiles = {
  scenario: '',
  roster: '',
  set: [],
  seed: undefined,
  bootstrap: [],
  relay: 'off',
  networkKey: undefined,
  tokenFile: undefined,
  start: 'now',
  log: 'text',
} as const;

const multiaddrOf = (place: NodePlace): string =>
  isIP(place.host) === 6 ? `/ip6/${place.host}/tcp/${place.port}` : addressAt(place);

function placeOf(path: string, text: string): NodePlace {
  const place = controlAddressOf(text) ?? refuseOption(path, `"${text}" is no host and port such as 127.0.0.1:7000`);
  return place.host === 'localhost' ? { ...place, host: '127.0.0.1' } : place;
}

function placesOf(peers: Readonly<Record<string, string>>): Map<NodeId, NodePlace> {
  const places = new Map<NodeId, NodePlace>();
  const owners = new Map<string, NodeId>();
  const listed = Object.entries(peers);
  for (const [id, text] of listed) {
    const path = `peers.${id}`;
    if (parseNodeId(id) === undefined || /-0\d{2,}$/u.test(id)) {
      refuseOption(path, 'is no id such as store-00 or store-100: a role, a dash and a number of two digits or more');
    }
    const place = placeOf(path, text);
    if (place.port === 0 && listed.length > 1) refuseOption(path, 'peers cannot dial port 0: use freeAddresses');
    const owner = owners.get(multiaddrOf(place));
    if (owner !== undefined) refuseOption(path, `has the address of ${owner}: give each node a port of its own`);
    owners.set(multiaddrOf(place), id);
    places.set(id, place);
  }
  return places;
}

function checkSecrets({ secret, token, control: served }: StartNodeOptions, places: readonly NodePlace[]): void {
  const advice = `give all nodes the same text of ${secretCharactersMin} characters or more, from openssl rand -hex 32`;
  const remote = places.find(({ host }) => !isLoopback(host));
  if (secret === undefined && remote !== undefined) {
    refuseOption('secret', `is missing, and other machines can reach ${remote.host}: ${advice}`);
  }
  if (secret !== undefined && (typeof secret !== 'string' || secret.length < secretCharactersMin)) {
    refuseOption('secret', `is too short, or no text: ${advice}`);
  }
  if (token === undefined) return;
  if (typeof token !== 'string' || !isToken(token)) refuseOption('token', `expected ${tokenForm}`);
  if (served === undefined) refuseOption('token', "has no effect without a server: add control: '127.0.0.1:7070'");
}
