/** Accidents at drawn places. ORRERY_ACCIDENTS sets how many places are tried for each accident. */
// This module must run before the imports below.
import './watch-from-start.ts';
import { beforeEach, test } from 'vitest';
import { skipWithout } from '../../support/platform.ts';
import { simulatedMachine } from './machines.ts';
import { expectSurvival } from './suite.ts';
import { writersWithWorkers } from './writers-with-processes.ts';
import { writers } from './writers.ts';

const drawsMax = Number(process.env['ORRERY_ACCIDENTS'] ?? 1);

beforeEach(() => skipWithout('linux'));

for (const writer of [...writers, ...writersWithWorkers]) {
  test(`orrery ${writer.line}`, () => expectSurvival(writer, simulatedMachine, drawsMax));
}
