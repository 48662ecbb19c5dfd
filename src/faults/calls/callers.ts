/**
 * Keeps the state of the simulated users who call a program's HTTP service: each caller's session with each role, and
 * the ids that earlier answers gave the caller.
 */
import {
  keptIdsMax,
  sessionField,
  type CallerReport,
  type HttpTraits,
  type Ids,
  type KeptValue,
  type CallerSession,
} from '../../authoring/protocols/http-callers.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { pickKeys } from '../../kernel/collections/maps.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { CallWorld } from './call-world.ts';
import { pickOf } from './drawn-values.ts';
import { callerOf, operationOf, operationsOf, type NextCall } from './plan.ts';

/** The most calls whose reports are awaited. A bound is needed because a stopped node never reports. */
const awaitedMax = 4_096;
/** The owner of the ids that the option `share` makes available to all callers. */
const everyone = '';

/** Ids from one answer, and the caller that may use them. */
type IdRecord = { readonly owner: string; readonly ids: Ids };
/** An operation at a node, and who calls it. */
type Use = Pick<NextCall, 'node' | 'name'> & { readonly caller: string };

/** What a checkpoint keeps of `Callers`. */
export type SavedCallers = {
  readonly sessions: readonly (readonly [string, CallerSession])[];
  readonly known: readonly IdRecord[];
  readonly awaited: readonly NextCall[];
};

const kindOf = ({ owner, ids }: IdRecord): string => `${owner} ${Object.keys(ids).sort().join()}`;

/** Whether `ids` and `input` are equal in each field that both have. */
const agree = (ids: Ids, input: ValueMap): boolean =>
  Object.entries(ids).every(([field, id]) => (input[field] ?? id) === id);

/** The sessions and ids of all callers of a run. */
export class Callers {
  readonly #world: CallWorld;
  /** By `ROLE CALLER`. */
  #sessions = new Map<string, CallerSession>();
  /** The ids that answers have given, with the newest last. */
  #idRecords: readonly IdRecord[] = [];
  /**
   * The calls whose reports are awaited, by the id of the attempt. A report counts even after the call's time-out, so
   * that a slow login is made only once.
   */
  #awaited = new Map<string, NextCall>();

  constructor(world: CallWorld) {
    this.#world = world;
  }

  /** How an operation uses sessions and ids. It is undefined unless the operation belongs to an HTTP service. */
  traitsOf({ node, name }: Pick<NextCall, 'node' | 'name'>): HttpTraits | undefined {
    return operationOf(this.#world.roleOf(node), name)?.http;
  }

  #keyOf(node: NodeId, caller: string): string {
    return `${this.#world.roleOf(node).name} ${caller}`;
  }

  /** Whether the caller has a session with the node's role, by which the service can tell it from other callers. */
  isKnownAt(node: NodeId, caller: string): boolean {
    return this.#sessions.has(this.#keyOf(node, caller));
  }

  /**
   * Adds to an input the ids that the operation needs, as far as the caller knows them. Among equally fitting ids it
   * chooses with `random`, or else takes the newest.
   */
  fillIds(use: Use, givenInput: ValueMap, random?: () => number): ValueMap {
    const { needs = [] } = this.traitsOf(use) ?? {};
    if (needs.length === 0) return givenInput;
    const input = { ...givenInput };
    const usableIds = this.#idRecords
      .filter(({ owner }) => owner === use.caller || owner === everyone)
      .map(({ ids }) => ids);
    const listMissingFields = (ids: Ids): string[] => needs.filter((field) => field in ids && !(field in input));
    // Each pass takes the record that fills the most fields, so that a comment's id comes with the id of its article.
    for (;;) {
      const chosenIds = pickKeys(input, needs);
      const fitting = usableIds.filter((ids) => agree(ids, chosenIds));
      const mostFilled = Math.max(0, ...fitting.map((ids) => listMissingFields(ids).length));
      if (mostFilled === 0) return input;

      const best = fitting.filter((ids) => listMissingFields(ids).length === mostFilled);
      const ids = random === undefined ? best.at(-1)! : pickOf(best, random);
      for (const field of listMissingFields(ids)) input[field] = ids[field]!;
    }
  }

