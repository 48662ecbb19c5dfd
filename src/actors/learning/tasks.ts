/** The tasks that workers and aggregators may start. `checkedBy` checks a task's input against its schema. */
import { makeValidator } from '../../authoring/protocols/schemas/acceptance.ts';
import type { TaskDefinition } from '../../kernel/node/tasks.ts';
import { leakageTask } from '../../ml/tasks/leakage-task.ts';
import { addMaskedTask, mergeTotalsTask, zeroUpdateTask } from '../../protocols/learning/private-training/tasks.ts';
import { tryTrainerTask } from '../../protocols/learning/private-training/trial.ts';
import { noteAttendanceTask, readStandingsTask } from '../../protocols/learning/round-commit/attendance.ts';
import { noteTrialsTask, selectTask } from '../../protocols/learning/round-commit/selection-tasks.ts';
import { admittedLists, countedLists, selectedLists } from '../../protocols/learning/round-commit/worker-lists.ts';
import { frequentTasks } from './frequent-tasks.ts';
import { guardedTasks } from './guarded-tasks.ts';

export const roleTasks: readonly TaskDefinition[] = frequentTasks;

export const workerTasks: readonly TaskDefinition[] = [...roleTasks, ...guardedTasks, zeroUpdateTask, tryTrainerTask];

export const aggregatorTasks: readonly TaskDefinition[] = [
  ...roleTasks,
  countedLists.write,
  countedLists.read,
  admittedLists.write,
  admittedLists.read,
  selectedLists.read,
  selectTask,
  noteTrialsTask,
  noteAttendanceTask,
  readStandingsTask,
  addMaskedTask,
  mergeTotalsTask.checkedBy(makeValidator),
  leakageTask,
];
