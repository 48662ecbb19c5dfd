import { printableJson } from '../../../../kernel/text/plain-words.ts';
import { NodeFolderRefused } from '../../../../live/node/storage/refused.ts';
import type { CarrierName } from '../../../../protocols/tunnels/tunnel/addresses.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { TunnelRefused } from '../../refused.ts';
import type { JsonFlags } from './commands.ts';

/** Runs a verb, and turns a refusal into its lines and the exit code 2. */
export async function reporting(
  { json }: JsonFlags,
  terminal: Terminal,
  verb: () => Promise<number | void>,
): Promise<number> {
  try {
    return (await verb()) ?? exitCodes.pass;
  } catch (error) {
    if (!(error instanceof TunnelRefused || error instanceof NodeFolderRefused)) throw error;
    for (const line of error.message.split('\n')) terminal.words(`orrery: ${line}`);
    if (json === true) terminal.result(printableJson({ error: 'invalid', message: error.message }));
    return exitCodes.invalid;
  }
}

export function warnOfCarriers(carriers: readonly CarrierName[], terminal: Terminal): void {
  if (!carriers.includes('h3')) return;
  const danger = 'an error of its QUIC library can end the process with all its routes';
  terminal.words(
    `orrery: warning: the carrier h3 is only for tests: ${danger}. Use h2 or websocket where others can reach the port.`,
  );
}
