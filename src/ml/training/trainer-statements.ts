/**
 * Checks what a trainer must state in a reply before its result counts: its base model, and the noise that it added.
 */
import * as Schema from 'effect/Schema';
import { TaskRefused } from '../../kernel/node/tasks.ts';
import type { ProgramReply } from '../../kernel/user-code/programs.ts';
import { Base, baseWords } from '../models/base.ts';
import { describeUnconfirmed, trainerMistakes } from './public-failures.ts';

/** The key `privacy` of a request to train by DP-SGD. */
export type TrainerPrivacy = {
  readonly mechanism: 'dp-sgd';
  readonly clip: number;
  readonly noiseMultiplier: number;
  readonly samplingRate: number;
  readonly steps: number;
  /** Hexadecimal digits from which the trainer derives its samples and its noise. */
  readonly secret: string;
  /** The number of persons. It is set if a person may have several rows. */
  readonly persons?: number;
  /** How many consecutive rows each person has. It is sent among the request's arrays. */
  readonly rowsOfPersons?: readonly number[];
};

/** The first of the wanted settings that the key `privacy` of a reply does not repeat. */
export function unconfirmedSetting(
  { head }: Pick<ProgramReply, 'head'>,
  wanted: Partial<TrainerPrivacy>,
): string | undefined {
  const confirmed: Record<string, unknown> = Object(head['privacy']);
  return Object.entries(wanted).find(([key, value]) => key !== 'secret' && confirmed[key] !== value)?.[0];
}

/** Throws `TaskRefused` unless the trainer's reply confirms each of the `wanted` privacy settings. */
export function requireNoise(reply: ProgramReply, wanted: Partial<TrainerPrivacy>, who: string): void {
  const key = unconfirmedSetting(reply, wanted);
  if (key === 'persons') {
    throw new TaskRefused(`${who} ${trainerMistakes.ungrouped}: use serve_torch of this Orrery`);
  }
  if (key !== undefined) throw new TaskRefused(`${who} ${describeUnconfirmed(key)}`);
}

function statedBase(head: ProgramReply['head']): Base | undefined {
  return Schema.is(Base)(head['base']) ? head['base'] : undefined;
}

const hasBase = (head: ProgramReply['head'], wanted: Base | undefined): boolean =>
  statedBase(head)?.sha256 === wanted?.sha256;

/**
 * Whether a trainer's first reply fits a training. If release 0.4.0 began the training, its base includes the drawn
 * tensors.
 */
export const canProvideBase = (head: ProgramReply['head'], wanted: Base | undefined): boolean =>
  hasBase(head, wanted) || (wanted !== undefined && statedBase(head)?.sha256WithDrawn === wanted.sha256);

/** Throws `TaskRefused` unless the trainer's reply states the base model that the training expects. */
export function requireBase({ head }: ProgramReply, wanted: Base | undefined, who: string): void {
  if (hasBase(head, wanted)) return;
  const difference = `it has ${baseWords(statedBase(head))}, and the training has ${baseWords(wanted)}`;
  throw new TaskRefused(
    `${who} ${trainerMistakes.otherBase}: ${difference}. Load the same weights, in the same precision, everywhere`,
  );
}
