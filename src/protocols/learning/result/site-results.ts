/**
 * The results that belong to one site, and that no other node gets: its model with its personal layers, and its
 * comparison with a model of its own rows alone. A live site writes them into its folder, and a run writes them into
 * one folder per site.
 */
import type { BlobReader } from '../../../authoring/protocols/results/result.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { Observation } from '../../../kernel/properties.ts';
import { alignedLines } from '../../../kernel/text/aligned-lines.ts';
import { counted, printable } from '../../../kernel/text/plain-words.ts';
import { parseEncoding } from '../../../ml/data/encoding.ts';
import type { ComparedFigures, Comparison } from '../learner/comparison-task.ts';
import type { PrivateOptions } from '../private-training/options.ts';
import { asTrainedSection } from '../training/provenance.ts';
import { isKind, roundFigure, siteFileNames, tabulateComparisons } from '../training/site-delivery.ts';
import { PersonalResults } from './personal-results.ts';

const verdicts: Readonly<Record<ComparedFigures['joining'], string>> = {
  paid: 'Joining paid',
  'did not pay': 'Joining did not pay',
  unclear: 'Joining made no clear difference',
};

const unfinishedNote = 'The model alone was still improving, so a longer training might do better.';

/** Describes a comparison to the site's owner. */
export function describeComparison(comparison: Comparison): string {
  if ('whyNot' in comparison) {
    return `This site has no comparison with a model of its own rows alone, because ${printable(comparison.whyNot)}.`;
  }
  const { samples, figures, joining, isUnfinished } = comparison;
  const { federated, personal, alone } = figures;
  const [joinedLoss, aloneLoss] = [personal ?? federated, alone].map(({ loss = Infinity }) => roundFigure(loss));
  const joinedLossText = `${joinedLoss} with the federated model${personal ? ' and its personal layers' : ''}`;
  const losses = `the loss is ${joinedLossText}, and ${aloneLoss} with a model of its own rows alone`;
  const sentence = `${verdicts[joining]}: on this site's ${counted(samples, 'held-out row')}, ${losses}.`;
  return isUnfinished ? `${sentence} ${unfinishedNote}` : sentence;
}

/** The content of a site's comparison.json. */
export function makeComparisonFile(comparison: Comparison): Uint8Array {
  const document = { format: 1, summary: describeComparison(comparison), ...comparison };
  return new TextEncoder().encode(`${JSON.stringify(document, null, 2)}\n`);
}

/** The most sites whose comparisons a terminal shows. */
const shownSitesMax = 10;

/** Collects the results of each site of a run from its observations. */
export class SiteResultsWatch {
  readonly #section: ValueMap;
  readonly #comparisons = new Map<NodeId, Comparison>();
  readonly personal: PersonalResults;
  /** The sites that have the finished model. */
  readonly #served = new Set<NodeId>();

  constructor(section: ValueMap) {
    this.#section = section;
    this.personal = new PersonalResults(section);
  }

  observe(observation: Observation): void {
    const { kind, node } = observation;
    this.personal.observe(observation);
    if (kind === 'model-received') this.#served.add(node);
    if (!isKind(observation, 'site-compared')) return;

    const comparison: Comparison = observation.data;
    if (replacesComparison(comparison, this.#comparisons.get(node))) this.#comparisons.set(node, comparison);
  }

  /** The files of all sites, by their paths. `shared` has the weights of the finished model. */
  makeFiles(shared: Uint8Array | undefined, read: BlobReader): Map<string, Uint8Array> {
    const files = new Map<string, Uint8Array>();
    for (const [site, comparison] of this.#comparisons) {
      files.set(`${site}/${siteFileNames.comparison}`, makeComparisonFile(comparison));
    }
    for (const [site, file] of this.personal.makeModelFiles(shared, read)) {
      if (this.#served.has(site)) files.set(`${site}/${siteFileNames.personalModel}`, file);
    }
    return files;
  }

  /** The comparisons as lines of a terminal. */
  listLines(): string[] {
    const allComparisons = inIdOrder([...this.#comparisons.keys()]).map(
      (site) => [site, this.#comparisons.get(site)!] as const,
    );
    const completeComparisons = allComparisons.filter(([, comparison]) => !('whyNot' in comparison));
    const reasons = allComparisons.flatMap(([site, entry]) =>
      'whyNot' in entry ? [{ site, whyNot: printable(entry.whyNot) }] : [],
    );
    const missingLines = [...Map.groupBy(reasons, ({ whyNot }) => whyNot)]
      .slice(0, shownSitesMax)
      .map(([whyNot, sitesWithReason]) => {
        const otherSitesText =
          sitesWithReason.length > 1 ? ` (and ${counted(sitesWithReason.length - 1, 'other site')})` : '';
        return `${sitesWithReason[0]!.site}${otherSitesText} has no comparison with a model of its own rows alone, because ${whyNot}.`;
      });
    if (completeComparisons.length === 0) return missingLines;

    const unfinishedSites = completeComparisons.filter(([, entry]) => 'isUnfinished' in entry).map(([site]) => site);
    return [
      'What only each site sees, beside a model of its own rows alone:',
      ...alignedLines(tabulateComparisons(completeComparisons.slice(0, shownSitesMax))),
      ...(completeComparisons.length > shownSitesMax
        ? [`and ${counted(completeComparisons.length - shownSitesMax, 'more site')}`]
        : []),
      ...(unfinishedSites.length > 0
        ? [`${unfinishedSites.slice(0, shownSitesMax).join(', ')}: ${unfinishedNote}`]
        : []),
      ...missingLines,
      ...this.#suggestSiteFeature(),
    ];
  }

  #suggestSiteFeature(): string[] {
    const hasSiteThatLost = [...this.#comparisons.values()].some(
      (entry) => 'joining' in entry && entry.joining === 'did not pay',
    );
    const encoding = parseEncoding(asTrainedSection(this.#section).modelProvenance?.encoding);
    const { secureAggregation: masks }: PrivateOptions = this.#section;
    const hasChosenMasks = masks !== undefined && masks.followsPresent !== true;
    const canAddSiteFeature = Boolean(encoding?.columns) && encoding?.kind !== 'text' && !hasChosenMasks;
    if (!hasSiteThatLost || !canAddSiteFeature || encoding?.siteColumn !== undefined) return [];
    const price = masks === undefined ? '' : ', which rules out masks';
    return [
      `Where joining did not pay, the sites may differ in a way that no column shows: try sites.asFeature: true${price}. ` +
        'A site with only one class wins alone by always answering that class.',
    ];
  }
}

/**
 * Whether a comparison replaces an earlier comparison. A restarted site may no longer have a comparison that it has
 * made, and its `whyNot` for the same weights must not erase that comparison.
 */
export function replacesComparison(later: Comparison, earlier: Partial<Comparison> | undefined): boolean {
  return !('whyNot' in later) || earlier?.weights !== later.weights || 'whyNot' in earlier;
}
