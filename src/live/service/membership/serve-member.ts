/** Adds to a node's service what a signed roster needs: its log lines, its operations, and the end after a removal. */
import type { NodeEnd } from '../node-end.ts';
import type { ServeNodeOptions } from '../serve-node.ts';
import type { Membership } from './membership.ts';
import { rosterRequests } from './roster-requests.ts';

/** A node that learns of its removal shuts down gracefully, and then throws `NodeRefused`. */
export async function serveAsMember<
  Options extends Pick<ServeNodeOptions, 'log' | 'signal' | 'operations' | 'participant'>,
>(membership: Membership, options: Options, serve: (options: Options) => Promise<NodeEnd>): Promise<NodeEnd> {
  const { log, signal, operations = [] } = options;
  membership.say = (level, line) => log.say(level, line);
  membership.needsScenario = options.participant === undefined;
  log.say('info', `has version ${membership.version} of the roster, signed by ${membership.registrar}`);
  const end = await serve({
    ...options,
    signal: AbortSignal.any([signal, membership.removed]),
    operations: [...operations, rosterRequests(membership)],
  });
  membership.removed.throwIfAborted();
  return end;
}
