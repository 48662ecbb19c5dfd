/**
 * Detects a vacuous pass of linearizability: a history that even a system which loses all its changes could have
 * produced.
 */
import { UserMistake } from '../../kernel/user-code/user-calls.ts';
import { HistoryRefused, type Call, type HistoryModel } from './calls.ts';
import { tokenOf } from './tokens.ts';

/** What the calls of one part, such as a key, have shown. */
type Shown = 'nothing' | 'a change' | 'a change that was read';

/** Says what a linearizable history lacks; undefined if it lacks nothing. `ended` is in the order of the calls' ends. */
export function describeMissingEvidence(model: HistoryModel, ended: readonly Call[]): string | undefined {
  if (model.isReadOnly === true) return undefined;
  const answered = ended.filter(({ end }) => end?.isDeclined === false);

  let hasChange = false;
  try {
    for (const part of Map.groupBy(answered, (call) => model.partOf(call)).values()) {
      const shown = examinePart(model, part);
      if (shown === 'a change that was read') return undefined;
      hasChange ||= shown === 'a change';
    }
  } catch (error) {
    // A user's model that cannot take an answered call in its first state needed an earlier change to explain it.
    if (error instanceof UserMistake || error instanceof HistoryRefused) return undefined;
    throw error;
  }

  const lack = hasChange
    ? 'no answered call read what another had changed'
    : 'no call that changes the state succeeded';
  return `${lack}, so a system that keeps nothing would pass too`;
}

/**
 * A change was read if a result differs from the one that the first state gives. Some reads rightly never differ, as
 * the total of a bank does. These count if they follow a change, and have no input or share a value with one.
 */
function examinePart(model: HistoryModel, answered: readonly Call[]): Shown {
  const machine = model.newMachine();
  let firstChangeRank = Infinity;
  /** For each value in the input of a change, the rank of the first such change. */
  const changeRanks = new Map<string, number>();

  for (const [index, { effect, apply }] of machine.behavioursOf(answered).entries()) {
    const { input, begun, end } = answered[index]!;
    const { result, rank } = end!;
    const fromStart = apply(machine.start);
    if (result !== null && result !== fromStart.result) return 'a change that was read';

    const values = Object.values(input).map((value) => tokenOf(value));
    if (fromStart.state !== machine.start) {
      firstChangeRank = Math.min(firstChangeRank, rank);
      for (const value of values) if (!changeRanks.has(value)) changeRanks.set(value, rank);
    } else if (effect === 'reads' && result !== null) {
      const ranks = values.length === 0 ? [firstChangeRank] : values.map((value) => changeRanks.get(value) ?? Infinity);
      if (Math.min(...ranks) < begun) return 'a change that was read';
    }
  }
  return firstChangeRank < Infinity ? 'a change' : 'nothing';
}
