/** Reads the market of a scenario. Parameters under which cheating pays are read too, so that a verb can say what is wrong with them. */
import { ledgerOptionsOf } from '../../protocols/ledger/options.ts';
import type { MarketOptions } from '../../protocols/market/options.ts';
import { loadScenario } from '../../scenario/load.ts';
import { problemText } from '../../scenario/problems.ts';
import { CommandRefused } from '../command-refused.ts';
import { scenarioFile } from '../scenario-names.ts';
import type { Surroundings } from '../surroundings.ts';

export interface MarketFlags {
  readonly set: readonly string[];
  readonly json?: boolean;
}

/** Throws `CommandRefused`. */
export async function loadMarket(argument: string, { set }: MarketFlags, { engine }: Surroundings): Promise<MarketOptions> {
  const file = await scenarioFile(argument);
  const loaded = await loadScenario({ file, overrides: set, systems: (await engine()).systems });
  if (loaded.kind === 'refused') throw new CommandRefused(loaded.problems.map(problemText).join('\n'));
  const { sections } = loaded.scenario;
  const market = sections['ledger'] === undefined ? undefined : ledgerOptionsOf(sections).market;
  if (market === undefined) throw new CommandRefused(`${file} has no market: give it validators and \`ledger: { market: {} }\``);
  return market;
}
