/** The server of a tunnel: it listens on its routes, and connects each flow of a listed client to its one target. */
import { X509Certificate } from 'node:crypto';
import { connect } from 'node:net';
import { resolve } from 'node:path';
import { tunnelServer } from '../../actors/tunnels/server.ts';
import type { ServerStatus } from '../../protocols/tunnels/tunnel/operations.ts';
import { parseAddress, type Certificate, type Listener } from './carriers/carrier.ts';
import { DecoyFailure } from './carriers/decoy.ts';
import { listen } from './carriers/listen.ts';
import { endpointOf, endpointText, type Endpoint, type ServerConfiguration } from './configuration.ts';
import { shaperOf } from './disguise/shaping.ts';
import { Connections, Declined } from './forward.ts';
import { readCertificate, readKey } from './key-files.ts';
import { describeRoute, startEnd, type LiveEnd, type Log, type RouteDescription, type RunningEnd } from './live-end.ts';
import { refuseListening } from './refused.ts';
import { followCertificate, type FileFollower } from './renewal.ts';

type Counts = Record<string, number>;

/** `client` is the name in the configuration. */
export type ServerView = ServerStatus & {
  readonly end: 'server';
  readonly target: string;
  /** The one that new connections get. `problem` is why the present files are refused, if they are. */
  readonly certificate: { readonly expires: string; readonly sha256: string; readonly problem: string | null };
  /** `refused` is what the route's carrier has refused. */
  readonly routes: readonly (RouteDescription & { readonly refused: Readonly<Counts> })[];
  readonly refused: Readonly<Counts>;
};

type OpenRoute = ServerView['routes'][number] & Pick<Listener, 'renew' | 'close'>;

const targetTimeoutMs = 10_000;

async function openRoute(
  configuration: ServerConfiguration,
  place: number,
  certificate: Certificate,
  end: LiveEnd,
): Promise<OpenRoute> {
  const { folder, decoyFolder, limits } = configuration;
  const route = configuration.routes[place]!;
  const { carrier } = parseAddress(route.address);
  const refused: Counts = {};
  const { address, renew, close } = await listen(route.address, {
    certificate,
    decoyFolder: decoyFolder && resolve(folder, decoyFolder),
    admit: (ticket, remoteAddress) => end.transport.admit(remoteAddress, ticket),
    refused: (reason) => void (refused[reason] = (refused[reason] ?? 0) + 1),
    shaper: (ticket) => shaperOf(route.shaping, carrier, 'server', ticket),
    limits: {
      sessionsMax: limits.links,
      sessionsOfNetworkMax: limits.linksOfNetwork,
      openMs: limits.openWithin / 1_000,
      connectionsMax: limits.connections,
      connectionsOfNetworkMax: limits.connectionsOfNetwork,
    },
  }).catch((error: Error) =>
    refuseListening(
      configuration.placeOf(error instanceof DecoyFailure ? ['decoyFolder'] : ['routes', place, 'address']),
    )(error),
  );
  return { ...describeRoute({ ...route, address }), refused, renew, close };
}

function describeCertificate({ present, problem }: FileFollower<Certificate>): ServerView['certificate'] {
  const { validTo, fingerprint256 } = new X509Certificate(present.cert);
  return { expires: new Date(validTo).toISOString(), sha256: fingerprint256, problem };
}

/** Ends when the node stops. A target that stays down is logged once. */
async function acceptFlows(
  endpoint: Endpoint,
  { operate, transport }: LiveEnd,
  connections: Connections,
  log: Log,
): Promise<never> {
  let wasReached = true;
  for (;;) {
    const { flow } = await operate<{ flow: string }>('tunnel-accept');
    connections.accept(flow, () => {
      const socket = connect({ ...endpoint, allowHalfOpen: true, noDelay: true, timeout: targetTimeoutMs });
      const onFailure = ({ code }: NodeJS.ErrnoException): void => {
        transport.turnAway('targetUnreachable');
        if (wasReached) {
          log(`The target ${endpointText(endpoint)} cannot be reached (${code}). Connections are reset until it can.`);
        }
        wasReached = false;
      };
      socket.once('timeout', () => socket.destroy(Object.assign(new Error('timed out'), { code: 'ETIMEDOUT' })));
      return socket.once('error', onFailure).once('connect', () => {
        socket.off('error', onFailure).setTimeout(0);
        wasReached = true;
      });
    });
  }
}

/** Throws `TunnelRefused`, and then leaves nothing open. */
export async function serveTunnel(configuration: ServerConfiguration, log: Log): Promise<RunningEnd<ServerView>> {
  const { folder, clients } = configuration;
  const target = endpointOf(configuration.target)!;
  const secret = readKey(folder, configuration.keyFile);
  const ticketSecret = readKey(folder, configuration.ticketKeyFile);
  const certificate = await readCertificate(configuration);
  const end = await startEnd({ role: tunnelServer, configuration, routes: [] });
  const connections = new Connections(end.operate, (reason) => end.transport.turnAway(reason));
  const routes: OpenRoute[] = [];
  const file = resolve(folder, configuration.certificateFile);
  const renewal = followCertificate(
    { file, initial: certificate, read: () => readCertificate(configuration) },
    routes,
    log,
  );
  const told = (): Promise<ServerStatus> => end.operate<ServerStatus>('tunnel-status');
  const close = async (): Promise<void> => {
    renewal.stop();
    await connections.close(async () =>
      (await told()).sessions.reduce((sum, session) => sum + session.unacknowledgedBytes, 0),
    );
    await end.stop();
    await Promise.all(routes.map((route) => route.close()));
  };
  try {
    await end.operate('tunnel-serve', { secret, ticketSecret, clients: clients.map(({ key }) => key) });
    for (const place of configuration.routes.keys()) {
      routes.push(await openRoute(configuration, place, certificate, end));
    }
  } catch (error) {
    await close();
    throw error;
  }
  renewal.start();
  const failure = acceptFlows(target, end, connections, log).catch((error: unknown) => {
    if (error instanceof Declined && error.message === 'nodeStopped') return end.failure;
    throw error;
  });
  failure.catch(() => {}); // The caller may begin to wait only later.
  const status = async (): Promise<ServerView> => {
    const { links, sessions } = await told();
    return {
      end: 'server',
      target: endpointText(target),
      certificate: describeCertificate(renewal),
      links,
      refused: end.refused(),
      sessions: sessions.map((session) => ({
        ...session,
        client: clients.find(({ key }) => key === session.client)!.name,
      })),
      routes: routes.map(({ renew: _renew, close: _close, ...route }) => route),
    };
  };
  return { status, failure, close };
}
