/** The real command at both ends, with real carriers between them. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, readdirSync, statSync, appendFileSync, copyFileSync, writeFileSync } from 'node:fs';
import { createServer, get, type IncomingMessage, type RequestListener } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';
import { dial } from '../../../../../src/apps/tunnels/carriers/dial.ts';
import { askStatus } from '../../../../../src/apps/tunnels/cli/tunnel/status.ts';
import type { ClientView } from '../../../../../src/apps/tunnels/client.ts';
import { endpointOf } from '../../../../../src/apps/tunnels/configuration.ts';
import type { ServerView } from '../../../../../src/apps/tunnels/server.ts';
import { version } from '../../../../../src/platform/version.ts';
import { failOvers, measureGaps } from '../../../../../tools/bench/tunnel.ts';
import { CommandHere } from '../../../../support/live/command-here.ts';
import { orreryHere } from '../../../../support/orrery-here.ts';
import { patiently } from '../../../../support/patience.ts';
import { randomBytes } from '../../../../support/random.ts';
import { temporaryFolder } from '../../../../support/temporary-folder.ts';
import {
  LiveTunnel,
  editConfiguration,
  hasWarmRoute,
  withPort,
  type EndProcess,
  type FileWords,
} from '../../../../support/tunnels/live-tunnel.ts';

async function site(answer: RequestListener): Promise<number> {
  const server = createServer(answer);
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Only the ends whose folders are named get a process, which can be sent signals. The others run in this one. */
class TunnelHere extends LiveTunnel {
  readonly #processes: readonly string[];

  constructor(processes: readonly string[]) {
    super(temporaryFolder());
    this.#processes = processes;
  }

