/** Whether a linearizable history could have shown that a system loses its changes. */
import type { Call, HistoryModel } from './calls.ts';
import { tokenOf } from './tokens.ts';

/**
 * Says what a history lacks; undefined if it lacks nothing. It needs an answered change, and a judged result of the
 * same part that this change could have affected. One call may be both, as an increment that returns the count is.
 * A read that finds the first state gone is enough too, even if no change was answered.
 */
export function describeMissingEvidence(model: HistoryModel, calls: readonly Call[]): string | undefined {
  const answered = calls.filter(({ end }) => end?.isDeclined === false);
  if (answered.length === 0) return 'no call was answered';

  const emptyResult = tokenOf(null);
  let hasChange = false;
  for (const part of Map.groupBy(answered, (call) => model.partOf(call)).values()) {
    let [firstChangeBegun, lastResultRank] = [Infinity, -1];
    const machine = model.newMachine();
    for (const [index, { effect, apply }] of machine.behavioursOf(part).entries()) {
      const { begun, end } = part[index]!;
      const { result, rank } = end!;
      if (effect === 'reads' && result !== null && result !== apply(machine.start).result) return undefined;
      const showsState = effect === 'reads' || (effect === 'changes' && result !== emptyResult);
      if (effect !== 'reads') firstChangeBegun = Math.min(firstChangeBegun, begun);
      if (showsState && result !== null) lastResultRank = Math.max(lastResultRank, rank);
    }
    if (firstChangeBegun <= lastResultRank) return undefined;
    hasChange ||= firstChangeBegun < Infinity;
  }

  const lack = hasChange
    ? 'no answered call read what another had changed'
    : 'no call that changes the state succeeded';
  return `${lack}, so a system that keeps nothing would pass too`;
}
