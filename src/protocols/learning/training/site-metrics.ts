/**
 * Decides whether the metrics that a site measures may leave the site. Neither secure aggregation nor differential
 * privacy protects exact metrics, so a private training releases a noised score in their place.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { EarlyStopping } from './early-stopping.ts';
import { formatOf, type SiteDataShape } from './site-shape.ts';

export const siteMetricsOptionFields = {
  siteMetrics: Schema.optionalKey(Schema.Literals(['shared', 'noised', 'local'])).annotateKey({
    description:
      'What sites send to be pooled: their metrics, a score of the last model within the privacy budget, or nothing. ' +
      'Without privacy it is shared. With dp-sgd it is noised where that is possible, and otherwise local.',
  }),
  figures: Schema.optionalKey(Schema.Literals(['all', 'basic'])).annotateKey({
    description:
      'With all, a model of two classes also gets its AUC and calibration, and deployed nodes warn of a model that ' +
      'has not converged. That is the default.',
  }),
} as const;

type RawOptions = Schema.Struct.Type<typeof siteMetricsOptionFields> & {
  readonly dataset?: string;
  readonly statistics?: string;
  readonly sites?: object;
  readonly privacy?: unknown;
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
function whyNotNoised({ privacy, sites }: RawOptions): string | undefined {
  const { mechanism } = (privacy ?? {}) as { readonly mechanism?: string };
  if (mechanism === undefined) return 'a noised score spends the budget of privacy: add privacy with dp-sgd';
  if (mechanism !== 'dp-sgd') {
    return "dp-fedavg hides a site's whole data, and a score hides only single persons: take dp-sgd, or write local";
  }
  if (formatOf(sites as SiteDataShape | undefined) === null) {
    return 'Orrery cannot score the rows that a trainer reads itself: declare their shape under sites, or write local';
  }
  return undefined;
}

/** Whether sites learn a model, as opposed to computing statistics. They then pool sums, and each one's share counts. */
export const trainsAtSites = ({ dataset, statistics }: Pick<RawOptions, 'dataset' | 'statistics'>): boolean =>
  dataset === 'sites' && statistics === undefined;

/** Whether nodes compute every figure that follows from a model's outputs. */
export const hasAllFigures = ({ figures }: Pick<RawOptions, 'figures'>): boolean => figures === 'all';

/** Adds the default of `figures`. A built-in model on dealt data needs none, because the run scores it at its end. */
export function withDefaultFigures(section: ValueMap): ValueMap {
  const areNodesScoring = section['dataset'] === 'sites' || section['trainer'] !== undefined;
  return areNodesScoring && section['statistics'] === undefined ? { figures: 'all', ...section } : section;
}

/** Adds the default of `siteMetrics`, by which a private model gets a noised score if its sites can give one. */
export function withDefaultScore(section: ValueMap): ValueMap {
  const isScored = trainsAtSites(section) && whyNotNoised(section) === undefined;
  return isScored ? { siteMetrics: 'noised', ...section } : section;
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
  if (earlyStopping?.metric?.startsWith('metrics.') !== true) return;
  throw new SectionRefused("a trainer's own metric needs dataset: sites", ['earlyStopping', 'metric']);
}

/** Warns of a `sites.heldOut` without effect, and of metrics that a protection does not cover. */
export const siteMetricsAdvice = (raw: RawOptions): string[] =>
  raw.dataset === 'sites' ? [...heldOutAdvice(raw), ...sharingAdvice(raw)] : [];

function heldOutAdvice({ sites = {} }: RawOptions): string[] {
  const { heldOut = 0 }: SiteDataShape = sites;
  if (heldOut === 0) return [];
  return [
    'training.sites.heldOut has no effect, because each site chooses its own: 20%, or heldOut in its policy.yaml.',
  ];
}

function sharingAdvice({ siteMetrics, privacy }: RawOptions): string[] {
  if (siteMetrics !== undefined || privacy === undefined) return [];
  const remedy = 'Write siteMetrics: local to confirm that, or shared to pool them in a simulation.';
  return [`training.privacy adds no noise to metrics, so each site keeps its own. ${remedy}`];
}

/** Explains that exact metrics escape the privacy guarantee, if a training has both; otherwise undefined. */
export const whyMetricsLeak = (raw: RawOptions, key: string): string | undefined =>
  raw.privacy !== undefined && sharesMetrics(raw)
    ? `${key}.siteMetrics: shared sends figures without noise, which the ε of ${key}.privacy does not cover: leave it out`
    : undefined;
