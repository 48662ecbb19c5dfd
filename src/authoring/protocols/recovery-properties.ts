/**
 * Two properties for runs that restore a node from a backup: no decided record is lost, and the node recovers in time.
 * They suit any protocol whose nodes agree on a sequence of records, such as log entries or blocks.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  violated,
  type Fact,
  type Observation,
  type Property,
} from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';
import type { WorldData } from '../../kernel/verdicts/world-kinds.ts';

const { isKind } = observing<WorldData>();

export interface SequenceDefinition {
  /** What the protocol calls a record and a node. */
  readonly record: string;
  readonly node: string;
  /**
   * `acknowledged` is the kind of observation that says a record is decided. `position` and `identity` name its fields
   * for the record's index, and for the value that tells rival records at that index apart, such as a Raft term.
   */
  readonly acknowledged: string;
  readonly position: string;
  readonly identity: string;
  /** The observations between which a node takes no part in decisions. */
  readonly abstains: { readonly from: string; readonly when?: (data: ValueMap) => boolean; readonly until: string };
}

type StoredFact = { [Field in keyof Fact]: Fact[Field] };

/** A node that has started from a backup. `owed` is the highest position that any node had decided by then. */
type RecoveringNode = {
  readonly owed: number;
  readonly deadline: Micros | null;
  readonly fact: StoredFact;
  abstains: boolean;
};
type Restores = { newest: number; behind: { [node: NodeId]: RecoveringNode } };

function noteRestore(state: Restores, observation: Observation): void {
  const backup = isKind(observation, 'world-restored') ? observation.data.backup : undefined;
  if (backup === undefined) return;
  const deadline = backup.recoversWithinUs === null ? null : observation.at + backup.recoversWithinUs;
  state.behind[observation.node] = {
    owed: state.newest,
    deadline,
    fact: factOf(observation, 'started from a backup'),
    abstains: false,
  };
}

const firstBehind = (
  { behind }: Restores,
  holds: (one: RecoveringNode) => boolean = () => true,
): RecoveringNode | undefined =>
  Object.keys(behind)
    .sort()
    .map((node) => behind[node]!)
    .find(holds);

/** No decided record is replaced, and every restored node gets back to the newest one before the run ends. */
function nothingLost(
  words: SequenceDefinition,
): Property<Restores & { decided: { [place: string]: { identity: Value; fact: StoredFact } } }> {
  return {
    name: `no acknowledged ${words.record} is lost`,
    kind: 'always',
    watches: [words.acknowledged, 'world-restored', 'world-run-ended'],
    start: () => ({ newest: 0, behind: {}, decided: {} }),
    observe(state, observation) {
      const { kind, node, data } = observation;
      if (kind === 'world-restored') noteRestore(state, observation);
      const left = kind === 'world-run-ended' && data.complete === true ? firstBehind(state) : undefined;
      if (left !== undefined) {
        return violated(`${left.fact.node} did not get ${words.record} ${left.owed} back`, left.fact);
      }
      if (kind !== words.acknowledged) return irrelevant;
      const position = Number(data[words.position]);
      const identity = data[words.identity]!;
      const place = `${words.record} ${position}`;
      const fact = factOf(observation, `decided ${place} with the ${words.identity} ${String(identity)}`);
      const first = (state.decided[place] ??= { identity, fact });
      if (first.identity !== identity) {
        return violated(`the acknowledged ${place} was lost, and another took its place`, first.fact, fact);
      }
      state.newest = Math.max(state.newest, position);
      if (position < (state.behind[node]?.owed ?? Infinity)) return irrelevant;
      delete state.behind[node];
      return satisfied;
    },
  };
}

/**
 * Within the fault's `recoversWithin`, a restored node takes part again, and has a record that was decided after its
 * start.
 */
function recoversInTime(words: SequenceDefinition): Property<Restores> {
  const { from, when = () => true, until } = words.abstains;
  return {
    name: `a restored ${words.node} recovers in time`,
    kind: 'always',
    watches: [words.acknowledged, from, until, 'world-restored', 'world-run-ended'],
    start: () => ({ newest: 0, behind: {} }),
    observe(state, observation) {
      const { kind, node, data, at } = observation;
      const late = firstBehind(state, ({ deadline }) => deadline !== null && at > deadline);
      if (late !== undefined) {
        delete state.behind[late.fact.node];
        return violated(
          `${late.fact.node} did not recover in the stated time`,
          late.fact,
          factOf(observation, 'the time was over'),
        );
      }
      if (kind === 'world-restored') noteRestore(state, observation);
      const own = state.behind[node];
      if (own !== undefined && (kind === from || kind === until)) own.abstains = kind === from && when(data);
      if (kind !== words.acknowledged) return irrelevant;
      const position = Number(data[words.position]);
      state.newest = Math.max(state.newest, position);
      if (own === undefined || own.abstains || position <= own.owed) return irrelevant;
      delete state.behind[node];
      return own.deadline === null ? irrelevant : satisfied;
    },
  };
}

export const recoveryProperties = (words: SequenceDefinition): readonly Property[] => [
  nothingLost(words),
  recoversInTime(words),
];
