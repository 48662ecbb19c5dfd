/**
 * Messages between a parameter server and its workers. Version 0 is the first model, and round N makes version N.
 *
 * Only workers repeat themselves, and only small questions. A stream keeps its order, so the answer to a question shows
 * whether a model or an update before it was lost. No blob is sent again because a slow link is still carrying it.
 */
import * as Schema from 'effect/Schema';
import type { ValueMap } from '../../kernel/codec.ts';
import { updateBytes } from '../../ml/tasks/compressed-updates.ts';
import { BlobRefSchema, CountSchema, defineMessage, type MessageIn, type Writable } from '../define.ts';
import { lengthOf } from '../learning/learner/options.ts';
import { asynchronousOptionsOf, formOf } from './options.ts';

const [assignment, version, copies] = [CountSchema, CountSchema, CountSchema];
const largestModel = (config: ValueMap): number => 4 * lengthOf(asynchronousOptionsOf(config));
const largestUpdate = (config: ValueMap): number => updateBytes(formOf(asynchronousOptionsOf(config)));

/** Worker: I want a model to train on. `after` is the last assignment that I have finished or given up, or 0. */
export type AssignmentRequested = Writable<typeof assignmentRequested.Type>;
const assignmentRequested = defineMessage('AssignmentRequested', { after: assignment }, ['after']);

export type AssignmentGiven = Writable<typeof assignmentGiven.Type>;
const assignmentGiven = defineMessage(
  'AssignmentGiven',
  { assignment, version, weights: BlobRefSchema },
  ['assignment'],
  {
    largestBlob: largestModel,
    exact: true,
  },
);

/** Server, to a request: I have sent you this assignment. A worker that lacks it gives it up. */
export type AssignmentPending = Writable<typeof assignmentPending.Type>;
const assignmentPending = defineMessage('AssignmentPending', { assignment }, ['assignment']);

/** Worker: my training failed, so let another worker have my place. */
export type AssignmentReturned = Writable<typeof assignmentReturned.Type>;
const assignmentReturned = defineMessage('AssignmentReturned', { assignment }, ['assignment']);

/** Worker: the change that training made to the model of this version. */
export type ResultSubmitted = Writable<typeof resultSubmitted.Type>;
const resultSubmitted = defineMessage(
  'ResultSubmitted',
  { assignment, version, update: BlobRefSchema },
  ['assignment'],
  {
    largestBlob: largestUpdate,
    exact: true,
  },
);

/** Worker: what became of my result? `copies` counts how often it was sent. */
export type ResultQueried = Writable<typeof resultQueried.Type>;
const resultQueried = defineMessage('ResultQueried', { assignment, copies }, ['assignment']);

/** Server, to a query: none of these copies has arrived. */
export type ResultMissed = Writable<typeof resultMissed.Type>;
const resultMissed = defineMessage('ResultMissed', { assignment, copies }, ['assignment']);

/** Server: the update is on my disk and counts once, or it never counts. */
export type ResultJudged = Writable<typeof resultJudged.Type>;
const resultJudged = defineMessage('ResultJudged', { assignment, isCounted: Schema.Boolean }, ['assignment']);

/** Server: the training is over. */
export type AssignmentsEnded = Writable<typeof assignmentsEnded.Type>;
const assignmentsEnded = defineMessage('AssignmentsEnded', {});

export const asynchronousMessages = [
  assignmentRequested,
  assignmentGiven,
  assignmentPending,
  assignmentReturned,
  resultSubmitted,
  resultQueried,
  resultMissed,
  resultJudged,
  assignmentsEnded,
];
export type AsynchronousMessage = Writable<MessageIn<typeof asynchronousMessages>>;
