/** Name look-up among the nodes of a scenario. Answers come at once, and no fault affects them. */
import { canonicalAddress, isLoopback, unmapped } from '../machine/addresses.ts';
import { errorNumber, ignore, lent, requestClass } from '../runtime/binding.ts';
import { realBinding } from '../runtime/internals.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

interface Query {
  /** The system's look-up fails with a number, and a resolver with a name. */
  oncomplete(status: number | string, ...results: unknown[]): void;
}

type Server = readonly [family: number, address: string, port: number];

const timeToLiveSeconds = 60;
const services: Readonly<Record<number, string>> = { 22: 'ssh', 53: 'domain', 80: 'http', 443: 'https' };
/** No name has a record of these types. */
const emptyTypes = 'Aaaa Caa Cname Mx Naptr Ns Ptr Soa Srv Tlsa Txt'.split(' ');

function answer({ loop, realm }: Runtime, query: Query, status: number | string, ...results: unknown[]): number {
  const own = realm.adopt(results);
  loop.post(() => query.oncomplete(status, ...own));
  return 0;
}

function nameAt({ machine }: Runtime, text: string): string | undefined {
  const address = unmapped(canonicalAddress(text, 6) ?? text);
  return isLoopback(address) ? 'localhost' : machine.hosts.nodeAt(address);
}

function addressesOf(runtime: Runtime, name: string, family: number, hints: number): readonly string[] {
  const addresses = runtime.machine.hosts.resolve(name);
  if (family !== 6) return addresses;
  if (addresses.some(isLoopback)) return ['::1'];
  const isMapped = (hints & (realBinding('cares_wrap')['AI_V4MAPPED'] as number)) !== 0;
  return isMapped ? addresses.map((address) => `::ffff:${address}`) : [];
}

/** What `dns.Resolver` holds. All servers know the same. */
function channel(runtime: Runtime): object {
  const { machine, realm } = runtime;
  let servers: (readonly [string, number])[] = [['127.0.0.53', 53]];
  const resolving =
    (resultsOf: (addresses: readonly string[]) => unknown[] | undefined) =>
    (query: Query, name: string): number => {
      const addresses = machine.hosts.resolve(name);
      if (addresses.length === 0) return answer(runtime, query, 'ENOTFOUND');
      const results = resultsOf(addresses);
      return results === undefined ? answer(runtime, query, 'ENODATA') : answer(runtime, query, 0, ...results);
    };
  return {
    ...Object.fromEntries(emptyTypes.map((type) => [`query${type}`, resolving(() => undefined)])),
    queryA: resolving((addresses) => [[...addresses], addresses.map(() => timeToLiveSeconds)]),
    queryAny: resolving((addresses) => [addresses.map((address) => ({ address, ttl: timeToLiveSeconds, type: 'A' }))]),
    getHostByAddr(query: Query, address: string): number {
      if ((canonicalAddress(address, 4) ?? canonicalAddress(address, 6)) === undefined) return errorNumber('EINVAL');
      const name = nameAt(runtime, address);
      return name === undefined ? answer(runtime, query, 'ENOTFOUND') : answer(runtime, query, 0, [name]);
    },
    getServers: () => realm.adopt(servers.map((server) => [...server])),
    setServers(given: readonly Server[]): number {
      servers = Array.from(given, ([, address, port]) => [address, port]);
      return 0;
    },
    setLocalAddress: ignore,
    cancel: ignore,
  };
}

function caresWrap(runtime: Runtime): object {
  return {
    ...lent(runtime, 'cares_wrap', ['canonicalizeIP', 'convertIpv6StringToBuffer', 'strerror']),
    GetAddrInfoReqWrap: requestClass(),
    GetNameInfoReqWrap: requestClass(),
    QueryReqWrap: requestClass(),
    ChannelWrap: runtime.realm.own(() => channel(runtime)),
    getaddrinfo(query: Query, name: string, family: number, hints: number): number {
      const addresses = addressesOf(runtime, name, family, hints);
      return answer(runtime, query, errorNumber(addresses.length === 0 ? 'EAI_NONAME' : undefined), [...addresses]);
    },
    getnameinfo(query: Query, address: string, port: number): number {
      const name = nameAt(runtime, address);
      if (name === undefined) return answer(runtime, query, errorNumber('EAI_NONAME'));
      return answer(runtime, query, 0, name, services[port] ?? String(port));
    },
  };
}

export const dnsBindings: Makers = { cares_wrap: caresWrap };
