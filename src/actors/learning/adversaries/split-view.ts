/**
 * Split view: the leader of a secure sum tries to unmask one worker's update. Workers reveal one secret of a worker that
 * has survived, and another of a worker that has dropped out, and the two together remove that worker's masks.
 *
 * The leader tells a fifth of the workers that the victim has dropped out, and the rest that the victim has survived.
 * Then it shows everyone the majority's signatures, and asks the majority again with the other list.
 */
import { defineAdversary, ownPrefix, type AdversaryCommand } from '../../../authoring/actors/adversaries/define.ts';
import { send, vault } from '../../../authoring/actors/define.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { beginUnmasking, type SumProgress } from '../../../protocols/learning/private-training/leader-acts.ts';
import { sumsSecurely } from '../../../protocols/learning/private-training/options.ts';
import type { SumAsked } from '../../../protocols/learning/secure-sum/messages.ts';
import type { Bodies } from '../../../protocols/learning/secure-sum/server.ts';

type Memory = {
  /** The request that lacks the victim, for each other worker. */
  readonly withoutVictim: Bodies;
  /** The workers that get that request first, until they are asked for their shares. */
  readonly deceived: readonly NodeId[];
};

const askWith = (to: NodeId, message: SumAsked, step: SumAsked['step'], body: BlobRef): AdversaryCommand =>
  send(to, { ...message, step, body });

export const splitView = defineAdversary<Memory>({
  name: 'split-view',
  about: 'As the leader of a secure sum, tells workers different lists of survivors, to get both secrets of one.',
  roles: ['aggregator'],
  tap: 'own',
  overhears: [],
  copies: 1,
  isCurious: true,
  reads: {},
  refuses: ({ training = {} }) =>
    sumsSecurely(training) ? undefined : 'split-view attacks secure sums: set training.secureAggregation',
  start: () => ({ withoutVictim: {}, deceived: [] }),
  notice(_, event) {
    const progress = (event['results'] as readonly SumProgress[] | undefined)?.[0];
    const withoutVictim = progress?.kind === 'serving' ? progress.serving.asked : {};
    return {
      memory: {
        withoutVictim,
        deceived: inIdOrder(Object.keys(withoutVictim)).filter((_worker, place) => place % 5 === 0),
      },
    };
  },
  speak({ withoutVictim, deceived }, command) {
    if (command.type === 'vault' && command.calls[0]?.act === beginUnmasking.name) {
      const input = command.calls[0].input as Parameters<typeof beginUnmasking.call>[0];
      const masked = { ...input.masked, survivors: inIdOrder(input.masked.survivors).slice(1) };
      return { say: [vault(`${ownPrefix}lists`, beginUnmasking.call({ ...input, masked })), command] };
    }
    if (command.type !== 'send' || command.message.kind !== 'SumAsked') return undefined;
    const { to } = command;
    const message = command.message as SumAsked;
    const other = withoutVictim[to];
    if (other === undefined) return undefined;
    if (message.step === 'confirm' && deceived.includes(to)) {
      return { say: [askWith(to, message, 'confirm', other), { type: 'act', what: 'called a survivor dropped' }] };
    }
    if (message.step !== 'unmask') return undefined;
    const shown = deceived.map((worker) => askWith(worker, message, 'unmask', message.body));
    return {
      memory: { withoutVictim, deceived: [] },
      say: [command, ...shown, askWith(to, message, 'confirm', other)],
    };
  },
});
