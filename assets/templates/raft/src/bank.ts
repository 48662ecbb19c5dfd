/**
 * Accounts that several nodes replicate with Raft. Customers make one deposit at a time, and repeat it until they get a
 * receipt.
 *
 * `replica` brings elections, the log, snapshots and Raft's own invariants. This file adds the state machine.
 */
import { Count, NodeId, Schema, always, protocol, replica, role, violated, type Fact } from 'orrery';

// Messages travel between nodes. Observations tell properties what has happened.
export const deposits = protocol('deposits', {
  messages: {
    Deposit: { customer: NodeId, request: Count, amount: Count },
    Receipt: { request: Count, balance: Count },
  },
  keys: { Deposit: ['request'], Receipt: ['request'] }, // `orrery why` follows these fields.
  observations: { credited: { request: Count, balance: Count, customer: NodeId }, confirmed: { request: Count } },
});

const once = always('a deposit is credited once', {
  protocol: deposits,
  memory: {} as Record<string, { balance: number; fact: Fact }>,
  on: {
    credited({ customer, request, balance }, { memory, fact }) {
      const [deposit, now] = [`request ${request} of ${customer}`, fact(`the balance is ${balance}`)];
      const first = (memory[deposit] ??= { balance, fact: now });
      return (
        balance === first.balance ||
        violated(`${deposit} led to a balance of ${first.balance}, then of ${balance}`, first.fact, now)
      );
    },
  },
});

/** `request` is the number of the last deposit. Each customer counts from 1. */
const Account = Schema.Struct({ request: Count, balance: Count });
type Account = typeof Account.Type;

export const emptyAccount: Account = { request: 0, balance: 0 };

export function credit(account: Account, request: number, amount: number): Account {
  // A repeated request can be in the log twice.
  if (request <= account.request) return account;
  return { request, balance: account.balance + amount };
}

export const bank = replica('bank', {
  protocol: deposits,
  properties: [once],
  schema: { accounts: Schema.Record(Schema.String, Account) },
  state: { accounts: {} },
  // Every replica applies the committed requests in the same order, and the leader answers.
  apply: {
    Deposit: ({ customer, request, amount }, { accounts }) => ({
      accounts: { ...accounts, [customer]: credit(accounts[customer] ?? emptyAccount, request, amount) },
    }),
  },
  answer: {
    Deposit({ customer }, leader) {
      const account = leader.state.accounts[customer]!;
      leader.observe('credited', { ...account, customer });
      leader.send(customer, 'Receipt', account);
    },
  },
});

export const customerRole = role('customer', {
  protocol: deposits,
  knows: ['bank'],
  concludes: true, // A run ends when all customers have finished.
  state: { request: 1 },
  start: (node) => node.after('1s', 'deposit'),
  timers: {
    deposit(node) {
      node.send(node.pick(node.known.bank), 'Deposit', {
        customer: node.self,
        request: node.state.request,
        amount: 10,
      });
      node.after('500ms', 'deposit');
    },
  },
  on: {
    Receipt({ request }, node) {
      if (request !== node.state.request) return;
      node.observe('confirmed', { request });
      node.set({ request: request + 1 });
      if (request === 6) node.finish();
      else node.after('300ms', 'deposit');
    },
  },
});
