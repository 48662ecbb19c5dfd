/**
 * The replacement of a validator's vote key, which version 2 of the ledger's rules allows.
 *
 * The account that owns the stake authorises it, so a lost key is not needed and a stolen key cannot prevent it. The new
 * key votes from the next election. It reaches validators and light clients as every new set does, by a handover.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Draft } from './draft.ts';
import { chainKey, ownerKey, replacedKey, validatorKey, type ValidatorEntry } from './entries.ts';

/** The version of the ledger's rules from which an account may register again, with another key. */
export const replacingRules = 2;

/** The version from which a double vote under a replaced key also costs the seat. It is the newest. */
export const unseatingRules = 3;

/** The version of the ledger's rules that holds in this block. */
export const rulesOf = (draft: Draft): number => draft.need(chainKey).rules ?? 1;

/** Whether the rules of this block let an account replace its vote key. */
export const mayReplaceKeys = (draft: Draft): boolean => rulesOf(draft) >= replacingRules;

/** Gives a registered account another node and vote key. The former key stays taken, and slashable for its epochs. */
export function replaceVoteKey(draft: Draft, account: string, node: NodeId, key: string): void {
  const former = draft.need(validatorKey(account));
  const { epoch } = draft.parent.set;
  draft.set(replacedKey(former.key), { node: former.node, from: former.keySince ?? 0, to: epoch, isSlashed: false });
  draft.set(validatorKey(account), { ...former, node, key, keySince: epoch + 1 });
  draft.set(ownerKey(key), account);
  const formerly = { formerNode: former.node, formerKey: former.key };
  draft.emit('vote-key-replaced', { account, node, key, ...formerly, epoch: epoch + 1 });
}

/**
 * The node that could vote with one of a validator's keys in an epoch; undefined if the key had no vote in it. Without
 * this limit, a thief could sign a double vote for a later epoch, and have the stake slashed at any time.
 */
export function holderOfKey(draft: Draft, validator: ValidatorEntry, key: string, epoch: number): NodeId | undefined {
  if (key === validator.key) return epoch >= (validator.keySince ?? 0) ? validator.node : undefined;
  const { node, from, to } = draft.need(replacedKey(key));
  return from <= epoch && epoch <= to ? node : undefined;
}
