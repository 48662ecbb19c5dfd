/** The entry point of the process of one lane of a guided hunt. It searches as its parent asks, and writes nothing. */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { startBackends } from '../../../compute/backends.ts';
import { failureShape, shapeDepth, shapeText } from '../../../judge/failure-shape.ts';
import type { Finding } from '../../../judge/verdict.ts';
import { present } from '../../../kernel/assert.ts';
import { trialEnd, TrialRunner } from '../../../run/trial.ts';
import { readDataFiles } from '../../../scenario/data/data-files.ts';
import { loadScenario, type LoadRequest } from '../../../scenario/load.ts';
import { problemText } from '../../../scenario/problems.ts';
import { systemsOnDemand } from '../../../scenario/systems-on-demand.ts';
import { answerParent } from '../../processes/answer-parent.ts';
import { sortFindings } from '../../results/known-failures.ts';
import { sketchFailure } from '../../results/sketch.ts';
import { GuidedSearch, SearchRefused } from '../../search/search.ts';
import type { Find } from '../../search/types.ts';
import { causeOf, WholeRuns, type WholeRun } from '../../search/whole-runs.ts';
import { tell } from '../../shrink/tell.ts';
import { isFailedRun } from '../tally.ts';
import { keyOf } from './keys.ts';
import type { FromLane, LaneFind, LaneReport, ToLane } from './lane-messages.ts';
import { ownProcessorSeconds, type SearchOutcome } from './outcome.ts';

type Subject = SearchOutcome['subject'];

interface OpenLane {
  readonly file: string;
  readonly subject: Subject;
  readonly search: GuidedSearch;
  /** The situations of the search at its latest report. */
  reported: Uint32Array;
}

const stop = new AbortController();
let dataFolder: string | undefined;
let opened: OpenLane | undefined;

/** Loads a scenario as `orrery run` does. Throws `SearchRefused`. */
async function load(request: Omit<LoadRequest, 'systems'>): Promise<Subject> {
  const loaded = await loadScenario({ ...request, systems: systemsOnDemand });
  if (loaded.kind === 'refused') throw new SearchRefused(loaded.problems.map(problemText).join('; '));
  const { root, scenario, registry, place } = loaded;
  const data = await readDataFiles(scenario, registry, place, dataFolder, { isHunt: true });
  if (data.kind === 'refused') throw new SearchRefused(data.problems.map(problemText).join('; '));
  await startBackends();
  return { root, scenario, registry, files: data.files };
}

async function coldRun({ scenario, registry, files }: Subject): Promise<Omit<WholeRun, 'isHeldTo'>> {
  const execution = await new TrialRunner().execute(scenario, { registry, files, quick: true });
  const failures = trialEnd(execution).findings.filter((finding) => isFailedRun({ verdict: finding.class }));
  return { scenario, execution, failures };
}

/**
 * A find has more faults than its scenario's bounds on time and measures allow for. So once its own failure is gone, it
 * is judged as a search judges its runs.
 */
async function repeatFailure(request: Extract<ToLane, { kind: 'repeat' }>): Promise<FromLane> {
  const { file, causeKey, overrides, knownFailures } = request;
  const listUnknown = ({ failures, execution }: Omit<WholeRun, 'isHeldTo'>): readonly Finding[] =>
    sortFindings(failures, knownFailures, execution.evidence.expectations).others;

  const subject = await load({ file, overrides });
  const { scenario, registry, files } = subject;
  let run = await coldRun(subject);
  if (run.failures.length === 0) return { kind: 'repeated', failure: null, isExcused: false };
  let finding = listUnknown(run).find((one) => keyOf(causeOf(one)) === causeKey);
  if (finding === undefined) {
    run = await new WholeRuns(scenario, new TrialRunner(), { registry, files }).judge(scenario, { isAsWritten: false });
    [finding] = listUnknown(run);
  }
  if (finding === undefined && run.failures.length > 0) {
    return { kind: 'repeated', failure: null, isExcused: false, isKnown: true };
  }
  if (finding === undefined) return { kind: 'repeated', failure: null, isExcused: true };
  const shape = shapeText(failureShape(finding, run.execution.ancestors(finding.event, shapeDepth)));
  const { seed, faults } = scenario;
  const failure = { verdict: finding.class, finding, cause: causeOf(finding), shape, seed, faults: faults.length };
  const sketched = sketchFailure(scenario, run.execution, finding);
  return { kind: 'repeated', failure: { ...failure, ...sketched }, isExcused: false };
}

/** Runs the text of a find, since that is what the user gets. */
async function confirmFind({ scenario, finding, verdict, shape, run }: Find, lane: OpenLane): Promise<LaneFind> {
  const text = tell(scenario, lane.subject.registry, []);
  const { seed, faults } = scenario;
  const find = { scenario, text, finding, cause: causeOf(finding), verdict, shape, run, seed, faults: faults.length };
  if (verdict === 'nondeterministic') return find;
  const cold = await coldRun(await load({ file: lane.file, text, overrides: [] }));
  const same = cold.failures.find((one) => causeOf(one) === find.cause);
  if (cold.failures.length > 0) return { ...find, ...sketchFailure(cold.scenario, cold.execution, same) };
  const message =
    `a run ended as ${verdict} (${finding.message}), but its scenario file does not fail: ` +
    'look for state that a role, expectation or trainer keeps between runs';
  return { ...find, verdict: 'nondeterministic', finding: { ...finding, class: 'nondeterministic', message } };
}

async function advance(lane: OpenLane, request: Extract<ToLane, { kind: 'advance' }>): Promise<LaneReport> {
  const { search } = lane;
  const untilMs = performance.now() + request.timeMs;
  const runsMax = search.runs + request.runs;
  let find: Find | undefined;
  while (find === undefined && search.runs < runsMax && !stop.signal.aborted) {
    find = await search.advance(runsMax - search.runs);
    if (performance.now() >= untilMs) break;
  }
  const { reported } = lane;
  lane.reported = search.situations();
  const situations = Array.from(lane.reported.filter((situation, index) => situation !== reported[index]));
  return {
    kind: 'report',
    tally: search.tally(),
    situations,
    find: find === undefined ? null : await confirmFind(find, lane),
    corpus: request.wantsCorpus ? search.corpus() : null,
    processorSeconds: ownProcessorSeconds(),
  };
}

async function answer(message: ToLane): Promise<FromLane | undefined> {
  switch (message.kind) {
    case 'setup':
      ({ dataFolder } = message);
      return { kind: 'ready' };
    case 'repeat':
      return repeatFailure(message);
    case 'open': {
      const { seed, lane, lanes, version, corpora } = message.order;
      await opened?.search.close();
      const subject = await load({ ...message.source, seed });
      const search = await GuidedSearch.open(subject, { seed, lane, lanes, version, corpora, signal: stop.signal });
      opened = { file: message.source.file, subject, search, reported: new Uint32Array() };
      return { kind: 'ready' };
    }
    case 'advance':
      return advance(present(opened, 'the search, which is opened first'), message);
    case 'stop':
      stop.abort();
      return undefined;
  }
}

function refusalOf(error: unknown): FromLane {
  if (error instanceof SearchRefused) return { kind: 'refused', message: error.message };
  if (error instanceof SectionRefused) return { kind: 'refused', message: `${error.path.join('.')}: ${error.message}` };
  throw error;
}

answerParent((message: ToLane) => answer(message).catch(refusalOf));
