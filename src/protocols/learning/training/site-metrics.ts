/**
 * Decides whether the metrics that a site measures may leave the site. Neither secure aggregation nor differential
 * privacy protects exact metrics, so a private training releases a noised score in their place.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import type { SiteRules } from '../../../authoring/protocols/sections/sites.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { isEnabled } from '../editions.ts';
import type { EarlyStopping } from './early-stopping.ts';
import { formatOf, type SiteDataShape } from './site-shape.ts';

export const siteMetricsOptionFields = {
  siteMetrics: Schema.optionalKey(Schema.Literals(['shared', 'noised', 'local'])).annotateKey({
    description:
      'What sites send to be pooled: their metrics, a score of the last model within the privacy budget, or nothing. ' +
      'Without privacy it is shared. With dp-sgd it is noised from edition 6 on, and otherwise local.',
  }),
  result: Schema.optionalKey(Schema.Literals(['full', 'brief'])).annotateKey({
    description: "With full, sites pool sums and each one's share is counted. From edition 5 on, that is the default.",
  }),
  figures: Schema.optionalKey(Schema.Literals(['all', 'basic'])).annotateKey({
    description:
      'With all, a model of two classes also gets its AUC and calibration, and deployed nodes warn of a model that ' +
      'has not converged. From edition 6 on, that is the default.',
  }),
  trackLowestLoss: Schema.optionalKey(Schema.Boolean).annotateKey({
    description:
      'Whether the lowest held-out loss of any round travels with the model, so that deployed nodes can warn of ' +
      'overfitting. It needs figures: all at sites. From edition 7 on, it is true there.',
  }),
} as const;

type RawOptions = Schema.Struct.Type<typeof siteMetricsOptionFields> & {
  readonly dataset?: string;
  readonly sites?: { readonly heldOut?: number };
  readonly privacy?: unknown;
  readonly secureAggregation?: unknown;
  readonly earlyStopping?: EarlyStopping;
};

/** Whether sites send their exact metrics. By default they do unless the training has `privacy`. */
export const sharesMetrics = ({ siteMetrics, privacy }: RawOptions): boolean =>
  siteMetrics === undefined ? privacy === undefined : siteMetrics === 'shared';

/** Whether each site releases a noised score of the last model, and no other figure. */
export const noisesMetrics = ({ siteMetrics }: Pick<RawOptions, 'siteMetrics'>): boolean => siteMetrics === 'noised';

/** Whether any figure leaves the sites. */
export const poolsMetrics = (raw: RawOptions): boolean => sharesMetrics(raw) || noisesMetrics(raw);

/** Why sites cannot release a noised score, with a remedy; undefined if they can. */
function whyNotNoised({ privacy, sites, result }: RawOptions): string | undefined {
  const { mechanism } = (privacy ?? {}) as { readonly mechanism?: string };
  if (mechanism === undefined) return 'a noised score spends the budget of privacy: add privacy with dp-sgd';
  if (mechanism !== 'dp-sgd') {
    return "dp-fedavg hides a site's whole data, and a score hides only single persons: take dp-sgd, or write local";
  }
  if (formatOf(sites as SiteDataShape | undefined) === null) {
    return 'Orrery cannot score the rows that a trainer reads itself: declare their shape under sites, or write local';
  }
  return result === 'full' ? undefined : 'a noised score needs result: full';
}

/** Whether nodes exchange what a full result needs. Nodes of a release without edition 5 cannot. */
export const hasFullResult = ({ result }: Pick<RawOptions, 'result'>): boolean => result === 'full';

/** Whether nodes compute every figure that follows from a model's outputs. At sites, that needs a full result. */
export const hasAllFigures = (options: Pick<RawOptions, 'figures' | 'result' | 'dataset'>): boolean =>
  options.figures === 'all' && (options.dataset !== 'sites' || hasFullResult(options));

/** A built-in model on dealt data needs no such default, because the run itself scores that model at its end. */
function withDefaultFigures(section: ValueMap, edition: DefaultsInput['draws']): ValueMap {
  const areNodesScoring = section['dataset'] === 'sites' || section['trainer'] !== undefined;
  const isWanted =
    isEnabled('trainingsStateAllFigures', edition) && areNodesScoring && section['statistics'] === undefined;
  return isWanted ? { figures: 'all', ...section } : section;
}

/** Whether sites pool the loss of each round, and figures of earlier rounds travel with the model. */
export const canTrackLoss = (raw: RawOptions): boolean =>
  raw.dataset === 'sites' && hasAllFigures(raw) && sharesMetrics(raw);

