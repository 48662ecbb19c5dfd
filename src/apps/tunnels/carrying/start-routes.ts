/** Opens the real routes of an end that carries other nodes in a deployment. */
import { existsSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { join, resolve } from 'node:path';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { rosterMembersMax } from '../../../authoring/protocols/roster/signed-roster.ts';
import { makeNodeId, type NodeId } from '../../../kernel/ids.ts';
import { MachineRoutes } from '../../../kernel/network/machines.ts';
import { isLoopback } from '../../../live/node/control/loopback.ts';
import { isOnion } from '../../../live/node/proxy/proxy.ts';
import type { Transport } from '../../../live/node/transport/transport.ts';
import { readSecret } from '../../../live/service/configuration/secret-file.ts';
import type { TransportRequest } from '../../../live/service/live-services.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import { longestOpeningUs, type TunnelOptions } from '../../../protocols/tunnels/tunnel/options.ts';
import { problemText } from '../../../scenario/problems.ts';
import { CarrierFailure, defaultCarrierLimits, formatAddress, type Certificate } from '../carriers/carrier.ts';
import { listen } from '../carriers/listen.ts';
import { usualTicketPlaces } from '../configuration.ts';
import { Dialer, type DialSettings } from '../dialer.ts';
import { shaperOf } from '../disguise/shaping.ts';
import { isKeyOf, readChain } from '../key-files.ts';
import { TunnelRefused } from '../refused.ts';
import { followCertificate, followTrust, readTrust } from '../renewal.ts';
import { CarrierTransport, queueBytesFor, type Dial } from '../transport.ts';
import {
  certificateFile,
  certificateKeyFile,
  certificateKeyOf,
  hostsOf,
  realRoutesOf,
  whyUnfit,
  type RealRoute,
} from './real-routes.ts';
import { RoutedTransport } from './routed-transport.ts';

type Chain = Awaited<ReturnType<typeof readChain>>;

const optionsOf = ({ network }: TransportRequest): TunnelOptions =>
  network.scenario.sections['tunnels'] as TunnelOptions;

/** Rejects with `NodeRefused`, and then leaves nothing open. */
export async function startRoutes(request: TransportRequest): Promise<Transport> {
  try {
    return await start(request);
  } catch (error) {
    if (error instanceof SectionRefused) throw new NodeRefused(`${error.path.join('.')}: ${error.message}`);
    throw error instanceof TunnelRefused || error instanceof CarrierFailure ? new NodeRefused(error.message) : error;
  }
}

async function start(request: TransportRequest): Promise<Transport> {
  const { network, specification, options, startLibp2p } = request;
  const isServer = specification.role.name === 'tunnel-server';
  const routes = realRoutesOf(network.scenario);
  if (options.proxy !== undefined) (isServer ? checkProxiedServer : checkProxiedClient)(request, routes);
  const chain = await chainOf(request, routes);
  const dialer = isServer ? undefined : await makeDialer(request, routes, chain?.pem);
  const real = new CarrierTransport({
    protocol: specification.role.protocols[0]!.name,
    events: options.events,
    queueBytesMax: queueBytesFor(optionsOf(request).buffer),
    dial: dialer && dialOf(dialer, routes),
  });
  const gateways = directGatewaysOf(request);
  const transport = new RoutedTransport(real, new Set(gateways));
  try {
    const log = options.log ?? (() => {});
    const file = resolve(network.sharedFolder ?? '.', certificateFile);
    if (dialer === undefined) {
      const initial = chain && certificateOf(request, chain);
      const read = async (): Promise<Certificate> => certificateOf(request, (await chainOf(request, routes))!);
      await listenOn(routes, initial, request, transport);
      transport.renewal = initial && followCertificate({ file, initial, read }, transport.listeners, log).start();
    } else if (chain !== undefined) {
      transport.renewal = followTrust({ ...(await readTrust(file)), initial: chain.pem }, dialer, log).start();
    }
    if (gateways.length > 0) transport.libp2p = await startLibp2p(options);
  } catch (error) {
    await transport.abort();
    throw error;
  }
  return transport;
}

function checkProxiedServer({ options }: TransportRequest, routes: readonly RealRoute[]): void {
  const open = routes.find((route) => !isLoopback(listeningHostOf(route)));
  if (open === undefined) return;
  const remedy = 'leave out the proxy, or that route';
  throw new NodeRefused(`${options.id} would accept connections around the proxy on the route ${open.name}: ${remedy}`);
}

/** Routes over UDP stay closed behind a proxy, so there must be another. */
function checkProxiedClient(request: TransportRequest, routes: readonly RealRoute[]): void {
  if (routes.filter(({ protocol }) => protocol === 'UDP').length < optionsOf(request).routes.length) return;
  const remedy = 'add a route over http1, h2, sse or websocket, or leave out the proxy';
  throw new NodeRefused(`all routes of ${request.options.id} use UDP, which its proxy does not carry: ${remedy}`);
}

/** The host may be a public name, a resolver or a router's address, which this machine does not have. */
function listeningHostOf({ host }: RealRoute): string {
  if (isLoopback(host)) return host;
  if (isOnion(host)) return '127.0.0.1';
  return isIPv6(host) ? '::' : '0.0.0.0';
}

/** The gateways of routes that are neither on this machine nor carried. */
function directGatewaysOf(request: TransportRequest): NodeId[] {
  const { scenario } = request.network;
  const ways = new MachineRoutes(scenario);
  const all = (scenario.nodes['gateway'] ?? []).map((index) => makeNodeId('gateway', index));
  const used = new Set(optionsOf(request).routes.map(({ address }, index) => address ?? all[index]));
  return all.filter((gateway) => used.has(gateway) && ways.between(request.options.id, gateway).kind === 'direct');
}

/** Reads the certificate chain and checks that it fits the routes' hosts. Returns undefined if no route uses TLS. */
async function chainOf({ network }: TransportRequest, routes: readonly RealRoute[]): Promise<Chain | undefined> {
  const hosts = hostsOf(routes);
  const folder = network.sharedFolder ?? '.';
  if (hosts.length === 0) return undefined;
  const file = join(folder, certificateFile);
  const remedy = 'run `orrery deploy` again, and bring that file to every machine';
  if (!existsSync(file)) throw new NodeRefused(`${file} is missing, which the real routes of tunnels need: ${remedy}`);
  const chain = await readChain(folder, certificateFile);
  const unfit = whyUnfit(chain.first, hosts);
  if (unfit !== undefined) throw new NodeRefused(`${file} ${unfit}: ${remedy}`);
  return chain;
}

function certificateOf({ folder, options }: TransportRequest, { pem, first }: Chain): Certificate {
  const file = join(folder, certificateKeyFile);
  const given = existsSync(file) ? readSecret(file) : undefined;
  if (given?.kind === 'refused') throw new NodeRefused(problemText(given.problem));
  const key = given?.text ?? certificateKeyOf(options.secret);
  if (isKeyOf(first, key)) return { cert: pem, key };
  const remedy = `put its private key into ${file}, or delete it and run \`orrery deploy\` again`;
  throw new NodeRefused(`${options.id} does not have the key of ${certificateFile}: ${remedy}`);
}

/** Creates the dialer for the node's proxy, if it has one. Only then is the proxy library loaded. */
async function proxyOf(request: TransportRequest): Promise<DialSettings['proxy']> {
  const { proxy, events } = request.options;
  if (proxy === undefined) return undefined;

  const { ProxyDialer } = await import('../../../live/node/proxy/proxy-dialer.ts');
  const dialMs = Math.min(defaultCarrierLimits.openMs, longestOpeningUs(optionsOf(request)) / 1_000);
  return new ProxyDialer(proxy, {
    // A silent proxy must be noticed before the dial is given up.
    timeoutMs: Math.ceil(0.9 * dialMs),
    count: (reason) => events.turnedAway(reason, undefined),
    log: () => {}, // The failure is logged with its route.
  });
}

async function makeDialer(
  request: TransportRequest,
  routes: readonly RealRoute[],
  trust: string | undefined,
): Promise<Dialer> {
  const proxy = await proxyOf(request);
  const whenRefused = "Compare the roster, the scenario and the clock with those of the server's machine.";
  const settings = { routes, profile: optionsOf(request).profile, ticketPlaces: usualTicketPlaces, whenRefused, proxy };
  return new Dialer(settings, trust, request.options.log ?? (() => {}));
}

function dialOf(dialer: Dialer, routes: readonly RealRoute[]): Dial {
  return async (address, ticket, signal) => {
    const route = routes.find((one) => one.address === address);
    const pipe = route && (await dialer.dial(address, ticket, signal));
    if (typeof pipe === 'object') dialer.problems.delete(route!.name); // Its next failure is logged again.
    return pipe;
  };
}

async function listenOn(
  routes: readonly RealRoute[],
  certificate: Certificate | undefined,
  { network, options }: TransportRequest,
  transport: RoutedTransport,
): Promise<void> {
  // All clients may be in one network, and each may hold a link while it opens the next.
  const listed = network.scenario.nodes['tunnel-client']?.length ?? 0;
  const links = network.membership === undefined ? 2 * listed : rosterMembersMax;
  const { sessionsMax, sessionsOfNetworkMax, connectionsMax, connectionsOfNetworkMax } = defaultCarrierLimits;
  const limits = {
    sessionsMax: sessionsMax + links,
    sessionsOfNetworkMax: sessionsOfNetworkMax + links,
    connectionsMax: connectionsMax + 2 * links,
    connectionsOfNetworkMax: connectionsOfNetworkMax + 2 * links,
  };
  const refused = (reason: string): void => options.events.turnedAway(reason, undefined);
  for (const route of routes) {
    const listener = await listen(formatAddress({ ...route, host: listeningHostOf(route) }), {
      certificate,
      admit: transport.admit,
      refused,
      limits,
      shaper: (ticket) => shaperOf(route.shaping, route.carrier, 'server', ticket),
    });
    transport.listeners.push(listener);
  }
}
