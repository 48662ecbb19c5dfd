/** Evaluations run beside the rounds. */
import type { Value } from '../../../kernel/codec.ts';
import { evaluateCommand } from '../../../protocols/learning/learner/commands.ts';
import { roundEvaluated, taskFailed } from '../../../protocols/learning/learner/observations.ts';
import { reject } from '../../define.ts';
import { nextKey, type Turn } from './turn.ts';

const evaluationsMax = 32;

export function evaluate(turn: Turn): void {
  const { peer, commands } = turn;
  const { round, weights } = peer.held!;
  const underWay = Object.values(peer.evaluations);
  if (peer.evaluated?.blob === weights.blob || underWay.some((one) => one.weights.blob === weights.blob)) return;
  if (underWay.length >= evaluationsMax && round < peer.options.rounds) {
    return void commands.push(reject('tooManyEvaluations', { round }));
  }
  const key = nextKey(turn);
  peer.evaluations = { ...peer.evaluations, [key]: { round, weights } };
  commands.push(evaluateCommand(peer.options, key, weights));
}

export function finishEvaluation(
  { peer, commands }: Turn,
  key: string,
  outcome: { result: Value } | { reason: string },
): void {
  const { [key]: evaluation, ...others } = peer.evaluations;
  const { round, weights } = evaluation!;
  peer.evaluations = others;
  if ('reason' in outcome) return void commands.push(taskFailed('learning/evaluate', outcome.reason, round));
  peer.evaluated = weights;
  commands.push(roundEvaluated(round, weights, outcome.result));
}
