/** The queue of trainings in a scenario with `invite`. A deployed node loads only this file of the folder. */
import * as Schema from 'effect/Schema';
import { trainingQueue } from '../../../actors/learning/queue/queue.ts';
import { trainingOperations } from '../../../protocols/learning/training-operations.ts';
import type { QueuedWork } from '../../../scenario/invitations/stewardship.ts';

const submit = trainingOperations['training.submit'];

export const queuedWork: QueuedWork = {
  extension: trainingQueue,
  operations: {
    ...trainingQueue.operations,
    // `scenario` may also be a path, and is the file itself by default.
    'training.submit': {
      ...submit,
      input: Schema.Struct({ scenario: Schema.optionalKey(Schema.String), set: submit.input.fields.set }),
    },
  },
  simulate: async () => (await import('./simulated-work.ts')).simulatedWork,
};
