/** The task that adds vectors with factors. It is apart from the frequent tasks, because federated rounds never load it. */
import { makeValidator } from '../../authoring/protocols/schemas/acceptance.ts';
import type { TaskDefinition } from '../../kernel/node/tasks.ts';
import { sumVectorsTask } from '../../ml/tasks/sum-vectors.ts';

export const sumTask: TaskDefinition = sumVectorsTask.checkedBy(makeValidator);
