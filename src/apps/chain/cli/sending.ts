/**
 * Signs a transaction, and sends it until a proof shows that it is final.
 *
 * The same action, nonce and fee give the same transaction, and a nonce is used once. So a command that has ended
 * without an outcome can be repeated (unconfirmed.ts). A party's node signs for the same account. If it takes
 * the nonce, the command signs with the next one. Two equal commands that read the same nonce make one transaction, and
 * only one of them reports success.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { encode, type Value, type ValueMap } from '../../../kernel/codec.ts';
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import { quoteRoom } from '../../../protocols/chain/ledger/actions.ts';
import { isLess, plus, shareOf } from '../../../protocols/chain/ledger/amounts.ts';
import { headerDigest, type Header } from '../../../protocols/chain/ledger/blocks.ts';
import { Draft } from '../../../protocols/chain/ledger/draft.ts';
import { accountKey, parametersKey } from '../../../protocols/chain/ledger/entries.ts';
import {
  bytesToSign,
  transactionId,
  type Action,
  type Transaction,
} from '../../../protocols/chain/ledger/transactions.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { amountOf, countOf, decimal, type Call } from './flags.ts';
import { ChainFailed, ignoreChainFailure, type Shown } from './outcomes.ts';
import { chooseSources, openReader, Reader } from './reader.ts';
import { readLedger } from './state.ts';
import {
  forgetNonce,
  forgetUnconfirmed,
  locateUnconfirmed,
  markDuplicate,
  readUnconfirmed,
  saveUnconfirmed,
} from './unconfirmed.ts';
import { notVerified, trustOf } from './verifier.ts';
import { walletOf } from './wallets.ts';

const pollMs = 200;
/**
 * Polls between two submissions. Each goes to another validator than the one before, which may have kept it to itself.
 */
const pollsPerSubmission = 10;

/** Refusals that later submissions or proofs decide. */
const passing: ReadonlySet<string> = new Set(['staleNonce', 'mempoolFull', 'tooManyPending', 'blockFull']);

function passingFor({ flags: { wait, nonce } }: Call, mayBeKnown: boolean): ReadonlySet<string> {
  const known = mayBeKnown ? ['duplicate'] : [];
  if (wait === false) return new Set(known);
  return new Set([...known, ...passing, ...(nonce === undefined ? ['underpriced'] : [])]);
}

const advice: Readonly<Record<string, string>> = {
  unknownAccount: 'the sender has never had tokens, so it cannot pay the fee',
  insufficientFunds: 'the balance does not cover the amount and the fee',
  feeUnaffordable: 'the balance does not cover the fee',
  feeTooLow: 'raise --fee, or leave it out',
  roomUnpaid: 'the fee does not cover the price of room in the state, so raise --fee',
  underpriced:
    'another transaction with this nonce is waiting. Wait for it, or replace it with a --fee that is a tenth higher',
  nonceTooFar: "the nonce is too far ahead of the account's next one",
  insufficientStake: 'the account has less bonded stake, as `orrery chain account` shows',
  stakeTooSmall: 'first bond minimumStake with `orrery chain stake`',
  keyTaken: 'an account has registered the key of this node already. Name another node, or give this one a new key',
  stillJailed: '`orrery chain account` shows the block at which it may return',
  belowThreshold: 'a proposer needs the bonded stake that `orrery chain parameters` shows as proposalThreshold',
  noVotingStake: 'the account had no bonded stake when the proposal was made',
  chainPaused: 'the council has paused the chain, and no deadline runs. `orrery chain status` shows when that ends',
  wrongCouncilNonce:
    'the council has acted since the order was written, perhaps by this very order. Look at `orrery chain proposal` first',
};

/**
 * Tries `attempt` until it gives a result. After the time limit it throws the last `unavailable`, or gives undefined.
 */
export async function persisting<Result>(
  { terminal }: Call,
  untilMs: number,
  attempt: () => Promise<Result | undefined>,
): Promise<Result | undefined> {
  for (;;) {
    const isLast = terminal.nowMs() >= untilMs || terminal.interrupted.aborted;
    try {
      const result = await attempt();
      if (result !== undefined || isLast) return result;
    } catch (error) {
      if (isLast || !(error instanceof ChainFailed && error.kind === 'unavailable')) throw error;
    }
    await sleep(pollMs);
  }
}

