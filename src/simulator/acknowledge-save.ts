/** The moment at which a simulated disk acknowledges a save, as the disk and the judge see it. */
import type { Recorder } from './recorder.ts';
import type { SimNode } from './sim-node.ts';
import type { SavedEvent } from './timeline.ts';

export function acknowledgeSave(recorder: Recorder, node: SimNode, { revision }: SavedEvent): void {
  const [lie = ''] = node.diskFaultsThat((disk) => disk.lyingSync === true);
  const { writes } = node.disk.acknowledge(revision, lie);
  if (!recorder.watches('world-save-acknowledged')) return;
  for (const { key, value } of writes) {
    const data = { key, revision, ...(value === null ? { removed: true } : {}) };
    recorder.observe(node.id, 'world-save-acknowledged', data, true);
  }
}