  override async run<View extends ClientView | ServerView>(
    verb: 'serve' | 'connect',
    name: string,
    flags: readonly string[] = [],
  ): Promise<EndProcess<View>> {
    if (this.#processes.includes(name)) return super.run(verb, name, flags);

    const folder = join(this.folder, name);
    const end = new CommandHere(['tunnel', verb, folder, '--json', ...flags]);
    await end.waitFor('is running');
    return {
      first: JSON.parse(end.stdout) as View,
      output: () => end.stdout + end.stderr,
      until: (isWanted) =>
        vi.waitUntil(async () => {
          if (end.hasEnded) throw new Error(`orrery tunnel ${verb} has ended:\n${end.stderr}`);
          const view = (await askStatus(folder)) as View | undefined;
          return view !== undefined && isWanted(view) && view;
        }, patiently) as Promise<View>,
      stop: async () => (await end.stop()).exitCode,
    };
  }
}

function newTunnel(...processes: readonly string[]): LiveTunnel {
  const tunnel = new TunnelHere(processes);
  onTestFinished(() => tunnel.close());
  return tunnel;
}

const ask = async (port: number, path = '/'): Promise<IncomingMessage> =>
  (await once(get({ host: '127.0.0.1', port, path, agent: false }), 'response'))[0];

const filesOf = (folder: string): Record<string, string> =>
  Object.fromEntries(
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((name) => statSync(join(folder, name)).isFile() && !name.endsWith('node.lock'))
      .map((name) => [name, readFileSync(join(folder, name), 'latin1')]),
  );

it.each([
  ['1.1', ['http1', 'dns'], {}],
  ['1.2', ['h2', 'h3'], {}],
  ['eight-types', ['sse', 'websocket'], { shaping: 'cover' }],
] as const)(
  'with profile %s, a download over %j outlives a silence, and leaves no trace',
  async (profile, carriers, route) => {
    const planted = `planted-${randomBytes(8).toString('hex')}`;
    const [head, tail] = [planted.repeat(2_000), randomBytes(30_000).toString('hex')];
    const silenced = Promise.withResolvers<void>();
    const targetPort = await site((_, response) =>
      response.write(head, () => void silenced.promise.then(() => response.end(tail))),
    );
    const both = (words: FileWords): void =>
      void Object.assign(words, {
        profile,
        keyUpdate: { frames: 16 },
        giveUpAfter: '20s',
        probeEvery: '100ms',
        routes: words.routes.map((one) => ({ ...one, ...route })),
      });
    const tunnel = profile === '1.1' ? newTunnel('server', 'client') : newTunnel();
    const { server, client, port } = await tunnel.start({ carriers, targetPort, both });
    const files = filesOf(tunnel.folder);
    const download = text(await ask(port, `/${planted}`));
    const { active } = await client.until(hasWarmRoute);
    tunnel.relays.get(active!)!.silence();
    silenced.resolve();
    expect((await download) === head + tail).toBe(true);
    const after = await client.until((view) => view.active !== null);
    expect(after.active).not.toBe(active);
    expect(filesOf(tunnel.folder)).toEqual(files);
    expect([await client.stop('SIGINT'), await server.stop('SIGTERM')]).toEqual([0, 0]);
    const keys = ['server/server.key', 'server/ticket.key', 'client/client.key'].map((name) => files[name]!.trim());
    const said = client.output() + server.output() + JSON.stringify(after);
    expect(said).toContain(`has moved from ${active} to ${after.active}`);
    const ticketKey = /ticketKey: "?(\w+)/u.exec(files['client/tunnel.yaml']!)![1]!;
    for (const secret of [planted, ticketKey, ...keys]) expect(said).not.toContain(secret);
  },
);

it('goes on beside a captive portal, forged tickets and an unlisted client, and begins again after a restart of the server', async () => {
  const targetPort = await site((_, response) => response.end('from the target'));
  const portalPort = await site((_, response) => response.writeHead(302, { location: '/sign-in' }).end());
  const tunnel = newTunnel('server');
  const { folder } = tunnel;
  const { server, client, port } = await tunnel.start({
    carriers: ['http1', 'h2'],
    targetPort,
    client: (words) => {
      words.routes[0]!.address = withPort(words.routes[0]!.address, portalPort);
      Object.assign(words, { retryAfter: '200ms', probeEvery: '1s', giveUpAfter: '20s' });
    },
  });
  expect(await text(await ask(port))).toBe('from the target');
  await client.until(({ routes }) => routes[0]!.problem?.includes('captive portal') === true);

  const [trust, { address }] = [
    readFileSync(join(folder, 'client', 'certificate.pem'), 'utf8'),
    server.first.routes[1]!,
  ];
  const tickets = Array.from({ length: 20 }, (_, at) => randomBytes(111 + at));
  const forged = tickets.map((ticket) => dial(address, { trust, ticket }).catch(({ reason }) => reason));
  expect(await text(await ask(port))).toBe('from the target');
  expect(new Set(await Promise.all(forged))).toEqual(new Set(['refused']));
  expect((await server.until(() => true)).routes[1]!.refused).toEqual({ 'bad-ticket': 20 });

  // The server learns of this client only when it starts again.
  editConfiguration(join(folder, 'server'), (words) => void (words.routes = [{ name: 'h2', address }]));
  await orreryHere(['tunnel', 'add-client', 'late', '--server', 'server', '--listen', '0'], { folder });
  editConfiguration(join(folder, 'late'), (words) => void (words['retryAfter'] = '200ms'));
  const late = await tunnel.run<ClientView>('connect', 'late');
  await late.until(({ routes }) => routes[0]!.problem?.includes('lists this client') === true);
  expect((await server.until(() => true)).sessions).toMatchObject([{ client: 'client' }]);
  expect(await orreryHere(['tunnel', 'serve', 'server'], { folder })).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('in use'),
  });

  await server.stop('SIGKILL');
  const next = await tunnel.run<ServerView>('serve', 'server');
  await next.until(({ sessions }) => sessions.length === 2);
  await client.until(({ active }) => active !== null && client.output().includes('The session has ended'));
  for (const at of [port, endpointOf(late.first.listen)!.port]) {
    expect(await text(await ask(at))).toBe('from the target');
  }
  expect(await client.until(() => true)).toMatchObject({ orrery: version() });
  expect((await orreryHere(['tunnel', 'status', 'client'], { folder })).stdout).toMatch(
    /^ {2}h2 +h2:\S+ +(?:active|silent) /mu,
  );
});

