/** One transaction: its nonce, its fee and its action. */
import { makeValidator } from '../../../authoring/protocols/schemas/acceptance.ts';
import { present } from '../../../kernel/assert.ts';
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import type { ModuleAction } from '../../ledger-modules/declarations.ts';
import { ledgerModules } from '../../ledger-modules/modules.ts';
import { isLess, minus, plus } from './amounts.ts';
import type { Draft, Refusal, Sender } from './draft.ts';
import { register, reviewCandidate, unjail } from './elections.ts';
import { accountKey } from './entries.ts';
import { actAsCouncil, propose, vote } from './governance.ts';
import { closeRound, contribute, postJob } from './jobs.ts';
import { bond, unbond } from './stakes.ts';
import { priceSince } from './state-price.ts';
import { stateLimits } from './state-tree.ts';
import {
  transactionBytesMax,
  transactionId,
  TransactionSchema,
  transactionSize,
  type Action,
  type Transaction,
} from './transactions.ts';

// A message's schema ignores undeclared fields inside it. Here they would be bytes that the sender has not signed.
const isTransaction = makeValidator(TransactionSchema, 'refused');

/** Why a transaction cannot be executed at any nonce from the account's next one. */
export function envelopeRefusal(draft: Draft, transaction: Transaction): Refusal {
  if (!isTransaction(transaction)) return 'malformed';
  if (transactionSize(transaction) > transactionBytesMax) return 'tooLarge';
  const account = draft.get(accountKey(transaction.from));
  if (account === undefined) return 'unknownAccount';
  if (transaction.nonce < account.nonce) return 'staleNonce';
  if (isLess(transaction.fee, draft.parameters.minimumFee)) return 'feeTooLow';
  return isLess(account.balance, transaction.fee) ? 'feeUnaffordable' : undefined;
}

const modulesByAction = new Map(ledgerModules.map((module) => [module.actionType, module]));

function callModule(draft: Draft, sender: Sender, action: Action): Refusal {
  return present(modulesByAction.get(action.type), 'the module of an action').call(draft, sender, action);
}

function act(draft: Draft, sender: Sender, action: Action): Refusal {
  const { from } = sender;
  switch (action.type) {
    case 'transfer': {
      const refusal = action.amount === 0 ? 'zeroAmount' : draft.debit(from, action.amount);
      if (refusal === undefined) draft.credit(action.to, action.amount);
      return refusal;
    }
    case 'stake':
    case 'unstake': {
      const refusal = action.type === 'stake' ? bond(draft, from, action.amount) : unbond(draft, sender, action.amount);
      if (refusal === undefined) reviewCandidate(draft, from);
      return refusal;
    }
    case 'register':
      return register(draft, from, action);
    case 'unjail':
      return unjail(draft, from);
    case 'propose':
      return propose(draft, sender, action);
    case 'vote':
      return vote(draft, from, action);
    case 'council':
      return actAsCouncil(draft, sender, action);
    case 'post-job':
      return postJob(draft, sender, action);
    case 'contribute':
      return contribute(draft, from, action);
    case 'close-round':
      return closeRound(draft, from, action);
    default:
      return callModule(draft, sender, action satisfies ModuleAction);
  }
}

/** The size beyond which an action may not enlarge the state. */
function sizeLimitOf(action: Action, hasAddedEntry: boolean): number {
  if (modulesByAction.get(action.type)?.ignoresStateLimit?.(action) === true) return Infinity;
  // The entry that an unstake adds is temporary, and a full state must not trap stake.
  return hasAddedEntry && action.type !== 'unstake' ? stateLimits.entries : stateLimits.growth;
}

function priceOfAction(draft: Draft, action: Action, bytesBefore: number): Unsigned {
  // An unstake and a module's work under way must never be held up, and their entries are deleted later.
  const isFree = action.type === 'unstake' || sizeLimitOf(action, true) === Infinity;
  return isFree ? 0 : priceSince(draft, bytesBefore);
}

/** Runs a transaction's action in a draft that is then thrown away, and gives the price of the room that it takes. */
export function quoteRoom(draft: Draft, transaction: Transaction): Unsigned {
  const { from, action } = transaction;
  const { bytes } = draft;
  const refusal = act(draft, { from, id: transactionId(transaction) }, action);
  return refusal === undefined ? priceOfAction(draft, action, bytes) : 0;
}

/**
 * Executes a transaction whole or not at all. The price of its room is burned out of its fee, so the sender loses no
 * more than it has signed. The end of the block hands out the rest of the fee.
 */
export function applyTransaction(draft: Draft, transaction: Transaction): Refusal {
  return (
    envelopeRefusal(draft, transaction) ??
    draft.attempt(() => {
      const { from, nonce, fee, action } = transaction;
      const account = draft.need(accountKey(from));
      if (nonce > account.nonce) return 'nonceAhead';
      const { bytes, added } = draft;
      const id = transactionId(transaction);
      draft.set(accountKey(from), { balance: minus(account.balance, fee), nonce: nonce + 1, last: id });
      const to = 'to' in action ? action.to : null;
      const amount = 'amount' in action ? action.amount : null;
      draft.emit('transaction-finalized', { id, from, nonce, type: action.type, fee, to, amount });
      const bytesBeforeAction = draft.bytes;
      const refusal = act(draft, { from, id }, action);
      if (refusal !== undefined) return refusal;
      const limit = sizeLimitOf(action, draft.added > added);
      if (draft.bytes > bytes && draft.bytes > limit) return 'stateFull';
      const price = priceOfAction(draft, action, bytesBeforeAction);
      if (isLess(fee, price)) return 'roomUnpaid';
      draft.addTo('burned', price);
      draft.feesForRoom = plus(draft.feesForRoom, price);
      return undefined;
    })
  );
}
