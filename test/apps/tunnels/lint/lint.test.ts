/** Each rule against a case that meets it and one that breaks it, and all of them against a real carrier. */
import { once } from 'node:events';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { ClientHello } from '../../../../src/apps/tunnels/capture/hello.ts';
import { parseAddress } from '../../../../src/apps/tunnels/carriers/carrier.ts';
import { dial } from '../../../../src/apps/tunnels/carriers/dial.ts';
import { listen } from '../../../../src/apps/tunnels/carriers/listen.ts';
import { parseTunnelConfiguration } from '../../../../src/apps/tunnels/configuration.ts';
import { lint, lintedRoutes, rules, type RuleResult } from '../../../../src/apps/tunnels/lint/lint.ts';
import type { Outcome } from '../../../../src/apps/tunnels/lint/rule.ts';
import { readTraffic } from '../../../../src/apps/tunnels/lint/traffic.ts';
import { ticketPadding } from '../../../../src/protocols/tunnels/htx/tickets.ts';
import { randomBytes } from '../../../support/random.ts';
import { capturingRelay } from '../../../support/tunnels/capturing-relay.ts';
import {
  browserBytes,
  cryptoFrame,
  helloMessage,
  hex,
  initialPacket,
  pcapOf,
  record,
  serverHelloMessage,
  streamOf,
  tcpConnection,
  udpPacket,
  type HelloFields,
  type Timed,
} from '../../../support/tunnels/made-captures.ts';
import { clientHelloOf } from '../capture/client-hello.ts';
import { certificate } from '../carriers/served.ts';

const key = 'a'.repeat(64);
const web = { name: 'web', address: 'h2://192.0.2.9/feed', looksLike: 'firefox', shaping: 'cover' };
const quic = { name: 'quic', address: 'h3://192.0.2.9/feed' };
const clientWords = { end: 'client', listen: 9_000, server: { key, ticketKey: key }, routes: [web] };
const serverWords = {
  end: 'server',
  target: 80,
  ticketKeyFile: 't',
  certificateFile: 'c',
  certificateKeyFile: 'k',
  clients: [],
  routes: [{ name: 'web', address: 'h2://0.0.0.0/feed' }],
};

interface Case {
  readonly words?: object;
  readonly isServer?: true;
  readonly capture?: readonly Timed[] | Buffer;
  readonly references?: readonly ClientHello[];
  readonly date?: string;
}

async function resultsOf({
  words,
  isServer,
  capture,
  references = [],
  date = '2026-12-31',
}: Case): Promise<Record<string, RuleResult>> {
  const text = JSON.stringify({
    version: 1,
    keyFile: 'key',
    profile: '1.1',
    ...(isServer ? serverWords : clientWords),
    ...words,
  });
  const read = parseTunnelConfiguration(text, 'tunnel.yaml');
  if (read.kind === 'refused') throw new Error(JSON.stringify(read.problems));
  const routes = lintedRoutes(read.configuration);
  const file =
    capture === undefined || Buffer.isBuffer(capture)
      ? capture
      : pcapOf(capture.toSorted((a, b) => a.timeMs - b.timeMs));
  const traffic = file && (await readTraffic(streamOf(file), routes));
  return Object.fromEntries(
    lint({ configuration: read.configuration, routes, traffic, references, date }).map((rule) => [rule.id, rule]),
  );
}

const firefox = browserBytes('firefox-153.hex');
const chromium = browserBytes('chromium-156.hex');
const made = (fields: HelloFields): Buffer => record(helloMessage(fields));
/** The browser's hello with some fields changed. */
const like = (bytes: Buffer, change: (hello: ClientHello) => HelloFields): Buffer => {
  const hello = clientHelloOf(bytes)!;
  return made({ ...hello, serverName: 'localhost', algorithms: hello.signatureAlgorithms, ...change(hello) });
};
const reversed = (bytes: Buffer): Buffer => like(bytes, ({ extensions }) => ({ extensions: extensions.toReversed() }));

let nextPort = 40_000;
const from = () => ({ address: '198.51.100.1', port: nextPort++ });

