/** `orrery market join`: checks the genesis and the address, makes or reopens a stranger's folder, and runs its node. */
import { existsSync } from 'node:fs';
import { join as joinPath } from 'node:path';
import { parseNodeId } from '../../../../../kernel/ids.ts';
import { toBigInt } from '../../../../../kernel/numbers/integers.ts';
import { NodeFolderRefused } from '../../../../../live/node/storage/refused.ts';
import { NodeRefused } from '../../../../../live/service/node-refused.ts';
import { prepareNode } from '../../../../../live/service/run-node.ts';
import { superviseMachine } from '../../../../../live/service/supervisor/machine.ts';
import { accountKey, parametersKey } from '../../../../../protocols/chain/ledger/entries.ts';
import { memberKey } from '../../../../../protocols/market/entries.ts';
import { hasRules4, type MarketParameters } from '../../../../../protocols/market/parameters.ts';
import { leaseDepositFor } from '../../../../../protocols/market/pricing/prices.ts';
import { problemText } from '../../../../../scenario/problems.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../../terminal/exit-codes.ts';
import { readFile } from '../../../../chain/cli/files.ts';
import { countOf, decimal, folderOf, walletFileOf } from '../../../../chain/cli/flags.ts';
import { asOpenGenesis, enter } from '../../../../chain/cli/gateway.ts';
import { ChainFailed, closeConnections, type Shown } from '../../../../chain/cli/outcomes.ts';
import { walletOf } from '../../../../chain/cli/wallets.ts';
import { fillFolder, foundersWithNewKeys, inspectFolder, writeSettings, type Contents } from './folder.ts';
import { progressWatcher, tell, watchMember, type Watching } from './progress.ts';
import { strangersScenario } from './scenario.ts';
import { settingsOf, type Settings } from './settings.ts';
import { checkMember, isBonded, readChain, takesOffers, updateMember, waitForTokens } from './staking.ts';
import type { JoinCall } from './verbs.ts';

/** A member begins with the fees of this many transactions, and the deposits of this many disputes. */
const reserve = { transactions: 600, disputes: 2 };
/** Where a large witness raises the deposit, the reserve still covers one dispute and this many transactions. */
const transactionsOfDispute = 200;

interface Plan extends Contents {
  readonly file: string;
  readonly settings: Settings;
  readonly market: MarketParameters;
  /** An account has one membership. An owner's may move to a new node, since each product names its own. */
  readonly hasOwnersStake: boolean;
}

/** Checks all that needs no network, and writes nothing. */
async function planOf(call: JoinCall, given: string | undefined, address: string | undefined): Promise<Plan> {
  const { flags } = call;
  const folder = folderOf(call);
  const file = given ?? joinPath(folder, 'genesis.json');
  if (given === undefined && !existsSync(file)) {
    throw new CommandRefused(`${folder} has not joined a market: name its genesis file and the address of a node`);
  }
  const genesis = asOpenGenesis(await readFile('checkpoint', file), file);
  const { id, before } = await inspectFolder(folder, genesis.chain);
  const changed = await foundersWithNewKeys(folder, genesis);
  if (changed.length > 0 && flags.acceptKeys !== true) {
    const remedy = "If the chain's founder confirms that, add --accept-keys";
    throw new CommandRefused(
      `${file} changes the key of ${changed.join(', ')}, which the chain's digest does not cover. ${remedy}`,
    );
  }
  const role = parseNodeId(id ?? '')?.role ?? flags.as ?? 'provider';
  if (role !== (flags.as ?? role)) {
    throw new CommandRefused(`the node of ${folder} has the role ${role}: name a new folder with --net`);
  }
  const { text: scenarioText, parameters } = await strangersScenario(call, genesis, file, role);
  const settings = settingsOf(call, { role, address, before, network: genesis.network, parameters });
  const wallet = flags.wallet === undefined ? undefined : walletOf(flags.wallet, call);
  const hasOwnersStake = role === 'owner' && hasRules4(parameters);
  return { file, role, genesis, scenarioText, wallet, settings, hasOwnersStake, market: parameters };
}

/** The tokens that a member needs beside its stake, if a transaction costs `fee`. */
function reserveOf(market: MarketParameters, fee: number): number {
  const usual = reserve.transactions * fee + reserve.disputes * market.depositMin;
  const forOneDispute = transactionsOfDispute * fee + Number(toBigInt(leaseDepositFor(0, market)));
  return Math.max(usual, forOneDispute);
}

