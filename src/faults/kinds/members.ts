/** Nodes that join late, leave gracefully, or restart into another version of their role. */
import * as Schema from 'effect/Schema';
import { DurationUs, described } from '../../authoring/protocols/schemas/quantities.ts';
import { limits } from '../../kernel/limits.ts';
import type { Micros } from '../../kernel/time.ts';
import { isModulePath } from '../../kernel/user-code/modules.ts';
import { checkSpan } from '../bounds.ts';
import { defineFault, type BasicEffect, type FaultReader } from '../define.ts';
import type { Selection } from '../faults.ts';
import { isObserver, selectorWordsOf, type SelectorWords } from '../selector-words.ts';

/** Machines join and leave as a whole. The effect names all their nodes, since it decides which run at the start. */
function machinesOf(words: SelectorWords, reader: FaultReader): Selection {
  const who = reader.select(words);
  return who.kind === 'nodes' ? { kind: 'nodes', nodes: reader.withMates(who.nodes) } : who;
}

export interface JoinEffect {
  readonly kind: 'join';
  readonly who: Selection;
  readonly changesRoster?: true;
}

export const join = defineFault({
  name: 'join',
  schema: ({ who }) =>
    who.annotate({ description: 'Starts nodes that do not run before this fault, or brings back nodes that left.' }),
  read: (words, reader) => {
    const who = machinesOf(words, reader);
    if (who.kind === 'state' && !isObserver(who)) {
      reader.report([], 'an absent node has no state: select by id, range or number');
    }
    return { who };
  },
  write: ({ who }: JoinEffect) => selectorWordsOf(who),
  concerns: ['who'],
  lasts: 'none',
  strike: ({ changesRoster }, node, { members }, fault) =>
    (changesRoster ? members?.enrol(node, fault) : members?.join(node, fault)) === true,
});

export interface LeaveEffect {
  readonly kind: 'leave';
  readonly who: Selection;
  readonly changesRoster?: true;
  readonly restartAfterUs?: Micros;
}

export const leave = defineFault({
  name: 'leave',
  schema: ({ who }) =>
    who.annotate({
      description: 'Stops nodes gracefully. Only a `join`, or `restart` beside this key, brings them back.',
    }),
  read: (words, reader) => ({ who: machinesOf(words, reader) }),
  write: ({ who }: LeaveEffect) => selectorWordsOf(who),
  concerns: ['who'],
  lasts: 'restart',
  strike: ({ restartAfterUs, changesRoster }, node, { members }) =>
    (changesRoster ? members?.remove(node) : members?.leave(node, restartAfterUs)) === true,
  endsLives: true,
  drawn: [{ name: 'leave', number: 13, byNameOnly: true, begins: 'by observation too', draw: ({ who }) => ({ who }) }],
});

export interface UpgradeEffect {
  readonly kind: 'upgrade';
  readonly who: Selection;
  /** The path of a role file as the scenario writes it, which is also the name of the version. */
  readonly version: string;
  readonly pace: { readonly down?: Micros; readonly every?: Micros };
}

export const upgrade = defineFault({
  name: 'upgrade',
  schema: ({ who }) =>
    Schema.Struct({
      nodes: described(who, 'The affected nodes.'),
      to: described(Schema.String, 'A file with roles of the same names, as seen from the scenario.'),
      down: described(Schema.optionalKey(DurationUs), 'How long each node is down; no time by default.'),
      every: described(Schema.optionalKey(DurationUs), 'The time from one node to the next; all at once by default.'),
    }).annotate({ description: 'Restarts nodes into another version of their role, on the same disks.' }),
  read: ({ nodes, to, ...pace }, reader) => {
    for (const key of ['down', 'every'] as const) checkSpan(pace[key], limits.virtualTimeUsMax, [key], reader.report);
    if (!isModulePath(to)) reader.report(['to'], 'expected the path of a role file, such as ./store-v2.ts');
    return { who: reader.select(nodes, ['nodes']), version: to, pace };
  },
  write: ({ who, version, pace }: UpgradeEffect) => ({ nodes: selectorWordsOf(who), to: version, ...pace }),
  concerns: ['who'],
  lasts: 'none',
  sparesMates: true, // They keep their versions. The world restarts them with the process.
  betweenNodesUs: ({ pace }) => pace.every,
  strike: ({ version, pace }, node, nodes) => nodes.members?.upgrade(node, version, pace.down ?? 1) === true,
  endsLives: true,
  tell: ({ who, version }, words) => `upgrade ${words(who)} to ${version}`,
  weaker: {
    plainer: (effect) => {
      const { down, ...withoutDown } = effect.pace;
      const { every, ...allAtOnce } = effect.pace;
      const paces = [...(down === undefined ? [] : [withoutDown]), ...(every === undefined ? [] : [allAtOnce])];
      return paces.map((pace) => ({ ...effect, pace }));
    },
  },
});

/** Whether an effect with the name of one of these kinds also has its fields. */
export const hasMemberFields = (effect: BasicEffect): boolean =>
  'who' in effect && effect.forUs === undefined && (effect.kind !== 'upgrade' || 'pace' in effect);
