/** The TCP and UDP sockets that a process has open, as Linux shows them (proc(5)). */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

export interface OpenSocket {
  readonly protocol: 'TCP' | 'UDP';
  readonly localPort: number;
  /** 0 for a socket that listens, or is not connected. */
  readonly remotePort: number;
}

const tables = { tcp: 'TCP', tcp6: 'TCP', udp: 'UDP', udp6: 'UDP' } as const;

/** A descriptor may be closed while it is read, a kernel may lack IPv6, and other systems have no /proc. */
function orNothing<Entry>(read: () => readonly Entry[]): readonly Entry[] {
  try {
    return read();
  } catch {
    return [];
  }
}

const portOf = (address: string): number => Number.parseInt(address.split(':')[1]!, 16);

/** Lists the open sockets of a process from Linux's /proc. On other systems the list is empty. */
export function openSocketsOf(pid: number): OpenSocket[] {
  const descriptors = orNothing(() => readdirSync(`/proc/${pid}/fd`));
  const held = new Set(descriptors.flatMap((name) => orNothing(() => [readlinkSync(`/proc/${pid}/fd/${name}`)])));
  return Object.entries(tables).flatMap(([table, protocol]) =>
    orNothing(() => readFileSync(`/proc/${pid}/net/${table}`, 'utf8').split('\n'))
      .map((row) => row.trim().split(/\s+/u))
      .filter((fields) => held.has(`socket:[${fields[9]}]`))
      .map(([, local, remote]) => ({ protocol, localPort: portOf(local!), remotePort: portOf(remote!) })),
  );
}
