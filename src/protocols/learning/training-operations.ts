/**
 * The operations by which an owner manages the trainings of a network with a signed roster. The node's process answers
 * them, and not the actor of its role.
 */
import * as Schema from 'effect/Schema';

/** Files travel in pieces of this size, between nodes and through the API. */
export const filePieceBytes = 1_048_576;
export const trainingFileBytesMax = 8 * 1_073_741_824;

const about = (description: string): { readonly description: string } => ({ description });
const Digest = Schema.String.check(Schema.isPattern(/^[\da-f]{64}$/u, { expected: 'a SHA-256 in hexadecimal' }));
const Size = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: trainingFileBytesMax }));

/** A name that is safe in a file's path, because every node uses it as part of one. */
export const PlainName = Schema.String.check(
  Schema.isPattern(/^[a-z\d][a-z\d.-]{0,127}$/u, { expected: 'a name in lower case' }),
);

export const TrainingFile = Schema.Struct({ name: PlainName, sha256: Digest, bytes: Size }).annotate({
  identifier: 'TrainingFile',
});
export type TrainingFile = typeof TrainingFile.Type;

/** A training never returns to an earlier state. The last three are ends. */
export const trainingStates = ['queued', 'preparing', 'running', 'stopping', 'finished', 'stopped', 'failed'] as const;

export const hasTrainingEnded = ({ state }: { readonly state: (typeof trainingStates)[number] }): boolean =>
  state === 'finished' || state === 'stopped' || state === 'failed';

export const trainingFields = {
  number: Schema.Int.annotate(about('Its place in the queue, from 1.')),
  name: PlainName,
  state: Schema.Literals(trainingStates),
  round: Schema.NullOr(Schema.Int),
  reason: Schema.NullOr(Schema.String).annotate(about('Why it has failed or stopped.')),
  files: Schema.Array(TrainingFile).annotate(about('Its results, once it has ended.')),
};

const Listed = Schema.Struct({
  ...trainingFields,
  waitsFor: Schema.Array(Schema.String).annotate(about('Until it has ended: the nodes that the registrar misses.')),
  waiting: Schema.optionalKey(
    Schema.Array(Schema.String).annotate(
      about('At the registrar: for whom a round has waited for some seconds, in sentences.'),
    ),
  ),
  declined: Schema.Array(Schema.Struct({ node: Schema.String, reason: Schema.String })).annotate(
    about('The registrar knows this of all nodes, and any other node of itself.'),
  ),
}).annotate({ identifier: 'ListedTraining' });
/**
 * One of the trainings of a network.
 *
 * @interface
 */
export type ListedTraining = typeof Listed.Type;

export const trainingQueueOperations = {
  'training.list': {
    about: 'All trainings of the network, and the nodes of the next one.',
    changes: false,
    input: Schema.Struct({}),
    result: Schema.Struct({
      trainings: Schema.Array(Listed),
      nodes: Schema.Array(Schema.String),
      /**
       * If carriers relay some nodes' frames: the scenario keys that place the nodes, as JSON. They replace those of a
       * submitted scenario.
       */
      placing: Schema.optionalKey(Schema.String),
    }),
  },
  'training.submit': {
    about: 'Adds a training to the queue of the registrar.',
    changes: true,
    input: Schema.Struct({
      scenario: Schema.String.annotate(about('The text of a scenario file.')),
      set: Schema.optionalKey(Schema.Array(Schema.String).annotate(about('Changes, each as PATH=VALUE.'))),
      summary: Schema.optionalKey(Digest),
    }),
    result: Listed,
  },
  'training.upload': {
    about: 'Takes a piece of the summary for a submission. Without a summary, the registrar makes one.',
    changes: true,
    input: Schema.Struct({ sha256: Digest, offset: Size, content: Schema.Uint8Array }),
    result: Schema.Struct({ received: Size }),
  },
  'training.stop': {
    about: 'Stops a training after its current round; with force at once, and without a model.',
    changes: true,
    input: Schema.Struct({ number: Schema.Int, force: Schema.optionalKey(Schema.Boolean) }),
    result: Listed,
  },
  'training.read': {
    about: 'Up to 1 MiB of a result of a training.',
    // A model is private, so this needs the token.
    changes: true,
    input: Schema.Struct({ number: Schema.Int, file: PlainName, offset: Size }),
    result: Schema.Struct({ content: Schema.Uint8Array }),
  },
} as const;
