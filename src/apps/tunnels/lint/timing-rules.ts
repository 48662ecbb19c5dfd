/** The rules on when an end sends: pings, padding, and what a client does when QUIC fails. */
import { partitionPoint } from '../../../kernel/collections/binary-search.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { carrierLabel } from '../disguise/labels.ts';
import { resumes } from './outer-rules.ts';
import {
  eachRoute,
  fail,
  inapplicable,
  configPathOf,
  noRemedy,
  pass,
  strongest,
  missingFromCapture,
  type Finding,
  type LintedRoute,
  type Rule,
  type Subject,
} from './rule.ts';
import { connectionsOf, type Connection, type Silence } from './traffic.ts';

const minuteMs = 60_000;
/** What timers and the network may add to a published time. */
const slackMs = 100;

const millis = (us: number): number => us / 1000;
const timeText = (ms: number): string =>
  Math.abs(ms) < 2_000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
const forClients = inapplicable('a rule for clients');
const isQuic = (route: LintedRoute | undefined): boolean => route?.address.carrier === 'h3';
const isOverTcp = (route: LintedRoute | undefined): boolean =>
  route !== undefined && !isQuic(route) && route.address.carrier !== 'dns';

const silencesOf = ({ traffic }: Subject, route: LintedRoute): Silence[] =>
  traffic?.silences.filter((seen) => seen.route === route) ?? [];

/** A ping shows as the end of a long silence. Five of them that agree within 2 % are a period. */
function checkPings(route: LintedRoute, subject: Subject): Finding {
  const waits = silencesOf(subject, route)
    .filter(({ lengthMs }) => lengthMs >= 9_000)
    .toSorted((a, b) => a.lengthMs - b.lengthMs);
  const shortest = waits[0];
  const longest = waits.at(-1);
  if (shortest === undefined || longest === undefined || waits.length < 5) {
    return fail('Orrery probes at a fixed period', noRemedy);
  }
  const evidence = `${waits.length} silences of ${timeText(shortest.lengthMs)} to ${timeText(longest.lengthMs)}`;
  if (longest.lengthMs > 66_000) return fail(evidence, 'lower probeEvery and probeSpareEvery', longest.packet);
  return longest.lengthMs < shortest.lengthMs * 1.02
    ? fail(`${evidence} are periodic`, noRemedy, longest.packet)
    : pass(evidence);
}

/** An attempt over QUIC that got no answer, and the next connection of a route over TCP. */
interface Fallback {
  readonly attempt: Connection;
  readonly retry: Connection;
}

const hasFailed = ({ route, client, isAnswered }: Connection): boolean =>
  isQuic(route) && client !== undefined && !isAnswered;

function fallbacksIn(connections: readonly Connection[]): Fallback[] {
  const fallbacks: Fallback[] = [];
  let attempt: Connection | undefined;
  for (const connection of connections) {
    if (hasFailed(connection)) attempt = connection;
    if (attempt === undefined || !isOverTcp(connection.route)) continue;
    fallbacks.push({ attempt, retry: connection });
    attempt = undefined;
  }
  return fallbacks;
}

/** A check for clients that can fall back from QUIC to TCP. */
function makeFallbackCheck(check: (subject: Subject, connections: readonly Connection[]) => Finding): Rule['check'] {
  return (subject) => {
    if (subject.configuration.end === 'server') return [forClients];
    if (!subject.routes.some(isQuic) || !subject.routes.some(isOverTcp)) {
      return [inapplicable('it needs an h3 route and one over TCP')];
    }
    return [check(subject, subject.traffic?.connections ?? [])];
  };
}

const oneTransport = 'Orrery opens its next route without that wait; use either h3 or TCP routes';

/**
 * The client gave up between its last datagram and `giveUpAfter`; the text lets it wait up to 700 ms more before HTX
 * begins.
 */
function judgeBackOff({ attempt, retry }: Fallback, giveUpMs: number): Finding {
  const waitMs = retry.startMs - attempt.lastSentMs;
  const evidence = `TCP began ${timeText(Math.abs(waitMs))} ${waitMs < 0 ? 'before' : 'after'} the last datagram of QUIC`;
  const latestMs = Math.max(attempt.lastSentMs, attempt.startMs + giveUpMs) + 1_200 + 700 + slackMs;
  if (waitMs < 200 || retry.startMs > latestMs) return fail(evidence, oneTransport, retry.firstPacket);
  const { client } = retry;
  if (client !== undefined && (resumes(client.hello) || client.hello.random === attempt.client?.hello.random)) {
    return fail(
      'the hello over TCP resumes a session or repeats its random',
      'use either h3 or TCP routes',
      client.packet,
    );
  }
  return pass(evidence, retry.firstPacket);
}

/** The index of the first connection that began at `timeMs` or later. */
function firstFrom(byStart: readonly Connection[], timeMs: number): number {
  return partitionPoint(byStart.length, (index) => byStart[index]!.startMs < timeMs);
}

const coversExaminedMax = 100;
const noCover = 'Orrery opens none; use either h3 or TCP routes';

