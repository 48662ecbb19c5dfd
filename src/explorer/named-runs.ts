/** Answers requests about runs by name, both for a server with runs in folders and for a page with runs in memory. */
import { partingOf } from '../analysis/time-travel/parting.ts';
import { sideText } from '../judge/first-difference.ts';
import { counted } from '../kernel/text/plain-words.ts';
import type { Difference, ScenarioText } from './api.ts';
import { maskForRun } from './program-masking.ts';
import type { Query } from './query.ts';
import { RequestRefused } from './request-refused.ts';
import { answerAboutRun } from './run-answers.ts';
import { summaryOf, type BranchDescription } from './run-summary.ts';
import { eventUpTo, type ShownRun } from './shown-run.ts';

/** A source of runs. */
export interface NamedRuns {
  /** Throws `RequestRefused` or `FolderRefused` where no run has that name. */
  open(name: string): ShownRun | Promise<ShownRun>;
  branchOf(name: string): BranchDescription;
}

/** The answer to `GET /runs/:run/…` (api.ts). */
export async function answerAboutRuns(
  runs: NamedRuns,
  name: string,
  rest: readonly string[],
  query: Query,
): Promise<unknown> {
  const run = await runs.open(name);
  switch (rest.join('/')) {
    case '':
      return summaryOf(name, run, runs.branchOf(name));
    case 'scenario':
      return scenarioOf(run, runs.branchOf(name));
    case 'difference':
      return differenceOf(runs, name, query.text('with') ?? '');
    default:
      return run.use(() => answerAboutRun(run, rest, query));
  }
}

function scenarioOf({ scenarioText: text, standing: { trace } }: ShownRun, { edits }: BranchDescription): ScenarioText {
  return { text, trace: trace === '-' ? null : trace, edits };
}

async function differenceOf(runs: NamedRuns, name: string, other: string): Promise<Difference> {
  const left = await runs.open(name);
  const right = await runs.open(other);
  if (left.nodes.join(' ') !== right.nodes.join(' ')) {
    throw new RequestRefused(422, 'only runs of the same nodes can be compared');
  }
  const parting = partingOf(left, right);
  if (parting === undefined) {
    return {
      event: null,
      atUs: null,
      words: [`Both runs are the same, ${counted(left.records.length, 'record')} long.`],
    };
  }
  const { sequence } = parting;
  const times = [parting.left, parting.right].flatMap((side) => ('record' in side ? [side.record.at] : []));
  const shared = sequence === 0 ? null : eventUpTo(left.events, sequence - 1);
  const sides = [
    `${name}: ${maskForRun(left, sideText(parting.left))}`,
    `${other}: ${maskForRun(right, sideText(parting.right))}`,
  ];
  return {
    event: shared,
    atUs: Math.min(...times),
    words: [`Up to record ${sequence} both runs are the same.`, ...sides],
  };
}
