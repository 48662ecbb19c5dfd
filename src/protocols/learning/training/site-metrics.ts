/**
 * Decides whether the metrics that a site measures may leave the site. Neither secure aggregation nor differential
 * privacy protects those metrics.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import type { SiteRules } from '../../../authoring/protocols/sections/sites.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { isEnabled } from '../editions.ts';
import type { EarlyStopping } from './early-stopping.ts';

export const siteMetricsOptionFields = {
  siteMetrics: Schema.optionalKey(Schema.Literals(['shared', 'local'])).annotateKey({
    description: 'Whether sites send their metrics to be pooled; local with privacy, and otherwise shared.',
  }),
  result: Schema.optionalKey(Schema.Literals(['full', 'brief'])).annotateKey({
    description: "With full, sites pool sums and each one's share is counted. From edition 5 on, that is the default.",
  }),
} as const;

type RawOptions = Schema.Struct.Type<typeof siteMetricsOptionFields> & {
  readonly dataset?: string;
  readonly sites?: { readonly heldOut?: number };
  readonly privacy?: unknown;
  readonly secureAggregation?: unknown;
  readonly earlyStopping?: EarlyStopping;
};

export const sharesMetrics = ({ siteMetrics, privacy }: RawOptions): boolean =>
  siteMetrics === undefined ? privacy === undefined : siteMetrics === 'shared';

/** Whether nodes exchange what a full result needs. Those of a release without edition 5 cannot. */
export const hasFullResult = ({ result }: Pick<RawOptions, 'result'>): boolean => result === 'full';

/** Adds the default of `result` to a section. */
export function withDefaultResult(section: ValueMap, { draws }: DefaultsInput): ValueMap {
  const isWanted =
    isEnabled('sitesPoolResults', draws) && section['dataset'] === 'sites' && section['statistics'] === undefined;
  return isWanted ? { result: 'full', ...section } : section;
}

/** Throws `SectionRefused`. */
export function refuseUnmeasurable(raw: RawOptions): void {
  const { dataset, siteMetrics, earlyStopping } = raw;
  if (dataset === 'sites') {
    if (earlyStopping === undefined || sharesMetrics(raw)) return;
    const cause = siteMetrics === undefined ? 'privacy' : 'siteMetrics: local';
    const why = `early stopping needs the sites' metrics, and with ${cause} none leave a site`;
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

function sharingAdvice({ siteMetrics, privacy, secureAggregation }: RawOptions): string[] {
  if (siteMetrics !== undefined) return [];
  if (privacy !== undefined) {
    const remedy = 'Write siteMetrics: local to confirm that, or shared to pool them in a simulation.';
    return [`training.privacy adds no noise to metrics, so each site keeps its own. ${remedy}`];
  }
  if (secureAggregation === undefined) return [];
  const remedy = 'Write siteMetrics: shared to confirm that, or local to keep them at the sites.';
  return [
    `training.secureAggregation masks only updates: an aggregator sees each site's metrics and counts. ${remedy}`,
  ];
}

export const whyMetricsLeak = (raw: RawOptions, key: string): string | undefined =>
  raw.privacy !== undefined && sharesMetrics(raw)
    ? `${key}.siteMetrics: shared sends figures without noise, which the ε of ${key}.privacy does not cover: leave it out`
    : undefined;
