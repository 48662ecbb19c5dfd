/** Starts programs one by one under a short watchdog, and prints how each start ends: node stuck.ts SECONDS FILE… */
import { watched } from '../../../src/platform/watchdog.ts';
import { emptyJournal } from '../../../src/programs/journal.ts';
import { loadProgram, type LoadedProgram } from '../../../src/programs/load.ts';
import { Processes } from '../../../src/programs/processes.ts';

const incarnation = { self: 'app-00', incarnation: 0, known: { app: ['app-00'] }, journal: emptyJournal };
const start = { type: 'restored', records: {}, damaged: [], at: 0, mono: 0, dice: 1 };

export async function endOfStart(file: string, secondsMax: number): Promise<string> {
  const { program } = (await loadProgram('app', file, {})) as LoadedProgram;
  try {
    watched(() => new Processes(program, 'wake').step(incarnation, start), secondsMax);
    return 'the step ended';
  } catch (error) {
    return (error as Error).message;
  }
}

if (import.meta.main) {
  const [seconds, ...files] = process.argv.slice(2);
  for (const file of files) process.stdout.write(`${await endOfStart(file, Number(seconds))}\n`);
}
