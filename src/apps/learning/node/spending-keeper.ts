/** Exchanges what a private training has spent beside a node's settings, and stores it with its provenance. */
import { randomUUID } from 'node:crypto';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeWatcher } from '../../../live/node/host/watcher.ts';
import { SaveFailed } from '../../../live/node/storage/save-failed.ts';
import type { SettingsExchange } from '../../../live/node/transport/settings.ts';
import type { Play } from '../../../live/service/supervisor/play.ts';
import {
  addCharge,
  addStatement,
  addUnit,
  findUnit,
  startSpending,
  type Spending,
} from '../../../protocols/learning/private-training/spending.ts';
import { areEqual } from '../../../protocols/learning/training/stored-provenance.ts';
import type { ModelKeeper } from './model-keeper.ts';
import type { ProvenanceKeeper } from './provenance-keeper.ts';

/** Gives the exchange that replaces `inner`. A client has neither that nor a `keeper`, and stores nothing. */
export function keepSpending(
  play: Play,
  models: ModelKeeper,
  keeper: ProvenanceKeeper | undefined,
  inner: SettingsExchange | undefined,
): SettingsExchange {
  // Nodes state nothing through a carrier, so a site may stay unheard.
  const unit = play.loaded.network.scenario.carry === undefined ? findUnit(models.section) : 'row';
  let spending = addUnit(keeper?.spending ?? startSpending(randomUUID()), unit);
  let tellPeers: (() => void) | undefined;
  models.account(spending.stated);

  async function change(next: Spending): Promise<void> {
    const isNews = !areEqual(next.stated, spending.stated);
    spending = next;
    if (isNews) {
      tellPeers?.();
      models.account(next.stated);
    }
    if (keeper === undefined) return;
    keeper.spending = next;
    const store = play.supervisor.current?.folder.records;
    if (store !== undefined) await keeper.save(store);
  }

  const wrote: NodeWatcher['wrote'] = (entry) => {
    if (entry.entry !== 'observed' || entry.kind !== 'budget-charged') return;
    change(addCharge(spending)).catch((error: unknown) => {
      // The peers are told, and the next change saves again.
      if (!(error instanceof SaveFailed)) throw error;
    });
  };
  play.watch({ wrote, settled: () => {} });

  return {
    own: () => ({ ...(inner?.own() as ValueMap | undefined), spending: spending.stated }),
    onChange: (listener) => void (tellPeers = listener),
    async accepts(peer, settings) {
      if ((await inner?.accepts(peer, settings)) === false) return false;
      await change(addStatement(spending, peer, (settings as ValueMap | null | undefined)?.['spending']));
      return true;
    },
  };
}