/** HTX may begin up to 700 ms after the retry, so cover connections may precede its connection by as much. */
function judgeCover({ retry }: Fallback, others: readonly Connection[]): Finding {
  const from = firstFrom(others, retry.startMs - 700 - slackMs);
  const covers = others
    .slice(from, from + coversExaminedMax)
    .filter(({ startMs }) => startMs <= retry.startMs + 1_000 + slackMs)
    .filter(
      ({ flow: { client, server } }) =>
        client.address === retry.flow.client.address && server.address !== retry.flow.server.address,
    );
  const origins = new Set(covers.map(({ flow }) => flow.server.address)).size;
  const evidence = `TLS connections to ${counted(origins, 'other origin')} began around the retry`;
  return origins >= 2 ? pass(evidence, retry.firstPacket) : fail(evidence, noCover, retry.firstPacket);
}

function checkRetryRate({ configuration: { retryAfter } }: Subject, connections: readonly Connection[]): Finding {
  const failed = connections.filter(hasFailed);
  const fourth = failed.find(({ startMs }, index) => startMs - (failed[index - 3]?.startMs ?? -Infinity) < minuteMs);
  const advice = 'set retryAfter to 10s or more';
  if (fourth !== undefined) return fail('a third retry of QUIC within a minute', advice, fourth.firstPacket);
  // The waits double, so the third retry follows the first after 2 + 4 times retryAfter at the earliest.
  const evidence = `three retries take at least ${timeText(6 * millis(retryAfter))}`;
  return 6 * millis(retryAfter) >= minuteMs ? pass(evidence, ['retryAfter']) : fail(evidence, advice, ['retryAfter']);
}

export const timingRules: readonly Rule[] = [
  {
    id: 'ping-cadence',
    betanetSections: { '1.1': '5.5' },
    demands: 'pings come at random, every 10 to 60 s',
    check: (subject) => {
      const { configuration } = subject;
      if (configuration.end === 'server') return [forClients];
      const keys = subject.routes.length > 1 ? (['probeEvery', 'probeSpareEvery'] as const) : (['probeEvery'] as const);
      const wrong = keys.filter((key) => millis(configuration[key]) < 10_000 || millis(configuration[key]) > minuteMs);
      if (wrong.length === 0) return eachRoute(checkPings)(subject);
      const advice = 'write 10s to 60s, which slows fail-over';
      return wrong.map((key) => fail(`${key} is ${timeText(millis(configuration[key]))}`, advice, [key]));
    },
  },
  {
    id: 'idle-padding',
    betanetSections: { '1.1': '5.5' },
    demands: 'after 200 to 1,200 ms without data an end sends 0 to 3 KiB of dummy data',
    check: eachRoute((route, subject) => {
      const key = configPathOf(route, 'shaping');
      if (route.shaping !== 'cover') {
        return fail(`shaping is ${route.shaping}`, 'write "shaping: cover" at both ends', key);
      }
      const silence = silencesOf(subject, route).find(({ lengthMs }) => lengthMs > 1_200 + slackMs);
      if (silence !== undefined) {
        return fail(`a silence of ${timeText(silence.lengthMs)}`, 'look for a stalled end', silence.packet);
      }
      const isSeen = connectionsOf(subject.traffic, route).length > 0;
      return pass(`shaping is cover${isSeen ? ', and the capture has no longer silence' : ''}`, key);
    }),
  },
  {
    id: 'sizes-and-times',
    betanetSections: { '1.1': '5.5', '1.2': '8.1' },
    demands: "Orrery's classifier cannot tell the carrier from ordinary traffic",
    check: () => [fail(`every carrier is ${carrierLabel}`, noRemedy)],
  },
  {
    id: 'switch-time',
    betanetSections: { '1.1': '4.3' },
    demands: 'a client leaves a dead path within 300 ms',
    check: ({ configuration: { end, probeEvery, silenceFloor }, routes }) => {
      if (end === 'server' || routes.length < 2) {
        return [end === 'server' ? forClients : inapplicable('there is only one route')];
      }
      const totalMs = millis(probeEvery + silenceFloor);
      const evidence = `probeEvery and silenceFloor add up to ${timeText(totalMs)}; a slow path takes longer`;
      return [
        totalMs <= 300
          ? pass(evidence, ['probeEvery'])
          : fail(evidence, 'lower them to 300ms together', ['probeEvery']),
      ];
    },
  },
  {
    id: 'fallback-back-off',
    betanetSections: { '1.1': '5.6' },
    demands: 'when QUIC fails, a new session over TCP follows after 200 to 1,200 ms',
    check: makeFallbackCheck((subject, connections) => {
      const findings = fallbacksIn(connections).map((fallback) =>
        judgeBackOff(fallback, millis(subject.configuration.giveUpAfter)),
      );
      return strongest(findings) ?? missingFromCapture(subject, 'failure of QUIC');
    }),
  },
  {
    id: 'cover-connections',
    betanetSections: { '1.1': '5.6' },
    demands: 'connections to two unrelated origins accompany that retry',
    check: makeFallbackCheck((_subject, connections) => {
      const others = connections.filter(({ route, client }) => route === undefined && client !== undefined);
      others.sort((a, b) => a.startMs - b.startMs);
      const findings = fallbacksIn(connections).map((fallback) => judgeCover(fallback, others));
      return strongest(findings) ?? fail('no cover connection was seen', noCover);
    }),
  },
  {
    id: 'retry-rate',
    betanetSections: { '1.1': '5.6' },
    demands: 'there are at most two such retries in a minute',
    check: makeFallbackCheck(checkRetryRate),
  },
];
