/**
 * Records which sites a model has learned from, and how much. This record is sent and saved together with the weights
 * that it describes.
 */
import * as Schema from 'effect/Schema';
import { CountSchema, listOf, NodeIdSchema, numberBetween } from '../../../authoring/protocols/define.ts';
import { compareNodeIds, type NodeId } from '../../../kernel/ids.ts';

/** The most sites that a result lists. A frame holds the lists of eight rounds. */
export const listedSitesMax = 100;
const reasonsMax = 10;

/** `weight` is the sum of the site's shares in the rounds in which it counted. `reason` says why it missed others. */
export type SiteContribution = typeof ContributionSchema.Type;
const ContributionSchema = Schema.Struct({
  site: NodeIdSchema,
  rounds: CountSchema,
  weight: numberBetween(0, 1e15),
  reason: Schema.optionalKey(Schema.String.check(Schema.isMaxLength(512))),
});

/** In id order. A site that is not listed has not counted. */
export type Contributions = typeof ContributionsSchema.Type;
export const ContributionsSchema = listOf(ContributionSchema, listedSitesMax);

/** What has made a model. `sites` is null once there are more than `listedSitesMax`. */
export type ModelLineage = typeof LineageSchema.Type;
export const LineageSchema = Schema.Struct({ hasMoved: Schema.Boolean, sites: Schema.NullOr(ContributionsSchema) });

/** The lineage of the first weights, to which no site has contributed. */
export const firstLineage: ModelLineage = { hasMoved: false, sites: [] };

/** An update of one round, and what it weighs beside the others. */
export type WeighedSite = typeof WeighedSiteSchema.Type;
export const WeighedSiteSchema = Schema.Struct({ site: NodeIdSchema, weight: ContributionSchema.fields.weight });

/** A site's entry, which is empty if it is not listed. */
export const findContribution = (all: Contributions, site: NodeId): SiteContribution =>
  all.find((one) => one.site === site) ?? { site, rounds: 0, weight: 0 };

function replaceEntries(before: Contributions, changed: Contributions): Contributions | null {
  const bySite = new Map([...before, ...changed].map((entry) => [entry.site, entry]));
  return bySite.size > listedSitesMax ? null : [...bySite.values()].sort((a, b) => compareNodeIds(a.site, b.site));
}

/** Adds a round. A site may have several of its updates. Their weights are divided by `total`, by default their sum. */
export function countRound(
  before: Contributions | null,
  updates: readonly WeighedSite[],
  total: number = sumWeights(updates),
): Contributions | null {
  if (before === null) return null;
  const changed = [...Map.groupBy(updates, ({ site }) => site)].map(([site, own]) => {
    const entry = findContribution(before, site);
    return { ...entry, rounds: entry.rounds + 1, weight: entry.weight + (total > 0 ? sumWeights(own) / total : 0) };
  });
  return replaceEntries(before, changed);
}

/** What some updates or contributions weigh together. */
export const sumWeights = (all: readonly WeighedSite[]): number => all.reduce((sum, { weight }) => sum + weight, 0);

/** Reported while a failing site retries. The real error may quote rows, so it stays local. */
export const failingReason = 'its training failed (its own log says why)';

/** Notes why sites do not train. Only the reasons of those that counted least are kept. */
export function addReasons(
  lineage: ModelLineage,
  reasons: readonly (readonly [NodeId, string | undefined])[],
): ModelLineage {
  const { sites } = lineage;
  if (sites === null) return lineage;
  const changed = reasons.flatMap(([site, reason]) =>
    reason === undefined ? [] : [{ ...findContribution(sites, site), reason }],
  );
  const all = replaceEntries(sites, changed);
  if (all === null) return { ...lineage, sites: null };

  const explained = all.filter(({ reason }) => reason !== undefined).sort((a, b) => a.rounds - b.rounds);
  const shortened = explained.slice(reasonsMax).map(({ site, rounds, weight }) => ({ site, rounds, weight }));
  return { ...lineage, sites: replaceEntries(all, shortened) };
}
