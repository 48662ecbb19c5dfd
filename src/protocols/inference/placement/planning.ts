/** A server's part in the shared plan: what it offers, whom it counts on, and when it plans. */
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import { mayFetch } from '../../device-policy/rules.ts';
import { isFlapping } from './damping.ts';
import { assumedBitsPerSecond } from './fetching.ts';
import type { Offer } from './messages.ts';
import { pinOf } from './options.ts';
import { highestPlan, isHeld, nextPlan, plannedSpan, planText, type Member, type RankedPlan } from './plans.ts';
import { includes, isSameSpan, layersOf, memoryOf } from './spans.ts';
import { beatsOf, type Placement, type ServerStep } from './state.ts';
import { addDoubt, askAll, isDoubted } from './view.ts';
import { shortageWords } from './words.ts';

function fixedOf({ setup, reading, serving, memoryBytes }: Placement): Offer['fixed'] {
  const { options, self, costs, devicePolicy, hasAllWeights } = setup;
  const pin = pinOf(options, self);
  if (pin !== null) return { span: pin.to <= costs.count ? pin : null };
  const mostBytes = hasAllWeights ? 0 : Math.min(memoryBytes, memoryOf(costs, { from: 0, to: costs.count })) / 2;
  return mayFetch(reading!, devicePolicy, mostBytes, true) ? null : { span: serving };
}

/** What the server would announce now, under the revision that it last used. */
export function offerOf(state: Placement): Offer | null {
  const {
    setup: { manifest, incarnation, hasAllWeights },
    flopsPerSecond,
    memoryBytes,
    device,
    serving,
    plan,
  } = state;
  if (flopsPerSecond === null || state.reading === null) return null;
  return {
    model: manifest.digest,
    incarnation,
    revision: state.offer?.revision ?? 0,
    memoryBytes,
    device,
    hasAllWeights,
    serving,
    plan,
    flopsPerSecond,
    bitsPerSecond: state.bitsPerSecond ?? assumedBitsPerSecond,
    roundTripUs: state.roundTripUs ?? 0,
    fixed: fixedOf(state),
  };
}

/** A plan that was made before a server knew its round trip might be replaced a moment later. */
const isMeasured = ({ view }: Placement, server: NodeId): boolean => (view[server]?.offer.roundTripUs ?? 0) > 0;

function membersOf(state: Placement, own: Offer): Member[] {
  return inIdOrder([state.setup.self, ...Object.keys(state.view).filter((server) => isMeasured(state, server))]).map(
    (server) => {
      const offer = state.view[server]?.offer ?? own;
      const { memoryBytes, flopsPerSecond, bitsPerSecond, roundTripUs, fixed, serving, device } = offer;
      const isReliable = device.duty === 'serving' && !isDoubted(state, server, offer);
      return {
        server,
        memoryBytes,
        flopsPerSecond,
        bitsPerSecond,
        roundTripUs,
        fixed,
        serving,
        isReliable,
        isMetered: device.isMetered,
      };
    },
  );
}

const memberText = ({
  server,
  memoryBytes,
  flopsPerSecond,
  bitsPerSecond,
  roundTripUs,
  fixed,
  isReliable,
}: Member): string =>
  [
    server,
    memoryBytes,
    flopsPerSecond,
    bitsPerSecond,
    roundTripUs,
    fixed === null,
    fixed?.span?.from,
    fixed?.span?.to,
    isReliable,
  ].join();

/** Until it has heard all servers, or has waited for them, a server takes plans and makes none. */
export function hasGathered(state: Placement): boolean {
  const {
    setup: { servers, self, options },
    roundTripUs,
    beats,
  } = state;
  const hasAnswered = (server: NodeId): boolean =>
    server === self ? servers.every((one) => one === self) || roundTripUs !== null : isMeasured(state, server);
  return state.hasGathered || beats > beatsOf(state, options.gatherFor) || [self, ...servers].every(hasAnswered);
}

const membersText = (members: readonly Member[]): string => members.map(memberText).join(' ');

/**
 * The next plan and its members, or null if there is nothing new to search. Servers that flap count only if the others
 * leave a hole.
 */
function choosePlan(state: Placement, own: Offer): (RankedPlan & { readonly members: readonly Member[] }) | null {
  const {
    setup: {
      costs,
      needsTwo,
      options: { replicas, margin },
    },
    view,
    plan: before,
  } = state;
  const everyone = membersOf(state, own);
  const steady = everyone.filter(({ server }) => !isFlapping(state, server));
  const planWith = (members: readonly Member[], choose = state.hasGathered ? nextPlan : highestPlan) => {
    const heard = Object.keys(view).filter((server) => members === everyone || !isFlapping(state, server));
    const planning = { costs, members, replicas: Math.max(replicas, needsTwo === true ? 2 : 1), margin, needsTwo };
    const chosen = choose(planning, [before, ...heard.map((server) => view[server]!.offer.plan)]);
    return { ...chosen, members, isHeld: isHeld(planning, chosen) };
  };
  const counted = membersText(steady) === state.members ? steady : everyone;
  if (searchText(state, own) === state.searched && planText(planWith(counted, highestPlan).plan) === planText(before)) {
    return null;
  }
  const first = planWith(steady);
  return first.isHeld || steady.length === everyone.length ? first : planWith(everyone);
}

const searchText = (state: Placement, own: Offer): string =>
  [
    state.hasGathered,
    ...membersOf(state, own).map((one) => [memberText(one), one.isMetered, isFlapping(state, one.server)]),
  ].join();

export function replan(step: ServerStep, own: Offer): void {
  const chosen = choosePlan(step.state, own);
  if (chosen === null) return;
  const {
    setup: { costs },
    plan: before,
    shortage,
  } = step.state;
  const { plan, potential, members } = chosen;
  const text = membersText(members);
  const epoch = step.state.epoch + Number(text !== step.state.members);
  const isShort = step.state.hasGathered && potential[0]! < costs.count;
  const words = isShort
    ? shortageWords(
        costs,
        members.map(({ memoryBytes }) => memoryBytes),
      )
    : null;
  step.set({ plan, members: text, epoch, shortage: words, searched: searchText(step.state, own) });
  if (planText(plan) !== planText(before)) step.observe('layers-planned', { epoch, plan: planText(plan), potential });
  if (words !== null && words !== shortage) {
    step.observe('layers-lack-memory', { covered: potential[0]!, layers: costs.count, words });
  }
}

/**
 * Once a beat: notes who does not serve its planned span although the weights can be had, and doubts those that take
 * too long.
 */
export function watchProgress(step: ServerStep): void {
  const {
    setup: { self, costs, options },
    view,
    plan,
    beats,
    offer: own,
  } = step.state;
  if (own === null) return;
  const servers = inIdOrder([self, ...Object.keys(view)]);
  const offerBy = (server: NodeId): Offer => view[server]?.offer ?? own;
  const canBeHad = (layer: number): boolean =>
    servers.some((one) => offerBy(one).hasAllWeights || includes(offerBy(one).serving, layer));
  const late = layersOf({ from: 0, to: costs.count }).every(canBeHad)
    ? servers.filter(
        (server) => !isFlapping(step.state, server) && !isSameSpan(offerBy(server).serving, plannedSpan(plan, server)),
      )
    : [];
  const lateSince = Object.fromEntries(late.map((server) => [server, step.state.lateSince[server] ?? beats]));
  step.set({ lateSince });
  for (const server of late) {
    const isOverdue = server !== self && beats - lateSince[server]! > beatsOf(step.state, options.loadWithin);
    if (isOverdue && addDoubt(step, server, offerBy(server), 'overdue', self)) askAll(step);
  }
}
