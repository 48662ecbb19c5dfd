/** Name look-up among the nodes of a scenario. Answers come at once, unless the fault `dns` is in force. */
import { backOff, microsPerMs, microsPerSecond, type Micros } from '../../kernel/time.ts';
import { canonicalAddress, isLoopback, unmapped } from '../machine/addresses.ts';
import { errorNumber, ignore, lent, requestClass } from '../runtime/binding.ts';
import { realBinding } from '../runtime/internals.ts';
import { asyncFrames } from '../runtime/isolate.ts';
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

/** The tries of glibc's resolver, and the first time-out of c-ares, by default. */
const systemTimeoutsUs = [5 * microsPerSecond, 5 * microsPerSecond];
const resolverTimeoutMs = 2_000;
const resolverTriesMax = 30;

/** How `getaddrinfo` and c-ares report each error of a fault. */
const systemErrors = { EAI_AGAIN: 'EAI_AGAIN', ENOTFOUND: 'EAI_NONAME', ETIMEOUT: 'EAI_AGAIN' } as const;
const resolverErrors = { EAI_AGAIN: 'ESERVFAIL', ENOTFOUND: 'ENOTFOUND', ETIMEOUT: 'ETIMEOUT' } as const;

type Answer = Parameters<Query['oncomplete']>;

/** Keeps the process alive for a query, and returns the function that answers it. */
function begin({ loop, realm }: Runtime, query: Query): (answer: Answer) => void {
  const frame = asyncFrames.current();
  loop.active.add(query);
  return (answer) => {
    const own = realm.adopt(answer);
    loop.active.delete(query);
    loop.post(() => query.oncomplete(...own), frame);
  };
}

/** Answers a look-up of the system. The machine's own names are in /etc/hosts, where no fault reaches them. */
function askSystem(runtime: Runtime, query: Query, name: string, answer: Answer): number {
  const { hosts, nameService } = runtime.machine;
  const finish = begin(runtime, query);
  if (['localhost', hosts.self].includes(name.toLowerCase())) finish(answer);
  else nameService.ask(name, systemTimeoutsUs, (error) => finish(error ? [errorNumber(systemErrors[error])] : answer));
  return 0;
}

/** The time-out of each try of a `dns.Resolver`, which doubles. An option that is not above 0 has its default. */
function listTimeoutsUs(timeoutMs: number, tries: number, timeoutMsMax = 0): Micros[] {
  const firstMs = timeoutMs > 0 ? timeoutMs : resolverTimeoutMs;
  const length = Math.min(tries, resolverTriesMax);
  return Array.from(
    { length },
    (_, index) => Math.min(backOff(firstMs, index), timeoutMsMax || Infinity) * microsPerMs,
  );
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
function channel(runtime: Runtime, timeoutsUs: readonly Micros[]): object {
  const { machine, realm } = runtime;
  let servers: (readonly [string, number])[] = [['127.0.0.53', 53]];
  /** What cancels each query that waits. */
  const waiting = new Set<() => void>();

  const ask = (query: Query, name: string, answer: Answer): number => {
    const finish = begin(runtime, query);
    const cancel = (): void => {
      abandon();
      finish(['ECANCELLED']);
    };
    waiting.add(cancel);
    const abandon = machine.nameService.ask(name, timeoutsUs, (error) => {
      waiting.delete(cancel);
      finish(error ? [resolverErrors[error]] : answer);
    });
    return 0;
  };
  const resolving =
    (resultsOf: (addresses: readonly string[]) => unknown[] | undefined) =>
    (query: Query, name: string): number => {
      const addresses = machine.hosts.resolve(name);
      if (addresses.length === 0) return ask(query, name, ['ENOTFOUND']);
      const results = resultsOf(addresses);
      return ask(query, name, results === undefined ? ['ENODATA'] : [0, ...results]);
    };
  return {
    ...Object.fromEntries(emptyTypes.map((type) => [`query${type}`, resolving(() => undefined)])),
    queryA: resolving((addresses) => [[...addresses], addresses.map(() => timeToLiveSeconds)]),
    queryAny: resolving((addresses) => [addresses.map((address) => ({ address, ttl: timeToLiveSeconds, type: 'A' }))]),
    getHostByAddr(query: Query, address: string): number {
      if ((canonicalAddress(address, 4) ?? canonicalAddress(address, 6)) === undefined) return errorNumber('EINVAL');
      const name = nameAt(runtime, address);
      return ask(query, address, name === undefined ? ['ENOTFOUND'] : [0, [name]]);
    },
    getServers: () => realm.adopt(servers.map((server) => [...server])),
    setServers(given: readonly Server[]): number {
      servers = Array.from(given, ([, address, port]) => [address, port]);
      return 0;
    },
    setLocalAddress: ignore,
    cancel(): void {
      for (const cancel of waiting) cancel();
      waiting.clear();
    },
  };
}

function caresWrap(runtime: Runtime): object {
  return {
    ...lent(runtime, 'cares_wrap', ['canonicalizeIP', 'convertIpv6StringToBuffer', 'strerror']),
    GetAddrInfoReqWrap: requestClass(),
    GetNameInfoReqWrap: requestClass(),
    QueryReqWrap: requestClass(),
    ChannelWrap: runtime.realm.own((...options: Parameters<typeof listTimeoutsUs>) =>
      channel(runtime, listTimeoutsUs(...options)),
    ),
    getaddrinfo(query: Query, name: string, family: number, hints: number): number {
      const addresses = addressesOf(runtime, name, family, hints);
      const status = errorNumber(addresses.length === 0 ? 'EAI_NONAME' : undefined);
      return askSystem(runtime, query, name, [status, [...addresses]]);
    },
    getnameinfo(query: Query, address: string, port: number): number {
      const name = nameAt(runtime, address);
      if (name === undefined) return askSystem(runtime, query, address, [errorNumber('EAI_NONAME')]);
      return askSystem(runtime, query, name, [0, name, services[port] ?? String(port)]);
    },
  };
}

export const dnsBindings: Makers = { cares_wrap: caresWrap };
