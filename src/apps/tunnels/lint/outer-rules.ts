/** The rules on the outer TLS or QUIC connection, which an observer sees directly. */
import { counted } from '../../../kernel/text/plain-words.ts';
import { hexList } from '../capture/fingerprints.ts';
import {
  escapedName,
  extensionTypes,
  isGrease,
  offeredVersion,
  tls13,
  withoutGrease,
  type ClientHello,
} from '../capture/hello.ts';
import { ja4WithName, knownClientOf } from '../capture/known-clients.ts';
import {
  eachRoute,
  fail,
  inapplicable,
  configPathOf,
  noRemedy,
  pass,
  strongest,
  notObservable,
  missingFromCapture,
  type Finding,
  type LintedRoute,
  type Rule,
  type Subject,
} from './rule.ts';
import { connectionsOf } from './traffic.ts';

interface SentHello {
  readonly packet: number;
  readonly hello: ClientHello;
}

const isDns = (route: LintedRoute): boolean => route.address.carrier === 'dns';
const lastResort = 'remove the route, or keep it as a last resort with --except';

/** Whether a hello offers a pre-shared key, to resume an earlier TLS session. */
export const resumes = (hello: ClientHello): boolean => hello.extensions.includes(extensionTypes.preSharedKey);

/** A check of the client hellos of each route. */
function eachRoutesHellos(
  check: (hellos: readonly SentHello[], route: LintedRoute, subject: Subject) => Finding,
): Rule['check'] {
  return eachRoute((route, subject) => {
    if (isDns(route)) return inapplicable('dns has no TLS');
    return check(
      connectionsOf(subject.traffic, route).flatMap(({ client }) => client ?? []),
      route,
      subject,
    );
  });
}

/** What a route's hellos should look like: the references, or else the browser that it claims. */
interface Template {
  readonly name: string;
  readonly hasJa4: (hello: ClientHello) => boolean;
  readonly alpns: readonly string[];
  readonly hasGrease: boolean;
  /** The permitted orders of extensions; undefined if the client shuffles them for each connection. */
  readonly orders: readonly string[] | undefined;
}

const alpnText = ({ alpn }: ClientHello): string => alpn.map(escapedName).join(',') || 'none';
const hasGrease = ({ extensions }: ClientHello): boolean => extensions.some(isGrease);

/** The order of a hello's extensions, without GREASE and those that depend on the host's name or the hello's size. */
const orderOf = ({ extensions }: ClientHello): number[] =>
  withoutGrease(extensions).filter((type) => type !== extensionTypes.serverName && type !== extensionTypes.padding);

/** Firefox's fixed order of extensions over TCP. Chrome shuffles them, and so do both browsers over QUIC. */
const firefoxOrder = '0017,ff01,000a,000b,0023,0010,0005,0022,0012,0033,002b,000d,002d,001c,001b,fe0d';

const claimOf = ({ looksLike }: LintedRoute, hello: ClientHello) => looksLike ?? knownClientOf(hello)?.browser;

function templateOf(route: LintedRoute, { references }: Subject, first: ClientHello): Template | undefined {
  const samples = references.filter((hello) => hello.over === first.over && !resumes(hello));
  const [sample] = samples;
  if (sample !== undefined) {
    const ja4s = new Set(samples.map(ja4WithName));
    const orders = new Set(samples.map((hello) => hexList(orderOf(hello))));
    const known = knownClientOf(sample);
    // JA4 sorts the extensions, so more orders than JA4s show that the client shuffles them.
    const isSeenToShuffle = orders.size > ja4s.size;
    const isKnownToShuffle = known !== undefined && (known.browser === 'chrome' || sample.over === 'quic');
    return {
      name: 'the reference',
      hasJa4: (hello) => ja4s.has(ja4WithName(hello)),
      alpns: [...new Set(samples.map(alpnText))],
      hasGrease: hasGrease(sample),
      orders: isSeenToShuffle || isKnownToShuffle ? undefined : [...orders],
    };
  }
  const browser = claimOf(route, first);
  if (browser === undefined || browser === 'node') return undefined;
  const isTcp = first.over === 'tcp';
  return {
    name: browser,
    hasJa4: (hello) => knownClientOf(hello)?.browser === browser,
    alpns: [isTcp ? 'h2,http/1.1' : 'h3'],
    hasGrease: isTcp && browser === 'chrome',
    orders: isTcp && browser === 'firefox' ? [firefoxOrder] : undefined,
  };
}

/**
 * Makes a check that compares each route's hellos with their template. It leaves out resumed sessions, whose hellos
 * have other extensions. Hellos without a template are not observable, but with `failsNonBrowsers` they fail, unless
 * the route claims Node.js and some reference is given.
 */