function withDefaultTracking(section: ValueMap, edition: DefaultsInput['draws']): ValueMap {
  const isWanted = isEnabled('sitesTrackLowestLoss', edition) && canTrackLoss(section as RawOptions);
  return isWanted ? { trackLowestLoss: true, ...section } : section;
}

/** Adds the defaults of `result`, `figures`, `trackLowestLoss` and `siteMetrics` to a section. */
export function withDefaultResult(written: ValueMap, { draws }: DefaultsInput): ValueMap {
  const section = withDefaultFigures(written, draws);
  const isWanted =
    isEnabled('sitesPoolResults', draws) && section['dataset'] === 'sites' && section['statistics'] === undefined;
  if (!isWanted) return section;

  const withResult = withDefaultTracking({ result: 'full', ...section }, draws);
  const isScored = isEnabled('privateModelsAreScored', draws) && whyNotNoised(withResult as RawOptions) === undefined;
  return isScored ? { siteMetrics: 'noised', ...withResult } : withResult;
}

/** Throws `SectionRefused` for options that need metrics which this training cannot provide. */
export function refuseUnavailableMetrics(raw: RawOptions): void {
  const { dataset, siteMetrics, earlyStopping } = raw;
  if (dataset === 'sites') {
    const whyNot = noisesMetrics(raw) ? whyNotNoised(raw) : undefined;
    if (whyNot !== undefined) throw new SectionRefused(whyNot, ['siteMetrics']);
    if (earlyStopping === undefined || sharesMetrics(raw)) return;
    const cause = siteMetrics === 'local' ? 'siteMetrics: local' : 'privacy';
    const leaving = noisesMetrics(raw) ? 'only the last model gets a score' : 'none leave a site';
    const why = `early stopping needs the sites' metrics, and with ${cause} ${leaving}`;
    throw new SectionRefused(`${why}: leave it out, and choose the number of rounds`, ['earlyStopping']);
  }
  if (siteMetrics !== undefined) throw new SectionRefused('needs dataset: sites', ['siteMetrics']);
  if (raw.result !== undefined) throw new SectionRefused('needs dataset: sites', ['result']);
  if (earlyStopping?.metric?.startsWith('metrics.') !== true) return;
  throw new SectionRefused("a trainer's own metric needs dataset: sites", ['earlyStopping', 'metric']);
}

/** Under other rules than `protected`, the notes on the sites' files say whether `heldOut` has an effect. */
export function siteMetricsAdvice(raw: RawOptions, rules: SiteRules = 'protected'): string[] {
  if (raw.dataset !== 'sites') return [];
  return [...(rules === 'protected' ? heldOutAdvice(raw) : []), ...sharingAdvice(raw)];
}

/** Warns that `sites.heldOut` has no effect on sites that follow a policy. */
export function heldOutAdvice({ sites: { heldOut = 0 } = {} }: Pick<RawOptions, 'sites'>): string[] {
  if (heldOut === 0) return [];
  return [
    'training.sites.heldOut has no effect, because each site chooses its own: 20%, or heldOut in its policy.yaml.',
  ];
}

function sharingAdvice(raw: RawOptions): string[] {
  const { siteMetrics, privacy, secureAggregation } = raw;
  if (siteMetrics !== undefined) return [];
  if (privacy !== undefined) {
    const remedy = 'Write siteMetrics: local to confirm that, or shared to pool them in a simulation.';
    const canScore = whyNotNoised({ ...raw, result: 'full' }) === undefined;
    const scoreNote = canScore ? ' With edition: 6, the model gets a pooled score within the same ε.' : '';
    return [`training.privacy adds no noise to metrics, so each site keeps its own. ${remedy}${scoreNote}`];
  }
  if (secureAggregation === undefined) return [];
  const remedy = 'Write siteMetrics: shared to confirm that, or local to keep them at the sites.';
  return [
    `training.secureAggregation masks only updates: an aggregator sees each site's metrics and counts. ${remedy}`,
  ];
}

/** Explains that exact metrics escape the privacy guarantee, if a training has both; otherwise undefined. */
export const whyMetricsLeak = (raw: RawOptions, key: string): string | undefined =>
  raw.privacy !== undefined && sharesMetrics(raw)
    ? `${key}.siteMetrics: shared sends figures without noise, which the ε of ${key}.privacy does not cover: leave it out`
    : undefined;
