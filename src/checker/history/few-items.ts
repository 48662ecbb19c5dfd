/**
 * Proves that a long history of a collection is not linearizable, by checking only a few of its items.
 *
 * The *projection* of a history onto some items leaves out all other items. Queues, stacks, lists and sets are *closed
 * under projection*: if a history is linearizable, so are its projections (Bouajjani, Emmi, Enea & Hamza 2015). A
 * violation in a projection, which is short enough to search, is therefore a violation in the whole history.
 *
 * A user's model need not be closed; a queue with a capacity is not. So each model is first tested for closure.
 */
import { present } from '../../kernel/assert.ts';
import { fromPlain } from '../../kernel/values/rich-values.ts';
import type { Call, HistoryModel } from './calls.ts';
import { firstAnswerSteps, firstViolation, operationsOf } from './decide.ts';
import type { JudgedPart } from './explain.ts';
import { absent, type Item, type Items } from './items.ts';
import { tokenOf } from './tokens.ts';

/** This many items that were added one after another form a candidate. Neighbouring windows overlap by half. */
const windowItems = 4;
const candidatesMax = 64;
/** The attempts to leave one more item out of a projection that has a violation. */
const removalsMax = 64;

interface History {
  readonly model: HistoryModel;
  readonly calls: readonly Call[];
  readonly items: Items;
}

/**
 * Returns a small projection with its violation. Undefined proves nothing about the history. `last` is the call with
 * which the history ends, and for which the search found no order.
 */
export function findProjectedViolation(history: History, last: Call): JudgedPart | undefined {
  const { calls, items } = history;
  const added = calls.filter((call) => items.isAddedBy(call)).map(({ input }) => input);

  // Two sample projections rule out an unfit model before any search.
  const halves = [0, 1].map((parity) => added.filter((_, index) => index % 2 === parity));
  if (!halves.every((half) => isClosedUnderProjection(history, half))) return undefined;

  const candidate = listCandidates(history, last).find((kept) => checkProjection(history, kept) !== undefined);
  if (candidate === undefined) return undefined;

  const kept = shrinkCandidate(history, candidate);
  return isClosedUnderProjection(history, kept) ? checkProjection(history, kept) : undefined;
}

/** Searches the projection onto some items, and returns it if it has a proven violation. */
function checkProjection({ model, calls, items }: History, kept: readonly Item[]): JudgedPart | undefined {
  const keptSet = new Set(kept);
  const projection = calls.flatMap((call) => projectCall(call, items, keptSet) ?? []);

  const machine = model.newMachine();
  const violation = firstViolation(machine, projection, firstAnswerSteps);
  return violation?.isProven === true ? { machine, calls: projection, violation, isNarrowed: true } : undefined;
}

/** Leaves out each item that the violation does not need. */
function shrinkCandidate(history: History, candidate: readonly Item[]): readonly Item[] {
  let kept = candidate;
  for (const item of candidate.slice(0, removalsMax)) {
    const fewer = kept.filter((other) => other !== item);
    if (checkProjection(history, fewer) !== undefined) kept = fewer;
  }
  return kept;
}

/** Lists sets of items whose projection may have a violation, the likeliest first. */
function listCandidates({ model, calls, items }: History, last: Call): Item[][] {
  // An open call has surely added its item only if some result shows it.
  const shownItems = new Set(calls.flatMap((call) => items.shownBy(call)));
  const added = calls
    .filter((call) => items.isAddedBy(call) && (call.end !== null || shownItems.has(call.input)))
    .sort((a, b) => (a.end?.rank ?? a.begun) - (b.end?.rank ?? b.begun))
    .map(({ input }) => input);

  // Each open removal may explain one missing item, so proving a loss needs one item more than there are open removals.
  const operations = operationsOf(model.newMachine(), calls);
  const openRemovals = operations.filter(({ call, effect }) => effect !== 'reads' && items.mayHaveTaken(call));
  const neverShown = added.filter((item) => !shownItems.has(item)).slice(0, openRemovals.length + 1);

  const inLastResult = new Set(items.shownBy(last));
  const oldestOmitted = added.filter((item) => !inLastResult.has(item)).slice(0, 1);

  // The windows find items that were reordered.
  const candidates = [[], neverShown, oldestOmitted];
  for (let end = added.length; end > 0 && candidates.length < candidatesMax; end -= windowItems / 2) {
    candidates.push(added.slice(Math.max(0, end - windowItems), end));
  }

  // Every candidate gets an item of the unexplained result. That alone shows a duplicate.
  const lastShown = items.shownBy(last).slice(-1);
  return candidates.map((candidate) => [...new Set([...candidate, ...lastShown])]);
}

/** A call as the projection has it; undefined if it adds or returns only an item that is left out. */
function projectCall(call: Call, items: Items, kept: ReadonlySet<Item>): Call | undefined {
  const { name, input, end } = call;
  if (items.isAddedBy(call) && !kept.has(input)) return undefined;
  if (end === null || end.result === null) return call;

  // A result without items, such as a size, may depend on the omitted items. Null accepts any result.
  if (!items.showing.has(name)) return { ...call, end: { ...end, result: null } };
  // A result whose value was not recorded cannot be projected, so its call counts as open.
  if (end.value === undefined) return { ...call, end: null };

  const result = items.narrowed(fromPlain(end.value), kept);
  return result === absent ? undefined : { ...call, end: { ...end, result: tokenOf(result) } };
}

/** Tests the model on three sequences of the history's calls. This is evidence, not a proof. */
function isClosedUnderProjection(history: History, kept: readonly Item[]): boolean {
  const { items } = history;
  const calls = history.calls.filter(({ end }) => end?.isDeclined !== true);

  // Adding all items first reveals a capacity. Each other operation then runs once for every item.
  const filling = calls.filter((call) => items.isAddedBy(call));
  const otherCalls = calls.filter((call) => !items.isAddedBy(call));
  const byOperation = [...Map.groupBy(otherCalls, ({ name }) => name).values()];
  const emptying = filling.flatMap((_, index) => byOperation.map((group) => group[index % group.length]!));

  const sequences = [calls, calls.toReversed(), [...filling, ...emptying]];
  return sequences.every((sequence) => agreesWithProjection(history, sequence, new Set(kept)));
}

/**
 * Whether a model that gets only the kept items returns the projection of the results of a model that gets all items.
 */
function agreesWithProjection({ model, items }: History, sequence: readonly Call[], kept: ReadonlySet<Item>): boolean {
  const applyToWhole = present(model.newCopy?.(), "a copy of the user's model");
  const applyToProjection = present(model.newCopy?.(), "a copy of the user's model");

  for (const call of sequence) {
    const result = applyToWhole(call);
    if (items.isAddedBy(call) && !kept.has(call.input)) continue;

    const showsItems = items.showing.has(call.name);
    const expected = showsItems ? items.narrowed(result, kept) : null;
    if (expected === absent) continue;

    const actual = applyToProjection(call);
    if (showsItems && tokenOf(actual) !== tokenOf(expected)) return false;
  }
  return true;
}
