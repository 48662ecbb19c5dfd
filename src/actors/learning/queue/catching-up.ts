/**
 * Keeps a registrar (see queue.ts) that was restored from a backup from giving a number to a second training.
 *
 * Any member may be the only one to have a list that the registrar signed after its backup. So the registrar takes no
 * submission until each member has shown that it has the registrar's list, which gossip.ts merges with any later one.
 */
import type { DeclinedProposal } from '../../../authoring/protocols/roster/acts.ts';
import { memberIdsOf } from '../../../authoring/protocols/roster/signed-roster.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { abridged } from '../../../kernel/text/plain-words.ts';
import { reasonLengthMax } from '../../../protocols/learning/queue/list.ts';
import { restoredRecord } from '../../../protocols/learning/queue/supervision.ts';
import { followsTrainings, type QueuePart, type QueueStep } from './step.ts';

function listUnheard(step: QueueStep): NodeId[] {
  const { agreeing, roster, config } = step.state;
  if (agreeing === null) return [];
  const followers = memberIdsOf(roster!).filter((node) => node !== config.node && followsTrainings(node, roster!));
  return followers.filter((node) => !agreeing.includes(node));
}

/** Notes the signature of the list that a member has. */
export function hearSignature(step: QueueStep, node: NodeId, signature: string): void {
  const { agreeing, list } = step.state;
  if (agreeing === null || agreeing.includes(node) || signature !== list.signature) return;
  step.set({ agreeing: [...agreeing, node] });
}

/** Why the registrar takes no submission yet; undefined if it does. */
export function whyCatchingUp(step: QueueStep): DeclinedProposal | undefined {
  const unheard = listUnheard(step);
  if (unheard.length === 0) return undefined;
  const message =
    `the registrar was restored, and ${abridged(unheard.join(', '), reasonLengthMax)} may know of later trainings. ` +
    'Try again when those nodes have connected, or remove them from the roster. ' +
    "To go on without them, delete trainings/restored in the registrar's data folder, and restart it";
  return { reason: 'catchingUp', message };
}

function advance(step: QueueStep): void {
  if (!step.isRegistrar || step.state.agreeing === null || listUnheard(step).length > 0) return;
  step.set({ agreeing: null });
  // If the save fails, the registrar only waits for the members once more after its next start.
  step.store(restoredRecord, false, ['ignore']);
}

export const catchingUpPart: QueuePart = {
  restore: (step, records) => step.set({ agreeing: records[restoredRecord] === true ? [] : null }),
  advance,
};
