/** What a client and a server of layers tell each other. A session is one request's use of one span on one server. */
import * as Schema from 'effect/Schema';
import { limits } from '../../kernel/limits.ts';
import type { Sampling } from '../../ml/transformer/sampling.ts';
import { between, CountSchema, defineMessage, DigestSchema, listOf, type MessageDefinition } from '../define.ts';

/** The activations of a step travel inside its frame, because a blob would cost a live node another round trip. */
export const stepBytesMax = 60 * 1024;
export const stepTokensMax = 256;

/** Float32 numbers, little-endian, cut anywhere. */
export type Chunks = readonly Uint8Array[];

export const samplingFields = {
  temperature: Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 100 })),
  topK: between(0, 0xffff_ffff),
  topP: Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 1 })),
  seed: between(0, 0xffff_ffff),
};

export const refusalReasons = [
  'otherModel',
  'notHeld',
  'full',
  'unknownSession',
  'badStep',
  'failed',
  'noCredit',
] as const;
export type RefusalReason = (typeof refusalReasons)[number];

/**
 * A client has one step of a session under way. `step` counts them from 1, so that a repeated step is computed once.
 */
type OfStep = { readonly session: string; readonly step: number };

/**
 * A span takes tokens if it begins with the embedding, and gives tokens if it ends with the head. The other list is
 * empty.
 */
export type Payload = { readonly tokens: readonly number[]; readonly activations: Chunks };

export type LayerStep = OfStep &
  Payload & {
    readonly kind: 'LayerStep';
    /** The digest of the manifest. */
    readonly model: string;
    readonly from: number;
    readonly to: number;
    /** Of the first new token: 0 opens the session, and a position that it has passed rolls it back. */
    readonly position: number;
    /** The digest of the tokens up to the last new one. */
    readonly prefix: string;
    /** Asks the head for the token after each of the `last` new ones. */
    readonly draw: { readonly sampling: Sampling; readonly last: number } | null;
  };

export type LayerStepDone = OfStep & Payload & { readonly kind: 'LayerStepDone' };
export type LayerStepRefused = OfStep & { readonly kind: 'LayerStepRefused'; readonly reason: RefusalReason };
export type LayerSessionClosed = { readonly kind: 'LayerSessionClosed'; readonly session: string };
export type InferenceMessage = LayerStep | LayerStepDone | LayerStepRefused | LayerSessionClosed;

const session = Schema.String.check(Schema.isPattern(/^[0-9]{1,16}\.[0-9]{1,16}$/u));
const ofStep = { session, step: CountSchema };
const payload = {
  tokens: listOf(CountSchema, stepTokensMax),
  activations: listOf(Schema.Uint8Array.check(Schema.isMaxLength(limits.inlineValueBytesMax)), 2 * stepTokensMax),
};
const draw = Schema.NullOr(Schema.Struct({ sampling: Schema.Struct(samplingFields), last: between(1, stepTokensMax) }));
const span = { model: DigestSchema, from: CountSchema, to: CountSchema };

export const inferenceMessages: readonly MessageDefinition[] = [
  defineMessage(
    'LayerStep',
    { ...ofStep, ...span, position: CountSchema, prefix: DigestSchema, ...payload, draw },
    ['session', 'step'],
    {
      exact: true,
    },
  ),
  defineMessage('LayerStepDone', { ...ofStep, ...payload }, ['session', 'step']),
  defineMessage('LayerStepRefused', { ...ofStep, reason: Schema.Literals(refusalReasons) }, ['session', 'step']),
  defineMessage('LayerSessionClosed', { session }, ['session']),
];
