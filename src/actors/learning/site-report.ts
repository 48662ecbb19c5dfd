/** What the report of a training of sites says of each: its own figures, and what went wrong with it. */
import { inIdOrder } from '../../kernel/ids.ts';
import { tableOf, type Cell, type Table } from '../../kernel/table.ts';
import { isKind, type SiteEvaluated } from '../../protocols/learning/training/site-delivery.ts';
import type { ReportDefinition, ReportReader, SeenObservation } from '../system.ts';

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

function tableOfSites(latest: ReadonlyMap<string, SiteEvaluated>): Table {
  const all = [...new Set([...latest.values()].flatMap(({ figures = {} }) => Object.keys(figures)))];
  // Statistics have no model to evaluate.
  if (all.length === 0) return { columns: ['site', 'round', 'samples'], rows: [] };
  const names = all
    .filter((name) => !name.startsWith('train.'))
    .sort()
    .slice(0, figuresMax);
  const rows = inIdOrder([...latest.keys()]).map((site): Cell[] => {
    const { round, samples, figures = {} } = latest.get(site)!;
    return [
      site,
      round,
      samples,
      ...names.map((name) => (typeof figures[name] === 'number' ? Number(figures[name].toPrecision(4)) : null)),
    ];
  });
  return { columns: ['site', 'round', 'samples', ...names], rows };
}

function warningOfFailure({ kind, data }: SeenObservation): string | undefined {
  if (kind !== 'update-refused' || data['reason'] !== 'failedTraining') return undefined;
  return `a round went on without ${String(data['worker'])}, whose training failed: see its log`;
}

function readAlso(reader: ReportReader): ReportReader {
  const latest = new Map<string, SiteEvaluated>();
  const warnings = new Map<string, number>();
  /** Other trainings have failed workers too, and report them elsewhere. */
  const ofFailures = new Set<unknown>();
  const note = (observation: SeenObservation): void => {
    const { node, kind, data } = observation;
    if (isKind(observation, 'site-evaluated') && observation.data.figures) latest.set(node, observation.data);
    const warning = warningKinds.has(kind) ? data['warning'] : warningOfFailure(observation);
    if (typeof warning !== 'string') return;
    if (kind === 'update-refused') ofFailures.add(warning);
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
      'site-warnings': tableOf(
        ['times', 'warning'],
        Array.from(warnings, ([warning, times]) => ({ warning, times })).filter(
          ({ warning }) => latest.size > 0 || !ofFailures.has(warning),
        ),
      ),
    }),
    spans: (endUs) => reader.spans(endUs),
  };
}

/** The same report with sections on sites. */
export function withSites(report: ReportDefinition): ReportDefinition {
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
        title: 'Warnings about sites',
        lead: 'What live nodes would write into their logs.',
        data: 'site-warnings',
        isInSummary: true,
      },
      ...(report.listings ?? []),
    ],
    read: () => readAlso(report.read()),
  };
}
