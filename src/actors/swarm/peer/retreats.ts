/**
 * Under `byzantine`, a crash or an equivocation can leave each peer with a state that too few hold for any other to
 * take it. The peers then go back to a state that they had in common, and repeat the round.
 */
import { leastMembers } from '../../../protocols/swarm/matchmaking/options.ts';
import { compareRanks, doubled } from '../../../protocols/swarm/rules.ts';
import { candidatesOf, isCredible } from './presence.ts';
import { driveMatchmaking } from './rounds.ts';
import { prepareOrProceed } from './states.ts';
import { rankOf, type Peer, type PeerStep } from './step.ts';

/**
 * Enough peers for a group are present, but none of them would take this peer's state, and it can take none of theirs.
 */
export function isStranded(peer: Peer): boolean {
  const {
    options: { byzantine },
    setup,
    phase,
    donor,
    held,
    heard,
    finishers,
  } = peer;
  const isWaiting = phase === 'training' || phase === 'grouping' || phase === 'lingering' || donor !== null;
  if (byzantine === 0 || !isWaiting || held!.round === 0) return false;
  if (candidatesOf(peer).length < Math.max(leastMembers(setup), byzantine + 1)) return false;
  const digest = held!.state.blob;
  const others = setup.peers.filter(
    (other) => (heard.find((one) => one.peer === other)?.digest ?? finishers[other]) === digest,
  );
  return (
    1 + others.length <= byzantine &&
    !heard.some((one) => compareRanks(one, rankOf(held!)) > 0 && isCredible(peer, one))
  );
}

/** A checkpoint may be many rounds old, so the others first get the time to go back one round. */
const checkpointPatience = 3;

/**
 * Goes back to an earlier state once the peer has been stranded for a while. That wait doubles with each retreat, so
 * that peers that only end a round far apart do not repeat it for ever.
 */
export function retreatIfStranded(step: PeerStep): void {
  const peer = step.state;
  const { self, options, base, retreats } = peer;
  step.set({ strandedSince: isStranded(peer) ? (peer.strandedSince ?? step.mono) : null });
  const waitUs = doubled(options.groupWait, retreats) * (base === null ? checkpointPatience : 1);
  if (peer.strandedSince === null || step.mono < peer.strandedSince + waitUs) return;
  const to = base === null ? 'the newest checkpoint' : `round ${base.round}`;
  const words = `${self} goes back to ${to}: too few peers hold its state of round ${peer.held!.round}`;
  step.observe('swarm-went-back', {
    to: base === null ? 'checkpoint' : 'round',
    words,
    ...(base !== null && rankOf(base)),
  });
  driveMatchmaking(step, { type: 'stop' });
  step.set({
    held: base,
    base: null,
    saved: null,
    update: null,
    strandedSince: null,
    retreats: retreats + 1,
    hasRecovered: base !== null,
  });
  prepareOrProceed(step);
}
