/**
 * Keeps the state of the simulated users who call a program's HTTP service: each one's session with each role, and the
 * ids that earlier answers gave it.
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
import { isEnabled } from '../../kernel/editions.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { CallWorld } from './call-world.ts';
import { pickOf } from './drawn-values.ts';
import { callerOf, operationOf, operationsOf, type NextCall } from './plan.ts';

/** The most calls whose reports are awaited; those of a stopped node never come. */
const awaitedMax = 4_096;
/** The owner of the ids under `share`. */
const everyone = '';

/** Ids from one answer, and the caller that may use them. */
type Known = { readonly owner: string; readonly ids: Ids };
/** An operation at a node, and who calls it. */
type Use = Pick<NextCall, 'node' | 'name'> & { readonly caller: string };

/** What a checkpoint keeps of `Callers`. */
export type SavedCallers = {
  readonly sessions: readonly (readonly [string, CallerSession])[];
  readonly known: readonly Known[];
  readonly awaited: readonly NextCall[];
};

const kindOf = ({ owner, ids }: Known): string => `${owner} ${Object.keys(ids).sort().join()}`;

/** Whether `ids` and `input` are equal in each field that both have. */
const agree = (ids: Ids, input: ValueMap): boolean =>
  Object.entries(ids).every(([field, id]) => (input[field] ?? id) === id);

/** The sessions and ids of all callers of a run. */
export class Callers {
  readonly #world: CallWorld;
  /** By `ROLE CALLER`. */
  #sessions = new Map<string, CallerSession>();
  /** The newest last. */
  #known: readonly Known[] = [];
  /** By the id of the attempt. A report also counts after the time-out, so that a slow login is made only once. */
  #awaited = new Map<string, NextCall>();

  constructor(world: CallWorld) {
    this.#world = world;
  }

  /** Undefined unless the operation is that of a service whose callers are users. */
  traitsOf({ node, name }: Pick<NextCall, 'node' | 'name'>): HttpTraits | undefined {
    const http = operationOf(this.#world.roleOf(node), name)?.http;
    if (http === undefined || http.hasSessions) return http;
    return isEnabled('callersKeepCookies', this.#world.drawsOf?.(node)) ? http : undefined;
  }

  #keyOf(node: NodeId, caller: string): string {
    return `${this.#world.roleOf(node).name} ${caller}`;
  }

  /** Whether the service of a node can tell this caller from others. */
  isKnownAt(node: NodeId, caller: string): boolean {
    return this.#sessions.has(this.#keyOf(node, caller));
  }

  /** The input with the ids that it lacks, as far as the caller has them: drawn ones, or else the newest. */
  fillIds(use: Use, given: ValueMap, random?: () => number): ValueMap {
    const { needs = [] } = this.traitsOf(use) ?? {};
    if (needs.length === 0) return given;
    const input = { ...given };
    const own = this.#known.filter(({ owner }) => owner === use.caller || owner === everyone).map(({ ids }) => ids);
    const listNew = (ids: Ids): string[] => needs.filter((field) => field in ids && !(field in input));
    // Each turn takes the record that fills the most fields, so that a comment's id comes with that of its article.
    for (;;) {
      const chosen = Object.fromEntries(Object.entries(input).filter(([field]) => needs.includes(field)));
      const fitting = own.filter((ids) => agree(ids, chosen));
      const most = Math.max(0, ...fitting.map((ids) => listNew(ids).length));
      if (most === 0) return input;

      const best = fitting.filter((ids) => listNew(ids).length === most);
      const ids = random === undefined ? best.at(-1)! : pickOf(best, random);
      for (const field of listNew(ids)) input[field] = ids[field]!;
    }
  }

  /** The operations of a node that give an id without needing it, by name. */
  listSources(node: NodeId, field: string): string[] {
    return Object.keys(operationsOf(this.#world.roleOf(node)))
      .sort()
      .filter((name) => {
        const traits = this.traitsOf({ node, name });
        return traits?.gives.includes(field) === true && !traits.needs.includes(field);
      });
  }

  /** Takes note of an attempt, and returns the input that its node gets. */
  send(call: NextCall, input: ValueMap): ValueMap {
    const traits = this.traitsOf(call);
    if (traits === undefined) return input;
    const { deletes, needs } = traits;
    // The deletion may take effect even if it is not answered.
    if (deletes !== undefined) {
      const deleted = Object.fromEntries(needs.map((field) => [field, input[field] ?? '']));
      this.#known = this.#known.filter(({ ids }) => !(deletes in ids && agree(ids, deleted)));
    }
    this.#awaited.set(call.id, call);
    if (this.#awaited.size > awaitedMax) this.#awaited.delete(this.#awaited.keys().next().value!);

    const caller = callerOf(call);
    const first: CallerSession = { caller: `user${caller}`, stage: 'new', tokens: {}, cookies: [] };
    return { ...input, [sessionField]: this.#sessions.get(this.#keyOf(call.node, caller)) ?? first };
  }

  /** Takes the report of an attempt. Returns its call once for each record of ids that it gave, with those as input. */
  receive(attempt: string, { session, ids = [] }: CallerReport): NextCall[] {
    const call = this.#awaited.get(attempt);
    const traits = call && this.traitsOf(call);
    this.#awaited.delete(attempt);
    if (call === undefined || traits === undefined) return [];
    if (session !== undefined) this.#sessions.set(this.#keyOf(call.node, callerOf(call)), session);

    const owner = traits.isShared ? everyone : callerOf(call);
    const parents = Object.fromEntries(traits.needs.map((field) => [field, call.input[field] as KeptValue]));
    const records = ids.map((given) => ({ ...parents, ...given }));
    // An update whose answer has another value for one of its ids, such as a new slug, has replaced that id.
    const isUpdate = traits.method === 'PUT' || traits.method === 'PATCH';
    if (isUpdate && records.length === 1 && !agree(records[0]!, parents)) {
      this.#known = this.#known.filter((old) => !traits.needs.every((field) => old.ids[field] === parents[field]));
    }
    for (const record of records) this.#remember({ owner, ids: record });
    return records.map((input) => ({ ...call, input }));
  }

  #remember(added: Known): void {
    const kind = kindOf(added);
    const alike = this.#known.filter((other) => kindOf(other) === kind);
    const dropped = alike.find(({ ids }) => agree(ids, added.ids)) ?? alike.at(-keptIdsMax);
    this.#known = [...this.#known.filter((other) => other !== dropped), added];
  }

  /** Makes a caller log in before its next call. */
  logOut(node: NodeId, caller: string): void {
    const key = this.#keyOf(node, caller);
    const session = this.#sessions.get(key);
    if (session?.stage === 'loggedIn') this.#sessions.set(key, { ...session, stage: 'signedUp' });
  }

  /** Undefined while there is nothing to keep. */
  save(): SavedCallers | undefined {
    if (this.#sessions.size + this.#known.length + this.#awaited.size === 0) return undefined;
    return { sessions: [...this.#sessions], known: this.#known, awaited: [...this.#awaited.values()] };
  }

  load(saved: SavedCallers | undefined): void {
    this.#sessions = new Map(saved?.sessions);
    this.#known = saved?.known ?? [];
    this.#awaited = new Map(saved?.awaited.map((call) => [call.id, call]));
  }
}
