/** Looks for the cause of a violation in a user's model, before the role is blamed. */
import { UserMistake } from '../../kernel/user-code/user-calls.ts';
import { callsUpTo, HistoryRefused, type Call, type HistoryModel } from './calls.ts';
import { firstAnswerSteps, operationsOf } from './decide.ts';
import type { JudgedPart } from './explain.ts';
import { OrderSearch } from './search.ts';
import { tokenWords } from './tokens.ts';

/** What the reason of a violation has to add about the model; often nothing. Throws if the model is impure. */
export function doubtsAbout(model: HistoryModel, all: readonly Call[], { machine, violation }: JudgedPart): string {
  const { unexplained, last, isProven } = violation;
  machine.checkPurity?.(all);
  if (model.newUnpartitioned === undefined || !isProven) return '';
  const key = model.partOf(unexplained.call) ?? '';
  const calls = callsUpTo(all, last.end!.rank).filter(({ end }) => end?.isDeclined !== true);
  if (calls.every((call) => model.partOf(call) === key)) return '';
  const scope = `. Only the partition ${tokenWords(key)} was judged`;
  const rule = '`partition` is wrong if a call touches two keys';
  return hasOrder(model.newUnpartitioned, calls)
    ? `${scope}, and all calls together DO have an order, so suspect the model: ${rule}`
    : `${scope}: ${rule}`;
}

/** Whether a brief search finds an order. A model with a partition need not cope with the calls of several keys. */
function hasOrder(newMachine: HistoryModel['newMachine'], calls: readonly Call[]): boolean {
  try {
    const machine = newMachine();
    return (
      new OrderSearch(machine.start, operationsOf(machine, calls)).run(firstAnswerSteps, firstAnswerSteps) === 'ordered'
    );
  } catch (error) {
    if (error instanceof UserMistake || error instanceof HistoryRefused) return false;
    throw error;
  }
}
