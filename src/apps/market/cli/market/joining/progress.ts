/** Tells in plain lines what a party's node does. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ValueMap } from '../../../../../kernel/codec.ts';
import { counted, printable, printableJson } from '../../../../../kernel/text/plain-words.ts';
import type { NodeWatcher } from '../../../../../live/node/host/watcher.ts';
import { jsonOf } from '../../../../../platform/json-value.ts';
import { isLess } from '../../../../../protocols/chain/ledger/amounts.ts';
import { memberOperations } from '../../../../../protocols/market/exchange/party-operations.ts';
import { decimal, type Call } from '../../../../chain/cli/flags.ts';
import { ChainFailed } from '../../../../chain/cli/outcomes.ts';
import { describePauseChange } from '../../../../chain/cli/pauses.ts';
import { partyOf } from '../party.ts';

export const pollMs = 500;

export function tell({ flags, terminal }: Call, event: string, facts: ValueMap, words: string): void {
  terminal.result(flags.json === true ? printableJson(jsonOf({ event, ...facts })) : words);
}

/** An auditor in a trial cannot yet tell the worker's deliberate decoy from false work. */
function findingWords(isSound: unknown): string {
  if (isSound === null) return '';
  return isSound === true ? ': sound' : ': false';
}

const sentences = new Map<string, (data: ValueMap) => string>([
  ['training-begun', ({ job }) => `Lease begun in job ${job}.`],
  [
    'offer-declined',
    ({ job, reason, warning = '' }) => `Declined an offer of job ${job}: ${reason}. ${warning}`.trimEnd(),
  ],
  ['lease-checked', ({ job, isSound }) => `Checked a lease of job ${job}${findingWords(isSound)}.`],
  ['job-concluded', ({ job, status }) => `Job ${job} has ended: ${status}.`],
  ['lease-round-trained', ({ lease, round }) => `Trained round ${round} of lease ${lease}.`],
  ['lease-given-up', ({ lease, reason, details }) => `Ending lease ${lease}: ${printable(`${details || reason}`)}`],
  ['pause-noticed', ({ isPaused }) => describePauseChange(isPaused === true)],
  ['checkpoint-expired', () => 'Its checkpoint has expired. It needs one from a validator that --trust names.'],
  ['checkpoint-trusted', ({ height }) => `It has taken that validator's word for block ${height}.`],
]);

/** A watcher that prints a node's notable observations as sentences. */
export function progressWatcher(call: Call): NodeWatcher {
  let isFollowing = false;
  return {
    wrote(entry) {
      if (entry.entry !== 'observed') return;
      const { kind, data } = entry;
      const words = sentences.get(kind)?.(data);
      if (words !== undefined) tell(call, kind, data, words);
      if (isFollowing || kind !== 'head-verified') return;
      isFollowing = true;
      tell(call, 'following', { height: data['height']! }, `Following the chain from block ${data['height']}.`);
    },
    settled: () => {},
  };
}

type Standing = (typeof memberOperations)['market.standing']['result']['Type'];

function standingWords({ standing, stake, freeAt }: Standing): [event: string, words: string] | undefined {
  const staked = `stake of ${decimal(stake)} tokens`;
  if (standing === 'none') return undefined;
  if (standing === 'active') return ['joined', `Joined, with a ${staked}.`];
  if (standing === 'paused') {
    return [standing, `Paused after a missed deadline, with a ${staked}. It returns by itself.`];
  }
  const rest = stake === 0 ? 'Nothing is staked.' : `The ${staked} is free from block ${freeAt}.`;
  return [standing, `${standing === 'banned' ? 'Banned from' : 'Left'} the market. ${rest}`];
}

function tellChanges(call: Call, before: Standing | undefined, now: Standing, feesMin: number): void {
  const { account, paidLeases } = now;
  const facts = { account, paidLeases, stake: decimal(now.stake), balance: decimal(now.balance) };
  const [event, words] = standingWords(now) ?? [];
  if (event !== undefined && words !== (before && standingWords(before)?.[1])) tell(call, event, facts, words!);
  if (before !== undefined && paidLeases > before.paidLeases) {
    tell(call, 'paid', facts, `Paid for ${counted(paidLeases, 'lease')} so far.`);
  }
  if (before !== undefined && isLess(before.balance, now.balance)) {
    tell(call, 'received', facts, `The balance has risen to ${facts.balance} tokens.`);
  }
  const isShort = ({ balance, stake }: Standing): boolean => stake !== 0 && isLess(balance, feesMin);
  if (isShort(now) && !(before && isShort(before))) {
    const danger = 'A member that cannot pay fees misses its deadlines, and loses stake';
    tell(call, 'short', facts, `Only ${facts.balance} tokens are left. ${danger}: send some to ${account}.`);
  }
}

export interface Watching {
  readonly role: string;
  /** The operation that tells the node what its owner wants. */
  readonly intent: 'market.join' | 'market.leave';
  /** A lower balance is worth a warning. */
  readonly feesMin: number;
}

/** Runs until `ended`. */
export async function watchMember(call: Call, { role, intent, feesMin }: Watching, ended: AbortSignal): Promise<void> {
  const node = partyOf(call, role, memberOperations);
  let before: Standing | undefined;
  while (!ended.aborted) {
    await sleep(pollMs);
    try {
      if (before === undefined) await node.ask(intent, {});
      const now = await node.ask('market.standing', {});
      tellChanges(call, before, now, feesMin);
      before = now;
    } catch (error) {
      // The node is between two incarnations.
      if (!(error instanceof ChainFailed)) throw error;
    }
  }
}
