/**
 * Ends a deployed node on the day on which a consent in its data set ends or begins.
 *
 * The node may have only a share or a summary, and so cannot judge the table again. All nodes end on that same day, so
 * no two running nodes have different rows.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import type { Play } from '../../../live/service/supervisor/play.ts';
import { asTrainedSection } from '../../../protocols/learning/training/provenance.ts';

/** Throws `NodeRefused` if that day has come, and otherwise has the running node throw it then. */
export function watchConsentsOfDataSet(play: Pick<Play, 'watch'>, sections: Readonly<Record<string, ValueMap>>): void {
  const [day] = Object.values(sections)
    .flatMap((section) => asTrainedSection(section ?? {}).modelProvenance?.consentsChangeOn ?? [])
    .sort();
  if (day === undefined) return;

  const outdatedAtMs = Date.parse(day);
  const requireCurrentRows = (): void => {
    if (Date.now() < outdatedAtMs) return;
    throw new NodeRefused(
      `a consent in the data set ends or begins on ${day}, and this node's rows were chosen before that day: ` +
        'repeat orrery deploy where the data are, and start all nodes again',
    );
  };
  requireCurrentRows();
  play.watch({ wrote: requireCurrentRows, settled: () => {} });
}
