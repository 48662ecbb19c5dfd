/**
 * Gossiping sites end with different models. All other sites score each site's last model, so that
 * the metrics (*figures*) beside a model's file describe that model on the rows of all sites.
 *
 * The model's *owner* asks for scores in its status, which also counts the copies of the model that the owner has sent.
 * A stream keeps its order, so a *scorer* that lacks the model knows that the copy was lost, and no slow link carries a
 * needless copy.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { canEvaluate } from '../../learning/learner/attendance.ts';
import { requestEvaluation, takeEvaluationOutcome, type TaskOutcome } from '../../learning/learner/local-learner.ts';
import { addSiteReport, poolReports, type ModelReport, type ReportsBySite } from '../../learning/learner/pooling.ts';
import { logRelease, updateEntry } from '../../learning/learner/releases.ts';
import { siteTableOf, findOther } from '../../learning/learner/site-table.ts';
import { asOwnFigures, type PooledEvaluation, type SiteReport } from '../../learning/training/site-figures.ts';
import type { Learner, GossipStep } from './learner.ts';
import { changeSite, hasSafelyEnded, othersOf, siteOf, type OtherSite } from './site-state.ts';

type LastModel = { readonly round: number; readonly weights: BlobRef };

/** The state of scoring. A restart loses it, and the owners' statuses then ask for scores again. */
export type Scoring = {
  /** By scorer: how often that scorer was sent this site's model. */
  readonly copies: Readonly<Record<NodeId, number>>;
  /** By scorer: the metrics that the scorer has measured for this site's model. */
  readonly scores: ReportsBySite;
  /**
   * By owner: that site's last model, and the metrics that this site has measured for it. `report` is null until they
   * are measured.
   */
  readonly taken: Readonly<Record<NodeId, LastModel & { readonly report: SiteReport | null }>>;
};

const keyPrefix = 'score ';

/** Whether a task scores the model of another site. */
export const isScoringKey = (key: string): boolean => key.startsWith(keyPrefix);

function change(step: GossipStep, changes: Partial<Scoring>): void {
  changeSite(step, { scoring: { ...siteOf(step.state).scoring!, ...changes } });
}

/** Whether this site scores models. A site whose training fails keeps no model, but its held-out rows still count. */
export const canScore = (learner: Learner): boolean =>
  siteOf(learner).scoring !== undefined && canEvaluate(learner.local!.leftOut);

// The owner of a model

function lacksScore(learner: Learner, scorer: NodeId): boolean {
  const { scoring, isDelivered, evaluation } = siteOf(learner);
  if (scoring === undefined || isDelivered || learner.round === 0 || evaluation?.round === learner.round) return false;
  return (
    !(scorer in scoring.scores) &&
    othersOf(learner).some(({ site, leftOut }) => site === scorer && canEvaluate(leftOut))
  );
}

/** The field of a status that asks its receiver for a score. Only a saved model is final. */
export function askForScore(learner: Learner, scorer: NodeId): { readonly copiesToScore?: number } {
  if (!hasSafelyEnded(learner) || !lacksScore(learner, scorer)) return {};
  return { copiesToScore: siteOf(learner).scoring!.copies[scorer] ?? 0 };
}

/**
 * Whether a score may still arrive. A site that has ended gets more time, because it seems silent while its link
 * carries its own model.
 */
export function awaitsScores(learner: Learner): boolean {
  const isAlive = ({ hasEnded, presence }: OtherSite): boolean =>
    hasEnded ? presence !== 'absent' : presence === 'heard';
  return othersOf(learner).some((other) => isAlive(other) && lacksScore(learner, other.site));
}

/** Sends the last model to a site that has received none of the `copies` that it was sent. */
export function offerModel(step: GossipStep, to: NodeId, copies: number): void {
  const { state } = step;
  if (askForScore(state, to).copiesToScore !== copies) return;

  const { options, round, weights } = state;
  const { samples, scoring } = siteOf(state);
  change(step, { copies: { ...scoring!.copies, [to]: copies + 1 } });
  step.issue(...logRelease(options, to, updateEntry(options, { round, update: weights!, samples: samples ?? 0 })));
  step.send(to, { kind: 'LastModelOffered', round, weights: weights! });
}

