/**
 * The messages of a secure sum. In each of five steps the server asks and the client answers. Bodies are blobs, and only acts read them.
 *
 * | step    | request                            | answer                                 |
 * | keys    | `clients`: all that are invited    | fresh public keys, signed              |
 * | shares  | the keys of the client's group     | an encrypted share for each neighbour  |
 * | mask    | the shares for this client         | the masked vector                      |
 * | confirm | `clients`: the group's survivors   | a signature of that list               |
 * | unmask  | the signatures of the group        | the shares that unmask the list's sum  |
 */
import * as Schema from 'effect/Schema';
import type { BlobRef } from '../../kernel/blobs.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { BlobRefSchema, CountSchema, defineMessage, NodeIdSchema } from '../define.ts';
import type { LargestBlob, MessageDefinition } from '../define.ts';
import { clientsMax } from './options.ts';

export const sumSteps = ['keys', 'shares', 'mask', 'confirm', 'unmask'] as const;
export type SumStep = (typeof sumSteps)[number];

type Place = { readonly round: number; readonly attempt: number; readonly step: SumStep };
export type SumAsked = Place & { readonly kind: 'SumAsked'; readonly clients?: readonly NodeId[]; readonly body?: BlobRef };
/** Without a body, the client declines and is not waited for. */
export type SumAnswered = Place & { readonly kind: 'SumAnswered'; readonly body: BlobRef | null };
export type SecureSumMessage = SumAsked | SumAnswered;

export const ClientsSchema = Schema.Array(NodeIdSchema).check(Schema.isMaxLength(clientsMax));
const place = { round: CountSchema, attempt: CountSchema, step: Schema.Literals(sumSteps) };

export function secureSumMessages(largestBlob?: LargestBlob): readonly MessageDefinition[] {
  const request = { ...place, clients: Schema.optionalKey(ClientsSchema), body: Schema.optionalKey(BlobRefSchema) };
  return [
    defineMessage('SumAsked', request, Object.keys(place), { largestBlob }),
    defineMessage('SumAnswered', { ...place, body: Schema.NullOr(BlobRefSchema) }, Object.keys(place), { largestBlob }),
  ];
}

export const answerTo = ({ round, attempt, step }: Place, body: BlobRef | null): SumAnswered =>
  ({ kind: 'SumAnswered', round, attempt, step, body });
