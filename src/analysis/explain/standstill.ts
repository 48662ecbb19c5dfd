/**
 * Finds the nodes that were waiting when progress stopped, for failures in which something did not happen.
 *
 * No single step violates a liveness property, so the causes are sought where the run stalled. For each node this
 * tracks the last input, the last observation and the armed timers. For the run it tracks the last progress: the last
 * observation that the property watches or, if there is none, the last one that introduced a new key, such as
 * `round=5`. What a node repeats forever is not progress.
 */
import type { HostedCommand } from '../../host/stepper/stepper.ts';
import type { Input } from '../../kernel/contract.ts';
import { compareNodeIds, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { computedTimerOf, isComputedTimer } from '../../kernel/node/timer-names.ts';
import type { Observation } from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Traffic } from '../../programs/wire/traffic.ts';
import type { Witness } from '../../simulator/watching/recorder.ts';
import { keptBack, type FrameTrouble } from './step-details.ts';
import { addKeyPairs, inputWords, observationWords, programInputWords, timerWords } from './step-words.ts';

/** An input or observation of a node, as text. */
export interface Moment {
  readonly sequence: number;
  readonly at: Micros;
  readonly node: NodeId;
  readonly words: string;
}

/** Frames of one kind between two nodes that did not arrive. */
export interface KeptBack {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly kind: string;
  readonly fate: string;
  readonly count: number;
  readonly lastAt: Micros;
}

/** A node that waited at the end. */
export interface Waiting {
  readonly node: NodeId;
  readonly life: 'up' | 'down' | 'finished' | 'left';
  /** Set on a program. The words of `lastGiven` are then a clause, and its timers are not known. */
  readonly isProgram?: true;
  readonly lastGiven: Moment | null;
  readonly lastRecord: Moment | null;
  /** Timers that were armed, in words. */
  readonly timers: readonly string[];
  /** Frames to and from it that were lost or held since the last progress, the most frequent first. */
  readonly keptBack: readonly KeptBack[];
}

export interface Standstill {
  /** Null if no node made an observation. */
  readonly lastProgress: (Moment & { readonly kind: string }) | null;
  readonly waiting: readonly Waiting[];
}

interface NodeCondition {
  life: Waiting['life'];
  given: { sequence: number; at: Micros; input: Input } | null;
  record: Observation | null;
  /** Armed timers: event type by timer id. */
  readonly timers: Map<string, string>;
  /** The ids of armed timers with computed names. */
  readonly computed: Set<string>;
}

/** Maximum number of nodes reported. */
const waitingMax = 6;

/** Maximum number of keys tracked; further keys do not count as progress. */
const keysMax = 100_000;

export class StandstillWatch implements Pick<Witness, 'input' | 'command' | 'observed' | 'hit'> {
  readonly #keyFields: ReadonlySet<string>;
  readonly #programs: ReadonlySet<NodeId>;
  readonly #traffic: Traffic | undefined;
  readonly #nodes = new Map<NodeId, NodeCondition>();
  /**
   * The last observation of each kind, with its index among all observations: which kinds matter is known only after
   * the run.
   */
  readonly #lastOfKind = new Map<string, { readonly observation: Observation; readonly place: number }>();
  #observations = 0;
  /** The last observation that introduced a new key or, until a key has been seen, simply the last observation. */
  #newest: Observation | null = null;
  readonly #keys = new Set<string>();

  constructor(keyFields: ReadonlySet<string>, programs: ReadonlySet<NodeId>, traffic?: Traffic) {
    this.#traffic = traffic;
    this.#keyFields = keyFields;
    this.#programs = programs;
  }

