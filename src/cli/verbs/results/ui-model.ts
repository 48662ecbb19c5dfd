/**
 * `orrery ui MODEL.ts`: serves the pages of a model until the user interrupts, which is its normal end.
 *
 * The only line on standard output is the address of the pages.
 */
import { PortRefused } from '../../../explorer/loopback.ts';
import { serveModel } from '../../../explorer/model-server.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import { interruption } from '../../../terminal/interruption.ts';
import type { Surroundings, UiFlags } from '../../../terminal/surroundings.ts';
import { loadAsModel } from '../check/load-checked.ts';

/** Serves a model's pages and returns the exit code. */
export async function walkModel(
  file: string,
  { set, budget, port }: UiFlags,
  surroundings: Surroundings,
): Promise<number> {
  const { terminal } = surroundings;
  const checkedFile = { file, sets: set, budgets: budget };
  const loaded = await loadAsModel(checkedFile, surroundings);
  if (loaded.kind === 'refused') {
    for (const message of loaded.messages) terminal.words(message);
    return exitCodes.invalid;
  }
  try {
    const server = await serveModel(loaded, checkedFile, port);
    terminal.words(`Open this address to explore ${loaded.model.name}; press Ctrl-C to stop.`);
    terminal.result(`ui=${server.address} model=${loaded.model.name}`);
    await interruption(terminal.interrupted);
    await server.close();
    return exitCodes.pass;
  } catch (error) {
    if (error instanceof PortRefused) throw new CommandRefused(error.message);
    throw error;
  }
}
