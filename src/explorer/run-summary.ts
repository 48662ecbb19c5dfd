/**
 * The summary of a run: its nodes and their lives, its faults as time spans, its findings. It reads only the
 * heads and tails of files.
 */
import { sketchStory } from '../analysis/results/story.ts';
import type { Selection } from '../faults/faults.ts';
import { headingOf } from '../judge/verdict.ts';
import { parseNodeId, type NodeId } from '../kernel/ids.ts';
import { MachineRoutes } from '../kernel/network/machines.ts';
import { microsPerSecond, type Micros } from '../kernel/time.ts';
import { listExpectationRows } from '../report/expectations.ts';
import { FaultTimes, type FaultTime } from '../report/run-tables/fault-times.ts';
import { isMap } from '../report/run-tables/reading.ts';
import { storedScenarioOf, type StoredScenario } from '../report/run-tables/stored-scenario.ts';
import { listedCallsMax, livesMax } from '../run/folder/event-format.ts';
import type { EventReader } from '../run/folder/event-reader.ts';
import type { VerdictFile } from '../run/folder/verdict-file.ts';
import type { FaultBand, RunEntry, RunFinding, RunNode, RunSummary } from './api.ts';
import { bandOf, networkSelectionsOf } from './fault-bands.ts';
import { labelSpansOf } from './label-spans.ts';
import { maskForRun } from './program-masking.ts';
import { selectedByLabel, selectedByState } from './selected-nodes.ts';
import { eventUpTo, type RunStatus, type ShownRun } from './shown-run.ts';
import { offeredViews } from './system-views.ts';

/** The difference between a branch and its original. */
export interface BranchDescription {
  readonly of: string | null;
  /** The trace of the first run of a line of branches; absent for a run that is no branch. */
  readonly origin?: string;
  /** All changes since that run. */
  readonly edits: readonly string[];
}

/** The words for a branch of `parent`, which may itself be a branch. */
export function extendBranch(
  parent: Omit<BranchDescription, 'of'> & { readonly name: string; readonly trace: string },
  edits: readonly string[],
): BranchDescription & { readonly of: string } {
  return { of: parent.name, origin: parent.origin ?? parent.trace, edits: [...parent.edits, ...edits] };
}

export function entryOf(run: string, standing: RunStatus, branchOf: string | null): RunEntry {
  const { scenario, seed, world, events, partial, virtualSeconds, verdict } = standing;
  const endUs = Math.round(virtualSeconds * microsPerSecond);
  const finding = standing.findings[0]?.property ?? '';
  // A command with overrides of programs may have credentials, which only an opened run can mask.
  const command = standing.node === undefined && { command: standing.replay };
  const entry = {
    ...command,
    run,
    scenario,
    seed,
    world,
    verdict,
    isPartial: partial === true,
    events,
    endUs,
    branchOf,
  };
  const heading = verdict && headingOf(verdict, standing.findings).toLowerCase();
  return { ...entry, ...(finding !== '' && { finding }), ...(heading !== null && heading !== verdict && { heading }) };
}

export function summaryOf(run: string, opened: ShownRun, { of, origin, edits }: BranchDescription): RunSummary {
  const {
    standing,
    events,
    trace: { reader },
  } = opened;
  const entry = entryOf(run, standing, of);
  const scenario = storedScenarioOf(reader.header.scenario);
  const notes =
    scenario === undefined ? ['The scenario in its trace is of another version, so faults are not shown.'] : [];
  if (standing.partial === true) notes.push('The run was cut short, so its trace is incomplete.');
  const views = offeredViews(opened, scenario);
  if (events.tail.labels?.length === livesMax) {
    notes.push(`The diagram shows only the first ${livesMax} changes of labels.`);
  }
  if (events.tail.calls?.length === listedCallsMax) {
    notes.push(`The diagram shows only the first ${listedCallsMax} calls.`);
  }
  const nodes = nodesOf(opened, scenario, entry.endUs);
  const ways = new MachineRoutes({ machines: scenario?.machines });
  const times = scenario === undefined ? [] : faultTimesOf(opened, scenario, entry.endUs);
  const story = opened.readStory() ?? sketchStory(standing, times);
  const steps = story?.steps.map((step) => ({ ...step, event: step.event && eventUpTo(events, step.event) })) ?? [];
  return {
    ...entry,
    ...(story && { story: maskForRun(opened, { ...story, steps }) }),
    about: maskForRun(opened, scenario?.about ?? ''),
    messages: standing.messages,
    nodes,
    kinds: events.tail.kinds,
    faults: times.map((time) => bandOf(time, opened.nodes, (who) => selectedByLabel(who, nodes, time.beginUs), ways)),
    findings: standing.findings.map((finding) => findingOf(events, maskForRun(opened, finding))),
    expectations:
      standing.verdict === null ? [] : maskForRun(opened, listExpectationRows(scenario?.expect ?? [], standing)),
    trace: standing.trace,
    origin: origin ?? standing.trace,
    edits,
    notes: [...notes, ...(standing.notes ?? [])],
    replay: maskForRun(opened, standing.replay),
    ...(standing.node !== undefined && { hasPrograms: true }),
    ...(views.length === 0 ? {} : { views }),
  };
}

