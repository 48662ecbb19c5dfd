/**
 * Describes the *base* of a model: its frozen tensors, such as a pretrained network, which every node makes or loads
 * for itself. No update, round or model file contains them.
 */
import * as Schema from 'effect/Schema';
import { printable, printableJson } from '../../kernel/text/plain-words.ts';

const Digest = Schema.String.check(Schema.isPattern(/^[\da-f]{64}$/u));

export const Base = Schema.Struct({
  /** What a user of the model must load, such as "distilbert/distilgpt2". */
  name: Schema.String.check(Schema.isMinLength(1), Schema.isMaxLength(200)),
  /** The digest of the tensors' names, shapes and values. */
  sha256: Digest,
  /** The digest that also covers the model's drawn tensors. Up to 0.4.0, those were part of the base. */
  sha256WithDrawn: Schema.optionalKey(Digest),
  /** A loader takes a module's parameters that the file lacks for the base. For these tensors, the opposite holds. */
  exceptions: Schema.optionalKey(
    Schema.Array(Schema.String.check(Schema.isMaxLength(256))).check(Schema.isMaxLength(4_096)),
  ),
});
export type Base = typeof Base.Type;

/** The keys of a model file's metadata that say which base it needs. */
export const baseMarks = {
  name: 'orrery.base',
  sha256: 'orrery.base.sha256',
  exceptions: 'orrery.base.exceptions',
} as const;

export const baseWords = (base: Base | undefined): string =>
  base === undefined ? 'no base' : `the base ${printableJson(base.name)} (${printable(base.sha256.slice(0, 12))})`;
