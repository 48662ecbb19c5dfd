/** Accidents of real processes: SIGKILL, and a small file system that SQLite and child processes fill too. */
// This module must run before the imports below.
import './watch-from-start.ts';
import { test } from 'vitest';
import { canMount, realMachine } from './machines.ts';
import { expectSurvival } from './suite.ts';
import { fetchingData, writersWithProcesses, writersWithWorkers } from './writers-with-processes.ts';
import { writers } from './writers.ts';

const drawsMax = Number(process.env['ORRERY_ACCIDENTS'] ?? 1);
const lacksMounts = !canMount();
const withDatabase = writers.filter(({ line }) =>
  /^(?:backup|restore|peer start|privacy (?:enrol|delete|reset))/u.test(line),
);

// simulated.long.test.ts tries these with the user's files, and after an edit.
for (const writer of [...withDatabase, ...writersWithWorkers]) {
  test.skipIf(lacksMounts)(`orrery ${writer.line} (needs mount namespaces)`, () =>
    expectSurvival(writer, realMachine, drawsMax, { onlyAccidents: true }),
  );
}

for (const writer of writersWithProcesses) {
  test.skipIf(lacksMounts)(`orrery ${writer.line} (needs mount namespaces)`, () =>
    expectSurvival(writer, realMachine, drawsMax),
  );
}

test.skipIf(lacksMounts || process.env['ORRERY_DATA'] === undefined)(
  'orrery data fetch (needs mount namespaces and ORRERY_DATA)',
  () => expectSurvival(fetchingData, realMachine, drawsMax),
);
