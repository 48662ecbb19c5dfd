/** Keeps the best model of a live node among its records, from which the actor drops it after a few rounds. */
import type { RoleDefinition } from '../../actors/define.ts';
import type { NodeWatcher } from '../node/host/watcher.ts';
import { saveBestModel } from '../node/storage/host-records.ts';
import { SaveFailed } from '../node/storage/save-failed.ts';
import type { RosterNode } from './roster-node.ts';

/** Adds this to another watcher. `incarnation` gives the node's current incarnation, once that has begun. */
export function keepingBestModel(
  { protocols }: Pick<RoleDefinition, 'protocols'>,
  incarnation: () => RosterNode | undefined,
  other: NodeWatcher | undefined,
): { readonly watcher?: NodeWatcher } {
  const outcome = protocols.find((protocol) => protocol.outcome?.isBest !== undefined)?.outcome;
  if (outcome === undefined) return other === undefined ? {} : { watcher: other };
  const wrote: NodeWatcher['wrote'] = (entry) => {
    other?.wrote(entry);
    if (entry.entry !== 'observed' || (entry.kind !== outcome.kind && entry.kind !== outcome.evaluatedKind)) return;
    if (outcome.isBest?.(entry.data) !== true) return;
    const weights = incarnation()?.blobs.named(String(entry.data[outcome.modelField]));
    if (weights === undefined) return;
    saveBestModel(incarnation()!.folder.records, Number(entry.data[outcome.roundField]), weights).catch(
      (error: unknown) => {
        // The training goes on. Readers see by its round that the record is out of date.
        if (!(error instanceof SaveFailed)) throw error;
      },
    );
  };
  return { watcher: { wrote, settled: () => other?.settled() } };
}
