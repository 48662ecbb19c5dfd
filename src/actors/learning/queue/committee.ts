/**
 * Keeps the registrar (see queue.ts) from removing a node that the committee of a running training needs.
 *
 * A removed node is cut off at once, so the others must commit its removal without it. The roster does not tell whether
 * they can, because a successor votes only once it has caught up. So the registrar asks them.
 */
import * as Schema from 'effect/Schema';
import { holdRemoval, membersToRemove, releaseRemoval } from '../../../authoring/actors/roster/changes.ts';
import type { Asker, StewardReply } from '../../../authoring/actors/roster/step.ts';
import { memberIdsOf } from '../../../authoring/protocols/roster/signed-roster.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { currentTrainingOf, mayHaveRun } from '../../../protocols/learning/queue/list.ts';
import { CommitteeView, isAggregator, shortageWithout } from '../../../protocols/learning/queue/rules.ts';
import type { Inspection } from '../../../protocols/learning/queue/supervision.ts';
import type { QueuePart, QueueStep } from './step.ts';

export type CommitteeCheck = {
  readonly leaving: readonly NodeId[];
  readonly trainingName: string;
  /** The deadline also identifies this check, so that late answers to an earlier one are ignored. */
  readonly deadline: Micros;
  readonly unanswered: number;
  readonly views: readonly (readonly [NodeId, CommitteeView])[];
};

/** How long the registrar waits for the answers. This is well within the time that a client of the control API waits. */
const answerUsMax = 5_000_000;

const isView = Schema.is(CommitteeView);

function advance(step: QueueStep): void {
  if (step.state.committeeCheck === null) beginCheck(step);

  const check = step.state.committeeCheck;
  if (check === null || (check.unanswered > 0 && !step.isDueElseWake(check.deadline))) return;

  const { leaving, trainingName: name, views } = check;
  const shortage = shortageWithout(leaving, new Map(views));
  const remedy = `Try again when another aggregator votes, or end the training first: orrery node training stop ${name} --force`;
  step.set({ committeeCheck: null });
  releaseRemoval(step, shortage && `${leaving.join(' and ')} cannot be removed: ${name} ${shortage}. ${remedy}`);
}

function beginCheck(step: QueueStep): void {
  const leaving = membersToRemove(step).filter(isAggregator);
  const training = currentTrainingOf(step.state.list);
  if (leaving.length === 0 || training === undefined || !mayHaveRun(training)) return;

  const asked = memberIdsOf(step.state.roster!).filter(isAggregator);
  const deadline = step.mono + answerUsMax;
  holdRemoval(step);
  step.set({ committeeCheck: { leaving, trainingName: training.name, deadline, unanswered: asked.length, views: [] } });
  for (const node of asked) step.ask(node, 'committee', training.id, ['takeView', deadline]);
}

function takeView(step: QueueStep, { peer, body }: StewardReply, deadline: Micros): void {
  const check = step.state.committeeCheck;
  if (check?.deadline !== deadline) return;

  const views = isView(body) ? [...check.views, [peer, body] as const] : check.views;
  step.set({ committeeCheck: { ...check, views, unanswered: check.unanswered - 1 } });
}

function takeQuestion(step: QueueStep, trainingId: Value, asker: Asker): void {
  const { turn } = step.state;
  if (turn?.phase === 'playing' && turn.id === trainingId) step.order('queue/inspect', null, ['answerView', asker]);
  else step.reply(asker, null);
}

function answerView(step: QueueStep, { committee }: Inspection, asker: Asker): void {
  step.replyToMember(asker, committee);
}

export const committeePart: QueuePart = {
  questions: { committee: takeQuestion },
  callbacks: { takeView, answerView },
  advance,
};