/** A connection: the client's first bytes, a ServerHello, and a record after each silence. */
function session(first: Buffer, { atMs = 0, version = 0x304, silencesMs = [0], to = '192.0.2.9' } = {}): Timed[] {
  const packets: Timed[] = [];
  const send = tcpConnection(packets, from(), { address: to, port: 443 }, atMs);
  send('client', atMs, first);
  send('server', atMs, record(serverHelloMessage(version)));
  let timeMs = atMs;
  for (const silenceMs of silencesMs) send('client', (timeMs += silenceMs), record(hex('00'), 23));
  return packets;
}

const initial = initialPacket(cryptoFrame(0, helloMessage({ randomByte: 1 })));
const unanswered = (timeMs: number): Timed => ({
  timeMs,
  bytes: udpPacket(from(), { address: '192.0.2.9', port: 443 }, initial),
});
const covers = (atMs: number, ...hosts: number[]): Timed[] =>
  hosts.flatMap((host) => session(firefox, { atMs, to: `203.0.113.${host}` }));
const fallback = (atMs: number, hello = firefox, ...others: Timed[]): Case => ({
  words: { routes: [quic, web], retryAfter: '10s' },
  capture: [unanswered(0), ...session(hello, { atMs }), ...others],
});

const route = (changes: object): Case => ({ words: { routes: [{ ...web, ...changes }] } });
const seen = (...hellos: Buffer[]): Case => ({ capture: hellos.flatMap((hello) => session(hello)) });
const dns = route({ address: 'dns://192.0.2.9/t.example.org', looksLike: 'node' });
const [asChrome, asNode] = [route({ looksLike: 'chrome' }), route({ looksLike: 'node' })];
const pings = (...seconds: number[]): Case => ({
  words: { probeEvery: '20s' },
  capture: session(firefox, { silencesMs: seconds.map((second) => second * 1_000) }),
});
const plain = { references: [clientHelloOf(made({}))!] };

