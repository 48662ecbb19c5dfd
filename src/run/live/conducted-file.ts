/**
 * Writes and reads conducted.jsonl. The fault injector of a live run appends a line for each thing that it does to a
 * node, so that other programs can follow the run.
 *
 * The nodes cannot record it themselves, because it kills them. When the run is over all of it is in the trace.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import type { InjectorEvent } from './fault-injection/fault-injector.ts';

/** The name of the file, which lies beside the folders of the nodes. */
export const conductedFile = 'conducted.jsonl';

/** Appends an event of the fault injector as a line of JSON, and ignores errors. */
export function noteConducted(path: string, event: InjectorEvent): void {
  try {
    appendFileSync(path, `${JSON.stringify(event)}\n`, { mode: 0o600 });
  } catch {
    // Observers see less then; the run itself does not need this file.
  }
}

/** All events so far; an incomplete last line is left for the next call. */
export function readConducted(path: string): InjectorEvent[] {
  if (!existsSync(path)) return [];
  return readFileSync(path, 'utf8')
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as InjectorEvent);
}
