/**
 * What the adversaries of validators share: their place in the set, and a way to sign what the log of votes would
 * refuse.
 */
import {
  ownPrefix,
  type AdversaryCommand,
  type AdversaryStart,
  type AdversaryReaction,
} from '../../../authoring/actors/adversaries/define.ts';
import { send, vault, type IssuedCommand } from '../../../authoring/actors/define.ts';
import { defineAct, type ActContext } from '../../../crypto/acts.ts';
import type { InputEvent, Message } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { observing, type ObservationOfKind } from '../../../kernel/properties.ts';
import { secretOf, trustIn } from '../../../protocols/chain/acts.ts';
import type { Events } from '../../../protocols/chain/ledger/events.ts';
import type { ChainData, InBlock } from '../../../protocols/chain/observations.ts';
import { ballotIn, type BlockProposed, type VoteCast } from '../../../protocols/chain/simplex/messages.ts';
import { ballotBytes, type Ballot } from '../../../protocols/chain/simplex/votes.ts';

export const ofValidators = { roles: ['validator'], tap: 'own', overhears: [] } as const;

/** `peers` are all other validator nodes, and `members` those of the current epoch, in the order of their seats. */
export type Place = { readonly self: NodeId; readonly peers: readonly NodeId[]; readonly members: readonly NodeId[] };

export function firstPlace({ self, config }: AdversaryStart): Place {
  const validators = (config['known'] as { readonly validator: readonly NodeId[] }).validator;
  return { self, peers: validators.filter((node) => node !== self), members: [] };
}

export const seatOf = ({ self, members }: Place): number => members.indexOf(self);

type ValidatorData = ChainData & InBlock<Events>;
const { isKind } = observing<ValidatorData>();

/** The data of a command, if it is an observation of this kind. */
export function dataIn<Kind extends keyof ValidatorData>(
  command: IssuedCommand,
  kind: Kind,
): ObservationOfKind<ValidatorData, Kind>['data'] | undefined {
  return command.type === 'record' && isKind(command, kind) ? command.data : undefined;
}

/** Follows the copy into a new epoch. */
export function reseated<Memory extends Place>(
  memory: Memory,
  command: IssuedCommand,
): AdversaryReaction<Memory> | undefined {
  const entered = dataIn(command, 'epoch-entered');
  return entered && { memory: { ...memory, members: entered.members.map(({ node }) => node) } };
}

export const isVote = (message: Message): message is VoteCast | BlockProposed =>
  message.kind === 'VoteCast' || message.kind === 'BlockProposed';

/** Makes a vote for the ballot with an empty signature. */
export const unsigned = (ballot: Ballot, signer: number): VoteCast => ({
  kind: 'VoteCast',
  ...ballotIn(ballot),
  signer,
  signature: new Uint8Array(0),
});

export function signedBy<Voting extends VoteCast | BlockProposed>(
  secrets: ActContext,
  self: NodeId,
  message: Voting,
): Voting {
  const { scheme, chain } = trustIn(secrets, {});
  return { ...message, signature: scheme.sign(secretOf(secrets, self, 'vote'), ballotBytes(chain, message)) };
}

export type Letter<Sent extends Message = Message> = { readonly to: readonly NodeId[]; readonly message: Sent };

export const signAnything = defineAct(
  'chain/sign-anything',
  (
    { self, letters }: { readonly self: NodeId; readonly letters: readonly Letter<VoteCast | BlockProposed>[] },
    secrets,
  ) => letters.map(({ to, message }) => ({ to, message: signedBy(secrets, self, message) })),
);

/** Has votes signed; `post` then sends them. `what` names the lie. */
export const signing = (
  { self }: Place,
  what: string,
  letters: readonly Letter<VoteCast | BlockProposed>[],
): IssuedCommand => vault(ownPrefix + what, signAnything.call({ self, letters }));

/** Sends the letters that an act has made. */
export function post<Memory>(_memory: Memory, event: InputEvent): AdversaryReaction<Memory> {
  if (event.type !== 'vaultDone') return {};
  const [letters] = event['results'] as readonly [readonly Letter[]];
  const sends = letters.flatMap(({ to, message }) => to.map((peer) => send(peer, message)));
  return { say: [...sends, lied(String(event['ticket']).slice(ownPrefix.length))] };
}

/** Makes the command that records an act of the adversary. */
export const lied = (what: string): AdversaryCommand => ({ type: 'act', what });
