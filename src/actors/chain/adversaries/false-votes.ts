/**
 * Validators that lie by their votes, after the mocks of the same purpose in Commonware's consensus/src/simplex/mocks.
 */
import { defineAdversary } from '../../../authoring/actors/adversaries/define.ts';
import { send } from '../../../authoring/actors/define.ts';
import type { Message } from '../../../kernel/contract.ts';
import { digestOf } from '../../../protocols/chain/ledger/blocks.ts';
import { nullifyBallot, type Ballot } from '../../../protocols/chain/simplex/votes.ts';
import {
  dataIn,
  firstPlace,
  isVote,
  lied,
  ofValidators,
  post,
  reseated,
  seatOf,
  signAnything,
  signing,
  unsigned,
  type Place,
} from './lying.ts';

const signer = {
  ...ofValidators,
  copies: 1,
  reads: {},
  acts: [signAnything],
  start: firstPlace,
  notice: post,
} as const;

const forAnotherBlock = (ballot: Ballot): Ballot => ({ ...ballot, digest: digestOf('another block', ballot.digest) });

export const conflicter = defineAdversary<Place>({
  ...signer,
  name: 'conflicter',
  about:
    'Votes to notarize and to finalize each block, and a made-up one too. Half of its peers get the false vote first.',
  speak(place, command) {
    if (command.type === 'send' && command.message.kind === 'VoteCast' && command.message['vote'] !== 'nullify') {
      return { say: [] };
    }
    const ballot = dataIn(command, 'vote-cast');
    if (ballot === undefined || ballot.vote === 'nullify') return reseated(place, command);
    const real = unsigned(ballot, seatOf(place));
    const madeUp = unsigned(forAnotherBlock(ballot), seatOf(place));
    const half = (side: number) => place.peers.filter((_, index) => (index + ballot.view) % 2 === side);
    const letters = [
      { to: half(0), message: madeUp },
      { to: place.peers, message: real },
      { to: half(1), message: madeUp },
    ];
    return { say: [command, signing(place, 'voted for two blocks', letters)] };
  },
});

export const nullifier = defineAdversary<Place>({
  ...signer,
  name: 'nullifier',
  about: 'Votes to nullify each view as it enters it, and still votes to notarize and to finalize.',
  speak(place, command) {
    const entered = dataIn(command, 'view-entered');
    if (entered === undefined || seatOf(place) < 0) return reseated(place, command);
    const message = unsigned(nullifyBallot(entered.epoch, entered.view), seatOf(place));
    return { say: [command, signing(place, 'nullified at once', [{ to: place.peers, message }])] };
  },
});

export const impersonator = defineAdversary<Place>({
  ...signer,
  name: 'impersonator',
  about: 'Sends each of its votes and proposals under the seats of other validators too, signed with its own key.',
  speak(place, command) {
    if (command.type !== 'send' || !isVote(command.message)) return reseated(place, command);
    const { to, message } = command;
    const others = place.members.map((_, seat) => seat).filter((seat) => seat !== seatOf(place));
    // Two more seats are enough to fake a quorum of four.
    const seats = new Set([0, 1].flatMap((offset) => others[(message.view + offset) % others.length] ?? []));
    const letters = Array.from(seats, (seat) => ({ to: [to], message: { ...message, signer: seat } }));
    return { say: [signing(place, 'voted as another', letters), command] };
  },
});

/** Its messages of the last views, by kind and vote; the newest first. */
type Past = { readonly lag: number; readonly said: { readonly [what: string]: readonly (Message & Ballot)[] } };

export const outdated = defineAdversary<Past>({
  ...ofValidators,
  name: 'outdated',
  about: 'Sends its votes, proposals and certificates of `lag` views ago in place of the current ones.',
  copies: 1,
  reads: { lag: 10 },
  start: ({ options }) => ({ lag: options.lag!, said: {} }),
  speak({ lag, said }, command) {
    if (command.type !== 'send' || !(isVote(command.message) || command.message.kind === 'Certified')) return undefined;
    const message = command.message as Message & Ballot;
    const what = `${message.kind} ${message.vote}`;
    const others = (said[what] ?? []).filter(({ epoch, view }) => epoch !== message.epoch || view !== message.view);
    const old = others.find(({ epoch, view }) => epoch < message.epoch || view <= message.view - lag);
    const memory = { lag, said: { ...said, [what]: [message, ...others].slice(0, lag + 1) } };
    return { memory, say: old === undefined ? [] : [send(command.to, old), lied('sent an old message')] };
  },
});

export const forker = defineAdversary<null>({
  ...ofValidators,
  name: 'forker',
  about:
    'Ignores notarizations. As a leader it extends the last final block, and so abandons the blocks of all nullified views.',
  copies: 1,
  reads: {},
  start: () => null,
  hear(_, { event }) {
    const message = event['message'] as Message | undefined;
    return message?.['vote'] === 'notarize' && message.kind !== 'BlockProposed' ? { give: [] } : undefined;
  },
  speak: (_, command) => dataIn(command, 'block-proposed') && { say: [command, lied('extended the last final block')] },
});
