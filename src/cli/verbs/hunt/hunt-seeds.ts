/** `orrery hunt SCENARIO… --seeds A..B`: runs these seeds, keeps their results in a ledger, and groups the failures. */
import { dirname, resolve } from 'node:path';
import { memoryOfOneJob } from '../../../analysis/hunt/job-memory.ts';
import type { WorkMaker } from '../../../analysis/hunt/make-work.ts';
import { rolesOfPlan } from '../../../analysis/hunt/roles.ts';
import { runSeeds, stampPlan, type Conducted, type HuntProgress } from '../../../analysis/hunt/seed-runs.ts';
import { huntSeeds, huntSeedsText } from '../../../analysis/hunt/seeds.ts';
import { sliceOf } from '../../../analysis/hunt/slice.ts';
import { HuntTallier } from '../../../analysis/hunt/tally.ts';
import { huntKey, type HuntPlan } from '../../../analysis/hunt/work.ts';
import { Ledger } from '../../../analysis/results/ledger.ts';
import { describeResuming } from '../../../analysis/results/unknown-inputs.ts';
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import { IntentTally } from '../../../host/intent.ts';
import { microsPerSecond } from '../../../kernel/time.ts';
import { checkCoveragePaths, writeCoverage } from '../../../report/hunt/coverage-files.ts';
import { digestLines, shownFailuresMax } from '../../../report/hunt/digest-text.ts';
import type { ScenarioDigest } from '../../../report/hunt/digest.ts';
import { huntFiles, huntResultsKind } from '../../../report/hunt/files.ts';
import { storeHuntFailure } from '../../../report/hunt/latest-failure.ts';
import { defaultLedger, huntSummaryOf, rememberHunt } from '../../../report/hunt/recent.ts';
import { huntJson, type HuntResults, type PasteLines } from '../../../report/hunt/results.ts';
import { offerFaults, seedsDigest } from '../../../report/hunt/seeds-digest.ts';
import { huntLastLine, huntLines, huntResultOf } from '../../../report/hunt/text.ts';
import { refuseForeignFolder, writeFolder } from '../../../report/study/files.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import type { HuntFlags } from '../../../terminal/surroundings.ts';
import type { Terminal } from '../../../terminal/terminal.ts';
import type { HuntKind, HuntReport, HuntSession } from '../../hunt-session.ts';
import { formatPace } from '../../paced-lines.ts';
import { pasteLine } from '../../paste-line.ts';
import { TimeLeft } from '../../time-left.ts';
import { addAttackControls, isHuntOfAttacks } from './find-controls.ts';

/** Seeds of one batch of a queue: a few seconds of work, so that the end of a hunt finds every worker busy. */
const seedsPerBatch = 10;

/** The hunt of seeds that the flags ask for. Throws `CommandRefused` and `FolderRefused`. */
export function createHunt(flags: HuntFlags, terminal: Terminal): HuntKind {
  if (flags.out !== undefined) refuseForeignFolder(flags.out, huntResultsKind);
  if (flags.coverage !== undefined) checkCoveragePaths(flags.coverage);
  const seeds = seedsOf(flags);

  return {
    seeds,
    minutes: flags.minutes ?? Infinity,
    duringOutage: `finished runs are in ${flags.ledger} or with their workers`,
    describe: (names) => `Hunting in ${names} with the seeds ${huntSeedsText(seeds)}`,
    conduct: (session) => conduct(session, flags, terminal),
  };
}

