/**
 * The entry point of this folder: makes a simulated PostgreSQL server from the SQL of a bundle.
 *
 * A query passes client.ts, scheduler.ts, database.ts, runner.ts, session.ts and backend.ts. What it writes goes
 * through memory-files.ts and change-file.ts to the simulated disk.
 */
import type { Machine } from '../machine/machine.ts';
import type { StockServer } from '../program.ts';
import { compileProgram } from './emscripten.ts';
import { findImage } from './image.ts';
import { ScriptError } from './script.ts';
import { PostgresServer } from './server.ts';

export type LoadedServer =
  | { readonly kind: 'loaded'; readonly start: (machine: Machine) => StockServer }
  /** `reason` is the end of a sentence about the file. */
  | { readonly kind: 'refused'; readonly reason: string };

/** Does all that needs real files, since a step may not read them. */
export function loadPostgres(sql: string): LoadedServer {
  compileProgram('pglite');
  try {
    const prepared = { image: findImage(sql), sql };
    return { kind: 'loaded', start: (machine) => new PostgresServer(machine, prepared) };
  } catch (error) {
    if (error instanceof ScriptError) return { kind: 'refused', reason: error.message };
    throw error;
  }
}
