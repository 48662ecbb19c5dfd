/**
 * The four steps of a receipt: the client asks, the server signs, the client countersigns, and the server has it on its
 * disk.
 */
import * as Schema from 'effect/Schema';
import { SignatureSchema } from '../../chain/simplex/votes.ts';
import { CountSchema, defineMessage, DigestSchema, listOf } from '../../define.ts';
import { ReceiptSchema, shareFields, type Receipt, type Salted } from './receipt.ts';

/** Steps that one receipt adds to the one before. */
export const stepsPerReceiptMax = 256;

export type ReceiptName = { readonly serial: number; readonly units: number };

/**
 * `after` is the receipt of this share that the client countersigned last. The answer repeats `ask`, which counts a
 * client's questions.
 */
export type ReceiptWanted = Salted & {
  readonly kind: 'ReceiptWanted';
  readonly ask: number;
  readonly after: ReceiptName | null;
  readonly steps: readonly string[];
};
/**
 * `steps` are those of the question that the server knows. The receipt extends `after`, or begins a new serial number.
 */
export type ReceiptSigned = {
  readonly kind: 'ReceiptSigned';
  readonly ask: number;
  readonly steps: readonly string[];
  readonly receipt: Receipt;
  readonly signature: Uint8Array;
};
/** The server knows none of the steps, as after a restart. */
export type WorkUnknown = { readonly kind: 'WorkUnknown'; readonly ask: number };
/** It has the server's signature too, so that a server which has restarted can tell that it offered this receipt. */
export type ReceiptCountersigned = {
  readonly kind: 'ReceiptCountersigned';
  readonly receipt: Receipt;
  readonly signature: Uint8Array;
  readonly countersignature: Uint8Array;
};
export type ReceiptKept = ReceiptName & { readonly kind: 'ReceiptKept' };

export type ReceiptMessage = ReceiptWanted | ReceiptSigned | WorkUnknown | ReceiptCountersigned | ReceiptKept;

const inline = { exact: true, blobsMax: 0 };
const name = { serial: CountSchema, units: CountSchema };
const steps = listOf(Schema.String.check(Schema.isMaxLength(40)), stepsPerReceiptMax).check(Schema.isMinLength(1));
const wanted = {
  ...shareFields,
  salt: DigestSchema,
  ask: CountSchema,
  after: Schema.NullOr(Schema.Struct(name)),
  steps,
};
const signed = { receipt: ReceiptSchema, signature: SignatureSchema };

export const receiptMessages = [
  defineMessage('ReceiptWanted', wanted, ['ask'], inline),
  defineMessage('ReceiptSigned', { ask: CountSchema, steps, ...signed }, ['ask'], inline),
  defineMessage('WorkUnknown', { ask: CountSchema }, ['ask'], inline),
  defineMessage('ReceiptCountersigned', { ...signed, countersignature: SignatureSchema }, [], inline),
  defineMessage('ReceiptKept', name, [], inline),
];