function againstTemplate(
  check: (hellos: readonly SentHello[], template: Template) => Finding,
  { failsNonBrowsers = false } = {},
): Rule['check'] {
  return eachRoutesHellos((all, route, subject) => {
    if (failsNonBrowsers && route.looksLike === 'node' && subject.references.length === 0) {
      const advice =
        'set looksLike to chrome or firefox on an h2, http1 or sse route; if the origin serves Node.js, give --reference';
      return fail('its hello imitates no browser', advice, configPathOf(route, 'looksLike'));
    }
    // The clients of a server may claim different browsers.
    const byClaim = Map.groupBy(
      all.filter(({ hello }) => !resumes(hello)),
      ({ hello }) => claimOf(route, hello),
    );
    const findings = Array.from(byClaim.values(), (hellos) => {
      const { hello, packet } = hellos[0]!;
      const template = templateOf(route, subject, hello);
      if (template !== undefined) return check(hellos, template);
      if (!failsNonBrowsers || route.looksLike === 'node') {
        return notObservable(`needs --reference with a hello over ${hello.over.toUpperCase()}`);
      }
      return fail(
        `${ja4WithName(hello)} is of no known browser`,
        'set looksLike on the client, or give --reference',
        packet,
      );
    });
    return strongest(findings) ?? missingFromCapture(subject, 'hello of a new session');
  });
}

const hellosText = (hellos: readonly SentHello[]): string => counted(hellos.length, 'hello');

function checkJa4(hellos: readonly SentHello[], { name, hasJa4 }: Template): Finding {
  const wrong = hellos.find(({ hello }) => !hasJa4(hello));
  const names = new Set(hellos.map(({ hello }) => knownClientOf(hello)?.name ?? name));
  if (wrong === undefined) return pass(`${hellosText(hellos)} with the JA4 of ${[...names].join(' or ')}`);
  const advice = 'set looksLike to match; "orrery fingerprint --raw" shows what differs';
  return fail(`${ja4WithName(wrong.hello)} is not a JA4 of ${name}`, advice, wrong.packet);
}

function checkOrder(hellos: readonly SentHello[], { name, orders, hasGrease: isGreased }: Template): Finding {
  const advice = `the TLS library decides this; ${noRemedy}`;
  const odd = hellos.find(({ hello }) => hasGrease(hello) !== isGreased);
  if (odd !== undefined) {
    return fail(`${name} sends ${isGreased ? '' : 'no '}GREASE extensions, unlike this hello`, advice, odd.packet);
  }
  if (orders !== undefined) {
    const wrong = hellos.find(({ hello }) => !orders.includes(hexList(orderOf(hello))));
    if (wrong === undefined) return pass(`${hellosText(hellos)} in the order of ${name}`);
    return fail(
      `the order is ${hexList(orderOf(wrong.hello))}, and that of ${name} is ${orders[0]}`,
      advice,
      wrong.packet,
    );
  }
  const [first = [], ...others] = hellos.map(({ hello }) => orderOf(hello));
  if (others.length === 0) {
    return notObservable(`${name} shuffles its extensions, and one hello cannot show whether this client does`);
  }
  // Two shuffles of 15 extensions agree in 8 places about once in 100,000 times.
  const fixed = first.filter((type, place) => others.every((order) => order[place] === type)).length;
  if (fixed * 2 <= first.length) return pass(`${hellosText(hellos)} shuffled, like those of ${name}`);
  const evidence = `${name} shuffles its extensions, but ${fixed} of ${first.length} keep their place in ${hellosText(hellos)}`;
  return fail(evidence, advice, hellos[1]?.packet);
}

