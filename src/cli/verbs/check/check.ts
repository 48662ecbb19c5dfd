/**
 * `orrery check FILE`: load a model or a scenario, explore its states, and report the result of each property.
 *
 * Standard output has the properties, the paths to violations, and the last line; with `--json` only the
 * summary. Exit codes: 0 when all states were visited and all required properties hold; 20 when a property
 * fails; 21 when the model threw; 25 when a limit left a question open; 130 when it was interrupted; 2 when
 * it could not begin.
 */
import { getHeapStatistics } from 'node:v8';
import {
  invalidCheck,
  summarizeCheck,
  type CheckedFile,
  type CheckSummary,
} from '../../../analysis/check/check-summary.ts';
import { checkLine, checkReport } from '../../../analysis/check/check-text.ts';
import { conductWalks, type WalksRequest } from '../../../analysis/check/conduct-walks.ts';
import {
  conductCheck,
  type CheckPorts,
  type CheckProgress,
  type CheckRequest,
} from '../../../analysis/check/conduct.ts';
import { filesOfCheck, scenarioOfModel } from '../../../analysis/check/counterexample-files.ts';
import { valuesText, type LoadedModel } from '../../../analysis/check/load-model.ts';
import type { OpenScenario } from '../../../analysis/check/scenarios/open-scenario.ts';
import { wholeExploration } from '../../../checker/exploration.ts';
import { hasOpportunities } from '../../../checker/walks/opportunities.ts';
import { groupDigits, printableJson } from '../../../kernel/text/plain-words.ts';
import { jsonKind } from '../../../report/file-kinds.ts';
import { refuseForeignFolder, writeFolder, type ResultsKind } from '../../../report/study/files.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import { scenarioFile } from '../../../terminal/scenario-names.ts';
import type { CheckFlags, Surroundings } from '../../../terminal/surroundings.ts';
import type { Terminal } from '../../../terminal/terminal.ts';
import { walkDepthDefault } from '../../check-command.ts';
import { loadChecked } from './load-checked.ts';

