/**
 * `orrery chain council`: an order is written to a file, which members sign without a network, and which any account
 * then sends.
 */
import { equalBytes, fromHex } from '../../../kernel/encoding/bytes.ts';
import { compareText } from '../../../kernel/ids.ts';
import { alignRows } from '../../../kernel/text/aligned-lines.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { primitivesNode } from '../../../platform/primitives.ts';
import { councilKey, pauseKey } from '../../../protocols/chain/ledger/entries.ts';
import {
  councilBytes,
  councilMax,
  type Approval,
  type CouncilOrder,
} from '../../../protocols/chain/ledger/transactions.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { readFile, replaceFile, writeNewFile, type Files } from './files.ts';
import { changeWords, countOf, idOf, motionOf, walletFileOf, type Call } from './flags.ts';
import { ChainFailed, type Shown } from './outcomes.ts';
import { readerOf } from './reader.ts';
import { sendTransaction } from './sending.ts';
import { notVerified } from './verifier.ts';
import { accountOf, readWallet } from './wallets.ts';

const bytesOf = ({ chain, nonce, order }: Files['order']): Uint8Array => councilBytes(chain, nonce, order);

function rowsOf(order: CouncilOrder): string[][] {
  if (order.type === 'cancel') return [['order', `cancel the proposal ${order.proposal}`]];
  if (order.type === 'pause') return [['order', 'pause the chain']];
  if (order.type === 'resume') return [['order', 'resume the chain']];
  if (order.type === 'schedule') {
    return [
      ['order', `schedule ${changeWords(order.changes)}`],
      ['title', order.title],
    ];
  }
  return [
    ['order', `replace the council; ${order.threshold} of these must then sign`],
    ...order.members.map((one) => ['member', one]),
  ];
}

function shownOrder(file: string, { chain, nonce, order, approvals }: Files['order']): Shown {
  const signers = approvals.map(({ signer }) => signer);
  const signed =
    signers.length === 0 ? [['signed by', 'no member yet']] : signers.map((signer) => ['signed by', signer]);
  const lines = alignRows([['file', file], ['chain', chain], ['nonce', nonce], ...rowsOf(order), ...signed]);
  return { json: { file, chain, nonce, order, signers }, lines };
}

async function readOrder(file: string): Promise<Files['order']> {
  const read = await readFile('order', file);
  const wrong = read.approvals.find(
    ({ signer, signature }) => !primitivesNode.verify(fromHex(signer), bytesOf(read), signature),
  );
  if (wrong === undefined) return read;
  throw notVerified('badApproval', `${wrong.signer} has not signed the order of ${file}, so the file was changed`);
}

/** One for each signer, in their order, so that the same approvals always make the same transaction. */
const merged = (approvals: readonly Approval[]): Approval[] =>
  [...new Map(approvals.map((one) => [one.signer, one])).values()].sort((a, b) => compareText(a.signer, b.signer));

async function draft(call: Call, file: string, order: CouncilOrder): Promise<Shown> {
  const reader = await readerOf(call);
  const {
    entry: { nonce, threshold },
  } = await reader.need(councilKey);
  const content = { chain: reader.chain, nonce, order, approvals: [] };
  writeNewFile('order', file, content);
  call.terminal.words(`It needs ${counted(threshold, 'signature')}: orrery chain council sign ${file} --from WALLET`);
  const { json, lines } = shownOrder(file, content);
  return reader.shown(json, lines);
}

export const schedule = (call: Call, file: string, title: string, changes: readonly string[]): Promise<Shown> =>
  draft(call, file, { type: 'schedule', ...motionOf(title, changes) });

export const cancel = (call: Call, file: string, proposal: string): Promise<Shown> =>
  draft(call, file, { type: 'cancel', proposal: idOf(proposal, 'proposal') });

export function members(call: Call, file: string, threshold: string, names: readonly string[]): Promise<Shown> {
  const accounts = names.map((name) => accountOf(name, call));
  if (new Set(accounts).size < accounts.length) {
    throw new CommandRefused('an account is named twice: name each member once');
  }
  if (accounts.length > councilMax) throw new CommandRefused(`a council has ${councilMax} members at most`);
  return draft(call, file, {
    type: 'set-members',
    members: accounts,
    threshold: countOf(threshold, 'the threshold', 1, accounts.length),
  });
}

