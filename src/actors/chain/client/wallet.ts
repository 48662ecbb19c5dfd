/**
 * Gets each order of an account executed once.
 *
 * The wallet sends a transaction to one validator after another, until a proof shows that its nonce is used. It
 * believes a refusal only if a quorum of the validators gives the same reason.
 */
import type { Value } from '../../../kernel/codec.ts';
import { choose } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { VaultCall } from '../../../kernel/vault.ts';
import { isLess } from '../../../protocols/chain/ledger/amounts.ts';
import { accountKey, parametersKey, type AccountEntry } from '../../../protocols/chain/ledger/entries.ts';
import type { Parameters } from '../../../protocols/chain/ledger/parameters.ts';
import { transactionId, type Action } from '../../../protocols/chain/ledger/transactions.ts';
import {
  raiseFees,
  settleOrders,
  signOrder,
  winnerOf,
  withdrawOrder,
  type Order,
  type Ordered,
  type Purse,
  type Slot,
} from '../../../protocols/chain/light-client/wallet-acts.ts';
import type { TransactionRefused } from '../../../protocols/chain/messages.ts';
import { quorumOf } from '../../../protocols/chain/simplex/votes.ts';
import { read } from './reader.ts';
import type { Account, ChainStep } from './step.ts';

/** Status periods without progress after which another validator gets the pending transactions. */
const resendTicks = 2;

/** These reasons say nothing against the action. */
const passingReasons: ReadonlySet<string> = new Set([
  'duplicate',
  'staleNonce',
  'nonceAhead',
  'nonceTooFar',
  'underpriced',
  'tooManyPending',
  'mempoolFull',
  'blockFull',
]);

const noEntry: AccountEntry = { balance: 0, nonce: 0, last: null };

export const accountOf = (step: ChainStep, name: string): Account =>
  step.context.accounts.find((one) => one.name === name)!;
export const pendingOf = ({ purse }: Account): readonly Slot[] => purse.slots.filter(({ isWithdrawn }) => !isWithdrawn);
export const isIdle = (account: Account): boolean => !account.isBusy && pendingOf(account).length === 0;

function change(step: ChainStep, name: string, changes: Partial<Account>): void {
  step.context.accounts = step.context.accounts.map((one) => (one.name === name ? { ...one, ...changes } : one));
}

function changePurse(step: ChainStep, name: string, call: VaultCall): void {
  change(step, name, { isBusy: true });
  step.vault(['wallet', name], call);
}

function observeSigned(step: ChainStep, { order, transaction }: Slot): void {
  const { from: account, nonce } = transaction;
  step.observe('order-signed', { account, order: order.number, nonce, id: transactionId(transaction) });
}

export function addAccount(step: ChainStep, name: string, key: string, purse: Purse): void {
  const account = {
    name,
    key,
    purse,
    entry: null,
    provedAt: 0,
    isBusy: false,
    sentAt: -resendTicks,
    tried: [],
    refusals: {},
  };
  step.context.accounts = [...step.context.accounts, account];
  for (const slot of purse.slots) observeSigned(step, slot);
}

/**
 * Lets another wallet sign for an account that has one order under way at a time. If the account has gone two nonces
 * past an order, no proof tells who took its nonce. The order is then not signed again, and ends as `outcomeUnknown`.
 */
export const shareAccount = (step: ChainStep, name: string): void => change(step, name, { isShared: true });

export const outcomeUnknown = 'outcomeUnknown';

/** A proof names only the latest transaction, so no nonce follows one for which two orders compete. */
export function mayOrder(account: Account, inFlight = 1): boolean {
  const pending = pendingOf(account);
  const isContested = pending.some(({ order, rivals }) => rivals.some((rival) => rival.order.number !== order.number));
  return account.entry !== null && !account.isBusy && !isContested && pending.length < inFlight;
}

/** Places an order through an act that ends with `placeOrder`. The caller has asked `mayOrder`. */
export function placeOrderWith(
  step: ChainStep,
  name: string,
  order: Order,
  callOf: (ordered: Ordered) => VaultCall,
): void {
  changePurse(step, name, callOf({ name, order, nonce: accountOf(step, name).entry!.nonce, fee: step.context.fee }));
}

export function placeAction(step: ChainStep, name: string, order: Order, action: Action): void {
  placeOrderWith(step, name, order, (ordered) => signOrder.call({ ...ordered, action }));
}

/** Gives up the only pending order of an account. */
function withdraw(step: ChainStep, account: Account, reason: string): void {
  const {
    name,
    key,
    purse: { slots },
    isBusy,
  } = account;
  if (isBusy || slots.length !== 1 || slots[0]!.isWithdrawn) return;
  const { order } = slots[0]!;
  step.observe('order-refused', { account: key, order: order.number, reason });
  step.notices.push({ type: 'ended', name, order, reason });
  changePurse(step, name, withdrawOrder.call({ name }));
}

/**
 * Gives up the pending order, which the state of `height` has made pointless, once a proof shows that it was not
 * executed by then.
 */
export function withdrawLate(step: ChainStep, account: Account, height: number, reason: string): void {
  const nonce = account.purse.slots[0]?.transaction.nonce;
  if (account.provedAt >= height && account.entry?.nonce === nonce) withdraw(step, account, reason);
}

