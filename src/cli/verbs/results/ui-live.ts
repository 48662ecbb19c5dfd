/** `orrery ui FOLDER` for a running network: serves its system's view until the user interrupts. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { LiveReadings, serveLiveView } from '../../../explorer/live-view.ts';
import { PortRefused } from '../../../explorer/loopback.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import { interruption } from '../../../terminal/interruption.ts';
import type { LiveViewOffer } from '../../../terminal/live-views.ts';
import type { Surroundings, UiFlags } from '../../../terminal/surroundings.ts';

/** The offer that knows the folder, if any. Refuses the flags of the others. */
export function findLiveViewOffer(
  folder: string,
  flags: UiFlags,
  offers: readonly LiveViewOffer[],
): LiveViewOffer | undefined {
  const found = offers.find(({ marker }) => existsSync(join(folder, marker)));
  for (const { marker, options } of offers.filter((offer) => offer !== found)) {
    const given = options.find((option) => option.attributeName() in flags);
    if (given !== undefined) {
      throw new CommandRefused(`--${given.name()} requires the folder of a network, and ${folder} has no ${marker}`);
    }
  }
  return found;
}

/** Serves the view and returns the exit code. The only line on standard output is the address of the page. */
export async function watchNetwork(
  folder: string,
  flags: UiFlags,
  offer: LiveViewOffer,
  { terminal }: Surroundings,
): Promise<number> {
  if (flags.set.length > 0 || flags.budget !== undefined) {
    throw new CommandRefused(`--set and --budget require a model, and ${folder} is the folder of a network`);
  }
  const readings = new LiveReadings(await offer.open(folder, flags), () => terminal.nowMs());
  const server = await serveLiveView(readings, flags.port).catch((error: unknown) => {
    throw error instanceof PortRefused ? new CommandRefused(error.message) : error;
  });
  terminal.words(`Open this address to watch the network of ${folder}; press Ctrl-C to stop.`);
  terminal.result(`ui=${server.address}`);
  await interruption(terminal.interrupted);
  await server.close();
  return exitCodes.pass;
}
