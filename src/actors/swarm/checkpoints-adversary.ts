/** Holders of shared checkpoints that train honestly, and deceive the peers that fetch. */
import { defineAdversary, ownPrefix, type AdversaryReaction } from '../../authoring/actors/adversaries/define.ts';
import { compute, send } from '../../authoring/actors/define.ts';
import { choose } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import type {
  CheckpointMessage,
  CheckpointShareGiven,
  Offer,
} from '../../protocols/swarm/shared-checkpoints/messages.ts';
import { cutTask, type Cut, type CutInput } from '../../protocols/swarm/shared-checkpoints/tasks.ts';

type Memory = {
  readonly self: NodeId;
  readonly liars: readonly NodeId[];
  /** The shares of the last checkpoint. Another holder's share serves as a false one of the right length. */
  readonly shares: readonly BlobRef[];
  /** A sound checkpoint of a step far ahead, whose holders are the adversaries alone. */
  readonly forged: (Cut & { readonly step: number }) | null;
};

const stepsAhead = 1_000;
const forgeryKey = `${ownPrefix}forge `;

const instead = (to: NodeId, message: CheckpointMessage, what: string): AdversaryReaction<Memory> => ({
  say: [send(to, message), { type: 'act', what }],
});

function falsify({ shares }: Memory, to: NodeId, given: CheckpointShareGiven, way: number): AdversaryReaction<Memory> {
  const other = shares.find(({ blob }) => blob !== given.share.blob);
  if (way === 0 && other !== undefined) return instead(to, { ...given, share: other }, 'gave a false share');
  if (way === 1) return instead(to, { ...given, share: given.manifest }, 'gave a share of a wrong length');
  if (way === 2) return instead(to, { ...given, manifest: given.share }, 'gave a false manifest');
  return { say: [{ type: 'act', what: 'withheld its share' }] };
}

export const falseShares = defineAdversary<Memory>({
  name: 'false-shares',
  about:
    'Offers a forged checkpoint, and answers requests for its share with a false one, a false manifest, or nothing.',
  roles: ['swarm-peer'],
  tap: 'own',
  overhears: [],
  copies: 1,
  reads: {},
  start: ({ self, liars }) => ({ self, liars, shares: [], forged: null }),
  notice(memory, event) {
    if (event.type !== 'computed') return {};
    return {
      memory: {
        ...memory,
        forged: { ...(event['result'] as Cut), step: Number(String(event['key']).slice(forgeryKey.length)) },
      },
    };
  },
  hear(memory, { event }) {
    if (event.type !== 'computed' || event['task'] !== cutTask.name) return undefined;
    return { memory: { ...memory, shares: (event['result'] as Cut).shares } };
  },
  speak(memory, command, _copy, { dice }) {
    const { self, liars, forged } = memory;
    if (command.type === 'compute' && command.task === cutTask.name) {
      const { step, state } = command.input as CutInput;
      const forgery = { step: step + stepsAhead, state, holders: liars };
      return { say: [command, compute(cutTask.name, forgeryKey + forgery.step, forgery)] };
    }
    if (command.type !== 'send') return undefined;
    const message = command.message as CheckpointMessage;
    if (message.kind === 'CheckpointShareGiven') {
      return falsify(memory, command.to, message, choose(dice, 'falsehood', 4));
    }
    if (message.kind === 'CheckpointsOffered') {
      // Until it has forged one, as after a restart, it offers a checkpoint that does not exist.
      const step = forged?.step ?? stepsAhead;
      const id = forged?.manifest.blob ?? '0'.repeat(64);
      const offer: Offer = { step, id, holders: liars.length, isComplete: true };
      return instead(
        command.to,
        { ...message, offers: [...message.offers.slice(-4), offer] },
        'offered a forged checkpoint',
      );
    }
    if (message.kind !== 'CheckpointShareGone' || message.id !== forged?.manifest.blob) return undefined;
    const { manifest, shares } = forged;
    const share = shares[liars.indexOf(self)]!;
    return instead(
      command.to,
      { kind: 'CheckpointShareGiven', id: message.id, manifest, share },
      'gave a share of a forged checkpoint',
    );
  },
});