function findingOf(
  events: EventReader,
  { at, event, facts = [], ...finding }: VerdictFile['findings'][number],
): RunFinding {
  return {
    ...finding,
    atUs: at,
    event: eventUpTo(events, event),
    facts: facts.map(({ sequence, at: atUs, node, words }) => ({
      event: eventUpTo(events, sequence),
      atUs,
      node,
      words,
    })),
  };
}

function nodesOf(run: ShownRun, scenario: StoredScenario | undefined, endUs: Micros): RunNode[] {
  const { nodes, events } = run;
  const behaviours = new Map((scenario?.wrap ?? []).flatMap(({ as, nodes: ids }) => ids.map((id) => [id, as])));
  const starts = Map.groupBy(events.tail.starts, ({ node }) => node);
  const ends = Map.groupBy(events.tail.ends, ({ node }) => node);
  const labels = Map.groupBy(events.tail.labels ?? [], ({ node }) => node);
  const called = Map.groupBy(events.tail.calls ?? [], ({ node }) => node);
  const leaveIds = new Set(scenario?.faults.filter(({ effect }) => effect.kind === 'leave').map(({ id }) => id));
  const leaves = events.tail.hits.filter(({ fault }) => leaveIds.has(fault));
  const names = run.readNames();
  return nodes.map((id) => {
    const calls = called.get(id)?.map(({ at, endAt, words, outcome }) => ({
      label: maskForRun(run, words),
      startUs: at,
      endUs: endAt ?? Math.max(at, endUs),
      outcome,
    }));
    const startsUs = (starts.get(id) ?? []).map(({ at }) => at);
    const leavesUs = leaves.filter((hits) => hits.nodes.includes(id)).map(({ firstUs }) => firstUs);
    const lives = livesOf(startsUs, ends.get(id) ?? [], endUs).map((life) => {
      // The world observes the same for a node that has finished and for one that a fault told to leave.
      const wasTold = leavesUs.some((at) => at >= life.startUs && at <= life.endUs);
      return life.end === 'finished' && wasTold ? { ...life, end: 'left' as const } : life;
    });
    const node = {
      id,
      ...(names.has(id) && { name: names.get(id)! }),
      role: parseNodeId(id)?.role ?? '',
      lie: behaviours.get(id) ?? null,
      lives,
      ...(calls && { calls }),
    };
    return labels.has(id) ? { ...node, labels: labelSpansOf(labels.get(id)!, lives) } : node;
  });
}

const endWords: Readonly<Record<string, RunNode['lives'][number]['end']>> = {
  leave: 'finished',
  powerOff: 'power lost',
};

/** Matches each start with the first end after it. */
function livesOf(starts: readonly Micros[], ends: EventReader['tail']['ends'], endUs: Micros): RunNode['lives'] {
  let next = 0;
  return starts.map((startUs) => {
    while (next < ends.length && ends[next]!.at < startUs) next += 1;
    const end = ends[next];
    if (end === undefined) return { startUs, endUs: Math.max(startUs, endUs), end: 'lives' };
    next += 1;
    return { startUs, endUs: end.at, end: endWords[end.how] ?? 'killed' };
  });
}

/**
 * Maximum number of observations that are read to find the triggers of faults; fewer for an unfinished run,
 * which is read often.
 */
const recordsMax = { ended: 1_000_000, unended: 10_000 };

function faultTimesOf(
  { observations, events, standing }: ShownRun,
  scenario: StoredScenario,
  endUs: Micros,
): FaultTime[] {
  const byzantine = new Set(scenario.wrap.flatMap(({ nodes }) => nodes));
  const times = new FaultTimes(scenario, endUs, byzantine);
  for (const { fault, ...hits } of events.tail.hits) times.struck(fault, hits);
  let left = standing.verdict === null ? recordsMax.unended : recordsMax.ended;
  if (times.isWaiting && observations !== null) {
    for (const { at, node, value } of observations.reader.records()) {
      const [kind, data] = Array.isArray(value) ? value : [];
      if (typeof kind === 'string' && isMap(data)) times.observation({ at, node, kind, data });
      if (!times.isWaiting || (left -= 1) === 0) break;
    }
  }
  return times.inOrder();
}

/**
 * The faults of the summary, and also the sides and ends that states of charts select. Rejects with `FolderRefused`.
 */
export async function faultsWithStates(run: ShownRun): Promise<FaultBand[]> {
  const scenario = storedScenarioOf(run.trace.reader.header.scenario);
  if (scenario === undefined) return [];
  const endUs = Math.round(run.standing.virtualSeconds * microsPerSecond);
  const nodes = nodesOf(run, scenario, endUs);
  const ways = new MachineRoutes(scenario);
  const bands: FaultBand[] = [];
  for (const time of faultTimesOf(run, scenario, endUs)) {
    const selected = new Map<Selection, readonly NodeId[] | undefined>();
    const selections = time.fault === undefined ? [] : networkSelectionsOf(time.fault.effect);
    for (const selection of selections) {
      const known = selectedByLabel(selection, nodes, time.beginUs);
      const needsStates = known === undefined && selection.kind === 'state';
      selected.set(selection, needsStates ? await selectedByState(run, selection, nodes, time.beginUs) : known);
    }
    bands.push(bandOf(time, run.nodes, (selection) => selected.get(selection), ways));
  }
  return bands;
}
