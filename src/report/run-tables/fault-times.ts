/**
 * Finds when each fault of a run began and ended, and what it affected.
 *
 * The trace contains only the effects of faults. A fault with a time as its trigger begins then; one that
 * waits for an observation begins when that observation was made, as in the fault engine
 * (faults/fault-engine). Adversaries are listed like faults, under the id of the entry that made them
 * adversaries.
 */
import type { SeenObservation } from '../../authoring/actors/system.ts';
import type { BasicEffect } from '../../faults/define.ts';
import { isOverAtOnce, selectionsOf, withSelections } from '../../faults/effects.ts';
import type { Fault } from '../../faults/faults.ts';
import { waitsForWrite } from '../../faults/kinds/kill.ts';
import { faultWords } from '../../faults/naming.ts';
import { faultKindNamed, faultKindOf } from '../../faults/registry.ts';
import { isObserver } from '../../faults/selector-words.ts';
import { TriggerMatches } from '../../faults/trigger-matches.ts';
import type { TraceRecord } from '../../judge/trace-reader.ts';
import { compareText, inIdOrder, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { RunReader } from './reading.ts';
import type { StoredScenario } from './stored-scenario.ts';

/** A fault that took place; faults that never began are not listed. */
export interface FaultTime {
  readonly id: string;
  /** Its effect, in words. */
  readonly words: string;
  readonly fault: Fault | undefined;
  readonly beginUs: Micros;
  /** Equal to `beginUs` for a fault without duration. */
  readonly endUs: Micros;
  readonly hits: number;
  /** Nodes that it affected, in id order. */
  readonly nodes: readonly NodeId[];
}

/** When a fault ends or, if it stops nodes, when it restarts them: Infinity if it does not. */
export function findRecoveryUs({ fault, endUs }: FaultTime): Micros {
  if (fault === undefined || faultKindOf(fault.effect).lasts !== 'restart') return endUs;
  const { restartAfterUs = Infinity }: BasicEffect = fault.effect;
  return endUs + restartAfterUs;
}

/** One effect on a node. */
export interface FaultHit {
  readonly fault: string;
  readonly what: string;
  readonly node: NodeId;
  readonly at: Micros;
}

interface Hits {
  count: number;
  readonly firstUs: Micros;
  lastUs: Micros;
  readonly nodes: Set<NodeId>;
}

export class FaultTimes implements RunReader {
  readonly #scenario: StoredScenario;
  readonly #endUs: Micros;
  readonly #byzantine: ReadonlySet<string>;
  readonly #triggered = new Map<string, { readonly atUs: Micros; readonly observer: NodeId }>();
  readonly #matches = new TriggerMatches();
  readonly #hits = new Map<string, Hits>();
  /** Effects that charts show as a state of the node, such as pauses; effects on single frames are only counted. */
  readonly lastingHits: FaultHit[] = [];

  /** `endUs` is the end of the run; observations of Byzantine nodes trigger nothing. */
  constructor(scenario: StoredScenario, endUs: Micros, byzantine: ReadonlySet<string>) {
    this.#scenario = scenario;
    this.#endUs = endUs;
    this.#byzantine = byzantine;
  }

  observation({ at, node, kind, data }: SeenObservation): void {
    if (this.#byzantine.has(node)) return;
    for (const { id, trigger } of this.#scenario.faults) {
      if (trigger.kind !== 'record' || trigger.record !== kind || this.#triggered.has(id)) continue;
      if (this.#matches.fires(id, trigger, data, at)) {
        this.#triggered.set(id, { atUs: at + trigger.offsetUs, observer: node });
      }
    }
  }

  /** Whether some fault still waits for the observation that triggers it. */
  get isWaiting(): boolean {
    return this.#scenario.faults.some(({ id, trigger }) => trigger.kind === 'record' && !this.#triggered.has(id));
  }

  /** Adds all effects of a fault from a source that has counted them already. */
  struck(fault: string, { nodes, ...hits }: Omit<Hits, 'nodes'> & { readonly nodes: readonly NodeId[] }): void {
    this.#hits.set(fault, { ...hits, nodes: new Set(nodes) });
  }

  record({ kind, at, node, value }: Pick<TraceRecord, 'kind' | 'at' | 'node' | 'value'>): void {
    if (kind !== 'faultHit' || !Array.isArray(value)) return;
    const fault = String(value[0]);
    const what = String(value[1]);
    let hits = this.#hits.get(fault);
    if (hits === undefined) this.#hits.set(fault, (hits = { count: 0, firstUs: at, lastUs: at, nodes: new Set() }));
    hits.count += 1;
    hits.lastUs = at;
    if (node !== '') hits.nodes.add(node);
    if (faultKindNamed(what)?.nodeState !== undefined) this.lastingHits.push({ fault, what, node, at });
  }

  /**
   * Faults in the order of their beginnings, adversaries first. An adversary ends with its last act; a curious one
   * watches to the end.
   */
  inOrder(isCurious: (adversary: string) => boolean = () => false): FaultTime[] {
    const faults = this.#scenario.faults.flatMap((fault) => this.#timeOf(this.#withObserverNamed(fault)) ?? []);
    const wraps = this.#scenario.wrap.flatMap(({ id, as, nodes }): FaultTime[] => {
      const hits = this.#hits.get(id);
      if (nodes.length === 0) return [];
      const times = { beginUs: hits?.firstUs ?? 0, endUs: isCurious(as) ? this.#endUs : (hits?.lastUs ?? 0) };
      return [{ id, words: `${as} by ${nodes.join(', ')}`, fault: undefined, ...times, hits: hits?.count ?? 0, nodes }];
    });
    return [...wraps, ...faults.sort((a, b) => a.beginUs - b.beginUs || compareText(a.id, b.id))];
  }

  #withObserverNamed(fault: Fault): Fault {
    const observer = this.#triggered.get(fault.id)?.observer;
    if (observer === undefined || !selectionsOf(fault.effect).some(isObserver)) return fault;
    const named = selectionsOf(fault.effect).map((who) =>
      isObserver(who) ? ({ kind: 'nodes', nodes: [observer] } as const) : who,
    );
    return { ...fault, effect: withSelections(fault.effect, named) ?? fault.effect };
  }

  #timeOf(fault: Fault): FaultTime | undefined {
    const { id, trigger, effect } = fault;
    const hits = this.#hits.get(id);
    // A fault with a limit on simultaneous ones may have been skipped; only its effects prove that it took
    // place.
    if (trigger.kind === 'record' && trigger.atOnce !== undefined && hits === undefined) return undefined;
    const planned = trigger.kind === 'time' ? trigger.atUs : this.#triggered.get(id)?.atUs;
    // A fault that is active from the start and waits for an opportunity took place when it had its first
    // effect.
    const beginsWithHit = faultKindOf(effect).fromStart === true || waitsForWrite(effect);
    const beginUs = beginsWithHit ? hits?.firstUs : (planned ?? hits?.firstUs);
    if (beginUs === undefined || beginUs > this.#endUs) return undefined;
    return {
      id,
      words: faultWords(fault),
      fault,
      beginUs,
      endUs: Math.min(this.#endUs, this.#endOf(fault, beginUs)),
      hits: hits?.count ?? 0,
      nodes: inIdOrder(hits?.nodes ?? []),
    };
  }

  #endOf({ id, effect }: Fault, beginUs: Micros): Micros {
    const isRolling = faultKindOf(effect).betweenNodesUs?.(effect) !== undefined;
    if (isRolling || waitsForWrite(effect)) return Math.max(beginUs, this.#hits.get(id)?.lastUs ?? 0);
    if ('forUs' in effect && effect.forUs !== undefined) return beginUs + effect.forUs;
    return isOverAtOnce(effect) ? beginUs : this.#endUs;
  }
}
