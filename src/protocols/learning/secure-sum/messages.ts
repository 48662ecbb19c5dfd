/**
 * The messages of a secure sum. In each step the server asks and the client answers. Bodies are blobs, and only acts
 * read them.
 *
 * | step    | request                            | answer                                 |
 * | keys    | the `Sum`                          | fresh public keys, signed              |
 * | shares  | the keys of the client's group     | an encrypted share for each neighbour  |
 * | deliver | the shares for this client         | an empty body: it can mask now         |
 * | confirm | the survivors of its group         | a signature of that list               |
 * | unmask  | the signatures of the group        | the shares that unmask the list's sum  |
 *
 * Between `deliver` and `confirm`, the application brings the masked vectors to the server, by any route that adds them
 * up.
 */
import * as Schema from 'effect/Schema';
import type { BlobRef } from '../../../kernel/blobs.ts';
import { BlobRefSchema, CountSchema, defineMessage, type LargestBlob, type MessageDefinition } from '../../define.ts';

export const sumSteps = ['keys', 'shares', 'deliver', 'confirm', 'unmask'] as const;
export type SumStep = (typeof sumSteps)[number];

export type Place = { readonly round: number; readonly attempt: number; readonly step: SumStep };
export type SumAsked = Place & { readonly kind: 'SumAsked'; readonly body: BlobRef };
export type SumAnswered = Place & { readonly kind: 'SumAnswered'; readonly body: BlobRef };
/** The client will not answer this step, and is not waited for. */
export type SumDeclined = Place & { readonly kind: 'SumDeclined'; readonly reason: string };
export type SecureSumMessage = SumAsked | SumAnswered | SumDeclined;

const place = { round: CountSchema, attempt: CountSchema, step: Schema.Literals(sumSteps) };
const key = Object.keys(place);

export const secureSumMessages = (largestBlob: LargestBlob): readonly MessageDefinition[] => [
  defineMessage('SumAsked', { ...place, body: BlobRefSchema }, key, { largestBlob }),
  defineMessage('SumAnswered', { ...place, body: BlobRefSchema }, key, { largestBlob }),
  defineMessage('SumDeclined', { ...place, reason: Schema.String.check(Schema.isMaxLength(512)) }, key),
];