/**
 * The transaction that used a nonce, from the ancestors of a verified header; undefined if they are pruned.
 */
async function usedBy({ from, nonce }: Transaction, head: Header, reader: Reader): Promise<Transaction | undefined> {
  let expected = headerDigest(head);
  for (let height = head.height; height >= Math.max(reader.status.oldestBlock ?? Infinity, 1); height -= 1) {
    const found = await reader.unverifiedBlock(height).catch((error: unknown) => {
      if (!(error instanceof ChainFailed && error.kind === 'declined')) throw error;
      // The block is final, and on its way to the validator's disk.
      if (error.reason === 'notFinal') throw new ChainFailed('unavailable', 'behind', error.message);
      return undefined;
    });
    if (found === undefined) break;
    if (found.digest !== expected) {
      throw notVerified('badBlock', `the block ${height} that was shown is not in the chain`);
    }
    const used = found.block.transactions.find((one) => one.from === from && one.nonce === nonce);
    if (used !== undefined) return used;
    expected = found.block.header.parent;
  }
  return undefined;
}

const callTypeOf = (action: ValueMap): Value | undefined => (action['call'] as ValueMap | undefined)?.['type'];

/** Any other winner may be the user's own replacement of the transaction, which must then not be sent again. */
const isOfNode = ({ action }: Transaction, own: Transaction): boolean =>
  Object.hasOwn(action, 'call') && callTypeOf(action) !== callTypeOf(own.action);

type Sending = {
  readonly transaction: Transaction;
  /** Whether it has the nonce of an earlier command that ended without an outcome. */
  readonly isResumed: boolean;
  /** Whether the user means a further transaction, so that an equal one of another command is no success. */
  readonly isNew: boolean;
};

function makeSharedFailure(transaction: Transaction): ChainFailed {
  const id = transactionId(transaction);
  const words = `another command has sent the same transaction ${id}, which is executed only once`;
  const remedy = `If you mean a second one, add --nonce ${transaction.nonce + 1}`;
  return new ChainFailed('declined', 'duplicate', `${words}. ${remedy}`, { id });
}

/** Whether the action has yet to be done, although `winner` has taken its nonce. */
const isOvertakenBy = (winner: Transaction, { transaction, isResumed }: Sending): boolean =>
  isResumed ? !equalBytes(encode(winner.action), encode(transaction.action)) : isOfNode(winner, transaction);

/** A height at which the transaction is final; undefined while its nonce is unused. */
async function finalBy(sending: Sending, reader: Reader): Promise<number | undefined> {
  const { transaction } = sending;
  const { from, nonce } = transaction;
  const { entry, header } = await reader.read(accountKey(from));
  if (entry === null || entry.nonce <= nonce) return undefined;
  if (entry.last === transactionId(transaction)) return header.height;
  const winner = await usedBy(transaction, header, reader);
  const used = entry.nonce === nonce + 1 ? entry.last : winner && transactionId(winner);
  if (used === transactionId(transaction)) return header.height;
  if (used === undefined) {
    const words = `nonce ${nonce} was used in a block that ${reader.status.node} has pruned, perhaps by this transaction`;
    const remedy = `the balances show what happened, and --nonce ${entry.nonce} sends a new transaction`;
    throw new ChainFailed('pending', 'pruned', `${words}. Nothing was sent now; ${remedy}`);
  }
  throw new ChainFailed(
    'declined',
    'nonceUsed',
    `the transaction ${used} has used nonce ${nonce}, so this one can never be executed`,
    winner !== undefined && isOvertakenBy(winner, sending) ? { isOvertaken: true } : {},
  );
}

/** The price follows from the verified state, so a validator cannot talk the user into a higher fee. */
async function adviseOnRoom(transaction: Transaction, reader: Reader): Promise<string | undefined> {
  const ledger = await readLedger(reader).catch(ignoreChainFailure);
  if (ledger === undefined) return undefined;
  const price = quoteRoom(new Draft(ledger), transaction);
  if (!isLess(transaction.fee, price)) return undefined;
  const fee = plus(plus(price, shareOf(price, 1, 10)), 1);
  const problem = `its room in the state now costs ${decimal(price)}, which the fee must cover`;
  return `${problem}. To pay that, with a margin for a rising price, add --fee ${decimal(fee)}`;
}

