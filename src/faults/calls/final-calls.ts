/** Chooses the calls that verify a settled system: the lines of `finally.verify`, or else a read of every key. */
import { present } from '../../kernel/assert.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { CallWorld, FinalRead } from './call-world.ts';
import { isAsExpected } from './expected-ends.ts';
import {
  finalCallId,
  hasOrdinaryCalls,
  limitedTriesMax,
  operationOf,
  operationsOf,
  writtenTimeoutDefaultUs,
  type CallEnd,
  type CallPlan,
  type FinalCall,
  type NextCall,
} from './plan.ts';
import { admitted, readInput } from './written-values.ts';

/** The most distinct reads that are made by default. */
const readsMax = 10_000;
/** The most calls that a line with `until` makes at one node. */
const repeatsMax = 100_000;
/** A call that may be repeated is given up after this many failures in a row. */
const failuresMax = 3;

type Read = Pick<NextCall, 'name' | 'input' | 'timeoutUs' | 'caller'> & { readonly role: string };

type Position = {
  /** The nodes that may still be called. */
  readonly living: readonly NodeId[];
  /** The index of the current line of `verify`, or of the current default read. */
  readonly line: number;
  /** The nodes that this line has yet to call. The first is the current one. */
  readonly nodes: readonly NodeId[];
  readonly callsOfLine: number;
  readonly callsAtNode: number;
  readonly failures: number;
};

/** What a checkpoint keeps of `FinalCalls`. */
export type SavedFinalCalls = { readonly reads: readonly Read[]; readonly position: Position };

const identityOf = ({ role, name, input }: Read): string => JSON.stringify([role, name, input]);

/** A cursor over the final calls: each `next` is followed by one `noteEnd`. */
export class FinalCalls {
  readonly #world: Pick<CallWorld, 'roleOf' | 'nodesInState'>;
  /** Undefined if the default reads are made. */
  readonly #lines: readonly FinalCall[] | undefined;
  readonly #hasOrdinaryCalls: boolean;
  readonly #finalReads: ReadonlyMap<string, FinalRead>;
  #reads: Read[] = [];
  #knownReads = new Set<string>();
  #position: Position = { living: [], line: -1, nodes: [], callsOfLine: 0, callsAtNode: 0, failures: 0 };

  constructor(
    plan: CallPlan,
    world: Pick<CallWorld, 'roleOf' | 'nodesInState'>,
    finalReads: readonly FinalRead[] = [],
  ) {
    this.#finalReads = new Map(finalReads.map((read) => [read.name, read]));
    this.#world = world;
    this.#lines = plan.ending?.verify;
    this.#hasOrdinaryCalls = hasOrdinaryCalls(plan);
  }

  /** Whether the calls named more keys than the default reads cover. */
  get isIncomplete(): boolean {
    return this.#reads.length > readsMax;
  }

  /** Collects each read whose input is a part of this call's input: `get({ key })` for `put({ key, value })`. */
  noteCall({ node, name: called, input: given, timeoutUs, caller }: Omit<NextCall, 'id'>): void {
    if (this.#lines !== undefined) return;
    const role = this.#world.roleOf(node);
    // A read would show in the trace what the call kept private.
    const privateFields = operationOf(role, called)?.privateFields ?? [];
    const isPublic = (field: string): boolean => Object.hasOwn(given, field) && !privateFields.includes(field);
    for (const [name, operation] of Object.entries(operationsOf(role))) {
      const isRead = !operation.changes || this.#finalReads.has(name);
      if (!isRead || operation.privateFields?.length || this.isIncomplete) continue;
      const fields = Object.keys(operation.input.fields).filter(isPublic);
      const input = Object.fromEntries(fields.map((field) => [field, given[field]!]));
      if (operationOf(role, name)?.http?.needs.some((field) => !(field in input)) === true) continue;
      const read = { role: role.name, name, input, timeoutUs, ...(caller && { caller }) };

      const identity = identityOf(read);
      if (this.#knownReads.has(identity)) continue;
      this.#knownReads.add(identity);
      if (typeof admitted(operation, input) !== 'string') this.#reads.push(read);
    }
  }

  /** Sets the nodes to call. A scenario without ordinary calls gets the reads that need no input. */
  begin(living: readonly NodeId[]): void {
    this.#position = { ...this.#position, living };
    if (this.#hasOrdinaryCalls) return;
    for (const node of living) this.noteCall({ node, name: '', input: {}, timeoutUs: writtenTimeoutDefaultUs });
  }

  /** The next call; undefined after the last one. */
  next(): NextCall | undefined {
    const lines = this.#lines ?? this.#reads;
    while (this.#position.nodes.length === 0) {
      const line = this.#position.line + 1;
      if (line >= lines.length) return undefined;
      this.#position = { ...this.#position, line, nodes: this.#nodesOf(lines[line]!), callsOfLine: 0 };
    }

    const { line, nodes, callsOfLine } = this.#position;
    const { name, input, timeoutUs } = lines[line]!;
    const node = nodes[0]!;
    const lineId = this.#lines?.[line]?.id ?? finalCallId(line);
    const id = callsOfLine === 0 ? lineId : `${lineId}.${callsOfLine + 1}`;
    const plain = this.#lines === undefined ? input : readInput(input, operationOf(this.#world.roleOf(node), name));
    const caller = this.#reads[line]?.caller;
    return { id, node, name, input: plain, timeoutUs, ...(caller && { caller }) };
  }

  #nodesOf(line: FinalCall | Read): NodeId[] {
    const { living } = this.#position;
    if ('who' in line) {
      const { who } = line;
      const selected = new Set(who.kind === 'nodes' ? who.nodes : this.#world.nodesInState(who.role, who.state));
      return living.filter((node) => selected.has(node));
    }
    return living.filter((node) => {
      const role = this.#world.roleOf(node);
      return role.name === line.role && operationOf(role, line.name) !== undefined;
    });
  }

  /** Moves on to the next node, unless the call has to be repeated. */
  noteEnd(end: CallEnd, isLimited = false): void {
    const before = this.#position;
    const node = present(before.nodes[0], 'the node of a final call');
    const failures = end.outcome === 'answered' ? 0 : before.failures + 1;
    const after = { ...before, failures, callsOfLine: before.callsOfLine + 1, callsAtNode: before.callsAtNode + 1 };
    const repeats = isLimited ? failures < limitedTriesMax : this.#needsRepeat(end, node) && failures < failuresMax;
    if (repeats && after.callsAtNode < repeatsMax) {
      this.#position = after;
      return;
    }

    // A silent node gets no more default reads, each of which would wait for its time-outs.
    const isSilent = this.#lines === undefined && end.reason === 'timedOut';
    const living = isSilent ? before.living.filter((other) => other !== node) : before.living;
    this.#position = { ...after, living, nodes: before.nodes.slice(1), callsAtNode: 0, failures: 0 };
  }

  #needsRepeat(end: CallEnd, node: NodeId): boolean {
    if (this.#lines === undefined) {
      return end.outcome === 'unknown' || this.#finalReads.get(end.name)?.until?.(end) === false;
    }
    const { until } = this.#lines[this.#position.line]!;
    return until !== undefined && !isAsExpected(end, until, operationOf(this.#world.roleOf(node), end.name));
  }

  save(): SavedFinalCalls {
    return { reads: [...this.#reads], position: this.#position };
  }

  load({ reads, position }: SavedFinalCalls): void {
    this.#reads = [...reads];
    this.#knownReads = new Set(reads.map(identityOf));
    this.#position = position;
  }
}
