/**
 * A redundant session sends each piece on two links at once, so the loss of one link leaves no gap. Each link keeps its
 * own order, so the receiver drops a copy as it drops any repeated piece.
 *
 * The client asks for that with a mark in the name of its session. The server confirms it with the same mark in the
 * `epoch` of its answer `welcome`, which a client of Orrery 0.5.0 waits for.
 */
import { allowsCopy, rank, type Situation } from './choice.ts';
import type { Route } from './options.ts';
import { unmeasured } from './quality.ts';

const mark = '-redundant';

/** Marks the name of a session, or an epoch. */
export const markAsRedundant = (name: string): string => name + mark;

/** Whether the name of a session has the mark. */
export const isMarkedAsRedundant = (name: string): boolean => name.endsWith(mark);

/** `on` means that two routes answer and carry the session. Every other state is a reason why only one does. */
export const redundancyStates = ['on', 'oneRoute', 'policy', 'lowBattery', 'noSecondRoute'] as const;
export type RedundancyState = (typeof redundancyStates)[number];

/** For each reason, the words that follow "because", and what the user can do. */
export const redundancyObstacles: Readonly<
  Record<Exclude<RedundancyState, 'on'>, { readonly because: string; readonly remedy: string }>
> = {
  oneRoute: { because: 'the client has only one route', remedy: 'add a second route' },
  policy: {
    because: 'the policy allows no copies on a route that it ranks lower',
    remedy: 'add a route that the policy ranks as high, or choose the policy adaptive',
  },
  lowBattery: { because: 'the battery is below lowBattery', remedy: 'charge it, or lower lowBattery' },
  noSecondRoute: { because: 'no second route answers', remedy: 'the client keeps trying the others' },
};

/** A sentence for the owner of a client whose session is not redundant, although the owner has asked for that. */
export function describeObstacle(state: Exclude<RedundancyState, 'on'>): string {
  const { because, remedy } = redundancyObstacles[state];
  return `The session is not redundant, because ${because}: ${remedy}.`;
}

/** Why a client can never use two of these routes at once. Undefined if it can. */
export function whyNeverRedundant(
  routes: readonly Route[],
  settings: Omit<Situation, 'battery'>,
): 'oneRoute' | 'policy' | undefined {
  if (routes.length < 2) return 'oneRoute';

  const situation = { ...settings, battery: 1 };
  const candidates = routes.map((route) => ({ route, quality: unmeasured, standing: 'cold' as const }));
  const ranked = rank(candidates, situation);
  const hasPair = ranked.slice(1).some((second, place) => allowsCopy(ranked[place]!, second, situation));
  return hasPair ? undefined : 'policy';
}
