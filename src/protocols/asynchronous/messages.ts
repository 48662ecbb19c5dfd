/**
 * Messages between a parameter server and its workers. Version 0 is the first model, and round N makes version N.
 *
 * Only workers repeat themselves, and only small questions. A stream keeps its order, so the answer to a question shows
 * whether a model or an update before it was lost. No blob is sent again because a slow link is still carrying it.
 */
import * as Schema from 'effect/Schema';
import type { BlobRef } from '../../kernel/blobs.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { updateBytes } from '../../ml/tasks/compressed-updates.ts';
import { BlobRefSchema, CountSchema, defineMessage, type MessageDefinition } from '../define.ts';
import { lengthOf } from '../learning/learner/options.ts';
import { asynchronousOptionsOf, formOf } from './options.ts';

/** Worker: I want a model to train on. `after` is the last assignment that I have finished or given up, or 0. */
export type AssignmentRequested = { kind: 'AssignmentRequested'; after: number };
export type AssignmentGiven = { kind: 'AssignmentGiven'; assignment: number; version: number; weights: BlobRef };
/** Server, to a request: I have sent you this assignment. A worker that lacks it gives it up. */
export type AssignmentPending = { kind: 'AssignmentPending'; assignment: number };
/** Worker: my training failed, so let another worker have my place. */
export type AssignmentReturned = { kind: 'AssignmentReturned'; assignment: number };
/** Worker: the change that training made to the model of this version. */
export type ResultSubmitted = { kind: 'ResultSubmitted'; assignment: number; version: number; update: BlobRef };
/** Worker: what became of my result? `copies` counts how often it was sent. */
export type ResultQueried = { kind: 'ResultQueried'; assignment: number; copies: number };
/** Server, to a query: none of these copies has arrived. */
export type ResultMissed = { kind: 'ResultMissed'; assignment: number; copies: number };
/** Server: the update is on my disk and counts once, or it never counts. */
export type ResultJudged = { kind: 'ResultJudged'; assignment: number; isCounted: boolean };
/** Server: the training is over. */
export type AssignmentsEnded = { kind: 'AssignmentsEnded' };

export type AsynchronousMessage =
  | AssignmentRequested
  | AssignmentGiven
  | AssignmentPending
  | AssignmentReturned
  | ResultSubmitted
  | ResultQueried
  | ResultMissed
  | ResultJudged
  | AssignmentsEnded;

const [assignment, version, copies] = [CountSchema, CountSchema, CountSchema];
const largestModel = (config: ValueMap): number => 4 * lengthOf(asynchronousOptionsOf(config));
const largestUpdate = (config: ValueMap): number => updateBytes(formOf(asynchronousOptionsOf(config)));

export const asynchronousMessages: readonly MessageDefinition[] = [
  defineMessage('AssignmentRequested', { after: assignment }, ['after']),
  defineMessage('AssignmentGiven', { assignment, version, weights: BlobRefSchema }, ['assignment'], {
    largestBlob: largestModel,
    exact: true,
  }),
  defineMessage('AssignmentPending', { assignment }, ['assignment']),
  defineMessage('AssignmentReturned', { assignment }, ['assignment']),
  defineMessage('ResultSubmitted', { assignment, version, update: BlobRefSchema }, ['assignment'], {
    largestBlob: largestUpdate,
    exact: true,
  }),
  defineMessage('ResultQueried', { assignment, copies }, ['assignment']),
  defineMessage('ResultMissed', { assignment, copies }, ['assignment']),
  defineMessage('ResultJudged', { assignment, isCounted: Schema.Boolean }, ['assignment']),
  defineMessage('AssignmentsEnded', {}),
];
