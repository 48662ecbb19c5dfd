/** Declares `orrery market jobs`, and what `orrery ui` does with the folder of a chain. */
import { Option, type Command } from 'commander';
import { offerLiveView } from '../../../../terminal/live-views.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { readingFlags, type Verb } from '../../../chain/cli/commands.ts';
import { partyFlags } from './party-flags.ts';

export const viewingVerbs = (): Verb[] => [
  {
    usage: 'jobs [job]',
    about: 'list the jobs and the data on offer, or show one by its name or the start of its id',
    flags: () => [new Option('--all', 'list all ended jobs (default: the newest)'), ...partyFlags()],
    load: async () => (await import('../overview/jobs.ts')).jobs,
  },
];

/** Lets `orrery ui FOLDER` show a live chain, whose folder it recognises by genesis.json. */
export function addToUi(program: Command, surroundings: Surroundings): void {
  offerLiveView(program, {
    marker: 'genesis.json',
    // `orrery ui` takes the chain's folder as its argument, so it needs no `--net`.
    options: readingFlags()
      .filter((option) => option.name() !== 'net')
      .map(({ flags, description }) => new Option(flags, `chains: ${description}`)),
    open: async (folder, flags) =>
      (await import('../overview/live-view.ts')).liveChainView(folder, flags, surroundings),
  });
}