/** Writes the folder once the chain has answered. Returns how to watch a member, and undefined for another role. */
async function prepare(given: JoinCall, plan: Plan): Promise<Watching | undefined> {
  const { file, role, genesis, settings } = plan;
  const { trusted, addresses, stake } = settings;
  const call = { ...given, flags: { ...given.flags, ...(trusted ? { node: trusted } : { checkpoint: file }) } };
  const folder = folderOf(call);
  const readTimeoutMs = 1_000 * countOf(call.flags.timeout!, '--timeout', 0, 86_400);
  enter({ genesis, addresses, folder, trusted }, call.terminal);
  const { entry: parameters } = await readChain(call, readTimeoutMs, (reader) => reader.need(parametersKey));
  const { id: node, account } = await fillFolder(folder, plan);
  if (!existsSync(joinPath(folder, 'node.yaml'))) await writeSettings(folder, node, settings.words);
  const { member, balance } = await readChain(call, readTimeoutMs, async (reader) => ({
    member: await reader.entry(memberKey(account)),
    balance: decimal((await reader.entry(accountKey(account)))?.balance ?? 0),
  }));
  const { chain } = genesis;
  const wallet = walletFileOf(role, call);
  const words = `${node} is on the chain ${chain}.\nIts account ${account} has ${balance} tokens, and ${wallet} spends them.`;
  tell(call, 'ready', { node, chain, account, balance, wallet }, words);
  const fees = reserveOf(plan.market, Number(toBigInt(parameters.minimumFee)));
  if (plan.hasOwnersStake && member?.role !== 'owner') checkMember(member, node, account);
  if (stake !== undefined) {
    if (member?.role === 'owner') {
      throw new CommandRefused(`the account ${account} has served an owner: join in another folder, with a new wallet`);
    }
    checkMember(member, node, account);
    if (isBonded(member)) await updateMember(call, role, member, settings);
    else await waitForTokens(call, account, stake, fees);
  } else if (balance === '0') {
    call.terminal.words(`It needs tokens. A holder runs: npx orrery chain transfer ${account} AMOUNT --from WALLET`);
  }
  await closeConnections(call.terminal);
  await writeSettings(folder, node, settings.words);
  if (stake === undefined) return undefined;
  const isLeaving = isBonded(member) && !takesOffers(member);
  return { role, intent: isLeaving ? 'market.leave' : 'market.join', feesMin: Math.ceil(fees / 4) };
}

async function run(call: JoinCall, watching: Watching | undefined): Promise<Shown> {
  const { environment, words: write, interrupted } = call.terminal;
  const ended = new AbortController();
  const signal = AbortSignal.any([interrupted, ended.signal]);
  const prepared = await prepareNode({ config: joinPath(folderOf(call), 'node.yaml'), environment, write });
  if (prepared.kind === 'refused') throw new CommandRefused(prepared.problems.map(problemText).join('\n'));
  const [{ how, words }] = await Promise.all([
    superviseMachine({ ...prepared.node, watcher: progressWatcher(call) }, signal).finally(() => ended.abort()),
    watching && watchMember(call, watching, signal).finally(() => ended.abort()),
  ]);
  if (how !== 'crashed') return stopped;
  write(`The node crashed, which is a bug in Orrery: ${words}`);
  return { json: { event: how }, lines: [], exitCode: exitCodes.crash };
}

const stopped: Shown = { json: { event: 'stopped' }, lines: ['Stopped. Repeat the command to go on.'] };

export async function join(call: JoinCall, genesis: string | undefined, address: string | undefined): Promise<Shown> {
  try {
    const watching = await prepare(call, await planOf(call, genesis, address));
    return call.terminal.interrupted.aborted ? stopped : await run(call, watching);
  } catch (error) {
    if (call.terminal.interrupted.aborted && error instanceof ChainFailed && error.kind === 'unavailable') {
      return stopped;
    }
    if (error instanceof NodeRefused || error instanceof NodeFolderRefused) throw new CommandRefused(error.message);
    if (!(error instanceof ChainFailed && ['expired', 'noHandover', 'tooManyEpochs'].includes(error.reason))) {
      throw error;
    }
    const words = 'the chain is too old to be verified from its genesis: name a validator that you trust with --trust';
    throw new ChainFailed(error.kind, error.reason, words);
  }
}
