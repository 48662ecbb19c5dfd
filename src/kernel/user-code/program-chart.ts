/**
 * What hosts and tools need to know of a program's role (programs/role.ts) without loading it: its inputs, its context,
 * and the settings of restarts and name look-ups.
 */
import type { ValueMap } from '../codec.ts';
import type { Micros } from '../time.ts';

/** Describes each type of a program's input in terms that the program's author knows. */
const inputDescriptions: Readonly<Record<string, string>> = {
  start: 'it started',
  restored: 'it started',
  leaving: 'it was told to stop',
  saved: 'an fsync ended',
  saveFailed: 'an fsync failed',
  diskChanged: 'its disk changed',
  dnsChanged: 'its name server changed',
  linkDown: 'a link broke',
  sendRefused: 'a node was unreachable',
  segmentLost: 'a segment was lost',
  operation: 'it was called',
  Connect: 'a connection came in',
  Accept: 'a connection was accepted',
  Data: 'it received bytes',
  End: 'a connection was closed',
  Ack: 'bytes were acknowledged',
  Probe: 'a connection was probed',
  Reset: 'a connection was reset',
  Datagram: 'it received a datagram',
  Unreachable: 'a port was unreachable',
};

/** Describes an input of this type to a program. A program has a single alarm for both timers and calls of `fs`. */
export function describeProgramInput(type: string): string {
  if (isUnblockEvent(type)) return 'its blocked event loop went on';
  return type.startsWith('xstate.after.') ? 'a timer or I/O was due' : (inputDescriptions[type] ?? type);
}

/**
 * Whether an input ends a period in which a program was blocked. What the program did meanwhile appears in this step.
 */
export const isUnblockEvent = (type: string): boolean => type.startsWith('xstate.after.unblock.');

/**
 * The summary in a program's context (programs/summary.ts), which tools show in place of its journal; undefined for
 * other contexts.
 */
export function summaryIn(context: ValueMap): ValueMap | undefined {
  const { journal, processSummary } = context;
  return journal === undefined ? undefined : (processSummary as ValueMap | undefined);
}

export const hasExitedIn = (context: ValueMap): boolean => context['hasExited'] === true;

/** A context that is cheap to compare. The journal grows with each input, so it is replaced by its digest. */
export const withJournalDigest = (context: ValueMap): ValueMap => ({
  ...context,
  journal: (context['journal'] as ValueMap)['digest']!,
});

/** The key `restart` of a role, with its defaults. */
export interface RestartPolicy {
  /** Whether the exit code 0 leads to a restart too. */
  readonly isAlways: boolean;
  readonly backOffUsMin: Micros;
  readonly backOffUsMax: Micros;
  /** How long a program may keep failing while no fault is in force. */
  readonly loopUs: Micros;
  /** Replaces `loopUs` in a run that ends while the program is failing. */
  readonly loopAtEndUs: Micros;
}

/** What the fault `dns` does to look-ups. A program gets it as `dns` of `restored` and `dnsChanged`. */
export type DnsFault = { readonly error?: 'EAI_AGAIN' | 'ENOTFOUND' | 'ETIMEOUT'; readonly delayUs?: Micros };

/** The kind of observation for a look-up that such a fault hits. */
export const lookUpKind = 'program-lookup-disturbed';

/** Well-known servers for which there is no stock node, with what a program can use under test. */
export const absentServers: readonly { name: string; pattern: RegExp; port: number; instead: string }[] = [
  { name: 'Redis', pattern: /redis|valkey/iu, port: 6_379, instead: 'ioredis-mock, whose data stay in one process' },
  { name: 'MySQL', pattern: /mysql|mariadb/iu, port: 3_306, instead: "your query builder's driver for PostgreSQL" },
  { name: 'MongoDB', pattern: /mongo/iu, port: 27_017, instead: 'a jsonb column of PostgreSQL' },
  { name: 'Kafka', pattern: /kafka/iu, port: 9_092, instead: 'a table of PostgreSQL as the queue' },
];

/** Advice for a role or host whose name suggests one of `absentServers`; undefined for other names. */
export function adviseOnAbsentServer(name: string): string | undefined {
  const server = absentServers.find(({ pattern }) => pattern.test(name));
  const mock = 'write a program that answers the requests you need, and add it to `roles`';
  return server && `there is no stock node for ${server.name}: under test, use ${server.instead}, or ${mock}`;
}
