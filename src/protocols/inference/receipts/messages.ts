/**
 * The four steps of a receipt: the client asks, the server signs, the client countersigns, and the server has it on its
 * disk.
 */
import * as Schema from 'effect/Schema';
import {
  CountSchema,
  defineMessage,
  DigestSchema,
  listOf,
  type MessageIn,
} from '../../../authoring/protocols/message-definitions.ts';
import { ChainSignatureSchema } from '../../chain/simplex/votes.ts';
import { ReceiptSchema, shareFields } from './receipt.ts';

/** Steps that one receipt adds to the one before. */
export const stepsPerReceiptMax = 256;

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
const signed = { receipt: ReceiptSchema, signature: ChainSignatureSchema };

/**
 * `after` is the receipt of this share that the client countersigned last. The answer repeats `ask`, which counts a
 * client's questions.
 */
export type ReceiptWanted = typeof receiptWanted.Type;
const receiptWanted = defineMessage('ReceiptWanted', wanted, ['ask'], inline);

/**
 * `steps` are those of the question that the server knows. The receipt extends `after`, or begins a new serial number.
 */
export type ReceiptSigned = typeof receiptSigned.Type;
const receiptSigned = defineMessage('ReceiptSigned', { ask: CountSchema, steps, ...signed }, ['ask'], inline);

/** The server knows none of the steps, as after a restart. */
export type WorkUnknown = typeof workUnknown.Type;
const workUnknown = defineMessage('WorkUnknown', { ask: CountSchema }, ['ask'], inline);

/**
 * A receipt that the client has signed. It has the server's signature too, so that a restarted server can tell that it
 * offered this receipt.
 */
export type ReceiptCountersigned = typeof receiptCountersigned.Type;
const receiptCountersigned = defineMessage(
  'ReceiptCountersigned',
  { ...signed, countersignature: ChainSignatureSchema },
  [],
  inline,
);

export type ReceiptKept = typeof receiptKept.Type;
const receiptKept = defineMessage('ReceiptKept', name, [], inline);

export const receiptMessages = [receiptWanted, receiptSigned, workUnknown, receiptCountersigned, receiptKept];
export type ReceiptMessage = MessageIn<typeof receiptMessages>;
