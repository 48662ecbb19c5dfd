/**
 * Draws faults for a scenario by fast-check, for its nodes and the transports that it uses.
 *
 * The faults have the form of `faults` in a scenario file, so that a failing list can be read and pasted.
 * Shrinking removes faults, moves them to the start and makes them short and weak. Every drawn fault ends: a
 * stopped node starts again, so that liveness properties can hold.
 */
import type * as FastCheck from 'fast-check';
import { assert } from '../kernel/assert.ts';
import { inIdOrder, makeNodeId, type NodeId } from '../kernel/ids.ts';
import { vocabularyOf, type Registry } from '../scenario/registry.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';
import { fc } from './fast-check.ts';

/** One fault in the form of a scenario file. */
export type FaultInWords = { readonly id: string } & Readonly<Record<string, unknown>>;

export const drawnFaultKinds = [
  'kill',
  'powerOff',
  'pause',
  'slow',
  'partition',
  'gate',
  'link',
  'disk',
  'clock',
] as const;
/** A kind of fault that `faultsOf` can draw. */
export type DrawnFaultKind = (typeof drawnFaultKinds)[number];

/** Narrows the faults that `faultsOf` draws. */
export interface FaultChoice {
  /** All kinds that the scenario's transports and nodes allow, where it is left out. */
  readonly kinds?: readonly DrawnFaultKind[];
  /** Nodes that faults may affect; all where it is left out. */
  readonly nodes?: readonly NodeId[];
  /** Maximum number of faults in one run; 5 where it is left out. */
  readonly countMax?: number;
  /** The latest start of a fault, in milliseconds of virtual time; 10,000 where it is left out. */
  readonly untilMs?: number;
  /** The longest duration of a fault, in milliseconds; 3,000 where it is left out. */
  readonly lastingMsMax?: number;
}

type Words = Readonly<Record<string, unknown>>;

/**
 * Lists of faults, each drawn independently.
 *
 * @example
 * ```ts
 * import { faultsOf, scenarioOf } from 'orrery/testing';
 *
 * export const pauses = faultsOf(await scenarioOf('ping.yaml'), { kinds: ['pause'], countMax: 2 });
 * ```
 */
export function faultsOf(
  { scenario, registry }: { readonly scenario: ResolvedScenario; readonly registry: Registry },
  choice: FaultChoice = {},
): FastCheck.Arbitrary<readonly FaultInWords[]> {
  const { countMax = 5, untilMs = 10_000, lastingMsMax = 3_000 } = choice;
  const present = Object.entries(scenario.nodes).filter(([, indices]) => indices.length > 0);
  const everybody = present.flatMap(([role, indices]) => indices.map((index) => makeNodeId(role, index)));
  const nodes = inIdOrder(choice.nodes ?? everybody);
  const vocabulary = vocabularyOf(
    registry,
    present.map(([role]) => role),
  );
  const kinds = choice.kinds ?? drawnFaultKinds.filter((kind) => nodes.length > 1 || !betweenNodes.has(kind));
  assert(nodes.length > 0 && kinds.length > 0, 'generating faults needs at least one node and one kind of fault');
  const latestMs = Math.max(1, Math.min(untilMs, Math.floor(scenario.virtualTimeMaxUs / 1_000) - 1));
  const drawing = new FaultDrawing(nodes, vocabulary, Math.max(1, lastingMsMax));
  const moment = fc.integer({ min: 1, max: latestMs }).map((ms) => ({ at: `${ms}ms` }));
  const fault = fc.tuple(moment, fc.oneof(...kinds.map((kind) => drawing[kind]())));
  return fc
    .array(fault, { maxLength: countMax })
    .map((list) => list.map(([at, words], index) => ({ id: `drawn-${index}`, ...at, ...words, drawn: true })));
}

/** The texts in a fault, at any depth. */
function listTexts(words: unknown): string[] {
  if (typeof words === 'string') return [words];
  return typeof words === 'object' && words !== null ? Object.values(words).flatMap(listTexts) : [];
}

/**
 * The faults that still fit a scenario after settings such as `nodes.worker: 3` have removed some of its nodes. A fault
 * must name no removed node, and a partition must leave a node for its other side.
 */
export function keepFittingFaults(
  faults: readonly FaultInWords[],
  { nodes }: ResolvedScenario,
  settings: Words,
): readonly FaultInWords[] {
  const removed: NodeId[] = [];
  const remaining: NodeId[] = [];
  for (const [role, indices] of Object.entries(nodes)) {
    const count = settings[`nodes.${role}`] ?? (settings['nodes'] as Words | undefined)?.[role];
    for (const index of indices) {
      const isRemoved = typeof count === 'number' && index >= count;
      (isRemoved ? removed : remaining).push(makeNodeId(role, index));
    }
  }
  if (removed.length === 0) return faults;

  return faults.filter((fault) => {
    const named = listTexts(fault);
    if (removed.some((id) => named.includes(id))) return false;
    return !('partition' in fault) || remaining.some((id) => !named.includes(id));
  });
}

