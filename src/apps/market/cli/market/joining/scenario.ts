/** The scenario of a stranger's node, made from a genesis file and checked against the digest of its chain. */
import { encode } from '../../../../../kernel/codec.ts';
import { equalBytes } from '../../../../../kernel/encoding/bytes.ts';
import { parseNodeId } from '../../../../../kernel/ids.ts';
import { nodeIdsOf } from '../../../../../live/service/network/roster.ts';
import type { MarketParameters } from '../../../../../protocols/market/parameters.ts';
import { deploymentProblems } from '../../../../../scenario/live-refusals.ts';
import { loadScenario } from '../../../../../scenario/load.ts';
import { yamlText } from '../../../../../scenario/text/yaml-text.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import type { Call } from '../../../../chain/cli/flags.ts';
import type { OpenGenesis } from '../../../../chain/cli/gateway.ts';
import { firstCheckpointOf, planIn } from '../../../../chain/cli/init.ts';
import { joiningRoles } from './verbs.ts';

/** Other roles may read data sets or models by default. */
const founderRoles: ReadonlySet<string> = new Set(['validator', 'light-client', ...joiningRoles]);

const heading = '# Written by orrery market join, from genesis.json. Your settings belong under `set` in node.yaml.\n';

export interface StrangersScenario {
  readonly text: string;
  readonly parameters: MarketParameters;
}

function scenarioText({ network }: OpenGenesis, file: string, strangerRole: string): string {
  const byRole = Map.groupBy(network.founders, ({ id }) => parseNodeId(id)?.role ?? id);
  const other = [...byRole.keys()].find((role) => !founderRoles.has(role));
  if (other !== undefined) {
    throw new CommandRefused(`${file} has a node of the role ${other}: a stranger joins only a network of a market`);
  }
  const words = {
    name: 'market',
    // Without this key, a node that has records from an earlier version would take the file for one of edition 1.
    resolved: {},
    nodes: Object.fromEntries([...byRole].map(([role, nodes]) => [role, nodes.length])),
    simplex: { steadyBlocks: true },
    chain: { statusEvery: `${network.statusEveryUs}us` },
    ledger: network.ledger,
    market: { jobs: 0 },
    ...(strangerRole === 'requester' && { requesters: { tuning: 'matched' } }),
    expect: [{ sometimes: 'member-joined' }],
  };
  return heading + yamlText(words);
}

/** Throws `CommandRefused` unless the genesis is that of a market, and agrees with itself. */
export async function strangersScenario(
  { engine }: Call,
  genesis: OpenGenesis,
  file: string,
  strangerRole: string,
): Promise<StrangersScenario> {
  const damageError = (why: string): Error => new CommandRefused(`${file} is damaged (${why}): get an unchanged copy`);
  const { network, written: _, ...stated } = genesis;
  if (!network.ledger['market']) throw new CommandRefused(`the chain of ${file} has no market`);
  const text = scenarioText(genesis, file, strangerRole);
  const { systems } = await engine();
  const refuseModule = (): string => 'a genesis names no code';
  const loaded = await loadScenario({ file, text, overrides: [], systems, strangerRole, refuseModule });
  const [problem] = loaded.kind === 'refused' ? loaded.problems : deploymentProblems(loaded);
  if (loaded.kind === 'refused' || problem !== undefined) throw damageError(`${problem!.path}: ${problem!.message}`);
  const keys = new Map(network.founders.map(({ id, publicKey }) => [id, publicKey]));
  const isListed = nodeIdsOf(loaded.scenario.nodes).every((id) => keys.has(id));
  if (!isListed || new Set(keys.values()).size < keys.size) throw damageError('a founder is missing or repeated');
  const plan = planIn(loaded);
  if (!equalBytes(encode(firstCheckpointOf(plan)), encode(stated))) {
    throw damageError('its ledger is not that of the chain that it names');
  }
  if (plan.market === undefined) throw new CommandRefused(`the chain of ${file} has no market`);
  return { text, parameters: plan.market };
}
