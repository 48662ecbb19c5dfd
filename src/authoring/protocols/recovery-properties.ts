/**
 * Two properties for runs that restore a node from a backup: no decided record is lost, and the node recovers in time.
 * Two measures say how much was lost, and how long the recovery took.
 * They suit any protocol whose nodes agree on a sequence of records, such as log entries or blocks.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  violated,
  type Fact,
  type Observation,
  type Property,
  type Scorer,
  type SeenObservation,
} from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';
import type { WorldData } from '../../kernel/verdicts/world-kinds.ts';
import type { Measure } from './define.ts';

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

/** The record at a position, and when a node first decided it. */
type Decision = { readonly identity: Value | undefined; readonly at: Micros };

/** A node that has lost its disk, and has not recovered. `startedAt` is null while it is down. */
type Outage = { readonly lostAt: Micros; startedAt: Micros | null; abstains: boolean };

/**
 * Follows the observations of a drill in their order, to measure it against a recovery point objective (RPO) and a
 * recovery time objective (RTO).
 *
 * - A node has *recovered* once it takes part in decisions again, and has decided a record that is newer than its start.
 * - The *recovery time* is the longest time from the loss of a node's disk until that node has recovered.
 * - A record is *lost* if another one was later decided at its position.
 * - The *recovery point* is the newest record before the first lost one. Its age at the loss of the disks is the span of
 *   lost work, which is 0 if no record was lost.
 *
 * Neither figure is given unless every restored node has recovered, so a drill that ends too early meets no target.
 */
class Drill {
  readonly #words: SequenceDefinition;
  readonly #decisions = new Map<number, Decision>();
  readonly #outages = new Map<NodeId, Outage>();
  /** The lowest position whose record was lost since the latest loss of a disk. */
  #firstLost = Infinity;
  #latestLossAt: Micros | null = null;
  #lostUs: Micros = 0;
  #recoveryUs: Micros = 0;

  constructor(words: SequenceDefinition) {
    this.#words = words;
  }

  loseDisk({ node, at }: SeenObservation): void {
    this.#outages.set(node, { lostAt: this.#outages.get(node)?.lostAt ?? at, startedAt: null, abstains: false });
    this.#latestLossAt = at;
    this.#firstLost = Infinity;
  }

  observe(observation: SeenObservation): void {
    const { kind, node, data, at } = observation;
    const { acknowledged, abstains } = this.#words;
    const outage = this.#outages.get(node);
    if (kind === acknowledged) return this.#decide(observation);
    if (outage === undefined) return;
    if (kind === 'world-restored') outage.startedAt ??= at;
    if (kind === abstains.from) outage.abstains = abstains.when?.(data) ?? true;
    if (kind === abstains.until) outage.abstains = false;
  }

  #decide({ node, data, at }: SeenObservation): void {
    const position = Number(data[this.#words.position]);
    const identity = data[this.#words.identity];
    let decision = this.#decisions.get(position);
    if (decision === undefined || decision.identity !== identity) {
      if (decision !== undefined) this.#loseRecord(position, decision);
      decision = { identity, at };
      this.#decisions.set(position, decision);
    }

    const outage = this.#outages.get(node);
    if (outage === undefined || outage.startedAt === null) return;
    if (outage.abstains || decision.at < outage.startedAt) return;
    this.#recoveryUs = Math.max(this.#recoveryUs, at - outage.lostAt);
    this.#outages.delete(node);
  }

  #loseRecord(position: number, lost: Decision): void {
    if (position >= this.#firstLost) return;
    this.#firstLost = position;
    const recoveryPointAt = this.#decisions.get(position - 1)?.at ?? 0;
    // A node that has forgotten its promises can also lose a record that was decided after the loss of its disk.
    const lostAt = Math.max(this.#latestLossAt ?? 0, lost.at);
    // Several records may be decided in one instant, and a loss must never count as none.
    this.#lostUs = Math.max(this.#lostUs, lostAt - recoveryPointAt, 1);
  }

  /** In seconds. */
  figures(): Record<string, number> {
    if (this.#latestLossAt === null || this.#outages.size > 0) return {};
    return { rpo: this.#lostUs / 1_000_000, rto: this.#recoveryUs / 1_000_000 };
  }
}

function makeScorer(words: SequenceDefinition, role: string): Scorer {
  return {
    watches: [words.acknowledged, words.abstains.from, words.abstains.until, 'world-fault-hit', 'world-restored'],
    score(observations) {
      const drill = new Drill(words);
      for (const observation of observations) {
        const { kind, data, node, honest } = observation;
        if (honest === false) continue;
        if (kind !== 'world-fault-hit') drill.observe(observation);
        else if (data['what'] === 'restore' && parseNodeId(node)?.role === role) drill.loseDisk(observation);
      }
      return drill.figures();
    },
  };
}

/** The measures `NAMERpo` and `NAMERto`, of the nodes of `role`. */
export function recoveryMeasures(name: string, role: string, words: SequenceDefinition): readonly Measure[] {
  const scorer = makeScorer(words, role);
  const common = { unit: 's', bounds: { min: 0 }, kind: 'world-run-ended', scorer, needsFault: 'restore' } as const;
  return [
    {
      ...common,
      name: `${name}Rpo`,
      field: 'rpo',
      about: `After the fault \`restore\`: the span of acknowledged work that was lost; 0 if no ${words.record} was.`,
    },
    {
      ...common,
      name: `${name}Rto`,
      field: 'rto',
      about: `The longest time from the loss of a disk by the fault \`restore\` until the ${words.node} took part again.`,
    },
  ];
}
