/**
 * The file in which a node remembers where the nodes of the roster were, so that it outlives its bootstrap address.
 * Each line has a node id and a multiaddr. It is a cache: other lines are skipped, and a handshake checks each address.
 */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { replaceThrough, writing } from '../../../platform/whole-file.ts';
import { isTcpAddress } from '../address-form.ts';
import type { Peer } from '../transport/transport.ts';

const fileName = 'addresses.txt';
const fileBytesMax = 1_048_576;
const addressesOfNodeMax = 8;

function linesIn(folder: string): string[] {
  const file = join(folder, fileName);
  try {
    return statSync(file).size > fileBytesMax ? [] : readFileSync(file, 'utf8').split(/[\r\n]+/u);
  } catch {
    return []; // The node then depends on its bootstrap addresses, as at its first start.
  }
}

export function withRememberedAddresses(peers: readonly Peer[], folder: string | undefined): readonly Peer[] {
  if (folder === undefined) return peers;
  const rows = linesIn(folder).map((line) => line.trim().split(/\s+/u));
  const byNode = Map.groupBy(rows, ([id]) => id);
  return peers.map((peer) => {
    const remembered = (byNode.get(peer.id) ?? []).map(([, address = '']) => address).filter(isTcpAddress);
    return { ...peer, addresses: [...new Set([...peer.addresses, ...remembered.slice(0, addressesOfNodeMax)])] };
  });
}

/** The text of the file for these peers. */
export const addressBookOf = (peers: readonly Peer[]): string =>
  peers.flatMap(({ id, addresses }) => addresses.slice(0, addressesOfNodeMax).map((one) => `${id} ${one}\n`)).join('');

export function writeAddressBook(folder: string, text: string): void {
  const file = join(folder, fileName);
  replaceThrough(`${file}.unfinished`, file, writing(text, { mode: 0o600 }));
}
