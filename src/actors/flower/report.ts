/** What a report shows of a Flower project: how many updates the server has received from each client. */
import type { ReportReader } from '../../authoring/actors/system.ts';
import { inIdOrder } from '../../kernel/ids.ts';
import type { ObservationOfKind } from '../../kernel/properties.ts';
import { tableOf } from '../../kernel/text/table.ts';
import type { FlowerData } from '../../protocols/flower/observations.ts';

/** Counts the replies to `train` that carry no error. */
export function readSiteUpdates(): ReportReader {
  const orders = new Set<string>();
  const updates = new Map<string, number>();
  return {
    observation(observation) {
      const { kind, data } = observation as ObservationOfKind<FlowerData, keyof FlowerData>;
      if (kind === 'flower-node-started') updates.set(observation.node, updates.get(observation.node) ?? 0);
      if (kind === 'flower-pulled' && data.type.split('.')[0] === 'train') orders.add(data.id);
      if (kind !== 'flower-replied' || data.code !== null || !updates.has(data.node)) return;
      if (orders.delete(data.id)) updates.set(data.node, updates.get(data.node)! + 1);
    },
    tables() {
      const sites = inIdOrder(updates.keys()).map((site) => ({ site, rounds: updates.get(site)! }));
      return { siteUpdates: tableOf(['site', 'rounds'], sites.some(({ rounds }) => rounds > 0) ? sites : []) };
    },
    spans: () => [],
  };
}