/** A member of the trusted set that has not been tried. */
function nextMember(step: ChainStep, tried: readonly NodeId[]): NodeId | undefined {
  const { validators } = step.profile;
  const left = step.follower.set.members
    .map(({ node }) => node)
    .filter((node) => !tried.includes(node) && validators.includes(node));
  return left.length === 0 ? undefined : left[choose(step.dice, step.purpose(), left.length)];
}

function submit(step: ChainStep, name: string, slots: readonly Slot[], to: NodeId | undefined): void {
  if (to === undefined) return;
  for (const { transaction } of slots) step.send(to, { kind: 'TransactionSubmitted', transaction });
  const { tried, purse } = accountOf(step, name);
  if (slots[0] === purse.slots[0]) change(step, name, { tried: [...tried, to], sentAt: step.context.ticks });
}

/** `purse` is null if the vault could not write it. */
export function takePurse(step: ChainStep, name: string, purse: Purse | null): void {
  if (purse === null) return change(step, name, { isBusy: false });
  const idOf = ({ transaction }: Slot): string => transactionId(transaction);
  const before = pendingOf(accountOf(step, name)).map(idOf);
  change(step, name, { purse, isBusy: false });
  const pending = pendingOf(accountOf(step, name));
  if (pending.map(idOf)[0] !== before[0]) change(step, name, { tried: [], refusals: {}, sentAt: step.context.ticks });
  const added = pending.filter((slot) => !before.includes(idOf(slot)));
  for (const slot of added) observeSigned(step, slot);
  if (added.length > 0) submit(step, name, added, step.follower.source ?? nextMember(step, []));
}

export function pollWallet(step: ChainStep): void {
  for (const account of step.context.accounts) {
    if (account.entry === null || pendingOf(account).length > 0) read(step, accountKey(account.key));
  }
}

export function tickWallet(step: ChainStep): void {
  for (const account of step.context.accounts) {
    const pending = pendingOf(account);
    if (pending.length === 0 || step.context.ticks - account.sentAt < resendTicks) continue;
    const to = nextMember(step, account.tried);
    if (to === undefined) change(step, account.name, { tried: [] });
    submit(step, account.name, pending, to ?? nextMember(step, []));
  }
}

export function takeWalletProof(step: ChainStep, key: string, value: Value): void {
  if (key === parametersKey) return takeFee(step, value as Parameters);
  const account = step.context.accounts.find((one) => accountKey(one.key) === key);
  if (account === undefined) return;
  const { name, purse } = account;
  const entry = (value as AccountEntry | null) ?? noEntry;
  change(step, name, { entry, provedAt: step.height });
  const used = purse.slots.filter(({ transaction }) => transaction.nonce < entry.nonce);
  if (used.length === 0 || account.isBusy) return;
  for (const slot of used) {
    const order = winnerOf(slot, entry)?.order;
    if (order === undefined) continue;
    if (account.isShared === true && slot.transaction.nonce < entry.nonce - 1) {
      step.observe('order-refused', { account: account.key, order: order.number, reason: outcomeUnknown });
      step.notices.push({ type: 'ended', name, order, reason: outcomeUnknown });
      continue;
    }
    step.observe('order-confirmed', {
      account: account.key,
      order: order.number,
      nonce: slot.transaction.nonce,
      height: step.blockHeight,
    });
    step.notices.push({ type: 'ended', name, order, reason: null });
  }
  changePurse(step, name, settleOrders.call({ name, nonce: entry.nonce, last: entry.last, fee: step.context.fee }));
}

function takeFee(step: ChainStep, { minimumFee: fee }: Parameters): void {
  step.context.fee = fee;
  for (const account of step.context.accounts) {
    const isLow = pendingOf(account).some(({ transaction }) => isLess(transaction.fee, fee));
    if (isLow && !account.isBusy) changePurse(step, account.name, raiseFees.call({ name: account.name, fee }));
  }
}

export function takeRefusal(step: ChainStep, from: NodeId, { id, reason }: TransactionRefused): void {
  const account = step.context.accounts.find((one) =>
    pendingOf(one)
      .slice(0, 1)
      .some((slot) => transactionId(slot.transaction) === id),
  );
  if (account === undefined || !account.tried.includes(from) || passingReasons.has(reason)) return;
  // A proof says what the fee is.
  if (reason === 'feeTooLow') return read(step, parametersKey);
  if (account.refusals[from] === reason) {
    return account.purse.slots.length === 1 ? judgeRefusals(step, account, reason) : undefined;
  }
  const { name } = account;
  const first = account.purse.slots.slice(0, 1);
  change(step, name, { refusals: { ...account.refusals, [from]: reason } });
  // Two more for each refusal reach a quorum in few hops, and one false refusal costs two messages.
  for (let more = 0; more < 2; more += 1) submit(step, name, first, nextMember(step, accountOf(step, name).tried));
  judgeRefusals(step, accountOf(step, name), reason);
}

function judgeRefusals(step: ChainStep, account: Account, reason: string): void {
  const { set } = step.follower;
  const power = set.members.reduce(
    (sum, member) => sum + (account.refusals[member.node] === reason ? member.power : 0),
    0,
  );
  if (power >= quorumOf(set)) withdraw(step, account, reason);
}
