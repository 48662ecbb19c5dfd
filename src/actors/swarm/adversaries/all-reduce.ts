/** Peers that train honestly, and withhold or alter what they send in an all-reduce. */
import {
  changedResult,
  defineAdversary,
  ownPrefix,
  type AdversaryDefinition,
  type AdversaryReaction,
} from '../../../authoring/actors/adversaries/define.ts';
import { compute, send } from '../../../authoring/actors/define.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type {
  AllReduceMessage,
  AllReducePartOffered,
  PartPassed,
  PartReduced,
} from '../../../protocols/swarm/all-reduce/messages.ts';
import type { CutInput, ScaleInput } from '../../../protocols/swarm/all-reduce/tasks.ts';

type WithValues = AllReducePartOffered | PartPassed | PartReduced;

type Memory = {
  readonly factor: number;
  /** How its peer has divided the latest vector. */
  readonly cut: CutInput | null;
  /** Messages that wait for their altered values, and the number of all so far. */
  readonly held: readonly { readonly key: string; readonly to: NodeId; readonly message: WithValues }[];
  readonly count: number;
};

type Interception = (
  memory: Memory,
  cut: CutInput,
  to: NodeId,
  message: AllReduceMessage,
) => AdversaryReaction<Memory> | undefined;

const hasValues = (message: AllReduceMessage): message is WithValues & { values: BlobRef } =>
  'values' in message && message.values !== null;

function adversary(
  name: string,
  about: string,
  reads: AdversaryDefinition['reads'],
  intercept: Interception,
): AdversaryDefinition {
  return defineAdversary<Memory>({
    name,
    about,
    reads,
    roles: ['swarm-peer'],
    tap: 'own',
    overhears: [],
    copies: 1,
    start: ({ options: { factor = 1 } }) => ({ factor, cut: null, held: [], count: 0 }),
    speak(memory, command) {
      if (command.type === 'compute' && command.task === 'all-reduce/cut') {
        return { memory: { ...memory, cut: command.input as CutInput } };
      }
      if (command.type !== 'send' || memory.cut === null) return undefined;
      return intercept(memory, memory.cut, command.to, command.message as AllReduceMessage);
    },
    notice(memory, event) {
      const done = memory.held.find(({ key }) => key === event['key']);
      const rest = { ...memory, held: memory.held.filter((other) => other !== done) };
      if (done === undefined || event.type !== 'computed') return { memory: rest };
      const altered = send(done.to, { ...done.message, values: event['result'] as BlobRef });
      return { memory: rest, say: [altered, { type: 'act', what: 'corrupted a part' }] };
    },
  });
}

const isContribution = (message: AllReduceMessage, me: number): boolean =>
  message.kind === 'PartOffered' ||
  message.kind === 'HopConfirmed' ||
  (message.kind === 'PartPassed' && message.part !== me);

const silentSender = adversary(
  'silent-sender',
  'Reduces its own part, but sends no values for the others and passes no mean on.',
  {},
  (_, { me }, _to, message) =>
    isContribution(message, me) ? { say: [{ type: 'act', what: 'withheld a contribution' }] } : undefined,
);

/**
 * The attacker's own peer does not get the result either, so it holds the same state as the others and stays in their
 * group.
 */
const silentReducer = defineAdversary<null>({
  name: 'silent-reducer',
  about: 'Contributes to the other parts, but never sends the result of its own.',
  roles: ['swarm-peer'],
  tap: 'own',
  overhears: [],
  copies: 1,
  reads: {},
  start: () => null,
  hear(_, { copy, event }) {
    if (event.type !== 'computed' || event['task'] !== 'all-reduce/reduce') return undefined;
    return { give: [{ copy, event: changedResult(event, { values: null, error: null }) }] };
  },
  speak(_, command) {
    if (command.type !== 'send' || command.message.kind !== 'PartReduced' || command.message['values'] !== null) {
      return undefined;
    }
    return { say: [{ type: 'act', what: 'withheld its result' }] };
  },
});

const wrongPartLength = adversary(
  'wrong-part-length',
  'Sends its whole vector in place of each part.',
  {},
  (_, { vector }, to, message) => {
    if (!hasValues(message)) return undefined;
    return { say: [send(to, { ...message, values: vector }), { type: 'act', what: 'sent a part of a wrong length' }] };
  },
);

const corruptParts = adversary(
  'corrupt-parts',
  'Negates and scales all values that it sends: its own, the means that pass through it, and results.',
  { factor: 10 },
  (memory, { compression, spans }, to, message) => {
    if (!hasValues(message)) return undefined;
    const span = spans[message.part];
    const key = `${ownPrefix}scale ${memory.count}`;
    if (span === undefined) return undefined;
    return {
      memory: { ...memory, held: [...memory.held, { key, to, message }], count: memory.count + 1 },
      say: [
        compute('all-reduce/scale', key, {
          compression,
          span,
          values: message.values,
          factor: -memory.factor,
        } satisfies ScaleInput),
      ],
    };
  },
);

export const allReduceAdversaries: readonly AdversaryDefinition[] = [
  silentSender,
  silentReducer,
  wrongPartLength,
  corruptParts,
];
