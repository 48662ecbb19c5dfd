/** The error for a live node that cannot start, where the person who runs it can fix the cause. */
import { BackendUnavailable } from '../../kernel/node/tasks.ts';
import { NodeFolderRefused } from '../node/storage/refused.ts';
import type { ControlAddress } from './configuration/node-words.ts';

/**
 * A live node cannot run. The message says what is wrong, where, and what to do.
 *
 * @example
 * ```ts
 * import { NodeRefused, runNode } from 'orrery/live';
 *
 * try {
 *   await runNode({ config: 'missing.yaml' });
 * } catch (error) {
 *   if (!(error instanceof NodeRefused)) throw error;
 *   console.log(error.message);
 * }
 * ```
 */
export class NodeRefused extends Error {
  static override readonly name = 'NodeRefused';
  override readonly name = 'NodeRefused';
}

/** Descriptions of the system's errors for listening at an address. */
const listenWords: Readonly<Record<string, string>> = {
  EADDRINUSE: 'the port is in use; stop the process that uses it, or give this node another port',
  EADDRNOTAVAIL: 'this machine has no such address; listen on one that it has, or on 0.0.0.0 for all',
  EACCES: 'permission is denied; take a port from 1024 on',
};

/** `listen EADDRINUSE: address already in use 127.0.0.1:4001`, which libp2p includes in a longer text. */
const listenPattern = /\blisten (E[A-Z]+): .*? (\S+):(\d+)$/mu;

/** Converts a startup error to a `NodeRefused`; undefined for an unexpected error, which is a bug. */
export function refusalOf(error: unknown): NodeRefused | undefined {
  if (error instanceof NodeFolderRefused || error instanceof BackendUnavailable) {
    return new NodeRefused(error.message, { cause: error });
  }
  const [, code = '', host, port] = listenPattern.exec(error instanceof Error ? error.message : '') ?? [];
  const words = listenWords[code];
  return words === undefined
    ? undefined
    : new NodeRefused(`cannot listen on port ${port} of ${host}: ${words}`, { cause: error });
}

/** Explains why a node's control server cannot listen; undefined if the error has another cause. */
export function controlRefusalOf(error: unknown, { host, port }: ControlAddress): NodeRefused | undefined {
  const words = listenWords[(error as NodeJS.ErrnoException).code ?? ''];
  if (words === undefined) return undefined;
  return new NodeRefused(`cannot serve status and metrics at ${host}:${port}: ${words}, or use --control off`, {
    cause: error,
  });
}
