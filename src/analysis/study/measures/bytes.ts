/**
 * The bytes that measures count. `with: { without: [KIND] }` leaves out kinds of messages, such as those that hand out
 * data.
 */
import * as Schema from 'effect/Schema';
import type { ValueMap } from '../../../kernel/codec.ts';
import { nearestWord } from '../../../scenario/nearest-word.ts';
import { messagesByKind } from '../../../scenario/registry.ts';
import type { Counters } from '../../../simulator/watching/recorder.ts';
import type { StudyMeasure } from './define.ts';

export const bytesWords = { without: Schema.optionalKey(Schema.Array(Schema.String)) } as const;

const leftOut = ({ without = [] }: ValueMap): readonly string[] => without as readonly string[];

/** The bytes of all messages, except the kinds that the measure's `without` names. */
export const bytesSent = ({ bytesByKind }: Readonly<Counters>, parameters: ValueMap): number =>
  [...bytesByKind].reduce((sum, [kind, bytes]) => (leftOut(parameters).includes(kind) ? sum : sum + bytes), 0);

export const refuseUnknownMessage: NonNullable<StudyMeasure['refuse']> = (parameters, registry) => {
  const known = messagesByKind(registry);
  const unknown = leftOut(parameters).find((kind) => !known.has(kind));
  if (unknown === undefined) return undefined;
  const nearest = nearestWord(unknown, known.keys());
  return { message: `no role sends "${unknown}"`, ...(nearest === undefined ? {} : { nearest }) };
};
