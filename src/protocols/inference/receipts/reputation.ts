/**
 * What a client has learnt about each server from its own dealings. It takes no other node's word, so no server can
 * talk itself up.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { compareText, type NodeId } from '../../../kernel/ids.ts';
import { recordsUnder, type Terms, type ReceiptsStep } from './step.ts';

export const scoreMax = 1_000;
export const reputationsMax = 1_024;
/** What each event adds to a score. */
export const points = { receipt: 10, writeOff: -50, falseReceipt: -250 } as const;

/** `units` were countersigned. `lost` counts accepted positions for which the server has not signed. */
export type Reputation = {
  readonly version: 1;
  readonly score: number;
  readonly units: number;
  readonly lost: number;
  readonly isConvicted: boolean;
};

export type Reputations = { readonly [server: NodeId]: Reputation };
type WithReputations = { readonly terms: Terms; readonly reputations: Reputations };

const prefix = 'reputation-';
const stranger: Reputation = { version: 1, score: 0, units: 0, lost: 0, isConvicted: false };

export const reputationsIn = (records: ValueMap): Reputations =>
  Object.fromEntries(recordsUnder<Reputation>(records, prefix));
export const reputationOf = ({ reputations }: WithReputations, server: NodeId): Reputation =>
  reputations[server] ?? stranger;

/** A route takes the best server for up to a tenth faster than a stranger, and the worst for four times slower. */
export const costFactorOfScore = (score: number): number => 1 - ((score < 0 ? 3 : 0.1) * score) / scoreMax;

export function forgetServer<State extends WithReputations>(step: ReceiptsStep<State>, server: NodeId): void {
  const { [server]: _, ...reputations } = step.state.reputations;
  step.state = { ...step.state, reputations };
  step.save(`${prefix}${server}`, null);
}

/** A full table forgets the server of which it knows least, and a convicted one last. */
function makeRoom<State extends WithReputations>(step: ReceiptsStep<State>): void {
  const weightOf = ({ score, isConvicted }: Reputation): number => (isConvicted ? 2 * scoreMax : Math.abs(score));
  const all = Object.entries(step.state.reputations);
  if (all.length < reputationsMax) return;
  forgetServer(
    step,
    all.sort(([a, first], [b, second]) => weightOf(first) - weightOf(second) || compareText(a, b))[0]![0],
  );
}

export function rate<State extends WithReputations>(
  step: ReceiptsStep<State>,
  server: NodeId,
  gain: number,
  changes: Partial<Reputation>,
): void {
  if (step.state.reputations[server] === undefined) makeRoom(step);
  const changed = { ...reputationOf(step.state, server), ...changes };
  const score = changed.isConvicted ? -scoreMax : Math.max(-scoreMax, Math.min(scoreMax, changed.score + gain));
  step.state = { ...step.state, reputations: { ...step.state.reputations, [server]: { ...changed, score } } };
  step.save(`${prefix}${server}`, { ...changed, score });
  step.observe('server-rated', { server, score });
}
