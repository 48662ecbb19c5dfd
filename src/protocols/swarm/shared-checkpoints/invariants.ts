/** Properties of shared checkpoints. */
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  violated,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import type { SwarmData } from '../observations.ts';
import { compareCheckpoints, quorumOf, type CheckpointName } from './rules.ts';

const { isKind, property } = observing<SwarmData>();

/** Who has saved each checkpoint, and the newest that a quorum has saved. */
type Saves = { savers: Record<string, NodeId[]>; newest: CheckpointName | null };

const isReplaced = (one: CheckpointName, { newest }: Saves): boolean =>
  newest !== null && compareCheckpoints(newest, one) > 0;

/**
 * Judges an honest peer's observation of one kind by who has saved what. An adversary's share counts: it is one of the
 * third.
 */
function bySaves<Kind extends keyof SwarmData>(
  name: string,
  kind: Kind,
  judge: (saves: Saves, observation: ObservationOfKind<SwarmData, Kind>) => PropertyOutcome,
): Property<Saves> {
  return {
    name,
    kind: 'always',
    watches: ['checkpoint-share-saved', kind],
    hearsAdversaries: true,
    start: () => ({ savers: {}, newest: null }),
    observe(saves, observation) {
      if (isKind(observation, kind)) return observation.honest ? judge(saves, observation) : irrelevant;
      if (!isKind(observation, 'checkpoint-share-saved')) return irrelevant;
      const { step, id, holders } = observation.data;
      const savers = (saves.savers[id] ??= []);
      if (!savers.includes(observation.node)) savers.push(observation.node);
      if (savers.length >= quorumOf(holders) && !isReplaced({ step, id }, saves)) saves.newest = { step, id };
      return irrelevant;
    },
  };
}

const completeIsSaved = bySaves(
  'a complete checkpoint survives any third of its holders',
  'checkpoint-complete',
  (saves, observation) => {
    const { step, id, holders } = observation.data;
    const saved = saves.savers[id]?.length ?? 0;
    if (saved >= quorumOf(holders)) return satisfied;
    const words = `${observation.node} took the checkpoint of step ${step} as complete`;
    return violated(
      `${words} when ${saved} of its ${holders} holders had saved, not ${quorumOf(holders)}`,
      factOf(observation, words),
    );
  },
);

const dropIsSafe = bySaves(
  'a share is dropped only for a newer complete checkpoint',
  'checkpoint-share-dropped',
  (saves, observation) => {
    const dropped = observation.data;
    if (dropped.reason !== 'replaced') return irrelevant;
    if (isReplaced(dropped, saves)) return satisfied;
    const words = `${observation.node} dropped its share of step ${dropped.step}`;
    return violated(`${words} before a newer checkpoint survived any third`, factOf(observation, words));
  },
);

const takenWasCut: Property<Record<string, boolean>> = property({
  name: 'a state from shares is one that an honest peer held',
  kind: 'always',
  watches: ['checkpoint-share-cut', 'checkpoint-taken'],
  start: () => ({}),
  observe(cut, observation) {
    const { step, digest } = observation.data;
    if (observation.kind === 'checkpoint-share-cut') {
      cut[`${step} ${digest}`] = true;
      return irrelevant;
    }
    const words = `${observation.node} took a state of step ${step}`;
    return cut[`${step} ${digest}`] === true
      ? satisfied
      : violated(`${words} that no honest peer had`, factOf(observation, words));
  },
});

export const checkpointInvariants: readonly Property[] = [completeIsSaved, dropIsSafe, takenWasCut];

const falsehoods = new Set<unknown>(['forgedShare', 'wrongShareLength', 'forgedManifest', 'notAHolder']);

export const checkpointPhrases: readonly Property[] = [
  sometimesObserved('a peer took the state from shares', 'checkpoint-taken'),
  sometimesObserved('a false share was refused', 'world-rejected', ({ reason }) => falsehoods.has(reason)),
];
