/** The client of a tunnel: it listens on a loopback port, and gives each connection a flow. */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { resolve } from 'node:path';
import { tunnelClient } from '../../actors/tunnels/client.ts';
import { policyText } from '../../protocols/tunnels/htx/ticket-text.ts';
import { ticketPadding } from '../../protocols/tunnels/htx/tickets.ts';
import type { ClientStatus, RouteStatus } from '../../protocols/tunnels/tunnel/operations.ts';
import { batteryLevel } from './battery.ts';
import { endpointOf, endpointText, type ClientConfiguration } from './configuration.ts';
import { Dialer } from './dialer.ts';
import { Connections } from './forward.ts';
import { readKey } from './key-files.ts';
import { describeRoute, startEnd, type Log, type RouteDescription, type RunningEnd } from './live-end.ts';
import { refuseListening } from './refused.ts';
import { followTrust, readTrust } from './renewal.ts';

export type ClientView = Omit<ClientStatus, 'routes'> & {
  readonly end: 'client';
  readonly listen: string;
  readonly profile: string;
  /** Where tickets travel, in the words of the profile. */
  readonly tickets: string;
  /** `problem` is why the route last failed, until it works again. */
  readonly routes: readonly (RouteStatus & RouteDescription & { readonly problem: string | null })[];
  readonly refused: Readonly<Record<string, number>>;
};

const batteryEveryMs = 30_000;

/** Throws `TunnelRefused`, and then leaves nothing open. It does not wait for the server. */
export async function connectTunnel(configuration: ClientConfiguration, log: Log): Promise<RunningEnd<ClientView>> {
  const {
    folder,
    server: { key: serverKey, ticketKey, certificateFile },
    routes,
  } = configuration;
  const secret = readKey(folder, configuration.keyFile);
  const pinned = certificateFile === undefined ? undefined : await readTrust(resolve(folder, certificateFile));
  const whenRefused = 'Compare server.ticketKey, the profile and the clock with those of the server.';
  const dialer = new Dialer({ ...configuration, whenRefused }, pinned?.initial, log);
  const end = await startEnd({
    role: tunnelClient,
    configuration,
    dial: dialer.dial,
    observed: (kind, data) => dialer.observed(kind, data),
    routes: routes.map(({ shaping: _shaping, looksLike: _looksLike, ...route }) => route),
  });
  const { operate, failure } = end;
  const connections = new Connections(operate, (reason) => end.transport.turnAway(reason));
  const listener = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => connections.open(socket));
  const tellBattery = async (): Promise<null> => operate('tunnel-battery', { level: await batteryLevel() });
  const batteryTimer = setInterval(() => void tellBattery().catch(() => {}), batteryEveryMs);
  const trust = pinned && followTrust(pinned, dialer, log).start();
  const close = async (): Promise<void> => {
    trust?.stop();
    clearInterval(batteryTimer);
    listener.close();
    await connections.close(async () => (await operate<ClientStatus>('tunnel-status')).unacknowledgedBytes);
    await end.stop();
  };
  try {
    await operate('tunnel-dial', { secret, serverKey, ticketKey });
    await tellBattery();
    await once(listener.listen(endpointOf(configuration.listen)!), 'listening').catch(
      refuseListening(configuration.placeOf(['listen'])),
    );
  } catch (error) {
    await close();
    throw error;
  }
  listener.on('error', () => end.transport.turnAway('acceptFailed'));
  const { address: host, port } = listener.address() as AddressInfo;
  const { profile, ticketPlaces: places } = configuration;
  const tickets = profile === '1.2' ? 'header BN-Ticket' : policyText({ places, padding: ticketPadding[profile] });
  const status = async (): Promise<ClientView> => {
    const told = await operate<ClientStatus>('tunnel-status');
    const views = told.routes.map((route, place) => ({
      ...route,
      ...describeRoute(routes[place]!),
      problem: dialer.problems.get(route.name)?.message ?? null,
    }));
    return {
      end: 'client',
      listen: endpointText({ host, port }),
      profile,
      tickets,
      ...told,
      routes: views,
      refused: end.refused(),
    };
  };
  return { status, failure, close };
}