  /** The names of a node's operations that return the id `field` without needing it as input. */
  listSources(node: NodeId, field: string): string[] {
    return Object.keys(operationsOf(this.#world.roleOf(node)))
      .sort()
      .filter((name) => {
        const traits = this.traitsOf({ node, name });
        return traits?.gives.includes(field) === true && !traits.needs.includes(field);
      });
  }

  /** Records that an attempt is sent, and returns its input with the caller's session added. */
  send(call: NextCall, input: ValueMap): ValueMap {
    const traits = this.traitsOf(call);
    if (traits === undefined) return input;
    const { deletes, needs } = traits;
    // The deletion may take effect even if it is not answered.
    if (deletes !== undefined) {
      const deleted = Object.fromEntries(needs.map((field) => [field, input[field] ?? '']));
      this.#idRecords = this.#idRecords.filter(({ ids }) => !(deletes in ids && agree(ids, deleted)));
    }
    this.#awaited.set(call.id, call);
    if (this.#awaited.size > awaitedMax) this.#awaited.delete(this.#awaited.keys().next().value!);

    const caller = callerOf(call);
    const newSession: CallerSession = { caller: `user${caller}`, stage: 'new', tokens: {}, cookies: [] };
    return { ...input, [sessionField]: this.#sessions.get(this.#keyOf(call.node, caller)) ?? newSession };
  }

  /**
   * Records the session and ids that an attempt reports. Returns one copy of the call for each record of ids, with that
   * record as its input.
   */
  receive(attempt: string, { session, ids = [] }: CallerReport): NextCall[] {
    const call = this.#awaited.get(attempt);
    const traits = call && this.traitsOf(call);
    this.#awaited.delete(attempt);
    if (call === undefined || traits === undefined) return [];
    if (session !== undefined) this.#sessions.set(this.#keyOf(call.node, callerOf(call)), session);

    const owner = traits.isShared ? everyone : callerOf(call);
    const parents = Object.fromEntries(traits.needs.map((field) => [field, call.input[field] as KeptValue]));
    const records = ids.map((reportedIds) => ({ ...parents, ...reportedIds }));
    // An update whose answer has another value for one of its ids, such as a new slug, has replaced that id.
    const isUpdate = traits.method === 'PUT' || traits.method === 'PATCH';
    if (isUpdate && records.length === 1 && !agree(records[0]!, parents)) {
      this.#idRecords = this.#idRecords.filter(
        (old) => !traits.needs.every((field) => old.ids[field] === parents[field]),
      );
    }
    for (const record of records) this.#remember({ owner, ids: record });
    return records.map((input) => ({ ...call, input }));
  }

  /**
   * Adds a record of ids. It replaces an agreeing record with the same owner and fields, or the oldest if they are too
   * many.
   */
  #remember(added: IdRecord): void {
    const kind = kindOf(added);
    const sameKindRecords = this.#idRecords.filter((other) => kindOf(other) === kind);
    const dropped = sameKindRecords.find(({ ids }) => agree(ids, added.ids)) ?? sameKindRecords.at(-keptIdsMax);
    this.#idRecords = [...this.#idRecords.filter((other) => other !== dropped), added];
  }

  /** Makes a caller log in before its next call. */
  logOut(node: NodeId, caller: string): void {
    const key = this.#keyOf(node, caller);
    const session = this.#sessions.get(key);
    if (session?.stage === 'loggedIn') this.#sessions.set(key, { ...session, stage: 'signedUp' });
  }

  /** The state for a checkpoint; undefined if it is empty. */
  save(): SavedCallers | undefined {
    if (this.#sessions.size + this.#idRecords.length + this.#awaited.size === 0) return undefined;
    return { sessions: [...this.#sessions], known: this.#idRecords, awaited: [...this.#awaited.values()] };
  }

  load(saved: SavedCallers | undefined): void {
    this.#sessions = new Map(saved?.sessions);
    this.#idRecords = saved?.known ?? [];
    this.#awaited = new Map(saved?.awaited.map((call) => [call.id, call]));
  }
}
