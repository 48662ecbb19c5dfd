/**
 * The steps of `orrery market join` on the ledger before a provider or an auditor starts: it checks the account's
 * membership, waits for tokens, and adjusts the stake.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '../../../../../kernel/ids.ts';
import { toBigInt } from '../../../../../kernel/numbers/integers.ts';
import { isLess, minus } from '../../../../../protocols/chain/ledger/amounts.ts';
import { accountKey } from '../../../../../protocols/chain/ledger/entries.ts';
import type { Call as MarketCall } from '../../../../../protocols/market/calls.ts';
import type { Member } from '../../../../../protocols/market/entries.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { decimal, type Call } from '../../../../chain/cli/flags.ts';
import { ChainFailed } from '../../../../chain/cli/outcomes.ts';
import { readerOf, type Reader } from '../../../../chain/cli/reader.ts';
import { persisting, sendTransaction } from '../../../../chain/cli/sending.ts';
import { pollMs, tell } from './progress.ts';
import type { Settings } from './settings.ts';
import type { JoinCall } from './verbs.ts';

/** Reads with any validator that answers within `timeoutMs`. */
export async function readChain<Result extends object>(
  call: Call,
  timeoutMs: number,
  read: (reader: Reader) => Promise<Result>,
): Promise<Result> {
  return (await persisting(call, call.terminal.nowMs() + timeoutMs, async () => read(await readerOf(call))))!;
}

/** Sends a call of the market as a transaction of the wallet `from`, and waits up to 60 s until it is final. */
export async function sendCall(call: Call, from: string, marketCall: MarketCall): Promise<void> {
  const flags = { ...call.flags, from, timeout: '60', wait: true };
  await sendTransaction({ ...call, flags }, () => ({ type: 'market', call: marketCall }));
}

export const takesOffers = ({ standing }: Member): boolean => standing === 'active' || standing === 'paused';

/** Whether a member is active or paused, or still has stake. */
export const isBonded = (member: Member | null): member is Member & { readonly node: NodeId } =>
  member !== null && (takesOffers(member) || member.stake !== 0);

/** Throws `ChainFailed` if the account is banned, or is staked for another node. */
export function checkMember(member: Member | null, node: NodeId, account: string): void {
  if (member?.standing === 'banned') {
    const advice = '`orrery market leave` withdraws what is left of its stake';
    throw new ChainFailed('declined', 'banned', `the account ${account} is banned from the market: ${advice}`);
  }
  if (!isBonded(member) || member.node === node) return;
  const advice = 'run that node, or first get the stake back with `orrery market leave`';
  throw new ChainFailed('declined', 'alreadyMember', `the account is staked for ${member.node}: ${advice}`);
}

/** Polls until the account's balance covers the stake and the fees, or the user interrupts. */
export async function waitForTokens(call: Call, account: string, stake: number, fees: number): Promise<void> {
  let told: bigint | undefined;
  while (!call.terminal.interrupted.aborted) {
    const { entry } = await readChain(call, Infinity, (reader) => reader.read(accountKey(account)));
    const missing = BigInt(stake) + BigInt(fees) - toBigInt(entry?.balance ?? 0);
    if (missing <= 0n) return;
    if (missing !== told) {
      const words = `Waiting for ${missing} tokens at ${account}: it stakes ${stake}, and keeps ${fees} for fees.`;
      tell(call, 'waiting', { account, missing: `${missing}` }, words);
      call.terminal.words(`A holder sends them by: npx orrery chain transfer ${account} ${missing} --from WALLET`);
    }
    told = missing;
    await sleep(pollMs);
  }
}

/** Gives a member the stake and the price of the flags. The node of a paused one does that when it returns. */
export async function updateMember(call: JoinCall, wallet: string, member: Member, wanted: Settings): Promise<void> {
  if (member.standing !== 'active') return;
  const stake = call.flags.stake === undefined ? member.stake : wanted.stake!;
  if (isLess(stake, member.stake)) {
    const advice = 'leave out --stake, or first run `orrery market leave`';
    throw new CommandRefused(`${decimal(member.stake)} tokens are staked, and a stake cannot be lowered: ${advice}`);
  }
  const { slots, commitment } = member;
  const added = minus(stake, member.stake);
  const priceMin = wanted.price ?? member.priceMin;
  if (added === 0 && priceMin === member.priceMin) return;
  await sendCall(call, wallet, { type: 'update', stake: added, slots, priceMin, commitment });
}
