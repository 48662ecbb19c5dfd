/** Serves the lines that the programs of a run have logged. The lines are read from the run's observations once. */
import { logKind, withoutColours } from '../kernel/user-code/program-lines.ts';
import { isMap } from '../report/run-tables/reading.ts';
import type { ProgramLog } from './api.ts';
import { maskForRun } from './program-masking.ts';
import type { Query } from './query.ts';
import { eventUpTo, type ShownRun } from './shown-run.ts';

type Line = ProgramLog['lines'][number];

/** The latest lines are kept, up to this many characters. */
const charactersMax = 32 * 1024 * 1024;
const answerLinesMax = 5_000;
const observationsPerBatch = 20_000;

const logs = new WeakMap<ShownRun, Promise<{ readonly lines: readonly Line[]; readonly dropped: number }>>();

async function readLines(run: ShownRun): Promise<{ lines: Line[]; dropped: number }> {
  const lines: Line[] = [];
  let count = 0;
  let characters = 0;
  let dropped = 0;
  for (const { at, node, sequence, value } of run.observations?.reader.records(true) ?? []) {
    count += 1;
    if (count % observationsPerBatch === 0) await new Promise((done) => setTimeout(done));
    const [kind, data] = Array.isArray(value) ? (value as readonly unknown[]) : [];
    if (kind !== logKind || !isMap(data)) continue;
    const line = maskForRun(run, withoutColours(String(data['line'])));
    lines.push({ event: sequence, atUs: at, node, isError: data['stream'] === 'stderr', line });
    characters += line.length + node.length;
    if (characters <= charactersMax) continue;
    const earlier = lines.splice(0, lines.length >> 2);
    characters -= earlier.reduce((sum, entry) => sum + entry.line.length + entry.node.length, 0);
    dropped += earlier.length;
  }
  return { lines, dropped };
}

/** The last lines that match the query's node and text. */
export async function answerLog(run: ShownRun, query: Query): Promise<ProgramLog> {
  const node = query.text('node');
  const text = query.text('text')?.toLowerCase() ?? '';
  const limit = query.number('limit', { max: answerLinesMax, otherwise: answerLinesMax });
  if (!logs.has(run)) logs.set(run, readLines(run));
  const { lines, dropped } = await logs.get(run)!;
  const matching = lines.filter(
    (entry) => (node ?? entry.node) === entry.node && entry.line.toLowerCase().includes(text),
  );
  const shown = matching.slice(Math.max(0, matching.length - limit));
  const earlier = matching.length - shown.length;
  return { lines: shown.map((entry) => ({ ...entry, event: eventUpTo(run.events, entry.event) })), earlier, dropped };
}
