/** The state from one peer to another, for a peer that is behind the checkpoints or on the wrong side of a fork. */
import { reject, send } from '../../../authoring/actors/define.ts';
import { uniform } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { doubled } from '../../../protocols/swarm/rules.ts';
import { stateBytes } from '../../../protocols/swarm/state.ts';
import { announce, isVouchedFor, missesOf } from './presence.ts';
import { awaitTask, enter, stateCommand, type Turn } from './turn.ts';

/** Asks one of `donors`, drawn so that the load spreads and a peer that gives nothing is not asked for ever. */
export function catchUp(turn: Turn, donors: readonly NodeId[], round: number): void {
  const { peer, commands, dice } = turn;
  const living = donors.filter((other) => peer.heard.some((one) => one.peer === other));
  const choice = living.length > 0 ? living : donors;
  const donor = choice[Math.floor(uniform(dice, 'donor') * choice.length)]!;
  peer.catchUps += 1;
  enter(turn, 'catchingUp', doubled(peer.options.stateTimeout, missesOf(peer)));
  peer.donor = donor;
  if (!peer.asked.includes(donor)) peer.asked = [...peer.asked, donor];
  commands.push(send(donor, { kind: 'SwarmStateWanted', round }));
  if (missesOf(peer) > 0) announce(turn);
}

export function openState(turn: Turn, state: BlobRef, from: NodeId): void {
  enter(turn, 'catchingUp');
  awaitTask(turn, { purpose: 'open', from }, stateCommand(turn.peer.options, 'open', { state }));
}

export function receiveState(turn: Turn, from: NodeId, state: BlobRef): void {
  const { peer, commands } = turn;
  if (!peer.asked.includes(from)) return void commands.push(reject('stateUnasked', { from }));
  const expectedBytes = stateBytes(peer.options);
  if (state.bytes !== expectedBytes) {
    return void commands.push(reject('stateOfWrongLength', { from, bytes: state.bytes, expectedBytes }));
  }
  if (peer.donor !== null) peer.offered = { state, from };
  openIfVouched(turn);
}

export function openIfVouched(turn: Turn): void {
  const { offered } = turn.peer;
  if (offered !== null && isVouchedFor(turn.peer, offered.state.blob)) openState(turn, offered.state, offered.from);
}

export function hearWanted(turn: Turn, from: NodeId, round: number): void {
  const { peer } = turn;
  peer.wanted = { ...peer.wanted, [from]: round };
  serveWanted(turn);
}

/** A small request brings a large answer, so a peer gets the same state at most once in a heartbeat. A repeat waits. */
export function serveWanted({ peer, commands, now }: Turn): void {
  const { held, wanted, served, options } = peer;
  if (held === null) return;
  const isRepeat = (to: NodeId): boolean =>
    served[to]?.digest === held.state.blob && now < served[to].at + options.heartbeatEvery;
  for (const to of Object.keys(wanted)
    .sort()
    .filter((other) => wanted[other]! <= held.round && !isRepeat(other))) {
    commands.push(send(to, { kind: 'SwarmState', state: held.state }));
    peer.served = { ...peer.served, [to]: { digest: held.state.blob, at: now } };
    peer.wanted = Object.fromEntries(Object.entries(peer.wanted).filter(([other]) => other !== to));
  }
}