/** Keeps the metrics that another site has measured for this site's last model. */
export function takeScore(step: GossipStep, from: NodeId, { round, weights, report }: ModelReport): void {
  const { state } = step;
  if (!lacksScore(state, from) || round !== state.round || weights !== state.weights?.blob) return;
  change(step, { scores: addSiteReport(siteOf(state).scoring!.scores, from, { round, report }, state.options.sites!) });
}

/** Pools the metrics of this site's last model, and adds the metrics that the sites measured for their own models. */
export function poolScores(learner: Learner): PooledEvaluation | undefined {
  const { self, round } = learner;
  const { scoring } = siteOf(learner);
  const { reports } = siteTableOf(learner);
  if (scoring === undefined) return poolReports(reports, { round });

  const scores = { ...scoring.scores, [self]: reports[self] ?? [] };
  const pooled = poolReports(scores, { round });
  // With noise, the comparison is left out: the noise would hide how the sites' own models differ from this site's.
  if (pooled?.noised !== undefined) return pooled;

  // The two pools are compared, so they need the same rows. A site without a last model of its own counts with its
  // score of this site's model.
  const ownModelEntries = Object.entries(scores).map(([site, reportsOnThisModel]) => {
    const isScore = (candidate: ModelReport): boolean =>
      candidate.round === round && candidate.report.test !== undefined;
    const reportsOnOwnModel = reports[site] ?? [];
    return [
      site,
      reportsOnThisModel.some(isScore) && reportsOnOwnModel.some(isScore) ? reportsOnOwnModel : reportsOnThisModel,
    ] as const;
  });
  const pooledOwnModels = poolReports(Object.fromEntries(ownModelEntries), { round });
  if (pooled === undefined || pooledOwnModels === undefined) return pooled;
  return { ...pooled, means: [...pooled.means, ...asOwnFigures(pooledOwnModels).means] };
}

// The scorer

function sendScore(step: GossipStep, owner: NodeId, { round, weights }: LastModel, report: SiteReport): void {
  change(step, { taken: { ...siteOf(step.state).scoring!.taken, [owner]: { round, weights, report } } });
  step.send(owner, { kind: 'LastModelScored', figures: { round, weights: weights.blob, report } });
}

/** Answers a status that asks for a score of its sender's model of this round. */
export function answerOwner(step: GossipStep, owner: NodeId, round: number, copies: number): void {
  if (!canScore(step.state)) return;

  const ownersModel = siteOf(step.state).scoring!.taken[owner];
  if (ownersModel === undefined || ownersModel.round < round) step.send(owner, { kind: 'LastModelWanted', copies });
  else if (ownersModel.report !== null) sendScore(step, owner, ownersModel, ownersModel.report);
}

/** Scores at most one model of a site for each round, since every score releases information about this site's rows. */
export function scoreModel(step: GossipStep, owner: NodeId, { round, weights }: LastModel): void {
  const isAsked = findOther(step.state, owner)?.wantsScore === true;
  if (!canScore(step.state) || !isAsked || round > step.state.options.rounds) return;
  const { taken } = siteOf(step.state).scoring!;
  const previousModel = taken[owner];
  if (previousModel !== undefined && (previousModel.round >= round || previousModel.report === null)) return;

  const model = { round, weights };
  if (!requestEvaluation(step, keyPrefix + owner, { ...model, owner })) return sendScore(step, owner, model, {});
  change(step, { taken: { ...taken, [owner]: { ...model, report: null } } });
}

/**
 * Sends the owner the metrics that may leave this site. After a failure of the device, the owner's next status restarts
 * the scoring.
 */
export function finishScoring(step: GossipStep, outcome: TaskOutcome): void {
  const owner = outcome.key.slice(keyPrefix.length);
  const { [owner]: model, ...otherModels } = siteOf(step.state).scoring!.taken;
  const report = takeEvaluationOutcome(step, { ...model!, to: owner, owner }, outcome);
  if ('reason' in outcome && outcome.reason === deviceFailed) change(step, { taken: otherModels });
  else sendScore(step, owner, model!, report);
}