async function submit(transaction: Transaction, reader: Reader, mayReturn: ReadonlySet<string>): Promise<void> {
  const { validator } = reader;
  try {
    await validator.ask('chain.submit', { transaction });
  } catch (error) {
    if (!(error instanceof ChainFailed && error.kind === 'declined')) throw error;
    const { reason } = error;
    if (mayReturn.has(reason)) return;
    if (reason === 'duplicate') throw makeSharedFailure(transaction);
    const quote = reason === 'roomUnpaid' ? await adviseOnRoom(transaction, reader) : undefined;
    const why = Object.hasOwn(advice, reason) ? `: ${quote ?? advice[reason]}` : '';
    throw new ChainFailed('declined', reason, `${validator.name} refused the transaction (${reason})${why}`);
  }
}

type OpenNext = (before: Reader) => Promise<Reader>;

async function deliver(call: Call, untilMs: number, sending: Sending, first: Reader, open: OpenNext): Promise<Shown> {
  const { transaction } = sending;
  const { from, nonce, action } = transaction;
  const id = transactionId(transaction);
  const fee = decimal(transaction.fee);
  const waits = call.flags.wait !== false;
  const facts = { id, from, nonce, fee, type: action.type };
  const again = 'Repeat the command, which cannot execute it twice';
  call.terminal.words(`Sending ${id} with --nonce ${nonce} --fee ${fee}`);
  let reader = first;
  let polls = 0;
  let mayBeWaiting = false;
  try {
    const outcome = await persisting(call, untilMs, async () => {
      const turn = polls;
      // A failure leads to another validator at once.
      polls = pollsPerSubmission;
      if (turn === pollsPerSubmission) reader = await open(reader);
      const height = await finalBy(sending, reader);
      const mayBeKnown = mayBeWaiting || !sending.isNew;
      if (height !== undefined && !mayBeKnown) throw makeSharedFailure(transaction);
      if (height !== undefined) return height;
      if (turn % pollsPerSubmission === 0) {
        await submit(transaction, reader, passingFor(call, mayBeKnown)).catch((error: unknown) => {
          mayBeWaiting ||= error instanceof ChainFailed && error.kind === 'unavailable';
          throw error;
        });
        mayBeWaiting = true;
      }
      polls = (turn % pollsPerSubmission) + 1;
      return waits ? undefined : 'submitted';
    });
    if (outcome === undefined) {
      throw new ChainFailed('unavailable', 'timeout', 'the time is up, likely because no quorum of validators runs');
    }
    if (outcome === 'submitted') {
      return { json: { ...facts, status: 'submitted' }, lines: [`${action.type} ${id} is submitted.`] };
    }
    const { json: verified, words } = trustOf(reader.verifier.anchor);
    const lines = [
      `${action.type} ${id} ${mayBeWaiting ? 'is' : 'was already'} final, by a proof of block ${outcome}.`,
      words,
    ];
    return { json: { ...facts, status: 'final', height: outcome, verified }, lines };
  } catch (error) {
    if (mayBeWaiting && error instanceof CommandRefused) {
      throw new ChainFailed(
        'pending',
        'unauthorized',
        `the transaction may still become final (${error.message}). ${again}`,
        facts,
      );
    }
    if (!(error instanceof ChainFailed)) throw error;
    const { kind, reason, message } = error;
    // Another validator may hold a transaction that this one now refuses, so only a used nonce settles it.
    const isOpen = kind === 'unavailable' || mayBeWaiting;
    if (reason === 'nonceUsed' || reason === 'pruned') {
      throw new ChainFailed(kind, reason, message, { ...facts, ...error.facts });
    }
    if (!isOpen) {
      throw new ChainFailed(kind, reason, message, facts);
    }
    throw new ChainFailed('pending', reason, `the transaction may still become final (${message}). ${again}`, facts);
  }
}

