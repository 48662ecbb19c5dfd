/**
 * Validators that run twice under one key. Each copy follows the protocol, with a log of votes of its own and a
 * transaction that only it knows, so that the two propose different valid blocks.
 */
import {
  defineAdversary,
  ownPrefix,
  type AdversaryDefinition,
  type EventForCopy,
  type AdversaryReaction,
} from '../../../authoring/actors/adversaries/define.ts';
import { vault, type IssuedCommand } from '../../../authoring/actors/define.ts';
import { defineAct } from '../../../crypto/acts.ts';
import type { InputEvent, Message } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { publicKeyOf, secretOf, trustIn, type Opened } from '../../../protocols/chain/acts.ts';
import {
  bytesToSign,
  type Transaction,
  type UnsignedTransaction,
} from '../../../protocols/chain/ledger/transactions.ts';
import { dataIn, firstPlace, lied, ofValidators } from './lying.ts';

type Sides = readonly (readonly NodeId[])[];

type Memory = {
  readonly self: NodeId;
  readonly peer: NodeId | null;
  readonly account: string;
  readonly sides: Sides;
  readonly sidesByView: readonly Sides[];
};

/** The same nonce and different amounts, to the validator's own account. */
const signRivalTransfers = defineAct(
  'chain/sign-rival-transfers',
  ({ self, nonce }: { readonly self: NodeId; readonly nonce: number }, secrets): readonly Transaction[] => {
    const { chain, signatures } = trustIn(secrets, {});
    const from = publicKeyOf(secrets, signatures, self, 'account');
    return [1, 2].map((amount) => {
      const transfer: UnsignedTransaction = { from, nonce, fee: 10, action: { type: 'transfer', to: from, amount } };
      return {
        ...transfer,
        signature: secrets.primitives.sign(secretOf(secrets, self, 'account'), bytesToSign(chain, transfer)),
      };
    });
  },
);

/** The nonce for which a command of the first copy calls for new transfers. */
function nextNonce({ account }: Memory, command: IssuedCommand): number | undefined {
  if (dataIn(command, 'chain-restored') !== undefined) return 0;
  const finalized = dataIn(command, 'transaction-finalized');
  return finalized?.from === account ? finalized.nonce + 1 : undefined;
}

function handOutTransfers({ peer }: Memory, event: InputEvent): AdversaryReaction<Memory> {
  if (event.type !== 'vaultDone' || peer === null) return {};
  const [transfers] = event['results'] as readonly [readonly Transaction[]];
  const kind = 'TransactionPassed';
  return {
    give: transfers.map((transaction, copy) => ({
      copy,
      event: { type: kind, from: peer, message: { kind, transaction } },
    })),
  };
}

function speaksWith({ sides, sidesByView }: Memory, copy: number, peer: NodeId, message: Message): boolean {
  const sidesOfView =
    'vote' in message && message['epoch'] === 0 ? sidesByView[(message['view'] as number) - 1] : undefined;
  return sidesOfView === undefined
    ? sides[copy]!.includes(peer) || !sides[1 - copy]!.includes(peer)
    : sidesOfView[copy]!.includes(peer);
}

function speak(memory: Memory, command: IssuedCommand, copy: number): AdversaryReaction<Memory> | undefined {
  if (command.type === 'vault') {
    const calls = command.calls.map(({ act, input }) => ({ act, input: { ...input, twin: true } }));
    return copy === 0 ? undefined : { say: [{ ...command, calls }] };
  }
  if (command.type === 'send') {
    if (!speaksWith(memory, copy, command.to, command.message)) return { say: [] };
    return copy === 0 ? undefined : { say: [command, lied('spoke as the second of two')] };
  }
  const nonce = copy === 0 ? nextNonce(memory, command) : undefined;
  if (nonce === undefined) return undefined;
  return { say: [command, vault(`${ownPrefix}transfers`, signRivalTransfers.call({ self: memory.self, nonce }))] };
}

function hear(memory: Memory, { copy, event }: EventForCopy): AdversaryReaction<Memory> | undefined {
  // A copy that is shown a vote of the other one would stop signing.
  if (event.type === 'ChainStatus') {
    return { give: [{ copy, event: { ...event, message: { ...(event['message'] as Message), yours: null } } }] };
  }
  // The first answer of the vault is that of `openChain`.
  if (memory.account !== '' || event.type !== 'vaultDone') return undefined;
  return { memory: { ...memory, account: (event['results'] as readonly [Opened])[0].account } };
}

const twoCopies: Omit<AdversaryDefinition<Memory>, 'name' | 'about' | 'reads'> = {
  ...ofValidators,
  copies: 2,
  acts: [signRivalTransfers],
  start(input) {
    const { self, peers } = firstPlace(input);
    const halves = [0, 1].map((side) => input.honest.filter((_, index) => index % 2 === side));
    const { sides, sidesByView = [] } = input.options;
    return { self, peer: peers[0] ?? null, account: '', sides: sides ?? halves, sidesByView };
  },
  notice: handOutTransfers,
  hear,
  speak,
};

export const equivocator = defineAdversary<Memory>({
  ...twoCopies,
  name: 'equivocator',
  about: 'As a leader, proposes two valid blocks to two halves of the validators, and votes for each with its half.',
  reads: { sides: null },
});

/** S. Bano et al., "Twins: BFT Systems Made Robust", OPODIS 2021. */
export const validatorTwins = defineAdversary<Memory>({
  ...twoCopies,
  name: 'validator-twins',
  about:
    'Runs a validator twice under one key, with two logs of votes. Each copy hears only its side, which may change with the view.',
  reads: { sides: null, sidesByView: [] },
  hear(memory, given) {
    const { message, from } = given.event as { readonly message?: Message; readonly from?: NodeId };
    // Both copies hear every status, because a validator signs nothing before it has those of a quorum.
    if (message === undefined || from === undefined || message.kind === 'ChainStatus') return hear(memory, given);
    return speaksWith(memory, given.copy, from, message) ? undefined : { give: [] };
  },
});