export const outerRules: readonly Rule[] = [
  {
    id: 'tls-1.3',
    betanetSections: { '1.1': '5.1', '1.2': '8.1' },
    demands: 'the outer connection is TLS 1.3 or QUIC',
    check: eachRoute((route, subject) => {
      if (isDns(route)) return fail('dns has no TLS', lastResort, configPathOf(route, 'address'));
      const connections = connectionsOf(subject.traffic, route);
      const client = connections.find(
        (seen) => seen.client !== undefined && offeredVersion(seen.client.hello) < tls13,
      )?.client;
      if (client !== undefined) {
        return fail('the client does not offer TLS 1.3', 'look for a proxy that rewrites TLS', client.packet);
      }
      const servers = connections.flatMap(({ server }) => server ?? []);
      const older = servers.find(({ version }) => version !== tls13);
      if (older !== undefined) {
        return fail('the server chose an older version', 'enable TLS 1.3 where TLS ends', older.packet);
      }
      return servers.length === 0
        ? missingFromCapture(subject, 'ServerHello')
        : pass(`${counted(servers.length, 'handshake')} chose TLS 1.3`);
    }),
  },
  {
    id: 'port-443',
    betanetSections: { '1.1': '6.2' },
    demands: 'every route uses port 443',
    check: eachRoute((route) => {
      const { port } = route.address;
      const key = configPathOf(route, 'address');
      return port === 443
        ? pass('port 443', key)
        : fail(`port ${port}`, isDns(route) ? lastResort : 'use port 443', key);
    }),
  },
  {
    id: 'http-2-or-3',
    betanetSections: { '1.2': '4' },
    demands: 'the cover is HTTP/2 or HTTP/3',
    check: eachRoute((route) => {
      const { carrier } = route.address;
      const key = configPathOf(route, 'address');
      return carrier === 'h2' || carrier === 'h3'
        ? pass(`carrier ${carrier}`, key)
        : fail(`carrier ${carrier}`, 'use h2 or h3', key);
    }),
  },
  {
    id: 'no-0-rtt',
    betanetSections: { '1.1': '5.1', '1.2': '8.1.6' },
    demands: 'no client sends early data',
    check: eachRoutesHellos((hellos, _route, subject) => {
      const early = hellos.find(({ hello }) => hello.extensions.includes(extensionTypes.earlyData));
      if (early !== undefined) return fail('the hello has early_data', 'turn off 0-RTT where TLS ends', early.packet);
      return hellos.length === 0
        ? missingFromCapture(subject, 'ClientHello')
        : pass(`${hellosText(hellos)} without early_data`);
    }),
  },
  {
    id: 'ja4',
    betanetSections: { '1.1': '5.1', '1.2': '8.1.6' },
    demands: 'the hello has the JA4 of the claimed browser, or of the reference',
    check: againstTemplate(checkJa4, { failsNonBrowsers: true }),
  },
  {
    id: 'alpn',
    betanetSections: { '1.1': '5.1', '1.2': '8.5' },
    demands: 'the ALPN list is that of the browser or reference, in its order',
    check: againstTemplate((hellos, { name, alpns }) => {
      const wrong = hellos.find(({ hello }) => !alpns.includes(alpnText(hello)));
      if (wrong === undefined) return pass(`${hellosText(hellos)} with the ALPN of ${name}`);
      return fail(
        `ALPN is ${alpnText(wrong.hello)}, and that of ${name} is ${alpns[0]}`,
        'choose another carrier or look',
        wrong.packet,
      );
    }),
  },
  {
    id: 'extension-order',
    betanetSections: { '1.1': '5.1', '1.2': '8.5' },
    demands: 'extension order and GREASE are those of the browser or reference',
    check: againstTemplate(checkOrder),
  },
  {
    id: 'no-plaintext',
    betanetSections: { '1.1': '5.3', '1.2': '4' },
    demands: 'neither HTX nor a ticket travels outside TLS',
    check: eachRoute((route, subject) => {
      if (isDns(route)) {
        return fail(
          'DNS queries show the ticket and the headers of HTX frames',
          lastResort,
          configPathOf(route, 'address'),
        );
      }
      const connections = connectionsOf(subject.traffic, route);
      const advice = 'end TLS at the tunnel, or capture in front of the proxy that ends it';
      const ticketPacket = connections.find((seen) => seen.ticketPacket !== undefined)?.ticketPacket;
      if (ticketPacket !== undefined) return fail('a ticket can be read', advice, ticketPacket);
      const openings = connections.flatMap(({ opening }) => opening ?? []);
      const plain = openings.find(({ isEncrypted }) => !isEncrypted);
      if (plain !== undefined) return fail('a connection does not begin with TLS', advice, plain.packet);
      if (openings.length === 0) return missingFromCapture(subject, 'beginning of a connection');
      return pass(`${counted(openings.length, 'connection')} began with a handshake, and no packet shows a ticket`);
    }),
  },
  {
    id: 'origin-settings',
    betanetSections: { '1.1': '5.5', '1.2': '8.5' },
    demands: 'HTTP/2 SETTINGS and other parameters are near those of the origin',
    check: () => [notObservable('they are encrypted, and the values of the origin are not known')],
  },
  {
    id: 'calibration',
    betanetSections: { '1.1': '5.1', '1.2': '8.1.1' },
    demands: 'the client measures the origin before it connects',
    check: ({ configuration }) => [
      configuration.end === 'server'
        ? inapplicable('a rule for clients')
        : fail('Orrery imitates a fixed browser instead', noRemedy),
    ],
  },
];
