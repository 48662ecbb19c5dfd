/** Transfers the state from one peer to another that is behind the checkpoints, or on the losing side of a fork. */
import { uniform } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { doubled } from '../../../protocols/swarm/rules.ts';
import { fitShape, stateBytes } from '../../../protocols/swarm/state.ts';
import { sendStatus, isVouchedFor, missesOf } from './presence.ts';
import { awaitTask, enterPhase, stateCommand, type PeerStep } from './step.ts';

/** Asks one of `donors`, drawn so that the load spreads and a peer that gives nothing is not asked for ever. */
export function catchUp(step: PeerStep, donors: readonly NodeId[], round: number): void {
  const peer = step.state;
  const living = donors.filter((other) => peer.heard.some((one) => one.peer === other));
  const choice = living.length > 0 ? living : donors;
  const donor = choice[Math.floor(uniform(step.dice, 'donor') * choice.length)]!;
  step.set({ catchUps: peer.catchUps + 1 });
  enterPhase(step, 'catchingUp', doubled(peer.options.stateTimeout, missesOf(peer)));
  step.set({ donor });
  if (!peer.asked.includes(donor)) step.set({ asked: [...peer.asked, donor] });
  step.send(donor, { kind: 'SwarmStateWanted', round });
  if (missesOf(peer) > 0) sendStatus(step);
}

/** Starts the task that checks a state and extracts its weights. */
export function openState(step: PeerStep, state: BlobRef, from: NodeId): void {
  enterPhase(step, 'catchingUp');
  awaitTask(step, { purpose: 'open', from }, stateCommand(step.state.options, 'open', { state }));
}

export function receiveState(step: PeerStep, from: NodeId, state: BlobRef): void {
  if (!step.state.asked.includes(from)) return step.reject('stateUnasked', from);
  const expectedBytes = stateBytes(fitShape(step.state.options, state.bytes));
  if (state.bytes !== expectedBytes) {
    return step.reject('stateOfWrongLength', { from, bytes: state.bytes, expectedBytes });
  }
  if (step.state.donor !== null) step.set({ offered: { state, from } });
  openIfVouched(step);
}

export function openIfVouched(step: PeerStep): void {
  const { offered } = step.state;
  if (offered !== null && isVouchedFor(step.state, offered.state.blob)) openState(step, offered.state, offered.from);
}

export function takeStateRequest(step: PeerStep, from: NodeId, round: number): void {
  step.set({ wanted: { ...step.state.wanted, [from]: round } });
  serveStateRequests(step);
}

/**
 * Sends the state to the peers that wait for it. A small request brings a large answer, so a peer gets the same state
 * at most once in a heartbeat, and a repeated request waits.
 */
export function serveStateRequests(step: PeerStep): void {
  const { held, wanted, served, options } = step.state;
  if (held === null) return;
  const isRepeat = (to: NodeId): boolean =>
    served[to]?.digest === held.state.blob && step.mono < served[to].at + options.heartbeatEvery;
  const due = Object.keys(wanted).filter((other) => wanted[other]! <= held.round && !isRepeat(other));
  for (const to of due.sort()) {
    step.send(to, { kind: 'SwarmState', state: held.state });
    step.set({
      served: { ...step.state.served, [to]: { digest: held.state.blob, at: step.mono } },
      wanted: Object.fromEntries(Object.entries(step.state.wanted).filter(([other]) => other !== to)),
    });
  }
}
