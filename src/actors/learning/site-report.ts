/** The report's sections on sites: the metrics of each site's last evaluation, and the warnings about sites. */
import type { ReportDefinition, ReportReader, SeenObservation } from '../../authoring/actors/system.ts';
import { compareNodeIds, compareText } from '../../kernel/ids.ts';
import { tableOf, type TableCell, type Table } from '../../kernel/text/table.ts';
import type { Comparison } from '../../protocols/learning/learner/comparison-task.ts';
import { isKind, tabulateComparisons, type SiteEvaluated } from '../../protocols/learning/training/site-delivery.ts';
import { nameSites } from './site-names.ts';

const warningKinds: ReadonlySet<string> = new Set([
  'figures-refused',
  'site-too-small',
  'failure-hidden',
  'site-missed',
  'sites-absent',
  'metric-missing',
  'delivery-overdue',
]);
const warningsMax = 20;
const figuresMax = 8;

/** A site's last evaluation in one training. */
type Row = SiteEvaluated & { readonly site: string; readonly training: number };

function tableOfSites(latest: ReadonlyMap<string, Row>): Table {
  const all = [...new Set([...latest.values()].flatMap(({ figures = {} }) => Object.keys(figures)))];
  // Statistics have no model to evaluate.
  if (all.length === 0) return { columns: ['site', 'round', 'samples'], rows: [] };
  const names = all
    .filter((name) => !name.startsWith('train.'))
    .sort()
    .slice(0, figuresMax);
  const sorted = [...latest.values()].sort((a, b) => a.training - b.training || compareNodeIds(a.site, b.site));
  const hasSeveral = sorted.some(({ training }) => training > 1);
  const rows = sorted.map(({ training, site, round, samples, figures = {} }): TableCell[] => {
    return [
      ...(hasSeveral ? [training] : []),
      site,
      round,
      samples,
      ...names.map((name) => (typeof figures[name] === 'number' ? Number(figures[name].toPrecision(4)) : null)),
    ];
  });
  return { columns: [...(hasSeveral ? ['training'] : []), 'site', 'round', 'samples', ...names], rows };
}

function warningOfFailure({ kind, data }: SeenObservation): string | undefined {
  if (kind !== 'update-refused' || data['reason'] !== 'failedTraining') return undefined;
  return `${String(data['worker'])} gave a round no update, because its training failed or exceeded a budget: see its log`;
}

function withSiteTables(reader: ReportReader): ReportReader {
  const latest = new Map<string, Row>();
  const comparisons = new Map<string, Comparison>();
  const warnings = new Map<string, number>();
  /** These are shown only in a training of sites. The reports of other trainings list failed workers elsewhere. */
  const failureWarnings = new Set<unknown>();
  const note = (observation: SeenObservation): void => {
    const { node, kind, data, job } = observation;
    if (isKind(observation, 'site-evaluated') && observation.data.figures && observation.data.owner === undefined) {
      const { number: training = 1, round = observation.data.round } = job ?? {};
      latest.set(`${training} ${node}`, { ...observation.data, site: node, training, round });
    }
    if (isKind(observation, 'site-compared') && 'figures' in observation.data) {
      comparisons.set(job === undefined ? node : `training ${job.number}, ${node}`, observation.data);
    }
    const warning = warningKinds.has(kind) ? data['warning'] : warningOfFailure(observation);
    if (typeof warning !== 'string') return;
    if (kind === 'update-refused') failureWarnings.add(warning);
    if (warnings.has(warning) || warnings.size < warningsMax) warnings.set(warning, (warnings.get(warning) ?? 0) + 1);
  };
  return {
    observation(observation) {
      note(observation);
      reader.observation(observation);
    },
    tables: () => ({
      ...reader.tables(),
      'site-figures': tableOfSites(latest),
      'site-comparisons': tabulateComparisons([...comparisons].sort(([a], [b]) => compareText(a, b))),
      'site-warnings': tableOf(
        ['times', 'warning'],
        Array.from(warnings, ([warning, times]) => ({ warning, times })).filter(
          ({ warning }) => latest.size > 0 || !failureWarnings.has(warning),
        ),
      ),
    }),
    spans: (endUs) => reader.spans(endUs),
  };
}

/** The same report with sections on sites. */
export function withSiteReport(report: ReportDefinition): ReportDefinition {
  return {
    ...report,
    listings: [
      {
        title: 'Sites',
        lead: 'The last model that each site evaluated on its own data, also the figures that its policy keeps there.',
        data: 'site-figures',
        isInSummary: true,
      },
      {
        title: 'Did joining pay?',
        lead: 'The finished model beside one that each site has trained alone. Of live nodes, only that site sees this.',
        data: 'site-comparisons',
      },
      {
        title: 'Warnings about sites',
        lead: 'What live nodes would write into their logs.',
        data: 'site-warnings',
        isInSummary: true,
      },
      ...(report.listings ?? []),
    ],
    read: () => withSiteTables(report.read()),
    nameNodes: nameSites,
  };
}