/** Members should not sign an order that the chain would refuse, so the state is read first. */
async function draftPauseOrResume(call: Call, file: string, type: 'pause' | 'resume'): Promise<Shown> {
  const entry = await (await readerOf(call)).entry(pauseKey);
  if (entry === null) {
    const words =
      'the council may not pause this chain: only a genesis with `ledger.council.mayPause: true` allows that';
    throw new ChainFailed('declined', 'pauseNotAllowed', words);
  }
  if (type === 'pause' && entry.isPaused) {
    throw new ChainFailed('declined', 'alreadyPaused', 'the chain is paused already');
  }
  if (type === 'resume' && !entry.isPaused) throw new ChainFailed('declined', 'notPaused', 'the chain is not paused');
  return draft(call, file, { type });
}

/** Writes an order that pauses the chain. */
export const pause = (call: Call, file: string): Promise<Shown> => draftPauseOrResume(call, file, 'pause');

/** Writes an order that ends the pause. */
export const resume = (call: Call, file: string): Promise<Shown> => draftPauseOrResume(call, file, 'resume');

export async function show(call: Call, file: string | undefined): Promise<Shown> {
  if (file !== undefined) return shownOrder(file, await readOrder(file));
  const reader = await readerOf(call);
  const { entry } = await reader.need(councilKey);
  const mayPause = (await reader.entry(pauseKey)) !== null;
  const rows = [
    ['threshold', entry.threshold],
    ['nonce', entry.nonce],
    ['may pause', mayPause ? 'yes' : 'no'],
    ...entry.members.map((one) => ['member', one]),
  ];
  return reader.shown(
    { members: entry.members, threshold: entry.threshold, nonce: entry.nonce, mayPause },
    alignRows(rows),
  );
}

export async function sign(call: Call, file: string): Promise<Shown> {
  const read = await readOrder(file);
  const wallet = readWallet(walletFileOf(call.flags.from!, call));
  const approvals = merged([...read.approvals, { signer: wallet.account, signature: wallet.sign(bytesOf(read)) }]);
  if (approvals.length > councilMax) {
    throw new CommandRefused(`${file} has ${councilMax} signatures, the most that an order takes`);
  }
  await replaceFile('order', file, { ...read, approvals });
  return shownOrder(file, { ...read, approvals });
}

export async function sendOrder(call: Call, files: readonly string[]): Promise<Shown> {
  const copies = await Promise.all(files.map(readOrder));
  const { chain, nonce, order } = copies[0]!;
  const other = copies.findIndex((copy) => !equalBytes(bytesOf(copy), bytesOf(copies[0]!)));
  if (other >= 0) throw new CommandRefused(`${files[0]} and ${files[other]} hold different orders: send copies of one`);
  const approvals = merged(copies.flatMap((copy) => copy.approvals));
  if (approvals.length > councilMax) {
    throw new CommandRefused(`the files have more than ${councilMax} signers: leave out some copies`);
  }
  return sendTransaction(call, async (_, reader) => {
    if (reader.chain !== chain) {
      throw new ChainFailed('declined', 'otherChain', `${files[0]} is an order for the chain ${chain}`);
    }
    const { entry: council } = await reader.need(councilKey);
    // With another nonce this may be a repetition, after the order has changed the council.
    if (council.nonce !== nonce) return { type: 'council', nonce, order, approvals };
    const valid = approvals.filter(({ signer }) => council.members.includes(signer));
    for (const one of approvals) {
      if (!valid.includes(one)) call.terminal.words(`${one.signer} is no member: its signature is left out`);
    }
    if (valid.length < council.threshold) {
      const words = `the order has ${counted(valid.length, 'signature')} of members, and needs ${council.threshold}`;
      throw new ChainFailed('declined', 'tooFewApprovals', words);
    }
    return { type: 'council', nonce, order, approvals: valid };
  });
}
