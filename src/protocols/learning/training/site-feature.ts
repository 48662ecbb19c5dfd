/**
 * The key `sites.asFeature`, which adds a column to a table that names the site of each row. The model can then learn
 * what sets one site apart. site-shape.ts puts the column into the encoding, and each site fills it as it reads its
 * rows.
 */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { makeNodeId, parseNodeId } from '../../../kernel/ids.ts';
import { quoted } from '../../../ml/data/table/values.ts';
import { sumsSecurely } from '../private-training/options.ts';
import { siteNamesOf, type SiteDataShape } from './site-shape.ts';

type RawOptions = Parameters<typeof sumsSecurely>[0] & {
  readonly sites?: SiteDataShape;
  readonly statistics?: string;
  readonly aggregate?: unknown;
};

/** Replaces `asFeature: true` by the ids of the nodes of `role`, each at the place of its index. */
export function withSiteNames(section: ValueMap, { nodes }: DefaultsInput, role: string): ValueMap {
  const { sites } = section as RawOptions;
  if (sites?.asFeature !== true) return section;
  const indices = (nodes?.get(role) ?? []).map((node) => (typeof node === 'number' ? node : parseNodeId(node)!.index));
  const asFeature = Array.from({ length: Math.max(0, ...indices) + 1 }, (_, index) => makeNodeId(role, index));
  return { ...section, sites: { ...(sites as ValueMap), asFeature } };
}

function refuse(message: string): never {
  throw new SectionRefused(message, ['sites', 'asFeature']);
}

/** Throws `SectionRefused` where the feature would undo masks, or has no meaning. */
export function refuseSiteFeature(raw: RawOptions): void {
  if (siteNamesOf(raw.sites).length === 0) return;
  if (raw.statistics !== undefined) refuse("statistics are masked, and a site's own column would set its sums apart");
  if (!sumsSecurely(raw)) return;
  const why =
    "only one site moves the weights of its column, so the sum would show that site's update through the masks";
  refuse(`${why}: leave this key out, or keep a layer at each site with personal`);
}

/**
 * The category of the site with this index; undefined if it must not have one. A deployed site takes its encoding from
 * the coordinator, so it checks here that the scenario has asked for the feature, and has no masks.
 */
export const nameOfSite = (raw: RawOptions, index: number): string | undefined =>
  sumsSecurely(raw) ? undefined : siteNamesOf(raw.sites)[index];

/** Throws `SectionRefused` if a run would give a site the name of another one's folder. */
export function refuseSwappedNames(raw: RawOptions, folders: readonly string[], role: string): void {
  const names = siteNamesOf(raw.sites);
  const index = folders.findIndex((folder, at) => names.includes(folder) && names[at] !== folder);
  if (index < 0) return;
  refuse(
    `${quoted(folders[index]!)} is the site of ${makeNodeId(role, index)}: list the names in the order of the nodes`,
  );
}

/** Warns of a rule that keeps the model from learning the feature. */
export function notesOnSiteFeature({ sites, aggregate = 'mean' }: RawOptions): string[] {
  if (siteNamesOf(sites).length === 0 || aggregate === 'mean') return [];
  return ['warning: sites.asFeature may learn little, because a robust rule discards what only one site moves.'];
}