async function conduct(session: HuntSession, flags: HuntFlags, terminal: Terminal): Promise<HuntReport> {
  const { settings, systems, queue, tell, progressLines } = session;
  // The default of 1,000 seeds may take long, so the user should learn this before the runs.
  for (const { scenario, subject } of session.planned) {
    const offer = offerFaults(scenario, subject.root);
    if (offer === undefined || isHuntOfAttacks(subject)) continue;
    tell(`${scenario.name} has no \`chaos\`, so its seeds draw no faults. To ${offer}`);
  }

  const timeLeft = new TimeLeft();
  const fromMs = terminal.nowMs();
  const ledger = await Ledger.open(flags.ledger);
  try {
    const plan = stampPlan(session.plan, ledger, flags.resume === true || settings.again);
    const conducted = await runSeeds(plan, {
      ...settings,
      ...(queue && { makeWork: await createQueuedWorkMaker(queue) }),
      ledger,
      memoryMebibytes: memoryOfOneJob(settings.jobs),
      onProgress: (progress) => {
        const secondsLeft = timeLeft.update(progress);
        const isLast = progress.done === progress.all && progress.repeated === progress.repeats;
        progressLines.show(() => huntProgressLine(progress, secondsLeft), isLast);
      },
    });

    const results = {
      ...resultsOf(plan, conducted, await rolesOfPlan(plan, systems), (terminal.nowMs() - fromMs) / 1_000),
      worstCases: session.planned.map(({ worstCase }) => worstCase),
    };
    for (const sentence of earlyEndMessages(results)) tell(sentence);
    return await writeResults(results, conducted, ledger, session, flags, terminal);
  } finally {
    ledger.close();
  }
}

async function createQueuedWorkMaker({ serving, ...queue }: NonNullable<HuntSession['queue']>): Promise<WorkMaker> {
  const { queuedWorkMaker } = await import('../../../analysis/queue/queued-hunt.ts');
  return queuedWorkMaker({ ...queue, ...serving, seedsPerBatch });
}

async function writeResults(
  results: HuntResults,
  { eachEntry }: Conducted,
  ledger: Ledger,
  session: HuntSession,
  flags: HuntFlags,
  terminal: Terminal,
): Promise<HuntReport> {
  const findRun = (scenario: number, seed: number) => ledger.find(huntKey(results.plan, scenario, seed));
  const failedRuns = results.plan.scenarios.map(({ file: path, overrides, namesSeed }, index) =>
    results.tallies[index]!.failures.map(({ firstSeed: seed }) => {
      return { path, seed, overrides: namesSeed ? [...overrides, `seed=${seed}`] : overrides };
    }),
  );
  const findSketch = (scenario: number, seed: number) => findRun(scenario, seed)?.findings[0]?.sketch;
  const subjects = session.planned.map(({ subject }) => subject);
  const found = seedsDigest(results, flags.out, findSketch, subjects);
  const evidence = results.tallies.map((tally) => tally.evidence);
  const digests = await addAttackControls(found, failedRuns, evidence, session);
  const result = huntResultOf(results);
  // The folder of --out may contain nothing but its own files.
  if (resolve(flags.out ?? '.') !== resolve(dirname(defaultLedger))) {
    rememberHunt(huntSummaryOf(results), terminal.words);
    storeHuntFailure('.', results, digests[0]?.page);
  }
  if (flags.out !== undefined) {
    const { huntPage } = await import('../../../report/hunt/page.ts');
    const written = new Map([...huntFiles(results, eachEntry), ['report.html', huntPage(digests, result)]]);
    writeFolder(flags.out, written, huntResultsKind, terminal.words);
    if (flags.quiet !== true) terminal.words(`The results are in ${flags.out}; open its report.html.`);
  }
  if (flags.coverage !== undefined) writeCoverage(flags.coverage, results.coverage, terminal.words);

  const lines = (): string[] => [...listResultLines(results, digests, flags), huntLastLine(results)];
  return { result, digests, failedRuns, lines, json: () => huntJson(results) };
}

/** Whether a repeated hunt needs `--resume` to find its runs in the ledger. */
const isStamped = ({ scenarios }: HuntPlan): boolean => scenarios.some(({ hasUnknownInputs }) => hasUnknownInputs);

/** The digest of a hunt, or its whole table if the user asks for that or needs it to see why nothing was decided. */
function listResultLines(results: HuntResults, digests: readonly ScenarioDigest[], flags: HuntFlags): string[] {
  if (flags.verbose === true || flags.coverage !== undefined) return huntLines(results, digests);

  const areProjects = results.plan.scenarios.every(({ isProject }) => isProject);
  const isUndecided = ['vacuous', 'interrupted'].includes(huntResultOf(results));
  if (isUndecided && !areProjects) return huntLines({ ...results, coverage: [] }, digests);

  const hidesFailures = digests.some(({ failures }) => failures.length > shownFailuresMax);
  const flagsToAdd = isStamped(results.plan) && flags.resume !== true ? '--verbose --resume' : '--verbose';
  return [...digestLines(digests), ...(hidesFailures ? [`Add ${flagsToAdd} to see more of the failures.`] : [])];
}