  #conditionOf(node: NodeId): NodeCondition {
    let condition = this.#nodes.get(node);
    if (condition === undefined) {
      this.#nodes.set(
        node,
        (condition = { life: 'up', given: null, record: null, timers: new Map(), computed: new Set() }),
      );
    }
    return condition;
  }

  input(sequence: number, at: Micros, node: NodeId, input: Input): void {
    const condition = this.#conditionOf(node);
    const { type } = input.event;
    if (type === 'start') {
      condition.life = 'up';
      condition.timers.clear();
      condition.computed.clear();
    }
    condition.given = { sequence, at, input };
    if ('message' in input.event) return;
    const fired = computedTimerOf(input.event);
    if (fired !== undefined) return void condition.computed.delete(fired);
    for (const [id, event] of condition.timers) if (event === type) condition.timers.delete(id);
  }

  command(_step: number, node: NodeId, command: HostedCommand): void {
    if (command.type !== 'arm' && command.type !== 'cancel') return;
    const { timers, computed } = this.#conditionOf(node);
    if (command.type === 'cancel') {
      timers.delete(command.id);
      computed.delete(command.id);
    } else if (isComputedTimer(command)) computed.add(command.id);
    else timers.set(command.id, command.event);
  }

  hit(_at: Micros, node: NodeId, _fault: string, what: string): void {
    if (what === 'leave') this.#conditionOf(node).life = 'left';
  }

  observed(observation: Observation): void {
    const { node, kind } = observation;
    if (node === '') return;
    const condition = this.#conditionOf(node);
    if (kind === 'world-killed' || kind === 'world-left') {
      if (condition.life !== 'left') condition.life = kind === 'world-left' ? 'finished' : 'down';
      condition.timers.clear();
      condition.computed.clear();
    }
    this.#observations += 1;
    this.#lastOfKind.set(kind, { observation, place: this.#observations });
    if (kind.startsWith('world-')) return;
    condition.record = observation;
    const known = this.#keys.size;
    if (known < keysMax) addKeyPairs(observation.data, this.#keyFields, this.#keys);
    if (this.#keys.size > known || known === 0) this.#newest = observation;
  }

  /**
   * The waiting nodes: the nodes that a finding names or that a run awaits, the one that made the last progress, and
   * nodes that stay down; if that gives at most one node, also those with the role of the node that made the last
   * progress.
   */
  end(watches: ReadonlySet<string>, named: readonly NodeId[], troubles: readonly FrameTrouble[]): Standstill {
    const [watched] = [...watches]
      .flatMap((kind) => this.#lastOfKind.get(kind) ?? [])
      .sort((a, b) => b.place - a.place);
    const progress = watched?.observation ?? this.#newest;
    const nodes = this.#waitingNodes(named, progress?.node ?? '');
    const since = progress?.at ?? 0;
    return {
      lastProgress: progress === null ? null : { ...momentOf(progress), kind: progress.kind },
      waiting: nodes.map((node) =>
        this.#waiting(
          node,
          troubles.filter((one) => one.at >= since && concerns(one, node)),
        ),
      ),
    };
  }

  #waitingNodes(named: readonly NodeId[], progressed: NodeId): NodeId[] {
    const isKnownNode = (node: NodeId): boolean => this.#nodes.has(node);
    const role = parseNodeId(progressed)?.role;
    const peers = [...this.#nodes.keys()].filter((node) => parseNodeId(node)?.role === role).sort(compareNodeIds);
    const down = [...this.#nodes]
      .filter(([, { life }]) => life === 'down' || life === 'left')
      .map(([node]) => node)
      .sort(compareNodeIds);
    const concerned = [...new Set([...named, progressed, ...down])].filter(isKnownNode);
    return (concerned.length > 1 ? concerned : [...new Set([...concerned, ...peers])]).slice(0, waitingMax);
  }

  #waiting(node: NodeId, troubles: readonly FrameTrouble[]): Waiting {
    const { life, given, record, timers, computed } = this.#conditionOf(node);
    const isProgram = this.#programs.has(node);
    const wordsOf = ({ event }: Input): string =>
      isProgram ? programInputWords(event, this.#traffic) : inputWords(event, this.#keyFields);
    const words = given === null ? '' : wordsOf(given.input);
    return {
      node,
      life,
      ...(isProgram && { isProgram }),
      lastGiven: given === null ? null : { sequence: given.sequence, at: given.at, node, words },
      lastRecord: record === null ? null : momentOf(record),
      timers: isProgram ? [] : [...new Set([...timers.values(), ...computed].map(timerWords))].sort(),
      keptBack: grouped(troubles),
    };
  }
}

function momentOf({ sequence, at, node, kind, data }: Observation): Moment {
  return { sequence, at, node, words: observationWords(kind, data) };
}

function concerns({ from, to }: FrameTrouble, node: NodeId): boolean {
  return from === node || to === node;
}

/** Groups lost and held frames by sender, receiver, kind and fate. */
export function grouped(troubles: readonly FrameTrouble[]): KeptBack[] {
  const groups = Map.groupBy(troubles.filter(keptBack), ({ from, to, kind, fate }) => `${from} ${to} ${kind} ${fate}`);
  return [...groups.values()]
    .map((group) => {
      const { from, to, kind, fate, at } = group.at(-1)!;
      return { from, to, kind, fate, count: group.length, lastAt: at };
    })
    .sort((a, b) => b.count - a.count || a.lastAt - b.lastAt);
}
