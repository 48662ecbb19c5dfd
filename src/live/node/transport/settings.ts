/**
 * Asks a peer for its settings before a deployed node reads the frames of a connection, so that the node can ignore a
 * peer with incompatible ones (authoring/protocols/results/provenance.ts).
 */
import type { Connection } from '@libp2p/interface';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { ask } from './questions.ts';

export const settingsStreamName = '/orrery/settings/1';

export interface SettingsExchange {
  own(): Value;
  /** Whether the peer's frames are read. `settings` is undefined if it states none. */
  accepts(peer: NodeId, settings: Value | undefined): Promise<boolean>;
}

/** Gives a function that asks once for each connection. It rejects if the peer does not answer, and asks again then. */
export function settingsGate(
  exchange: SettingsExchange,
  timeoutMs: number,
): (peer: NodeId, connection: Connection) => Promise<boolean> {
  const verdicts = new WeakMap<Connection, Promise<boolean>>();
  const settingsOf = (connection: Connection): Promise<Value | undefined> =>
    ask(connection, settingsStreamName, exchange.own(), AbortSignal.timeout(timeoutMs))
      .then((settings) => settings ?? Promise.reject(new Error('the peer did not answer')))
      .catch((error: Error) => (error.name === 'UnsupportedProtocolError' ? undefined : Promise.reject(error)));
  return (peer, connection) => {
    let verdict = verdicts.get(connection);
    if (verdict === undefined) {
      verdict = settingsOf(connection).then((settings) => exchange.accepts(peer, settings));
      verdicts.set(connection, verdict);
      verdict.catch(() => verdicts.delete(connection));
    }
    return verdict;
  };
}
