/** `orrery market leave`. A running node leaves and withdraws by itself; otherwise the command does, by the wallet. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isStrangerId, parseNodeId } from '../../../../../kernel/ids.ts';
import { counted } from '../../../../../kernel/text/plain-words.ts';
import { isLess } from '../../../../../protocols/chain/ledger/amounts.ts';
import type { Header } from '../../../../../protocols/chain/ledger/blocks.ts';
import { clockOf } from '../../../../../protocols/chain/ledger/clock.ts';
import { accountKey, parametersKey } from '../../../../../protocols/chain/ledger/entries.ts';
import { memberKey, type Member } from '../../../../../protocols/market/entries.ts';
import { memberOperations } from '../../../../../protocols/market/exchange/party-operations.ts';
import { needsRules4 } from '../../../../../protocols/market/parameters.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { decimal, type Call } from '../../../../chain/cli/flags.ts';
import { ChainFailed, type Shown } from '../../../../chain/cli/outcomes.ts';
import type { Reader } from '../../../../chain/cli/reader.ts';
import { walletOf } from '../../../../chain/cli/wallets.ts';
import { PartyNode, partyPlaceOf, partyPlacesOf } from '../party.ts';
import { pollMs } from './progress.ts';
import { isBonded, readChain, sendCall, takesOffers } from './staking.ts';

const readTimeoutMs = 30_000;

/** The next proof shows what is left to do. */
const passing: ReadonlySet<string> = new Set([
  'dutiesOpen',
  'stillBonded',
  'notMember',
  'zeroAmount',
  'nonceUsed',
  'duplicate',
]);

/** Asks a node to leave the market, and returns whether it is leaving. Returns false if the node does not run. */
async function tellNode(node: PartyNode<typeof memberOperations>): Promise<boolean> {
  try {
    return (await node.ask('market.leave', {})).isLeaving;
  } catch (error) {
    if (error instanceof ChainFailed && error.reason === 'unreachable') return false;
    if (error instanceof ChainFailed && error.reason === 'notOnThisChain') {
      throw new CommandRefused(needsRules4('the stake of an owner'));
    }
    throw error;
  }
}

async function sendWhatIsDue(call: Call, wallet: string, member: Member, height: number): Promise<void> {
  const isFree = member.freeAt !== null && height >= member.freeAt && member.jobs.length === 0;
  if (!takesOffers(member) && !isFree) return;
  try {
    await sendCall(call, wallet, takesOffers(member) ? { type: 'leave' } : { type: 'withdraw' });
  } catch (error) {
    if (!(error instanceof ChainFailed && passing.has(error.reason))) throw error;
  }
}

/** The balance is read first, so a withdrawal between the proofs does not look like a lack of fees. */
async function readMember(reader: Reader, account: string): Promise<{ entry: Member | null; header: Header }> {
  const balance = (await reader.entry(accountKey(account)))?.balance ?? 0;
  const { minimumFee } = (await reader.need(parametersKey)).entry;
  const read = await reader.read(memberKey(account));
  if (!isBonded(read.entry) || !isLess(balance, minimumFee)) return read;
  const advice = `send a few tokens to ${account}, and repeat the command`;
  throw new ChainFailed('declined', 'feeUnaffordable', `leaving and withdrawing each cost a fee: ${advice}`);
}

function waitingWords({ stake, freeAt, jobs }: Member): string {
  const duties = jobs.length === 0 ? '' : ` Its node must run until it has finished ${counted(jobs.length, 'job')}.`;
  return `It has left. Its stake of ${decimal(stake)} tokens is free from block ${freeAt}.${duties}`;
}

export async function leave(call: Call): Promise<Shown> {
  const { flags, terminal } = call;
  // A folder's only provider or auditor needs no --party, even beside an owner.
  const [only, ...others] = partyPlacesOf(call, ['provider', 'auditor']);
  const place = only !== undefined && others.length === 0 ? only : partyPlaceOf(call, ['provider', 'auditor', 'owner']);
  const node = new PartyNode(call, place, memberOperations);
  const wallet = isStrangerId(place.node) ? parseNodeId(place.node)!.role : place.node;
  const { account } = walletOf(wallet, call);
  let returned = '0';
  let told = '';
  while (!terminal.interrupted.aborted) {
    const { entry: member, header } = await readChain(call, readTimeoutMs, (reader) => readMember(reader, account));
    const isRunning = await tellNode(node);
    if (!isBonded(member)) {
      const words =
        returned === '0'
          ? `${account} has no stake in the market.`
          : `The stake of ${returned} tokens is back at ${account}.`;
      const warning = isRunning ? [] : [`${place.node} joins again if you start it.`];
      return { json: { account, status: 'withdrawn', returned }, lines: [words, ...warning] };
    }
    returned = decimal(member.stake);
    const words = takesOffers(member) ? 'Leaving.' : waitingWords(member);
    if (!isRunning) await sendWhatIsDue(call, wallet, member, clockOf(header));
    if (flags.wait === false && !takesOffers(member) && (clockOf(header) < member.freeAt! || member.jobs.length > 0)) {
      const json = { account, status: 'left', stake: returned, freeAt: member.freeAt };
      return { json, lines: [words, 'A running node withdraws it then. Otherwise repeat this command.'] };
    }
    if (words !== told) terminal.words(words);
    told = words;
    await sleep(pollMs);
  }
  throw new ChainFailed('pending', 'interrupted', 'the stake is not back yet: repeat the command');
}
