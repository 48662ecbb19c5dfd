/** Equivocation: a worker gives its witness a digest that does not match the update that it sends to its aggregator. */
import { defineAdversary } from '../../../authoring/actors/adversaries/define.ts';
import type { UpdateClaimed } from '../../../protocols/learning/training/messages.ts';

/** The true digest with its digits reversed. That is another digest, since a hash is practically never a palindrome. */
function otherDigest(digest: string): string {
  return [...digest].toReversed().join('');
}

export const equivocation = defineAdversary<null>({
  name: 'equivocation',
  about: 'Signs one update for its aggregator and the digest of another for its witness.',
  roles: ['worker'],
  tap: 'own',
  overhears: [],
  copies: 1,
  reads: {},
  start: () => null,
  speak(_, command) {
    if (command.type !== 'send' || command.message.kind !== 'UpdateClaimed') return undefined;
    const claim = command.message as UpdateClaimed;
    const message: UpdateClaimed = { ...claim, digest: otherDigest(claim.digest) };
    return {
      say: [
        { ...command, message },
        { type: 'act', what: 'signed two digests' },
      ],
    };
  },
});
