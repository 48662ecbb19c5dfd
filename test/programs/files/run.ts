/** Runs the program `app`, which has `fs`, `fsp` and `sleep`, under faults. */
import type { ScenarioRun } from '../../../src/testing/testing.ts';
import { runPrograms } from '../../support/programs/programs.ts';

export const imports = `
  import fs from 'node:fs';
  import fsp from 'node:fs/promises';
  import { setTimeout as sleep } from 'node:timers/promises';`;

export function run(program: string, faults: object[], words: object = {}): Promise<ScenarioRun> {
  const named = faults.map((fault, index) => ({ id: `fault-${index}`, ...fault }));
  return runPrograms({ app: imports + program }, { faults: named, ...words }, { seed: 1 });
}