/** The seeds that the flags name, or the slice of them. */
export function seedsOf({ seeds: words, slice }: HuntFlags): readonly number[] {
  const seeds = huntSeeds(words);
  if (typeof seeds === 'string') throw new CommandRefused(`--seeds ${words}: ${seeds}`);
  if (slice === undefined) return seeds;
  const part = sliceOf(seeds, slice);
  if (typeof part === 'string') throw new CommandRefused(`--slice ${slice}: ${part}`);
  return part;
}

function resultsOf(
  plan: HuntPlan,
  conducted: Conducted,
  roles: ReadonlyMap<string, RoleDefinition>,
  wallSeconds: number,
): HuntResults {
  // The chart of a program has one state, and says nothing about its code.
  const coverage = new IntentTally(new Map([...roles].filter(([, role]) => role.isProgram !== true)));
  const talliers = plan.scenarios.map(({ faultKinds, knownFailures }) => new HuntTallier(faultKinds, knownFailures));
  conducted.eachEntry((scenario, entry) => {
    talliers[scenario]!.add(entry);
    coverage.add(entry.intent);
  });
  const { made, repeated, interrupted, timeIsUp } = conducted;
  const tallies = talliers.map((tallier) => tallier.tally());
  // An interrupted hunt has not read all of its known runs from the ledger.
  const known = tallies.reduce((sum, { runs }) => sum + runs, 0) - made;
  return {
    plan,
    tallies,
    coverage: coverage.tallies(),
    known,
    repeated,
    interrupted,
    timeIsUp,
    wallSeconds,
    pasteLines,
  };
}

/** The commands that repeat, shrink and explain one run. */
const pasteLines: PasteLines = ({ file, overrides, namesSeed }, seed) => {
  const line = (verb: 'run' | 'shrink' | 'why'): string =>
    pasteLine({
      verb,
      scenario: file,
      seed,
      overrides: namesSeed ? [...overrides, `seed=${seed}`] : overrides,
      world: 'sim',
    });
  return { replay: line('run'), shrink: line('shrink'), why: line('why') };
};

function earlyEndMessages({ interrupted, timeIsUp, plan, tallies }: HuntResults): string[] {
  const runs = tallies.reduce((sum, tally) => sum + tally.runs, 0);
  const all = plan.seeds.length * plan.scenarios.length;
  const rest = `${runs} of ${all} runs are in the ledger, and ${describeResuming(runs > 0 && isStamped(plan))}.`;
  if (interrupted) return [`Interrupted: ${rest}`];
  return timeIsUp && runs < all ? [`Time is up: ${rest}`] : [];
}

/** `370 of 1000 runs · 12 cached · 9.8 runs/s · 6.2 virtual hours · 2 fail, 1 lost · about 65 s left` */
export function huntProgressLine(progress: HuntProgress, secondsLeft?: number): string {
  const { done, all, known, repeated, repeats, failed, virtualUs, wallSeconds } = progress;
  const made = done - known;
  const parts = [`${done} of ${all} runs`];
  if (known > 0) parts.push(`${known} cached`);
  if (made > 0 && wallSeconds > 0) {
    if (repeats === 0) parts.push(formatPace(made, wallSeconds));
    parts.push(`${(virtualUs / microsPerSecond / 3_600).toFixed(1)} virtual hours`);
    parts.push(failureWords(failed));
    if (secondsLeft !== undefined && repeats === 0) parts.push(`about ${secondsLeft} s left`);
  }
  if (repeats > 0) parts.push(`${repeated} of ${repeats} repeated`);
  return parts.join(' · ');
}

function failureWords(failed: HuntProgress['failed']): string {
  return failed.size === 0 ? 'no failure' : [...failed].map(([verdict, runs]) => `${runs} ${verdict}`).join(', ');
}
