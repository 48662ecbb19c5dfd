/**
 * An owner's approval of one training, by two files in the node's folder: the node writes what it is asked to do, and
 * `orrery node training approve` or `decline` writes the answer.
 */
import { hash } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import { readOptionalFile } from '../../../platform/optional-file.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { replaceFile } from '../../../platform/whole-file.ts';
import type { TrainingEntry } from '../../../protocols/learning/queue/list.ts';

const requestName = 'approval-request.json';
const answerName = 'approval.json';

const Request = Schema.Struct({
  number: Schema.Int,
  name: Schema.String,
  digest: Schema.String,
  /** The scenario's text, and what the site has found when it read its data for it. */
  scenario: Schema.String,
  notes: Schema.Array(Schema.String),
  /** The digest of the submitted code, if the notes show any. */
  code: Schema.optionalKey(Schema.String),
});
export type ApprovalRequest = typeof Request.Type;

const Answer = Schema.Struct({ digest: Schema.String, isApproved: Schema.Boolean, code: Request.fields.code });

/** Covers the scenario and the first weights, so that an answer counts for no other training. */
export const digestOfTraining = ({ id, scenario, summary }: TrainingEntry): string =>
  hash('sha256', JSON.stringify([id, scenario.sha256, summary?.sha256]));

function readJson<Type>(path: string, schema: Schema.Codec<Type>, remedy: string): Type | undefined {
  const bytes = readOptionalFile(FolderRefused, path);
  if (bytes === undefined) return undefined;
  const decoded = Schema.decodeUnknownOption(Schema.fromJsonString(schema))(bytes.toString());
  if (Option.isSome(decoded)) return decoded.value;
  throw new FolderRefused(`${path} is damaged: ${remedy}`, path);
}

export function saveRequest(folder: string, request: ApprovalRequest): void {
  replaceFile(join(folder, requestName), JSON.stringify(request));
}

export function removeRequest(folder: string): void {
  rmSync(join(folder, requestName), { force: true });
}

/** Undefined if no training waits for an answer. Throws `FolderRefused`. */
export const readRequest = (folder: string): ApprovalRequest | undefined =>
  readJson(join(folder, requestName), Request, 'start the node again');

export function saveAnswer(folder: string, { digest, code }: ApprovalRequest, isApproved: boolean): void {
  replaceFile(join(folder, answerName), JSON.stringify({ digest, isApproved, code }), { flush: true });
}

/** Whether the owner has approved the training; undefined if there is no answer, or one that cannot be read. */
export function readAnswer(folder: string, digest: string, warn?: (words: string) => void): boolean | undefined {
  try {
    const answer = readJson(join(folder, answerName), Answer, 'answer again');
    return answer?.digest === digest ? answer.isApproved : undefined;
  } catch (error) {
    if (!(error instanceof FolderRefused)) throw error;
    warn?.(error.message);
    return undefined;
  }
}

/** The digest of the code that the owner was shown for the last answer, if any. Throws `FolderRefused`. */
export const readShownCode = (folder: string): string | undefined =>
  readJson(join(folder, answerName), Answer, 'answer again')?.code;