const cases: readonly (readonly [id: string, outcome: Outcome, evidence: RegExp, given: Case])[] = [
  ['tls-1.3', 'pass', /1 handshake/u, seen(firefox)],
  ['tls-1.3', 'pass', /1 handshake/u, { ...route({ address: 'h2://Example.org/feed' }), ...seen(made({})) }],
  ['tls-1.3', 'fail', /does not offer/u, seen(made({ versions: [0x303] }))],
  ['tls-1.3', 'fail', /older/u, { capture: session(firefox, { version: 0x303 }) }],
  ['tls-1.3', 'fail', /dns/u, dns],
  ['tls-1.3', 'not observable', /no ServerHello/u, { capture: session(firefox, { to: '192.0.2.10' }) }],
  ['tls-1.3', 'not observable', /route quic: the capture/u, { words: { routes: [web, quic] }, ...seen(firefox) }],
  ['port-443', 'pass', /443/u, {}],
  ['port-443', 'fail', /8443/u, route({ address: 'h2://192.0.2.9:8443/feed' })],
  ['http-2-or-3', 'pass', /h2/u, { words: { profile: '1.2' } }],
  ['http-2-or-3', 'fail', /sse/u, { words: { profile: '1.2', routes: [{ ...web, address: 'sse://192.0.2.9/feed' }] } }],
  ['http-2-or-3', 'not applicable', /not a rule of 1.1/u, { words: { profile: 'eight-types' } }],
  ['no-0-rtt', 'pass', /without/u, seen(firefox)],
  ['no-0-rtt', 'fail', /early_data/u, seen(firefox, made({ extensions: [43, 42, 41] }))],
  ['ja4', 'pass', /1 hello with the JA4 of Firefox 153/u, seen(firefox, made({ extensions: [43, 41] }))],
  ['ja4', 'pass', /the reference/u, { ...asNode, ...seen(made({})), ...plain }],
  ['ja4', 'pass', /Chromium 156/u, { isServer: true, ...seen(chromium, firefox) }],
  ['ja4', 'fail', /t13d1517h2_\w+ is not a JA4 of firefox/u, seen(firefox, chromium)],
  ['ja4', 'fail', /not a JA4 of the reference/u, { ...seen(firefox), ...plain }],
  ['ja4', 'fail', /imitates no browser/u, asNode],
  ['ja4', 'fail', /no known browser/u, { isServer: true, ...seen(firefox, made({})) }],
  ['alpn', 'pass', /firefox/u, seen(firefox)],
  ['alpn', 'fail', /ALPN is h2,\\x1b,/u, seen(like(firefox, () => ({ alpn: ['h2', '\x1b'] })))],
  ['alpn', 'not observable', /--reference/u, { ...asNode, ...seen(made({})) }],
  ['extension-order', 'pass', /order of firefox/u, seen(firefox)],
  ['extension-order', 'pass', /shuffled/u, { ...asChrome, ...seen(chromium, reversed(chromium)) }],
  ['extension-order', 'fail', /the order is fe0d/u, seen(reversed(firefox))],
  ['extension-order', 'fail', /that of the reference/u, { ...seen(made({ extensions: [43, 16, 0] })), ...plain }],
  ['extension-order', 'fail', /16 of 16 keep/u, { ...asChrome, ...seen(chromium, chromium) }],
  ['extension-order', 'fail', /GREASE/u, { ...asChrome, ...seen(firefox) }],
  ['extension-order', 'not observable', /one hello/u, { ...asChrome, ...seen(chromium) }],
  ['no-plaintext', 'pass', /1 connection/u, seen(firefox)],
  ['no-plaintext', 'fail', /does not begin with TLS/u, seen(hex('000020 00 00000001'))],
  ['no-plaintext', 'fail', /ticket can be read/u, seen(Buffer.from(`GET /feed?bn1=${'A'.repeat(170)} HTTP/1.1\r\n`))],
  ['no-plaintext', 'fail', /DNS/u, dns],
  ['no-plaintext', 'not observable', /beginning/u, { capture: session(firefox).slice(-1) }],
  ['origin-settings', 'not observable', /encrypted/u, seen(firefox)],
  ['calibration', 'fail', /fixed browser/u, {}],
  ['calibration', 'not applicable', /clients/u, { isServer: true }],
  ['ticket-place', 'pass', /cookie/u, {}],
  ['ticket-place', 'fail', /in a name/u, dns],
  [
    'ticket-place',
    'pass',
    /only request/u,
    { words: { profile: '1.2', routes: [{ name: 'web', address: 'websocket://192.0.2.9/f' }] } },
  ],
  ['ticket-place', 'fail', /only the request that opens/u, { words: { profile: '1.2' } }],
  ['ticket-padding', 'pass', /24 to 64/u, {}],
  ['key-update', 'pass', /within/u, {}],
  [
    'key-update',
    'fail',
    /bytes.*frames.*every/u,
    { words: { keyUpdate: { bytes: '9 GiB', frames: 65_537, every: '61m' } } },
  ],
  ['keys-from-tls', 'fail', /Noise/u, {}],
  ['post-quantum', 'pass', /allowed on 2026-12-31/u, {}],
  ['post-quantum', 'fail', /not allowed/u, { date: '2027-01-01' }],
  ['ping-cadence', 'pass', /11.0 s to 58.0 s/u, pings(20, 11, 58, 33, 41)],
  ['ping-cadence', 'fail', /periodic/u, pings(20, 20, 20.1, 20, 20)],
  ['ping-cadence', 'fail', /90.0 s/u, pings(20, 11, 90, 33, 41)],
  ['ping-cadence', 'fail', /fixed period/u, pings()],
  ['ping-cadence', 'fail', /probeEvery is 250 ms/u, {}],
  [
    'idle-padding',
    'pass',
    /no longer/u,
    { capture: [...session(firefox, { silencesMs: [1_190] }), ...session(firefox, { atMs: 9e3 })] },
  ],
  ['idle-padding', 'fail', /silence of 3.0 s/u, { capture: session(firefox, { silencesMs: [300, 3_000] }) }],
  ['idle-padding', 'fail', /shaping is none/u, route({ shaping: 'none' })],
  ['sizes-and-times', 'fail', /recognisable/u, {}],
  ['switch-time', 'pass', /300 ms/u, { words: { routes: [web, quic], probeEvery: '100ms' } }],
  ['switch-time', 'fail', /450 ms/u, { words: { routes: [web, quic] } }],
  ['fallback-back-off', 'pass', /900 ms after/u, fallback(900)],
  ['fallback-back-off', 'fail', /50 ms after/u, fallback(50)],
  ['fallback-back-off', 'fail', /9.0 s after/u, fallback(9_000)],
  ['fallback-back-off', 'fail', /resumes/u, fallback(900, made({ extensions: [43, 41] }))],
  ['fallback-back-off', 'fail', /repeats its random/u, fallback(900, made({ randomByte: 1 }))],
  ['fallback-back-off', 'not observable', /no failure of QUIC/u, { words: { routes: [quic, web] }, ...seen(firefox) }],
  ['fallback-back-off', 'not applicable', /needs an h3 route/u, {}],
  ['cover-connections', 'pass', /2 other origins/u, fallback(900, firefox, ...covers(1_000, 1, 2))],
  [
    'cover-connections',
    'fail',
    /1 other origin /u,
    fallback(900, firefox, ...covers(1_000, 1, 1), ...covers(5_000, 2)),
  ],
  ['retry-rate', 'pass', /60.0 s/u, fallback(900, firefox, unanswered(10_000), unanswered(30_000), unanswered(70_000))],
  [
    'retry-rate',
    'fail',
    /third retry/u,
    fallback(900, firefox, unanswered(10_000), unanswered(30_000), unanswered(50_000)),
  ],
  ['retry-rate', 'fail', /6.0 s/u, { words: { routes: [quic, web] } }],
];

