/** Nodes whose disks are slow or full, stall, or damage and lose records. */
import * as Schema from 'effect/Schema';
import { Share, described } from '../../authoring/protocols/schemas/quantities.ts';
import type { Micros } from '../../kernel/time.ts';
import { Factor } from '../bounds.ts';
import { defineFault, partsOf } from '../define.ts';
import type { ChaosField, DrawnStrike } from '../drawn-kind.ts';
import type { DiskFault, Selection } from '../faults.ts';
import { selectorWordsOf } from '../selector-words.ts';

export interface DiskEffect {
  readonly kind: 'disk';
  readonly who: Selection;
  readonly disk: DiskFault;
  readonly forUs?: Micros;
}

const optional = Schema.optionalKey;
const Flag = optional(Schema.Boolean);

export const disk = defineFault({
  name: 'disk',
  schema: ({ who }) =>
    Schema.Struct({
      nodes: described(who, 'The affected nodes.'),
      tornWrites: described(Flag, 'A crash may damage the last unacknowledged save.'),
      bitRot: described(optional(Share), 'Probability that a record is damaged at a restart.'),
      full: described(Flag, 'Saves fail with diskFull.'),
      lyingSync: described(Flag, 'A crash may lose acknowledged saves.'),
      reorder: described(Flag, 'A crash keeps any subset of the unacknowledged saves instead of a prefix.'),
      slowFactor: described(optional(Factor), 'Multiplies the time of each save.'),
      stall: described(Flag, 'Saves wait until the fault ends.'),
    }).annotate({ description: 'Makes disks slow, full or unreliable.' }),
  read: ({ nodes, ...harm }, reader) => {
    if (Object.keys(harm).length === 0) reader.report([], 'does nothing: expected tornWrites, bitRot, full, …');
    return { who: reader.select(nodes, ['nodes']), disk: harm };
  },
  write: (effect: DiskEffect) => ({ nodes: selectorWordsOf(effect.who), ...effect.disk }),
  concerns: ['who'],
  lasts: 'open',
  strike: (effect, node, nodes, fault) => {
    nodes.faultDisk(node, fault, effect.disk);
    return false; // A save or a restart that meets it is the hit.
  },
  relieve: (_effect, node, nodes, fault) => nodes.faultDisk(node, fault, null),
  weaker: {
    plainer: (effect) => partsOf(effect.disk).map((part) => ({ ...effect, disk: part })),
    amounts: (effect) => {
      const { slowFactor } = effect.disk;
      if (slowFactor === undefined) return [];
      return [
        {
          size: Math.ceil(slowFactor),
          least: 2,
          put: (size) => ({ ...effect, disk: { ...effect.disk, slowFactor: size } }),
        },
      ];
    },
  },
  drawn: [
    {
      name: 'disk',
      number: 8,
      begins: 'by observation too',
      draw: (strike, field) => ({ who: strike.who, disk: drawnTrouble(strike, field) }),
    },
    // Disks that a crash may damage for as long as chaos lasts.
    {
      name: 'tornWrites',
      number: 9,
      begins: 'with chaos',
      matches: (effect) => effect.disk.tornWrites === true,
      draw: ({ who }) => ({ who, disk: { tornWrites: true } }),
    },
    {
      // Few protocols survive a lying disk. Its acknowledged records may be lost at any later time, too.
      name: 'lyingSync',
      number: 10,
      byNameOnly: true,
      begins: 'with chaos',
      sameNodes: true,
      matches: (effect) => effect.disk.lyingSync === true,
      draw: ({ who }) => ({ who, disk: { lyingSync: true } }),
    },
  ],
  load: (effect) => (effect.disk.slowFactor === undefined ? {} : { slowDiskFactor: effect.disk.slowFactor }),
  liveRefusal: ({ disk: { tornWrites, lyingSync, reorder } }) => {
    const lies = tornWrites === true || lyingSync === true || reorder === true;
    return lies ? 'the disk is a real one, and keeps what it has acknowledged, in order' : undefined;
  },
});

function drawnTrouble({ name, atRecord }: DrawnStrike, { draws, strength }: ChaosField): DiskFault {
  const ways = atRecord ? (['full', 'stall'] as const) : (['full', 'stall', 'slow'] as const);
  const way = draws.pick(`${name} way`, ways);
  if (way === 'slow') {
    return { slowFactor: draws.between(`${name} factor`, Math.min(2, strength.slowDisk), strength.slowDisk) };
  }
  return way === 'full' ? { full: true } : { stall: true };
}

/** What several faults do to one disk together. */
export function unionOfDiskFaults(faults: Iterable<DiskFault>): DiskFault {
  const whole = {
    tornWrites: false,
    bitRot: 0,
    full: false,
    lyingSync: false,
    reorder: false,
    slowFactor: 1,
    stall: false,
  };
  for (const fault of faults) {
    whole.tornWrites ||= fault.tornWrites === true;
    whole.bitRot = Math.max(whole.bitRot, fault.bitRot ?? 0);
    whole.full ||= fault.full === true;
    whole.lyingSync ||= fault.lyingSync === true;
    whole.reorder ||= fault.reorder === true;
    whole.slowFactor *= fault.slowFactor ?? 1;
    whole.stall ||= fault.stall === true;
  }
  return whole;
}