it('loses, doubles and reorders nothing in four silences', async () => {
  const outcome = await failOvers(4, ['websocket', 'h2']);
  expect(outcome).toMatchObject({ lost: 0, doubled: 0, reordered: 0 });
  expect(outcome.moves).toBeGreaterThanOrEqual(4);
});

it('with --redundant, delivers each message once and in order while far routes fall silent in turn', async () => {
  const outcome = await measureGaps(2, true);
  expect(outcome).toMatchObject({ lost: 0, doubled: 0, reordered: 0 });
  expect(outcome.messages).toBeGreaterThan(0);
});

it('with redundant, a download crosses both routes although neither is probed, and outlives the active one', async () => {
  const [head, tail] = [randomBytes(20_000).toString('hex'), randomBytes(500_000).toString('hex')];
  const silenced = Promise.withResolvers<void>();
  const targetPort = await site((_, response) =>
    response.write(head, () => void silenced.promise.then(() => response.end(tail))),
  );
  // No probe is overdue within this test, so only the copies can complete the download.
  const calm = { redundant: true, silenceFloor: '1h', dwell: '1h', policy: 'cost-aware' };
  const tunnel = newTunnel();
  const { client, port } = await tunnel.start({
    carriers: ['websocket', 'h2'],
    targetPort,
    client: (words) => void Object.assign(words, calm),
  });
  const { active } = await client.until(({ redundancy }) => redundancy === 'on');
  const download = text(await ask(port));
  tunnel.relays.get(active!)!.silence();
  silenced.resolve();
  expect((await download) === head + tail).toBe(true);
  expect(client.output()).toMatch(/The session sends on \w+ and \w+ at once/u);
  expect(client.output()).not.toContain('(silence)');
});

it('with --redundant and one route, says so in its log and its status', async () => {
  const tunnel = newTunnel();
  const { client } = await tunnel.start({ carriers: ['h2'], targetPort: 1, flags: ['--redundant'] });
  const words = 'The session is not redundant, because the client has only one route: add a second route.';
  await vi.waitUntil(() => client.output().includes(words), patiently);
  expect((await orreryHere(['tunnel', 'status', 'client'], { folder: tunnel.folder })).stdout).toContain(words);
});

it('renews its certificate as the manual says, while a connection stays open', async () => {
  const targetPort = await site((_, response) => response.end('from the target'));
  const tunnel = newTunnel();
  const { folder } = tunnel;
  const { server, client, port } = await tunnel.start({
    carriers: ['websocket', 'h2'],
    targetPort,
    client: (words) => void (words['retryAfter'] = '20ms'),
  });
  const open = connect({ host: '127.0.0.1', port });
  await client.until((view) => hasWarmRoute(view) && view.flows === 1);

  await orreryHere(['tunnel', 'init', 'next'], { folder });
  const [cert, key] = ['pem', 'key'].map((ending) =>
    readFileSync(join(folder, `next/server/certificate.${ending}`), 'utf8'),
  );
  appendFileSync(join(folder, 'client/certificate.pem'), cert!);
  await vi.waitUntil(() => client.output().includes('New links trust'), patiently);

  writeFileSync(join(folder, 'server/certificate.pem'), cert!);
  const halfway = await server.until(({ certificate }) => certificate.problem !== null);
  expect(halfway.certificate).toEqual({
    ...server.first.certificate,
    problem: expect.stringContaining('certificate.key: does not hold the private key'),
  });
  copyFileSync(join(folder, 'next/server/certificate.key'), join(folder, 'server/certificate.key'));
  const renewed = await server.until(({ certificate }) => certificate.problem === null);
  expect(renewed.certificate.sha256).toBe(new X509Certificate(cert!).fingerprint256);

  // All links break, so the connection can go on only over one that has accepted the new certificate.
  for (const relay of tunnel.relays.values()) relay.restore();
  open.write('GET / HTTP/1.0\r\n\r\n');
  expect(await text(open)).toContain('from the target');
  await server.stop('SIGTERM');
  expect(server.output()).toMatch(/is refused, and the former one stays[^]*New connections get the new certificate/u);
  expect(server.output() + JSON.stringify([halfway, renewed])).not.toContain(key!.split('\n')[1]);
});
