/**
 * Which sites a training waits for and for how long (`awaitSites`), and how a learner tells the other learners that it
 * has stopped training. Such a learner is *left out*.
 */
import * as Schema from 'effect/Schema';
import { described, DurationUs } from '../../../authoring/protocols/schemas/quantities.ts';
import { idleIf, type IdleKeys } from '../../../authoring/protocols/sections/idle-keys.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { RecordCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { fewOf } from '../../../ml/data/own-samples.ts';
import { toShortText, ShortTextSchema } from '../training/messages.ts';
import { declinersOf } from '../training/options.ts';
import { trainsAtSites } from '../training/site-metrics.ts';
import { logRefusalRelease, type LocalStep } from './local-learner.ts';
import { observation } from './observations.ts';
import { learnersOf, type LearnerOptions } from './options.ts';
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

/**
 * Whether a learner will start: it is in the network, and has not declined. A learner that is not expected counts as
 * absent until it joins.
 */
export function isExpected(config: ValueMap, { learners }: LearnerOptions, site: NodeId): boolean {
  const knownNodes = config['known'] as Readonly<Record<string, readonly NodeId[]>>;
  return knownNodes[learners.role]?.includes(site) === true && declinersOf(config).decliners?.includes(site) !== true;
}

/** The warning that the first round waits for these sites. */
export function sitesAbsent(options: LearnerOptions, absent: readonly NodeId[]): RecordCommand {
  const absentSites = `${absent.length} of ${learnersOf(options).length} sites (${fewOf(absent)})`;
  return observation('sites-absent', {
    warning: `the training waits for ${absentSites}, at most for the time of awaitSites`,
  });
}

/** Why a site trains no more. A site that has trained before still evaluates, and gets the model. */
export type LeftOutReason = typeof LeftOutSchema.Type;
export const LeftOutSchema = Schema.Struct({
  reason: ShortTextSchema,
  wantsModel: Schema.Boolean,
  /** At sites: set if only the site's training fails, so that its held-out rows still count. */
  evaluates: Schema.optionalKey(Schema.Literal(true)),
});

/** Each attempt costs budget, so a site gives up once its task has refused this many trainings in a row. */
export const failedTrainingsMax = 3;

/** The reason that other nodes are given when a site gives up. The task's own reason may quote rows. */
export const failedTrainingsReason = `its training failed ${failedTrainingsMax} times in a row (its own log says why)`;

type Leaving = Parameters<typeof logRefusalRelease>[1] & { readonly hasTrained: boolean };

/** Writes the reason into the owner's log, and returns what the site tells the other sites. */
export function leaveTraining(step: LocalStep, { hasTrained, ...refusal }: Leaving): LeftOutReason {
  const { options, local } = step.state;
  logRefusalRelease(step, refusal);
  const hasTakenPart = hasTrained || (local?.stepsCharged ?? 0) > 0;
  const evaluates = trainsAtSites(options) && refusal.reason === failedTrainingsReason;
  const wantsModel = hasTakenPart && whyNoUpdate(options) === undefined;
  return { reason: toShortText(refusal.reason), wantsModel, ...(evaluates && { evaluates }) };
}

/** A site that does not train. It is left out, or else silent if `leftOut` is null. */
type MissingSite = { readonly site: NodeId; readonly leftOut: Pick<LeftOutReason, 'reason'> | null };

/** Names the sites, grouped by their reason. */
export function describeMissingSites(missing: readonly MissingSite[]): string {
  const byReason = Map.groupBy(missing, ({ leftOut }) => leftOut?.reason ?? 'no answer');
  const parts = [...byReason].map(
    ([reason, sitesWithReason]) => `${fewOf(sitesWithReason.map(({ site }) => site))}: ${reason}`,
  );
  return parts.join('; ');
}

/** The reason of a training that stops for lack of sites. */
export const describeLackOfSites = (missing: readonly MissingSite[]): string =>
  toShortText(`too few sites can train (${describeMissingSites(missing)})`);
