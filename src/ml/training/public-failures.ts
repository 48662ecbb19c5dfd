/**
 * What a worker with private data may tell others about a training that failed.
 *
 * The reason of a failure may quote a row, a count or a user's code. So no part of it is passed on: the reason only
 * chooses among the texts of this file. An unknown reason, or one whose wording has changed, gets the vaguest text.
 */
import type { NodeId } from '../../kernel/ids.ts';

/** Whole reasons of DP-SGD. */
export const dpSgdFailures = {
  unfitExample:
    'DP-SGD: the model failed on an example, or gave numbers that are not finite, so nothing is released; ' +
    'train it without privacy to see the reason',
  infiniteGradient:
    'DP-SGD: the gradient of an example is not finite, so nothing is released; ' +
    'check the data, or lower the learning rate',
  hugeBatch: 'DP-SGD: a batch has millions of rows, so nothing is released; lower the sampling rate',
} as const;

/** Begins the reason of a training whose result is not finite, or too large. */
export const divergedWords = 'training diverged';

/** The whole reason of a training whose update is lost in a sum. */
export const vanishingUpdate =
  'the update is so small that the sum of the sites would lose most of it to rounding: raise the learning rate, ' +
  'or lower training.sites.samplesMax towards the rows of the largest site';

/** Mistakes of a trainer that do not depend on its rows. In a reason, each follows the name of the trainer. */
export const trainerMistakes = {
  wrongAnswer: 'gave a wrong answer',
  noAnswer: 'gave no answer',
  noCount: 'reads its own data and gave no count',
  otherBase: 'has another base',
  ignoredTerm: "did not apply the strategy's term",
  ungrouped: 'did not group the rows by person for DP-SGD',
} as const;

/** Says that a trainer has not confirmed one of the settings of its noise. */
export const describeUnconfirmed = (setting: string): string => `did not confirm the ${setting} of DP-SGD`;

const noiseSettings = ['mechanism', 'clip', 'noiseMultiplier', 'samplingRate', 'steps'];
const publicMistakes = [...Object.values(trainerMistakes), ...noiseSettings.map(describeUnconfirmed)];

/** Begins every reason that concerns the answer of a trainer. */
export const nameTrainer = (worker: NodeId, round: number): string => `the trainer of ${worker} in round ${round}`;

/** The text that others may be told in place of `reason`. `trainer` is the result of `nameTrainer` for this training. */
export function describePublicly(reason: string, trainer = 'the trainer'): string {
  const wholeReason = [...Object.values(dpSgdFailures), vanishingUpdate].find((text) => text === reason);
  if (wholeReason !== undefined) return wholeReason;
  if (reason.startsWith(divergedWords)) return `${divergedWords}, so nothing is released`;
  if (!reason.startsWith(trainer)) return 'the training failed, so nothing is released';
  const mistake = publicMistakes.find((text) => reason.startsWith(`${trainer} ${text}`));
  return `${trainer} ${mistake ?? 'failed'}, so nothing is released`;
}
