/** The queue of trainings in a scenario with `invite`. A deployed node loads only this file of the folder. */
import * as Schema from 'effect/Schema';
import { trainingQueue } from '../../../actors/learning/queue/queue.ts';
import { trainingQueueOperations } from '../../../protocols/learning/training-operations.ts';
import type { JobQueue } from '../../../scenario/invitations/stewardship.ts';

const submit = trainingQueueOperations['training.submit'];

const answer = {
  changes: true,
  input: Schema.Struct({ number: Schema.Int.check(Schema.isGreaterThan(0)) }),
  result: Schema.Null,
};

/** What the owner of a simulated site does about a training. A live owner uses `orrery node training`. */
const ownerOperations = {
  'training.approve': { ...answer, about: "A site's owner approves a training." },
  'training.decline': { ...answer, about: "A site's owner declines a training." },
  'training.ignore': { ...answer, about: "A site's owner leaves a training without an answer." },
};

/** Whether a call of a scenario goes to a site's owner, and not to its steward. */
export const isOwnerOperation = (name: string): boolean => Object.hasOwn(ownerOperations, name);

export const jobQueue: JobQueue = {
  extension: trainingQueue,
  operations: {
    ...trainingQueue.operations,
    ...ownerOperations,
    // `scenario` may also be a path, and is the file itself by default.
    'training.submit': {
      ...submit,
      input: Schema.Struct({ scenario: Schema.optionalKey(Schema.String), set: submit.input.fields.set }),
    },
  },
  loadSimulation: async () => (await import('./simulated-queue.ts')).simulatedQueue,
};
