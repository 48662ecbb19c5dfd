/** What the owner of a client may ask of it. The owner tokenises and decodes, so no text reaches the node. */
import * as Schema from 'effect/Schema';
import type { NodeId } from '../../kernel/ids.ts';
import type { TransformerShape } from '../../ml/transformer/shape.ts';
import { between, CountSchema } from '../define.ts';
import { samplingFields } from './messages.ts';
import type { Ending } from './observations.ts';

const request = Schema.String.check(Schema.isMaxLength(40));

/** Reading needs the owner's token too (`changes`), because the tokens are private. */
export const inferenceOperations = {
  'inference.begin': {
    about: 'Begins to generate tokens after a prompt. Declines with busy, contextTooLong or badToken.',
    changes: true,
    input: Schema.Struct({
      prompt: Schema.Array(CountSchema).check(Schema.isMinLength(1)), tokensMax: between(1, 0xffff_ffff),
      sampling: Schema.Struct(samplingFields),
    }),
  },
  'inference.read': {
    about: 'Waits until a request has a token at the index `from`, or has ended. Declines with unknownRequest.',
    changes: true,
    input: Schema.Struct({ request, from: CountSchema }),
  },
  'inference.cancel': { about: 'Ends a request and forgets it.', changes: true, input: Schema.Struct({ request }) },
  'inference.model': { about: 'Describes the model, and the route that a request would take.', changes: false, input: Schema.Struct({}) },
} as const;

export type InputOf<Name extends keyof typeof inferenceOperations> = (typeof inferenceOperations)[Name]['input']['Type'];

export type BeginAnswer = { readonly request: string };

/** `end` is null while more may come. `words` explain a failure. An end token is not among the tokens. */
export type ReadAnswer = { readonly tokens: readonly number[]; readonly end: Ending | null; readonly words: string };

export type ModelAnswer = {
  readonly name: string;
  readonly digest: string;
  readonly shape: TransformerShape;
  /** The most tokens of a request with its prompt: the least of the model's context and the servers' caches. */
  readonly contextTokens: number;
  readonly endTokens: readonly number[];
  /** Whether each layer has enough servers: two where tokens are verified. */
  readonly ready: boolean;
  readonly route: readonly { readonly server: NodeId; readonly from: number; readonly to: number }[];
};
