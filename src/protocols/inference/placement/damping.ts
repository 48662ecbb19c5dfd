/**
 * Bounds the planning and the moves that one server can cause, as route flap damping does (RFC 2439): each change of
 * what it announces adds to a penalty, which falls with time.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Offer } from './messages.ts';
import type { Placement, ServerStep } from './state.ts';
import type { View } from './view.ts';

/** An honest server changes its figures a few times after each start. */
const changesMax = 32;
const penaltyMax = changesMax + 4;
const beatsPerChange = 60;
const promptOffersMax = 8;

function figuresOf(offer: Offer | undefined): string {
  if (offer === undefined) return 'absent';
  const {
    incarnation,
    memoryBytes,
    flopsPerSecond,
    bitsPerSecond,
    roundTripUs,
    fixed,
    device: { duty, isMetered },
  } = offer;
  const span = fixed === null ? 'free' : [fixed.span?.from, fixed.span?.to];
  return [
    incarnation,
    memoryBytes,
    flopsPerSecond,
    bitsPerSecond,
    roundTripUs,
    span,
    duty === 'serving',
    isMetered,
  ].join();
}

export const isFlapping = ({ penalties }: Placement, server: NodeId): boolean => (penalties[server] ?? 0) > changesMax;

/**
 * Counts the offers that came, went or changed since `before`. Returns whether to plan now; otherwise they wait for the
 * next beat.
 */
export function noteOffers(step: ServerStep, before: View): boolean {
  const { view } = step.state;
  if (view === before) return false;
  let isPrompt = false;
  for (const server of Object.keys({ ...before, ...view })) {
    const old = before[server]?.offer;
    const offer = view[server]?.offer;
    if (old === offer) continue;
    const { penalties, offersInBeat } = step.state;
    const penalty = Math.min(penaltyMax, (penalties[server] ?? 0) + Number(figuresOf(old) !== figuresOf(offer)));
    const count = (offersInBeat[server] ?? 0) + 1;
    step.set({ penalties: { ...penalties, [server]: penalty }, offersInBeat: { ...offersInBeat, [server]: count } });
    if (isFlapping(step.state, server) && (penalties[server] ?? 0) <= changesMax) {
      step.observe('layer-server-flaps', { server });
    }
    isPrompt ||= count <= promptOffersMax;
  }
  return isPrompt;
}

/** Once a beat. */
export function easePenalties(step: ServerStep): void {
  const { beats, penalties } = step.state;
  step.set({ offersInBeat: {} });
  if (beats % beatsPerChange !== 0) return;
  step.set({
    penalties: Object.fromEntries(
      Object.entries(penalties).flatMap(([server, one]) => (one > 1 ? [[server, one - 1]] : [])),
    ),
  });
}
