/** The tasks that every role with a model offers. A compute thread loads this file without the roles. */
import { makeValidator } from '../../authoring/protocols/schemas/acceptance.ts';
import type { TaskDefinition } from '../../kernel/node/tasks.ts';
import { learningTasks } from '../../ml/tasks/tasks.ts';

/** Training, merging and evaluation. Their inputs are checked against their schemas, in the same way as messages. */
export const frequentTasks: readonly TaskDefinition[] = learningTasks.map((task) => task.checkedBy(makeValidator));
