/** What the roles and systems that train in local steps (protocols/learning/learner) have in common. */
import type { TaskDefinition } from '../../kernel/tasks.ts';
import { sumVectorsTask } from '../../ml/tasks/sum-vectors.ts';
import { acceptanceOf } from '../../protocols/acceptance.ts';
import { roleTasks } from './tasks.ts';

export const learnerTasks: readonly TaskDefinition[] = [...roleTasks, sumVectorsTask.checkedBy(acceptanceOf)];

export { learnerProgress } from './learner-progress.ts';
