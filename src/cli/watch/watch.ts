/**
 * `orrery run --watch`: runs again after every change of an input, until the user interrupts.
 *
 * Each run has a process of its own, because Node cannot unload modules, and so that a broken role cannot end the
 * watcher.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { guardProcess } from '../../platform/guard.ts';
import { forkOwn, ownModule } from '../../platform/own-processes.ts';
import { namesSources } from '../../scenario/project-name.ts';
import { CommandRefused } from '../../terminal/command-refused.ts';
import { exitCodes } from '../../terminal/exit-codes.ts';
import { shownPath } from '../../terminal/scenario-names.ts';
import type { RunFlags } from '../../terminal/surroundings.ts';
import type { Terminal } from '../../terminal/terminal.ts';
import { writeStyled } from '../styled-lines.ts';
import { changeLines, type ComparedRun } from './changes.ts';
import { WatchedFiles } from './watched-files.ts';

/**
 * From a run to its watcher. `arguments` are files that a trainer may read or write: they are watched only between
 * runs.
 */
export type RunMessage =
  | { readonly kind: 'inputs' | 'arguments'; readonly paths: readonly string[] }
  | { readonly kind: 'result'; readonly run: ComparedRun };

const pollMs = 150;
/** Time for a run to stop before it is killed; a role may be in an endless loop. */
const graceMs = 5_000;
const entry = ownModule('./run-process', import.meta.url);

/** Returns the exit code of an interruption. Throws `CommandRefused`. */
export async function watch(file: string, flags: RunFlags, terminal: Terminal): Promise<number> {
  if (!existsSync(file) && !namesSources(file)) throw new CommandRefused(`${file} does not exist`);
  if (flags.resume === 'latest' || flags.fromJournal === 'latest') {
    throw new CommandRefused('with --watch, "latest" would be another run each time: give the folder of the run');
  }
  const files = new WatchedFiles();
  files.add(resolve(file));
  let previous: ComparedRun | undefined;
  while (!terminal.interrupted.aborted) {
    const run = new WatchedRun(file, flags, files);
    const reported = run.ended.then((problem) => {
      if (run.isStopped || terminal.interrupted.aborted) return;
      if (problem !== undefined) terminal.words(`orrery: the process of the run ${problem}`);
      terminal.words('');
      if (previous !== undefined && run.result !== undefined) writeStyled(terminal, changeLines(previous, run.result));
      previous = run.result ?? previous;
      // An invalid run may not have found all of its inputs, so the earlier ones stay.
      if (run.result !== undefined) files.retain((path) => run.inputs.has(path));
      for (const path of run.arguments) files.add(path);
      writeStyled(terminal, [{ text: `Watching ${listOf(files.existing())}. Press Ctrl-C to stop.`, style: 'dim' }]);
    });
    const changed = await nextChange(files, terminal);
    await run.stop(terminal.interrupted.aborted ? 'interrupted' : 'obsolete');
    await reported;
    files.retain((path) => run.inputs.has(path) || !run.arguments.has(path));
    if (!terminal.interrupted.aborted) {
      writeStyled(terminal, [{ text: '' }, { text: `Changed: ${listOf(changed)}`, style: 'bold' }]);
    }
  }
  return exitCodes.interrupted;
}

function listOf(paths: readonly string[]): string {
  return (
    paths.slice(0, 3).map(shownPath).join(', ') + (paths.length > 3 ? ` and ${paths.length - 3} more` : '') ||
    'for new files'
  );
}

/** Waits for a change and then for a poll without one, so that a save in several steps starts one run. */
async function nextChange(files: WatchedFiles, { interrupted, nowMs }: Terminal): Promise<string[]> {
  const changed = new Set<string>();
  while (!interrupted.aborted) {
    const fromMs = nowMs();
    const paths = files.poll();
    if (paths.length === 0 && changed.size > 0) break;
    for (const path of paths) changed.add(path);
    // Large folders of data are polled less often. An interruption rejects the sleep and ends the loop.
    await sleep(Math.max(pollMs, 10 * (nowMs() - fromMs)), undefined, { signal: interrupted }).catch(() => {});
  }
  return [...changed];
}

/** The process of one run, and what it has reported so far. */
class WatchedRun {
  readonly inputs = new Set<string>();
  readonly arguments = new Set<string>();
  /** Resolves with the reason if the process did not end by itself. */
  readonly ended: Promise<string | undefined>;
  readonly #child: ReturnType<typeof forkOwn>;
  result: ComparedRun | undefined;
  isStopped = false;

  constructor(file: string, flags: RunFlags, files: WatchedFiles) {
    const startedAtMs = Date.now();
    this.inputs.add(resolve(file));
    this.#child = forkOwn(entry, [JSON.stringify({ file, flags })], { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
    this.#child.on('exit', guardProcess(this.#child.pid));
    this.#child.on('message', (message: RunMessage) => {
      if (message.kind === 'result') this.result = message.run;
      else for (const path of message.paths) this[message.kind].add(path);
      if (message.kind === 'inputs') for (const path of message.paths) files.add(path, startedAtMs);
    });
    this.ended = new Promise((done) => {
      this.#child.on('error', (error) => done(`failed: ${error.message}`));
      this.#child.on('close', (_, signal) => done(signal === null ? undefined : `was ended by ${signal}`));
    });
  }

  /** Ends the process if it still runs. An interrupted run prints its verdict; an obsolete one does not. */
  async stop(reason: 'interrupted' | 'obsolete'): Promise<void> {
    this.isStopped = true;
    if (reason === 'interrupted') this.#child.kill('SIGTERM');
    else this.#child.send(reason, () => {});
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), graceMs);
    await this.ended;
    clearTimeout(timer);
  }
}
