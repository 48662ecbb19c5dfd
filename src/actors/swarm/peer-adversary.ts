/** A peer that tries to get round the robust rule by handing the others a whole state. */
import { defineAdversary } from '../../authoring/actors/adversaries/define.ts';
import { send } from '../../authoring/actors/define.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { GroupRefused, MatchmakingMessage } from '../../protocols/swarm/matchmaking/messages.ts';

/** `refused` has the step of the last group that it kept from each peer. */
type Memory = { readonly factor: number; readonly refused: Readonly<Record<NodeId, number>> };

export const falseState = defineAdversary<Memory>({
  name: 'false-state',
  about:
    'Steps the wrong way, claims more samples for that state, and offers it. As a leader it stalls each later round once.',
  roles: ['swarm-peer'],
  tap: 'own',
  overhears: [],
  copies: 1,
  reads: { factor: 10 },
  start: ({ options: { factor = 1 } }) => ({ factor, refused: {} }),
  speak(memory, command) {
    if (command.type === 'compute' && command.task === 'learning/step-swarm-state') {
      const input = command.input as ValueMap & { rate: number; samples: number };
      const forged = { ...input, rate: -memory.factor * input.rate, samples: 1_000 * input.samples };
      return {
        say: [
          { ...command, input: forged },
          { type: 'act', what: 'forged a state' },
        ],
      };
    }
    if (command.type !== 'send') return undefined;
    const message = command.message as MatchmakingMessage;
    if (message.kind !== 'GroupFormed' || (memory.refused[command.to] ?? 1) >= message.group.step) return undefined;
    const {
      ticket,
      group: { step },
    } = message;
    const refusal: GroupRefused = {
      kind: 'GroupRefused',
      ticket,
      reason: 'tooFew',
      step,
      ready: [command.to],
      missing: [],
    };
    return {
      memory: { ...memory, refused: { ...memory.refused, [command.to]: step } },
      say: [send(command.to, refusal), { type: 'act', what: 'refused a group' }],
    };
  },
});
