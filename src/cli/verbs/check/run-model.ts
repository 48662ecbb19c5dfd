/**
 * `orrery run MODEL.ts`: follows one path through a model, by seed or by its numbers, and prints its steps.
 *
 * Standard output has the steps, the result of each property, and a last line with the keys of a run's:
 * `events` counts steps, `world` is `model`, and there is no trace. A path on which a `sometimes` never holds
 * still passes, because it is only one of many; exit codes are those of a run.
 */
import { pathLines } from '../../../analysis/check/check-text.ts';
import { invalidWalk, walkModel, type WalkRequest, type WalkSummary } from '../../../analysis/check/walk.ts';
import type { PathVerdict } from '../../../checker/path-verdicts.ts';
import { printable, printableJson } from '../../../kernel/text/plain-words.ts';
import { reasonAndTimeline } from '../../../kernel/verdicts/call-timeline.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import type { RunFlags, Surroundings } from '../../../terminal/surroundings.ts';
import type { Terminal } from '../../../terminal/terminal.ts';
import { loadAsModel } from './load-checked.ts';

/** The default number of steps. */
const defaultSteps = 50;

/** Follows a path through the model of a file and returns the exit code. */
export async function runModel(file: string, flags: RunFlags, surroundings: Surroundings): Promise<number> {
  const { terminal } = surroundings;
  refuseFlagsOfScenarios(flags);
  const fromMs = terminal.nowMs();
  const checkedFile = { file, sets: flags.set, budgets: flags.budget };
  const { seed = 1, path, steps: stepsMax = defaultSteps } = flags;
  const loaded = await loadAsModel(checkedFile, surroundings);
  const request: WalkRequest =
    path === undefined ? { kind: 'seed', seed, stepsMax } : { kind: 'path', seed, numbers: path };
  const summary =
    loaded.kind === 'refused'
      ? invalidWalk(loaded.name, seed, checkedFile, loaded.messages)
      : walkModel(loaded, request, checkedFile);
  for (const message of summary.messages) terminal.words(printable(message));
  const wallSeconds = (terminal.nowMs() - fromMs) / 1_000;
  if (flags.json === true) terminal.result(printableJson({ ...summary, wallSeconds }));
  else printWalk(summary, wallSeconds, terminal);
  return exitCodes[summary.verdict];
}

function refuseFlagsOfScenarios({ world, out, twice, pure, wire, stepper, threads, resume, webgpu }: RunFlags): void {
  const flags = { world, out, twice, pure, wire, stepper, threads, resume, webgpu };
  const given = Object.entries(flags).find(([, value]) => value !== undefined);
  if (given !== undefined) {
    throw new CommandRefused(
      `--${given[0]} applies only to scenarios: a model runs without a world, as does a scenario with --path or --budget`,
    );
  }
}

function printWalk(summary: WalkSummary, wallSeconds: number, terminal: Terminal): void {
  const { verdict, model, seed, path, properties, replay } = summary;
  if (path !== null) {
    for (const line of pathLines(path, null)) terminal.result(line);
    terminal.result('');
    for (const line of properties.flatMap(propertyLines)) terminal.result(line);
    terminal.result(`path ${path.numbers}`);
  }
  if (verdict !== 'invalid') terminal.words(`Again: ${replay}`);
  const steps = path?.steps.length ?? 0;
  terminal.result(
    `verdict=${verdict} scenario=${model} seed=${seed} world=model trace=- id=- events=${steps} ` +
      `virtual=0.000000 wall=${wallSeconds.toFixed(3)}`,
  );
}

function propertyLines({ kind, property, verdict, step, because }: PathVerdict): string[] {
  const at = `after step ${step}`;
  const words = { fails: `FAILS ${at}`, met: `came true ${at}`, kept: 'holds so far', unmet: 'not yet' };
  const [reason, ...timeline] = reasonAndTimeline(because ?? '');
  return [
    printable(`${kind.padEnd(10)} ${property}: ${words[verdict]}${because === null ? '' : `: ${reason}`}`),
    ...timeline,
  ];
}
