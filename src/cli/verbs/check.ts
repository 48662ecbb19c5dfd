/**
 * `orrery check MODEL`: load a model, explore its states, and report the result of each property.
 *
 * Standard output has the properties, the paths to violations, and the last line; with `--json` only the
 * summary. Exit codes: 0 when all states were visited and all required properties hold; 20 when a property
 * fails; 21 when the model threw; 25 when a limit left a question open; 130 when it was interrupted; 2 when
 * it could not begin.
 */
import { invalidCheck, summarizeCheck, type CheckSummary } from '../../analysis/check/check-summary.ts';
import { checkLine, checkReport } from '../../analysis/check/check-text.ts';
import { conductCheck, type CheckProgress, type CheckRequest } from '../../analysis/check/conduct.ts';
import { filesOfCheck } from '../../analysis/check/counterexample-files.ts';
import { loadModel, valuesText } from '../../analysis/check/load-model.ts';
import { wholeExploration } from '../../checker/exploration.ts';
import { grouped, printableJson } from '../../kernel/plain-words.ts';
import { jsonKind } from '../../report/file-kinds.ts';
import { refuseForeignFolder, writeFolder, type ResultsKind } from '../../report/study/files.ts';
import { exitCodes } from '../../terminal/exit-codes.ts';
import { orShippedExample } from '../../terminal/scenario-names.ts';
import type { CheckFlags, Surroundings } from '../../terminal/surroundings.ts';
import type { Terminal } from '../../terminal/terminal.ts';

const checkResults: ResultsKind = {
  what: 'a check',
  folders: /^counterexamples(?:\/|$)/u,
  files: [
    [/^check\.json$/u, jsonKind('summary', 'model', 'order', 'unique')],
    [/^counterexamples\/[^/]+\/path\.txt$/u, { name: 'path', head: /^How "/u }],
    [/^counterexamples\/[^/]+\/scenario\.yaml$/u, { name: 'scenario', head: /^/u }], // A model chooses the text.
  ],
};

/** Checks the model of a file and returns the exit code. */
export async function checkModel(named: string, flags: CheckFlags, { terminal }: Surroundings): Promise<number> {
  const file = orShippedExample(named);
  const request: CheckRequest = { order: flags.order, options: optionsOf(flags) };
  const endInvalid = (model: string, messages: readonly string[]): number => {
    for (const message of messages) terminal.words(message);
    return endCheck(invalidCheck(model, request, messages), flags, terminal);
  };
  if (flags.out !== undefined) refuseForeignFolder(flags.out, checkResults);
  const loaded = await loadModel(file, flags.set);
  if (loaded.kind === 'refused') return endInvalid(loaded.name, loaded.messages);
  const { model, values } = loaded;
  if (flags.quiet !== true) terminal.words(`Checking ${[model.name, valuesText(values)].join(' ').trim()}.`);
  const conducted = await conductCheck(model, request, {
    signal: terminal.interrupted,
    nowMs: terminal.nowMs,
    onProgress: progressWriter(terminal, flags.quiet ?? false),
  });
  if (conducted.kind === 'refused') return endInvalid(model.name, conducted.messages);
  const of = { file, sets: flags.set };
  const summary = summarizeCheck(loaded, request, conducted, of);
  if (flags.out !== undefined) {
    const { files, notes } = filesOfCheck(summary, model, conducted.check, flags.out, of);
    writeFolder(flags.out, files, checkResults);
    for (const note of notes) terminal.words(note);
    if (flags.quiet !== true) terminal.words(`The results are in ${flags.out}.`);
  }
  return endCheck(summary, flags, terminal);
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
  return ({ unique, generated, depth, pairs, wallSeconds }) => {
    if (isQuiet || terminal.nowMs() - shownMs < intervalMs) return;
    shownMs = terminal.nowMs();
    const searched = pairs === 0 ? [] : [`${grouped(pairs)} pairs checked for liveness`];
    const rate = `${grouped(Math.round((unique + pairs) / wallSeconds))} a second`;
    const seen = [`${grouped(unique)} states`, `${grouped(generated)} generated`, `depth ${depth}`];
    terminal.words([...seen, ...searched, rate, `${wallSeconds.toFixed(1)} s`].join(' · '));
  };
}