const betweenNodes: ReadonlySet<DrawnFaultKind> = new Set(['partition', 'gate', 'link']);

/** One arbitrary for each kind of fault. */
class FaultDrawing implements Record<DrawnFaultKind, () => FastCheck.Arbitrary<Words>> {
  readonly #nodes: readonly NodeId[];
  readonly #vocabulary: Registry;
  readonly #lasting: FastCheck.Arbitrary<string>;

  constructor(nodes: readonly NodeId[], vocabulary: Registry, lastingMsMax: number) {
    this.#nodes = nodes;
    this.#vocabulary = vocabulary;
    this.#lasting = fc.integer({ min: 1, max: lastingMsMax }).map((ms) => `${ms}ms`);
  }

  get #node(): FastCheck.Arbitrary<{ readonly id: NodeId }> {
    return fc.constantFrom(...this.#nodes).map((id) => ({ id }));
  }

  /** Two different nodes. */
  get #ends(): FastCheck.Arbitrary<{ readonly from: Words; readonly to: Words }> {
    return fc
      .shuffledSubarray([...this.#nodes], { minLength: 2, maxLength: 2 })
      .map(([from, to]) => ({ from: { id: from }, to: { id: to } }));
  }

  kill(): FastCheck.Arbitrary<Words> {
    return fc.record({ kill: this.#node, restart: this.#lasting });
  }

  powerOff(): FastCheck.Arbitrary<Words> {
    return fc.record({ powerOff: this.#node, restart: this.#lasting });
  }

  pause(): FastCheck.Arbitrary<Words> {
    return fc.record({ pause: this.#node, for: this.#lasting });
  }

  slow(): FastCheck.Arbitrary<Words> {
    const slow = fc.record({ nodes: this.#node, factor: fc.integer({ min: 2, max: 50 }) });
    return fc.record({ slow, for: this.#lasting });
  }

  partition(): FastCheck.Arbitrary<Words> {
    const side = fc.subarray([...this.#nodes], { minLength: 1, maxLength: this.#nodes.length - 1 });
    return fc.record({ partition: side.map((ids) => [{ ids }, 'rest']), for: this.#lasting });
  }

  gate(): FastCheck.Arbitrary<Words> {
    return fc.record({ gate: this.#ends, for: this.#lasting });
  }

  /** One kind of fault on the link from one node to another, for all messages or for one kind of them. */
  link(): FastCheck.Arbitrary<Words> {
    // The messages of a protocol that is spoken only on request may never be sent.
    const spoken = [...this.#vocabulary.protocols.values()].filter(({ isUsed }) => isUsed === undefined);
    const link = fc.constantFrom(undefined, ...spoken).chain((protocol) => {
      const protocols = protocol === undefined ? spoken : [protocol];
      const kinds = protocol?.messages.map(({ kind }) => kind) ?? [];
      const messages =
        kinds.length === 0 ? fc.constant({}) : fc.constantFrom(...kinds).map((kind) => ({ messages: [kind] }));
      const troubles = troublesOf(new Set(protocols.map(({ transport }) => transport)));
      return fc.tuple(this.#ends, troubles, messages).map(([ends, trouble, of]) => ({ ...ends, ...trouble, ...of }));
    });
    return fc.record({ link, for: this.#lasting });
  }

  /** A slow or full disk. A disk that loses or damages acknowledged records has to be written in the scenario. */
  disk(): FastCheck.Arbitrary<Words> {
    const trouble = fc.oneof(
      fc.integer({ min: 2, max: 100 }).map((slowFactor) => ({ slowFactor })),
      fc.constantFrom({ stall: true }, { full: true }),
    );
    const disk = fc.tuple(this.#node, trouble).map(([nodes, what]) => ({ nodes, ...what }));
    return fc.record({ disk, for: this.#lasting });
  }

  /** A wall clock that jumps; timers do not depend on it. */
  clock(): FastCheck.Arbitrary<Words> {
    const jump = fc
      .integer({ min: -60_000, max: 60_000 })
      .filter((ms) => ms !== 0)
      .map((ms) => `${ms}ms`);
    return fc.record({ clock: fc.record({ nodes: this.#node, jump }) });
  }
}

/** The link faults that are possible on the given transports. */
function troublesOf(transports: ReadonlySet<'stream' | 'datagram'>): FastCheck.Arbitrary<Words> {
  const share = fc.integer({ min: 1, max: 100 }).map((percent) => `${percent}%`);
  const often = (key: string): FastCheck.Arbitrary<Words> => share.map((chance) => ({ [key]: chance }));
  return fc.oneof(
    often('loss'),
    fc.integer({ min: 1, max: 2_000 }).map((ms) => ({ delay: `${ms}ms` })),
    ...(transports.has('stream') ? [often('break')] : []),
    ...(transports.has('datagram') ? [often('duplicate'), often('reorder')] : []),
  );
}
