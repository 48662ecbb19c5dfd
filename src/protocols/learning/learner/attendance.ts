/**
 * How long a training waits for sites (`awaitSites`), and how a learner stops training while the others go on. Such a
 * learner is *left out*. site-table.ts keeps track of the other sites.
 */
import * as Schema from 'effect/Schema';
import { described, DurationUs } from '../../../authoring/protocols/schemas/quantities.ts';
import { idleIf, type IdleKeys } from '../../../authoring/protocols/sections/idle-keys.ts';
import { failingReason } from '../training/contributions.ts';
import { toShortText, ShortTextSchema } from '../training/messages.ts';
import { trainsAtSites } from '../training/site-metrics.ts';
import {
  changeLocal,
  logRefusalRelease,
  observeSiteLeft,
  type Destination,
  type LearnerRefusal,
  type LocalStep,
} from './local-learner.ts';
import { whyNoUpdate } from './releases.ts';

/** A section spreads these fields into its schema. */
export const attendanceOptionFields = {
  awaitSites: described(
    Schema.optionalKey(DurationUs),
    'How long a silent site is awaited: at the start, at the end, and when no other can train. By default 5m.',
  ),
} as const;

/** Only a training that guards its rows awaits sites. */
export const idleAwaitSites: IdleKeys = idleIf(
  ['awaitSites'],
  ({ at }) => at('dataset') !== 'sites' && (at('privacy') ?? at('consent')) === undefined,
  'the training has no sites, privacy or consent',
);

/** Rules for the keys about sites that have no effect in some scenarios (authoring/protocols/sections/idle-keys.ts). */
export const idleAttendanceKeys: readonly IdleKeys[] = [
  idleAwaitSites,
  idleIf(['consent.rowsAt'], () => true, 'only sites count by their rows here'),
];

/** Why a site trains no more. A site that has trained before still evaluates, and gets the model. */
export type LeftOutReason = typeof LeftOutSchema.Type;
export const LeftOutSchema = Schema.Struct({
  reason: ShortTextSchema,
  wantsModel: Schema.Boolean,
  /** At sites: set if only the site's training fails, so that its held-out rows still count. */
  evaluates: Schema.optionalKey(Schema.Literal(true)),
});

/** Whether a site neither sends nor gets models. One that has only spent its budget is not excluded. */
export const isExcluded = (leftOut: LeftOutReason | null | undefined): boolean => leftOut?.wantsModel === false;

/** Whether a site's held-out rows count. */
export const canEvaluate = (leftOut: LeftOutReason | null | undefined): boolean =>
  !isExcluded(leftOut) || leftOut!.evaluates === true;

/** Each attempt costs budget, so a site gives up once its task has refused this many trainings in a row. */
export const failedTrainingsMax = 3;

/** The reason that other nodes are given when a site gives up. The task's own reason may quote rows. */
const failedTrainingsReason = `its training failed ${failedTrainingsMax} times in a row (its own log says why)`;

/** Whether the latest training of the node's own site has failed. Only a training at sites tells the others so. */
export const isFailing = ({ options, local }: Pick<LocalStep['state'], 'options' | 'local'>): boolean =>
  trainsAtSites(options) && (local?.failedTrainings ?? 0) > 0;

/** Counts a failed training, and gives a refusal if the site gives up. `told` names the nodes that hear of failures. */
export function countFailedTraining(step: LocalStep, told?: Destination): LearnerRefusal | undefined {
  const failedTrainings = (step.state.local!.failedTrainings ?? 0) + 1;
  changeLocal(step, { failedTrainings });
  if (told !== undefined && isFailing(step.state)) logRefusalRelease(step, { ...told, reason: failingReason });
  return failedTrainings < failedTrainingsMax ? undefined : observeSiteLeft(step, failedTrainingsReason);
}

type Leaving = Destination & { readonly reason: string; readonly hasTrained: boolean };

/** Leaves the site out until its next start, and writes into the owner's log that the other nodes hear the reason. */
export function leaveTraining(step: LocalStep, { hasTrained, ...refusal }: Leaving): void {
  const { options, local } = step.state;
  logRefusalRelease(step, refusal);
  const hasTakenPart = hasTrained || local!.stepsCharged > 0;
  const evaluates = trainsAtSites(options) && refusal.reason === failedTrainingsReason;
  const wantsModel = hasTakenPart && whyNoUpdate(options) === undefined;
  changeLocal(step, { leftOut: { reason: toShortText(refusal.reason), wantsModel, ...(evaluates && { evaluates }) } });
}
