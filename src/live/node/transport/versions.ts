/** Finds out why a peer does not accept a protocol: it speaks another major version, or does not speak it at all. */
import type { Connection } from '@libp2p/interface';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { SpokenProtocol } from './options.ts';
import { ask } from './questions.ts';

export const versionsStreamName = '/orrery/versions/1';

/** The libp2p name of a protocol's streams. Nodes of different major versions do not understand each other. */
export const streamNameOf = ({ name, version }: SpokenProtocol): string => `/orrery/${name}/${version}`;

type Versioned = SpokenProtocol & { readonly versionFor?: (config: ValueMap) => number };

/** A role's protocols in the versions that a node of this configuration speaks. */
export function spokenWith<Protocol extends Versioned>(
  config: ValueMap,
  protocols: readonly Protocol[],
): readonly Protocol[] {
  return protocols.map((protocol) => ({ ...protocol, version: protocol.versionFor?.(config) ?? protocol.version }));
}

/** A peer does not speak a protocol, in any version. */
export class NotSpoken extends Error {}

/** A peer speaks another major version of a protocol. */
export class OtherVersion extends Error {
  readonly ours: SpokenProtocol;
  readonly theirs: number;

  constructor(ours: SpokenProtocol, theirs: number) {
    super(`the peer speaks version ${theirs} of ${ours.name}, and this node version ${ours.version}`);
    this.ours = ours;
    this.theirs = theirs;
  }
}

/** The side that speaks the older version of a protocol. */
export const behindOf = (peer: NodeId, { ours, theirs }: Versions): string =>
  theirs > ours.version ? 'this node' : peer;

/** The log message about a peer that speaks another version. */
export function otherVersionWords(peer: NodeId, versions: Versions): string {
  const { ours, theirs } = versions;
  const found = `${peer} speaks version ${theirs} of the protocol ${ours.name}, and this node version ${ours.version}`;
  return `${found}, so that they cannot work together: upgrade ${behindOf(peer, versions)}`;
}

/** The error that explains why a peer did not accept a stream of a protocol. */
export async function whyNotTaken(connection: Connection, ours: SpokenProtocol, signal: AbortSignal): Promise<Error> {
  const theirs = await ask(connection, versionsStreamName, [ours.name, ours.version], signal);
  return typeof theirs === 'number'
    ? new OtherVersion(ours, theirs)
    : new NotSpoken(`the peer does not speak ${ours.name}`);
}

/** The versions of a protocol that this node and a peer speak. */
export type Versions = Pick<OtherVersion, 'ours' | 'theirs'>;

/** The protocol that a peer asks about; undefined when this node does not speak it. */
export function versionAskedFor(question: Value | undefined, spoken: readonly SpokenProtocol[]): Versions | undefined {
  const [name, theirs] = (Array.isArray(question) ? question : []) as readonly Value[];
  const ours = spoken.find((protocol) => protocol.name === name);
  return ours === undefined || typeof theirs !== 'number' ? undefined : { ours, theirs };
}
