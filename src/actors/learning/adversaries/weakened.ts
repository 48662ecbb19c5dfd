/**
 * The table in a run's report that lists the rounds in which an attack was weaker than its definition, with the cause.
 */
import type { ReportDefinition, ReportReader, SeenObservation } from '../../../authoring/actors/system.ts';
import { tableOf, type Table } from '../../../kernel/text/table.ts';
import { weakenedKind } from '../../../kernel/verdicts/notes.ts';

const rangesShownMax = 20;

interface Row {
  readonly attack: string;
  readonly cause: string;
  readonly example: string;
  readonly rounds: Set<number>;
  readonly workers: Set<string>;
  updates: number;
}

/** Writes rounds as ranges, as in "1–3, 7". */
function rangesOf(rounds: ReadonlySet<number>): string {
  const ordered = [...rounds].sort((a, b) => a - b);
  const ends = ordered.filter((round) => !rounds.has(round + 1));
  const ranges = ordered
    .filter((round) => !rounds.has(round - 1))
    .map((first, place) => (first === ends[place] ? `${first}` : `${first}–${ends[place]}`));
  const shown = ranges.slice(0, rangesShownMax).join(', ');
  return ranges.length > rangesShownMax ? `${shown} … (${rounds.size} rounds)` : shown;
}

function withWeakenedTable(reader: ReportReader): ReportReader {
  const rows = new Map<string, Row>();
  const count = ({ node, data }: SeenObservation): void => {
    const attack = String(data['attack']);
    const cause = String(data['cause']);
    const round = Number(data['round']);
    const example = `round ${round}, ${node}: ${String(data['detail'])}`;
    const row: Row = rows.get(`${attack} ${cause}`) ?? {
      attack,
      cause,
      example,
      rounds: new Set(),
      workers: new Set(),
      updates: 0,
    };
    rows.set(`${attack} ${cause}`, row);
    row.rounds.add(round);
    row.workers.add(node);
    row.updates += 1;
  };
  const table = (): Table =>
    tableOf(
      ['attack', 'cause', 'rounds', 'workers', 'updates', 'example'],
      Array.from(rows.values(), (row) => ({ ...row, rounds: rangesOf(row.rounds), workers: row.workers.size })),
    );
  return {
    observation: (observation) =>
      observation.kind === weakenedKind ? count(observation) : reader.observation(observation),
    tables: () => ({ ...reader.tables(), weakened: table() }),
    spans: (endUs) => reader.spans(endUs),
  };
}

/** The same report with a section on weakened attacks. */
export function withWeakenedAttacks(report: ReportDefinition): ReportDefinition {
  const lead = 'In these rounds an attack was weaker than its definition, so at full strength it may do more harm.';
  return {
    ...report,
    listings: [...(report.listings ?? []), { title: 'Weakened attacks', lead, data: 'weakened' }],
    read: () => withWeakenedTable(report.read()),
  };
}
