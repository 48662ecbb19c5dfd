/**
 * `orrery replay [RUN]`: repeats a recorded run and compares the traces.
 *
 * RUN is a run folder, `latest`, or a scenario file with its seed and overrides. The last form is the command
 * that reports print; it means the same as `run --twice` and needs no folder of an earlier run.
 */
import { stat } from 'node:fs/promises';
import { FolderRefused } from '../../../platform/refused.ts';
import { showingProgramLogs } from '../../../platform/user-logs.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { openInspector, type BreakPoint } from '../../../run/break-point.ts';
import { namedRun } from '../../../run/folder/named-run.ts';
import { dataFoldersOf } from '../../../scenario/data/data-folders.ts';
import { namesSources } from '../../../scenario/project-name.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import type { ReplayFlags, Surroundings } from '../../../terminal/surroundings.ts';
import type { Terminal } from '../../../terminal/terminal.ts';
import { ProgressWriter } from '../../progress.ts';
import { endInvalid, endRun, type RunRequest } from './end-run.ts';
import { runScenario } from './run.ts';

/** Replays a run and returns the exit code of its verdict. */
export async function replay(run: string, flags: ReplayFlags, surroundings: Surroundings): Promise<number> {
  const path = namedRun(run);
  const found = await stat(path).catch(() => undefined);
  const isScenario = found?.isFile() ?? namesSources(path);
  if (flags.breakAt !== undefined && isScenario) {
    throw new CommandRefused('--break-at requires a run folder, whose events are numbered: run the scenario first');
  }
  if (isScenario) return runScenario(path, { ...flags, twice: true }, surroundings);
  if (flags.seed !== undefined || flags.set.length > 0) {
    throw new CommandRefused('--seed and --set go with a scenario file; a run folder has its own');
  }
  const request: RunRequest = { file: path, flags, terminal: surroundings.terminal };
  if (found === undefined) {
    const message = run === 'latest' ? 'there is no run yet: runs/latest does not exist' : `${run} does not exist`;
    return endInvalid(request, undefined, [`orrery: ${message}`]);
  }
  return showingProgramLogs(() => replayFolder(path, request, flags, surroundings));
}

async function replayFolder(
  path: string,
  request: RunRequest,
  { breakAt, inspectPort }: ReplayFlags,
  { terminal, engine }: Surroundings,
): Promise<number> {
  const { systems, replayFolder: replayThere } = await engine();
  const progress = new ProgressWriter(terminal, request.flags.quiet ?? false, `Replaying ${path}.`);
  const stop = breakAt === undefined ? undefined : await stopAt(breakAt, inspectPort, terminal);
  try {
    const result = await replayThere(path, systems, {
      dataFolder: dataFoldersOf(terminal.environment),
      signal: terminal.interrupted,
      onNote: (sentence) => terminal.words(sentence),
      onProgress: stop === undefined ? progress.show : () => {},
      replayLine: `npx orrery replay ${shellWord(path)}`,
      ...(stop === undefined ? {} : { breakPoint: stop.breakPoint }),
    });
    progress.end();
    if (stop?.hasStopped() === false) {
      terminal.words(`The run ended before event ${breakAt}, so the breakpoint was not reached.`);
    }
    return endRun(request, result);
  } catch (error) {
    if (!(error instanceof FolderRefused)) throw error;
    return endInvalid(request, undefined, [`orrery: ${error.message}`]);
  } finally {
    stop?.close();
  }
}

/** Waits for a debugger, and sets the event at which the run stops. */
async function stopAt(event: number, port: number, terminal: Terminal) {
  terminal.words(
    `Waiting for a debugger, to stop before event ${event}: open chrome://inspect, or run "node inspect 127.0.0.1:${port}".`,
  );
  let stopped = false;
  let close: () => void;
  try {
    close = await openInspector(port);
  } catch (error) {
    throw new CommandRefused(
      `the inspector could not be opened: ${(error as Error).message}; choose another port with --inspect-port`,
    );
  }
  const onBreak: BreakPoint['onBreak'] = (where) => {
    stopped = true;
    terminal.words(`Stopped before event ${where.event}: ${where.node} is given ${where.type}.`);
  };
  return { breakPoint: { event, onBreak }, close, hasStopped: () => stopped };
}
