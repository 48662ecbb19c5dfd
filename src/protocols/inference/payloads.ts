/**
 * Encodes rows for messages, and decodes them. A *row* is the data of one position: a token, or its activations
 * (transcript.ts).
 */
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import { limits } from '../../kernel/limits.ts';
import type { TransformerShape } from '../../ml/transformer/shape.ts';
import { stepBytesMax, stepTokensMax, type Chunks, type Payload } from './messages.ts';
import type { Row } from './transcript.ts';

const rowBytesOf = ({ width }: TransformerShape): number => 4 * width;

/** How many tokens fit into one step; 0 for a model that is too wide. */
export const stepTokensOf = (shape: TransformerShape): number =>
  Math.min(stepTokensMax, Math.floor(stepBytesMax / rowBytesOf(shape)));

function cut(bytes: Uint8Array, length: number): Uint8Array[] {
  return Array.from({ length: Math.ceil(bytes.length / length) }, (_, index) =>
    bytes.subarray(index * length, (index + 1) * length),
  );
}

export function payloadOf(rows: readonly Row[]): Payload {
  return {
    tokens: rows.filter((row) => typeof row === 'number'),
    activations: rows.flatMap((row) => (typeof row === 'number' ? [] : cut(row, limits.inlineValueBytesMax))),
  };
}

const bytesIn = (chunks: Chunks): number => chunks.reduce((sum, { length }) => sum + length, 0);

/** NaN and the infinities have all bits of the exponent set. */
function areFinite(chunks: Chunks): boolean {
  const bytes = chunks.length === 1 ? chunks[0]! : concatBytes(...chunks);
  for (let at = 3; at < bytes.length; at += 4) if ((bytes[at]! & 0x7f) === 0x7f && bytes[at - 1]! >= 0x80) return false;
  return true;
}

/** How many positions a payload of tokens, or one of activations, holds; null if it is not well-formed. */
export function positionsIn(
  shape: TransformerShape,
  { tokens, activations }: Payload,
  hasTokens: boolean,
): number | null {
  if (hasTokens) {
    return activations.length === 0 && tokens.every((token) => token < shape.vocabulary) ? tokens.length : null;
  }
  const count = bytesIn(activations) / rowBytesOf(shape);
  return tokens.length === 0 && Number.isInteger(count) && areFinite(activations) ? count : null;
}

/** The rows of a payload, each a token or its activations. The payload must be well-formed. */
export function rowsOf(shape: TransformerShape, { tokens, activations }: Payload): readonly Row[] {
  return activations.length === 0 ? tokens : cut(concatBytes(...activations), rowBytesOf(shape));
}