type ActionOf = (from: string, reader: Reader) => Action | Promise<Action>;

/** `actionOf` gets the sender's account. */
export async function sendTransaction(call: Call, actionOf: ActionOf): Promise<Shown> {
  const { flags, terminal } = call;
  const untilMs = terminal.nowMs() + 1_000 * countOf(flags.timeout!.replace(/s$/u, ''), '--timeout', 0, 86_400);
  for (;;) {
    try {
      return await sendOnce(call, untilMs, actionOf);
    } catch (error) {
      const isOvertaken = error instanceof ChainFailed && error.facts['isOvertaken'] === true;
      const isOver = terminal.nowMs() >= untilMs || terminal.interrupted.aborted;
      if (!isOvertaken || flags.nonce !== undefined || isOver) throw error;
      terminal.words('Another transaction of the account has taken that nonce.');
    }
  }
}

async function sendOnce(call: Call, untilMs: number, actionOf: ActionOf): Promise<Shown> {
  const { flags, terminal } = call;
  const { account: from, sign } = walletOf(flags.from!, call);
  const givenFee = flags.fee === undefined ? undefined : amountOf(flags.fee, '--fee');
  const givenNonce = flags.nonce === undefined ? undefined : countOf(flags.nonce, '--nonce');
  const { validators, own } = await chooseSources(call);
  let hasWaited = false;
  const { reader, fresh } = (await persisting(call, untilMs, async () => {
    try {
      const { validator, status, verifier } = await openReader(validators, own);
      const opened = new Reader(validator, status, verifier, call.views);
      const nonce = givenNonce ?? (await opened.entry(accountKey(from)))?.nonce ?? 0;
      const fee = givenFee ?? (await opened.need(parametersKey)).entry.minimumFee;
      return { reader: opened, fresh: { from, nonce, fee, action: await actionOf(from, opened) } };
    } catch (error) {
      if (!hasWaited && error instanceof ChainFailed && error.kind === 'unavailable') {
        terminal.words(`Waiting: ${error.message}`);
      }
      hasWaited = true;
      throw error;
    }
  }))!;

  const file = locateUnconfirmed(call, reader.chain, fresh);
  const earlier = givenNonce === undefined ? readUnconfirmed(file) : undefined;
  if (earlier !== undefined) terminal.words('An equal command has ended without an outcome, so this one continues it.');
  const unsigned = earlier === undefined ? fresh : { ...fresh, nonce: earlier.nonce, fee: givenFee ?? earlier.fee };
  const transaction = { ...unsigned, signature: sign(bytesToSign(reader.chain, unsigned)) };
  const command = randomUUID();
  if (givenNonce === undefined) saveUnconfirmed(file, command, transaction);

  const open: OpenNext = ({ validator: before }) => {
    const others = validators.filter((validator) => validator !== before);
    const openReaderOfAll = (): Promise<Reader> => openReader(validators, own, reader.chain);
    return others.length === 0 ? openReaderOfAll() : openReader(others, own, reader.chain).catch(openReaderOfAll);
  };
  const isResumed = earlier !== undefined;
  // A party's node may send the same call to a module, which then needs no second one.
  const isNew = !isResumed && givenNonce === undefined && !Object.hasOwn(transaction.action, 'call');
  try {
    const shown = await deliver(call, untilMs, { transaction, isResumed, isNew }, reader, open);
    // A command with --nonce may be the repetition of one without.
    if (givenNonce !== undefined) forgetNonce(file, givenNonce);
    else if (!forgetUnconfirmed(file, command)) throw makeSharedFailure(transaction);
    return shown;
  } catch (error) {
    if (!(error instanceof ChainFailed) || givenNonce !== undefined) throw error;
    // Any other refusal is no outcome, because a Byzantine validator may pass on a transaction that it has refused.
    if (error.reason === 'nonceUsed') forgetUnconfirmed(file, command);
    else if (error.reason === 'duplicate') markDuplicate(file, command);
    // An equal command may have removed the file meanwhile, and this one must remain safe to repeat.
    else if (readUnconfirmed(file) === undefined) saveUnconfirmed(file, command, transaction);
    throw error;
  }
}
