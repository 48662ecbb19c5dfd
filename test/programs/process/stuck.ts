/** Starts programs one by one under a short watchdog, and prints how each start ends: node stuck.ts SECONDS FILE… */
import { watched } from '../../../src/platform/watchdog.ts';
import { emptyJournal } from '../../../src/programs/journal.ts';
import { loadProgram, type LoadedProgram } from '../../../src/programs/load.ts';
import { Processes } from '../../../src/programs/processes.ts';

export const incarnation = { self: 'app-00', incarnation: 0, known: { app: ['app-00'] }, journal: emptyJournal };
export const start = { type: 'restored', records: {}, damaged: [], at: 0, mono: 0, dice: 1 };

/** Says how a step ends under a watchdog. */
function endOfStep(step: () => unknown, secondsMax: number): string {
  try {
    watched(step, secondsMax);
    return 'the step ended';
  } catch (error) {
    return (error as Error).message;
  }
}

export async function loadProcesses(file: string): Promise<Processes> {
  return new Processes(((await loadProgram('app', file, {})) as LoadedProgram).program, 'wake');
}

/** Watches only the step of a program's first timer, so that a slow start is not taken for a stuck step. */
export async function endOfFirstTimer(file: string, secondsMax: number): Promise<string> {
  const processes = await loadProcesses(file);
  const { journal } = processes.step(incarnation, start);
  const wake = { type: 'wake', at: 1_000_000, mono: 1_000_000, dice: 1 };
  return endOfStep(() => processes.step({ ...incarnation, journal }, wake), secondsMax);
}

if (import.meta.main) {
  const [seconds, ...files] = process.argv.slice(2);
  for (const file of files) {
    const processes = await loadProcesses(file);
    process.stdout.write(`${endOfStep(() => processes.step(incarnation, start), Number(seconds))}\n`);
  }
}
