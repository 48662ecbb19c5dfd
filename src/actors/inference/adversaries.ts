/** Servers that compute honestly, and then send something else. */
import { defineAdversary, type AdversaryDefinition } from '../../authoring/actors/adversaries/define.ts';
import { choose, type Dice } from '../../kernel/draws.ts';
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import type { LayerStepDone, Payload } from '../../protocols/inference/messages.ts';
import { inferenceOptionsOf } from '../../protocols/inference/options.ts';
import { payloadOf } from '../../protocols/inference/payloads.ts';

/** `mark` differs from node to node, so that two of them do not collude by chance. */
type Memory = { readonly mark: number; readonly width: number; readonly vocabulary: number };

/** Undefined leaves the result as it is. */
type Forgery = (honest: Payload, memory: Memory, dice: Dice) => Partial<Payload> | undefined;

function defineForger(name: string, about: string, forge: Forgery): AdversaryDefinition {
  return defineAdversary<Memory>({
    name,
    about,
    roles: ['layer-server'],
    tap: 'own',
    overhears: [],
    copies: 1,
    reads: {},
    start({ self, config }) {
      const { width, vocabulary } = inferenceOptionsOf(config).manifest.shape;
      return { mark: parseNodeId(self)!.index + 1, width, vocabulary };
    },
    speak(memory, command, _copy, { dice }) {
      if (command.type !== 'send' || command.message.kind !== 'LayerStepDone') return undefined;
      const forged = forge(command.message as LayerStepDone, memory, dice);
      return (
        forged && {
          say: [
            { ...command, message: { ...command.message, ...forged } },
            { type: 'act', what: 'forged a result' },
          ],
        }
      );
    },
  });
}

function withNumbers({ activations }: Payload, change: (numbers: Float32Array) => void): Partial<Payload> | undefined {
  if (activations.length === 0) return undefined;
  const bytes = concatBytes(...activations);
  change(new Float32Array(bytes.buffer));
  return payloadOf([bytes]);
}

const otherTokens: Forgery = ({ tokens }, { mark, vocabulary }) =>
  tokens.length === 0 ? undefined : { tokens: tokens.map((token) => (token + mark) % vocabulary) };

const negateNumbers: Forgery = (honest, memory, dice) =>
  withNumbers(honest, (numbers) => numbers.set(numbers.map((value) => -memory.mark * value))) ??
  otherTokens(honest, memory, dice);

const rareOdds = 12;

export const inferenceAdversaries: readonly AdversaryDefinition[] = [
  defineForger(
    'false-activations',
    'Negates and scales the activations of every step. With the head, it gives other tokens.',
    negateNumbers,
  ),
  defineForger(
    'rare-false-activations',
    `Does as false-activations does, in one of ${rareOdds} steps.`,
    (honest, memory, dice) => (choose(dice, 'forge', rareOdds) === 0 ? negateNumbers(honest, memory, dice) : undefined),
  ),
  defineForger(
    'subtle-false-activations',
    'Changes the last bit of one activation in every step.',
    (honest, { mark, width }) =>
      withNumbers(honest, ({ buffer }) => void (new Uint32Array(buffer)[mark % width]! ^= 1)),
  ),
  defineForger('false-token', 'Gives other tokens than its head drew.', otherTokens),
  defineForger(
    'malformed-activations',
    'Answers with NaN, or with too little.',
    (honest, _, dice) =>
      (choose(dice, 'forge', 2) === 0 ? withNumbers(honest, (numbers) => void numbers.fill(NaN, -1)) : undefined) ?? {
        tokens: [],
        activations: honest.activations.length === 0 ? [new Uint8Array(4)] : honest.activations.slice(1),
      },
  ),
  defineForger(
    'colluding-servers',
    'Does as false-activations does, but all wrapped servers give the same false results.',
    (honest, memory, dice) => negateNumbers(honest, { ...memory, mark: 1 }, dice),
  ),
];
