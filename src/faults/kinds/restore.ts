/** Nodes that are backed up, lose their disks some time later, and start again from the backup. */
import * as Schema from 'effect/Schema';
import { DurationUs, described } from '../../authoring/protocols/schemas/quantities.ts';
import { limits } from '../../kernel/limits.ts';
import type { Micros } from '../../kernel/time.ts';
import { checkSpan } from '../bounds.ts';
import { defineFault } from '../define.ts';
import type { RestoreFault, Selection } from '../faults.ts';
import { selectorWordsOf } from '../selector-words.ts';

export interface RestoreEffect {
  readonly kind: 'restore';
  readonly who: Selection;
  readonly restore: RestoreFault;
  /** The age of the backup when the disk is lost. */
  readonly forUs?: Micros;
}

const optional = Schema.optionalKey;

export const restore = defineFault({
  name: 'restore',
  schema: ({ who }) =>
    Schema.Struct({
      nodes: described(who, 'The affected nodes.'),
      down: described(optional(DurationUs), 'The time between the loss of the disk and the start from the backup.'),
      how: described(
        optional(Schema.Literals(['rewind', 'plainCopy'])),
        '`rewind` is `orrery restore --rewind`. `plainCopy` copies the old files back without the rule of the role, which is unsafe.',
      ),
      recoversWithin: described(optional(DurationUs), 'The time after the start that expectations of recovery allow.'),
    }).annotate({
      description: 'Backs nodes up. After `for` it kills them, empties their disks, and restores the backup.',
    }),
  read: ({ nodes, ...settings }, reader) => {
    for (const key of ['down', 'recoversWithin'] as const) {
      checkSpan(settings[key], limits.virtualTimeUsMax, [key], reader.report);
    }
    return { who: reader.select(nodes, ['nodes']), restore: settings };
  },
  write: (effect: RestoreEffect) => ({ nodes: selectorWordsOf(effect.who), ...effect.restore }),
  concerns: ['who'],
  lasts: 'for',
  strike: (effect, node, nodes, fault) => {
    nodes.backUpNode?.(node, fault, effect.restore);
    return false; // The restore is the hit.
  },
  relieve: (effect, node, nodes, fault) => nodes.restoreNode?.(node, fault, effect.restore),
  endsLives: true,
  drawn: [
    { name: 'restore', number: 14, byNameOnly: true, begins: 'by time', draw: ({ who }) => ({ who, restore: {} }) },
  ],
});
