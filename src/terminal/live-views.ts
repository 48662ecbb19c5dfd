/** How a system offers `orrery ui` a view of its running networks. Every command loads this file. */
import type { Command, Option, OptionValues } from 'commander';
import type { LiveView } from '../explorer/live-view.ts';

export interface LiveViewOffer {
  /** The file by which the folder of such a network is known. */
  readonly marker: string;
  /** Flags of `orrery ui` that apply only to such a folder. */
  readonly options: readonly Option[];
  /** Throws `CommandRefused` for a folder that cannot be used. The network need not be running. */
  readonly open: (folder: string, flags: OptionValues) => Promise<LiveView>;
}

const offers = new WeakMap<Command, readonly LiveViewOffer[]>();

export const liveViewsOf = (program: Command): readonly LiveViewOffer[] => offers.get(program) ?? [];

/** Registers a kind of folder that `orrery ui` can show live, and adds its flags to that command. */
export function offerLiveView(program: Command, offer: LiveViewOffer): void {
  offers.set(program, [...liveViewsOf(program), offer]);
  const ui = program.commands.find((command) => command.name() === 'ui');
  for (const option of offer.options) ui?.addOption(option);
}
