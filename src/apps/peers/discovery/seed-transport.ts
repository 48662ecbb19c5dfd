/**
 * Starts the open network (live/node/open) over which a peer reaches seeds. The seeds are its roster, and so the servers
 * of its Kademlia. Any other peer is a stranger with a new key, and listens on no port.
 */
import * as Schema from 'effect/Schema';
import type { ValueMap } from '../../../kernel/codec.ts';
import { fromHex } from '../../../kernel/encoding/bytes.ts';
import { makeNodeId, type NodeId } from '../../../kernel/ids.ts';
import { rangeOf } from '../../../kernel/network/address-ranges.ts';
import { BlobStore } from '../../../kernel/storage/blobs.ts';
import { addressAt, addressOfPeer } from '../../../live/node/node-address.ts';
import type { PublicOperations } from '../../../live/node/open/options.ts';
import { callQuestion } from '../../../live/node/open/public-calls.ts';
import { newStrangerKey } from '../../../live/node/open/stranger-keys.ts';
import type { TransportOptions } from '../../../live/node/transport/options.ts';
import { startTransport, type StartedTransport } from '../../../live/node/transport/start-transport.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { seedsMax } from '../../../protocols/peers/discovery/options.ts';
import { discoveryProtocol } from '../../../protocols/peers/discovery/protocol.ts';
import type { Listen } from '../folder.ts';
import { parseSeed, seedText, type Seed, type SeedPlaces } from './seed-address.ts';

const opening = { identity: 'orrery/peers/discovery/1', roles: ['peer'] };

/** The id of the seed at a position of `seeds`. Each node numbers the seeds for itself. */
export const seedIdAt = (position: number): NodeId => makeNodeId('seed', position);

/** The id of this node, if it is a seed. */
export const ownSeedId: NodeId = seedIdAt(seedsMax);

/** What one start needs. */
export interface SeedTransportOptions extends Required<Pick<TransportOptions, 'events' | 'log'>> {
  /** All other seeds, beginning with the seeds in `named`. */
  readonly seeds: readonly SeedPlaces[];
  /** The seeds that the owner has named. The node stays connected to them, and a seed passes them on to its peers. */
  readonly named: readonly Seed[];
  /** If this node is a seed: its key, where it listens, and the host that other nodes dial. */
  readonly own: { readonly secret: Uint8Array; readonly listen: Listen; readonly host: string } | undefined;
  readonly proxy: TransportOptions['proxy'];
}

function operationsOf(named: readonly Seed[]): PublicOperations {
  const about = "Lists the seeds that this one's owner has named.";
  return {
    definitions: { seeds: { about, changes: false, input: Schema.Struct({}), result: Schema.Array(Schema.String) } },
    operate: async () => ({ result: named.map(seedText) }),
  };
}

/** Rejects if a seed cannot listen. */
export function startSeedTransport(options: SeedTransportOptions): Promise<StartedTransport> {
  const { seeds, named, own, proxy, events, log } = options;
  const { id, secret } = own === undefined ? newStrangerKey('peer') : { id: ownSeedId, secret: own.secret };
  const ranges = seeds.map((places, at) => [seedIdAt(at), new Set(places.map(({ host }) => rangeOf(host)))] as const);
  return startTransport({
    id,
    secret,
    peers: seeds.map((places, at) => ({
      id: seedIdAt(at),
      publicKey: fromHex(places[0]!.key),
      addresses: places.map(addressAt),
    })),
    bootstrap: named.map((seed) => addressOfPeer(seed, fromHex(seed.key))),
    open: { ...opening, operations: own && operationsOf(named), learned: new Map(ranges.slice(named.length)) },
    medium: 'tcp',
    listen: own === undefined ? [] : [addressAt(own.listen)],
    announce: own === undefined ? [] : [addressAt({ host: own.host, port: own.listen.port })],
    protocols: [discoveryProtocol],
    blobs: new BlobStore(sha256Node),
    ...(proxy && { proxy }),
    events,
    log,
  });
}

/** Asks a seed for the seeds that its owner has named; undefined if it returns no list. */
export async function askForSeeds(transport: StartedTransport, seed: NodeId): Promise<Seed[] | undefined> {
  const answer = await transport.ask(seed, callQuestion, ['seeds', {}]).catch(() => null);
  const texts = (answer as ValueMap | null)?.['result'];
  return Array.isArray(texts) ? texts.slice(0, seedsMax).flatMap((text) => parseSeed(text) ?? []) : undefined;
}