const evidenceOf = ({ findings }: RuleResult): string => findings.map(({ evidence }) => evidence).join(' ');

test.each(cases)('%s ends as %s: %s', async (id, outcome, evidence, given) => {
  const result = (await resultsOf(given))[id]!;
  expect([result.outcome, evidenceOf(result)]).toEqual([outcome, expect.stringMatching(evidence)]);
});

test('every rule has both cases, except those with tests below and those whose outcome nothing can change', () => {
  const without = (outcome: Outcome) =>
    rules.map(({ id }) => id).filter((id) => !cases.some((row) => row[0] === id && row[1] === outcome));
  expect(without('pass')).toEqual(['origin-settings', 'calibration', 'keys-from-tls', 'sizes-and-times']);
  expect(without('fail')).toEqual(['origin-settings', 'ticket-padding']);
});

test('ticket-padding finds a profile whose padding was changed', async () => {
  const before = { ...ticketPadding['1.1'] };
  onTestFinished(() => void Object.assign(ticketPadding['1.1'], before));
  Object.assign(ticketPadding['1.1'], { max: 24 });
  expect((await resultsOf({}))['ticket-padding']!.outcome).toBe('fail');
});

test('without a capture, no rule on the wire passes', async () => {
  const results = await resultsOf({});
  const ids = ['tls-1.3', 'no-0-rtt', 'ja4', 'alpn', 'extension-order', 'no-plaintext'];
  expect(ids.map((id) => results[id]!.outcome)).toEqual(ids.map(() => 'not observable'));
});

const hasImpit = await import('impit').then(
  () => true,
  () => false,
);

describe('a capture of the real carrier h2', () => {
  async function outcomesOf(
    looksLike: 'node' | 'chrome' | 'firefox',
    claim: string = looksLike,
  ): Promise<Record<string, Outcome>> {
    const listener = await listen('h2://127.0.0.1:0/feed', {
      certificate,
      admit: async () => (pipe) => void pipe.pipe(pipe),
    });
    onTestFinished(() => listener.close());
    const relay = await capturingRelay(parseAddress(listener.address).port);
    const address = `h2://127.0.0.1:${relay.port}/feed`;
    for (const ticketPlace of ['cookie', 'header', 'body'] as const) {
      const pipe = await dial(address, { ticket: randomBytes(120), ticketPlace, trust: certificate.cert, looksLike });
      pipe.write('an echo');
      await once(pipe, 'data');
      pipe.destroy();
    }
    const results = await resultsOf({ ...route({ address, looksLike: claim }), capture: relay.pcap() });
    return Object.fromEntries(Object.values(results).map(({ id, outcome }) => [id, outcome]));
  }

  const hidden = { 'tls-1.3': 'pass', 'no-0-rtt': 'pass', 'no-plaintext': 'pass', 'port-443': 'fail' };

  test('shows that Node.js is not the browser that a configuration claims', async () => {
    expect(await outcomesOf('node', 'chrome')).toMatchObject({ ...hidden, ja4: 'fail', 'extension-order': 'fail' });
  });

  test.skipIf(!hasImpit).each([
    ['chrome', 'fail'],
    ['firefox', 'pass'],
  ] as const)(
    'has the JA4 and ALPN of %s, and the check of its extension order is a %s (needs impit)',
    async (look, order) => {
      expect(await outcomesOf(look)).toMatchObject({ ...hidden, ja4: 'pass', alpn: 'pass', 'extension-order': order });
    },
  );
});