const checkResults: ResultsKind = {
  what: 'a check',
  folders: /^counterexamples(?:\/|$)/u,
  files: [
    [/^check\.json$/u, jsonKind('summary', 'model', 'order', 'unique')],
    [/^counterexamples\/[^/]+\/path\.txt$/u, { name: 'path', head: /^How "/u }],
    [/^counterexamples\/[^/]+\/scenario\.yaml$/u, { name: 'scenario', head: /^/u }], // A model chooses the text.
    [/^counterexamples\/[^/]+\/recording$/u, { name: 'recording', head: /^/u }],
  ],
};

/** Checks the model or scenario of a file and returns the exit code. */
export async function checkModel(named: string, flags: CheckFlags, surroundings: Surroundings): Promise<number> {
  const { terminal } = surroundings;
  const endInvalid = (model: string, messages: readonly string[]): number =>
    endCheck(invalidCheck(model, { order: flags.order, options: optionsOf(flags) }, messages), flags, terminal);
  const misfits = misfitFlags(flags);
  if (misfits.length > 0) return endInvalid('-', misfits);
  if (flags.out !== undefined) refuseForeignFolder(flags.out, checkResults);
  let file: string;
  try {
    file = await scenarioFile(named);
  } catch (error) {
    if (!(error instanceof CommandRefused)) throw error;
    return endInvalid('-', [error.message]);
  }
  const checkedFile = { file, sets: flags.set, budgets: flags.budget };
  const loaded = await loadChecked(checkedFile, surroundings);
  if (loaded.kind === 'refused') return endInvalid(loaded.name, loaded.messages);
  const summary = await (loaded.kind === 'opened'
    ? exploreScenario(loaded, flags, terminal)
    : exploreModel(loaded, checkedFile, flags, terminal));
  if (flags.out !== undefined && summary.check !== 'invalid') {
    const { files, notes } = await filesOfCheck(summary, flags.out, async (counterexample) => {
      if (loaded.kind === 'loaded') {
        // The numbers refer to a new instance wherever the path was taken from a trail.
        const isRenumbered = isWalk(flags.order) || hasOpportunities(loaded.model);
        return scenarioOfModel(isRenumbered ? loaded.rebuild() : loaded.model, file, counterexample);
      }
      const { failingScenario } = await import('../../../analysis/check/scenarios/failing-scenario.ts');
      return failingScenario(loaded, summary, counterexample);
    });
    writeFolder(flags.out, files, checkResults, terminal.words);
    for (const note of notes) terminal.words(note);
    if (flags.quiet !== true) terminal.words(`The results are in ${flags.out}.`);
  } else if (loaded.kind === 'opened' && summary.check === 'fail' && flags.quiet !== true) {
    terminal.words('With --out DIR, the counterexample is written as a scenario for `orrery run` and `orrery why`.');
  }
  return endCheck(summary, flags, terminal);
}

async function exploreModel(
  loaded: Required<LoadedModel>,
  checkedFile: CheckedFile,
  flags: CheckFlags,
  terminal: Terminal,
): Promise<CheckSummary> {
  const { model, values } = loaded;
  const { order } = flags;
  if (flags.quiet !== true) terminal.words(`Checking ${[model.name, valuesText(values)].join(' ').trim()}.`);
  const ports = portsOf(flags, terminal, isWalk(order));
  if (isWalk(order)) return conductWalks(loaded, walksOf(order, flags), ports, checkedFile);
  const request = { order, options: optionsOf(flags) };
  const done = await conductCheck(model, request, ports);
  return done.kind === 'refused'
    ? invalidCheck(model.name, request, done.messages)
    : summarizeCheck(loaded, request, done, checkedFile);
}

async function exploreScenario(open: OpenScenario, flags: CheckFlags, terminal: Terminal): Promise<CheckSummary> {
  const { searchScenario, walkScenario } = await import('../../../analysis/check/scenarios/check-scenario.ts');
  const { order } = flags;
  for (const note of open.loaded.notes) terminal.words(note);
  if (flags.quiet !== true) terminal.words(`Checking ${open.loaded.scenario.name}.`);
  const ports = portsOf(flags, terminal, true);
  return isWalk(order)
    ? walkScenario(open, walksOf(order, flags), ports)
    : searchScenario(open, { order, options: optionsOf(flags) }, ports);
}

const isWalk = (order: CheckFlags['order']): order is WalksRequest['order'] => order === 'random' || order === 'pct';

function misfitFlags(flags: CheckFlags): string[] {
  const [names, orders] = isWalk(flags.order)
    ? ([['symmetry', 'reduction', 'states'], 'bfs or dfs'] as const)
    : ([['walks', 'seed'], 'random or pct'] as const);
  return names.filter((name) => flags[name] !== undefined).map((name) => `--${name} needs --order ${orders}`);
}

function walksOf(
  order: WalksRequest['order'],
  { seed = 1, walks = Infinity, depth = walkDepthDefault }: CheckFlags,
): WalksRequest {
  return { order, seed, walksMax: walks, depthMax: depth };
}

/** The heap that a check may add unless the user has set a limit, and the share of all heap that it may fill then. */
const heapBytesDefault = 700 * 1024 * 1024;
const heapShareMax = 0.75;

/**
 * Gives a check its clock, progress output and limits. With `mustEnd`, time and memory are limited even without a flag.
 */
function portsOf(flags: CheckFlags, terminal: Terminal, mustEnd: boolean): CheckPorts {
  const hasDefaults = mustEnd && [flags.minutes, flags.states, flags.walks].every((given) => given === undefined);
  const minutes = flags.minutes ?? (hasDefaults ? 1 : Infinity);
  const untilMs = terminal.nowMs() + minutes * 60_000;
  const heap = getHeapStatistics();
  const mayAddBytes = hasDefaults && !isWalk(flags.order) ? heapBytesDefault : Infinity;
  const heapBytesMax = Math.min(heap.used_heap_size + mayAddBytes, heap.heap_size_limit * heapShareMax);
  const limitReached = (): string | undefined => {
    if (terminal.nowMs() >= untilMs) return `The time of --minutes ${minutes} is over.`;
    if (!mustEnd || getHeapStatistics().used_heap_size < heapBytesMax) return undefined;
    const remedy = mayAddBytes === Infinity ? 'NODE_OPTIONS=--max-old-space-size=MIB' : '--minutes or --states';
    return `The check has filled its memory; ${remedy} gives it more.`;
  };
  return {
    signal: terminal.interrupted,
    nowMs: terminal.nowMs,
    onProgress: progressWriter(terminal, flags.quiet ?? false),
    limitReached,
  };
}

function optionsOf({ symmetry = false, reduction = false, states, depth }: CheckFlags): CheckRequest['options'] {
  return {
    ...wholeExploration,
    symmetry,
    reduction,
    statesMax: states ?? wholeExploration.statesMax,
    depthMax: depth ?? wholeExploration.depthMax,
  };
}

function endCheck(summary: CheckSummary, { json }: CheckFlags, terminal: Terminal): number {
  for (const message of summary.messages) terminal.words(message);
  if (json === true) {
    terminal.result(printableJson(summary));
  } else {
    for (const line of checkReport(summary)) terminal.result(line);
    terminal.result(checkLine(summary));
  }
  return exitCodes[summary.check];
}

/** Minimum time between two lines of progress. */
const intervalMs = 1_000;

/** `1,250,000 states · 9,300,000 generated · depth 17 · 310,000 states/s · 4.0 s` */
function progressWriter(terminal: Terminal, isQuiet: boolean): (progress: CheckProgress) => void {
  let shownMs = terminal.nowMs();
  return ({ unique, generated, depth, pairs, walks, isShortening, wallSeconds }) => {
    if (isQuiet || terminal.nowMs() - shownMs < intervalMs) return;
    shownMs = terminal.nowMs();
    if (walks !== undefined) {
      const doing = isShortening === true ? 'shortening a counterexample' : `${groupDigits(generated)} steps`;
      return terminal.words(`${groupDigits(walks)} walks · ${doing} · ${wallSeconds.toFixed(1)} s`);
    }
    const searched = pairs === 0 ? [] : [`${groupDigits(pairs)} pairs checked for liveness`];
    const rate = `${groupDigits(Math.round((unique + pairs) / wallSeconds))} a second`;
    const seen = [`${groupDigits(unique)} states`, `${groupDigits(generated)} generated`, `depth ${depth}`];
    terminal.words([...seen, ...searched, rate, `${wallSeconds.toFixed(1)} s`].join(' · '));
  };
}
