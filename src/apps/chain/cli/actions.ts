/** The verbs that send one transaction. Each checks its arguments before it asks a node. */
import { isStrictPublicKey } from '../../../crypto/ed25519.ts';
import { fromHex } from '../../../kernel/encoding/bytes.ts';
import { chainKey, validatorKey } from '../../../protocols/chain/ledger/entries.ts';
import { choices, type Action } from '../../../protocols/chain/ledger/transactions.ts';
import { replacingRules, unseatingRules } from '../../../protocols/chain/ledger/vote-keys.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { amountOf, idOf, motionOf, type Call } from './flags.ts';
import { furthestOf, validatorsOf } from './nodes.ts';
import { ChainFailed, ignoreChainFailure, type Shown } from './outcomes.ts';
import { readerOf, type Reader } from './reader.ts';
import { sendTransaction } from './sending.ts';
import { accountOf } from './wallets.ts';

const sendAction = (call: Call, action: Action): Promise<Shown> => sendTransaction(call, () => action);

/** Only one in sixteen strings of digits is a public key, so this refuses most mistyped accounts. */
export function transfer(call: Call, receiver: string, amount: string): Promise<Shown> {
  const to = accountOf(receiver, call);
  if (!isStrictPublicKey(fromHex(to))) {
    throw new CommandRefused(`no wallet can have the account ${to}, so the tokens would be lost: check its digits`);
  }
  return sendAction(call, { type: 'transfer', to, amount: amountOf(amount, 'the amount') });
}

export const stake = (call: Call, amount: string): Promise<Shown> =>
  sendAction(call, { type: 'stake', amount: amountOf(amount, 'the amount') });

export const unstake = (call: Call, amount: string): Promise<Shown> =>
  sendAction(call, { type: 'unstake', amount: amountOf(amount, 'the amount') });

export const unjail = (call: Call): Promise<Shown> => sendAction(call, { type: 'unjail' });

type RegistrationCheck = (reader: Reader, registeredKey: string | undefined, key: string) => void | Promise<void>;

/** The ledger has one action for a first key and for its replacement, so `check` refuses the one that is not meant. */
function sendRegistration(call: Call, name: string, check: RegistrationCheck): Promise<Shown> {
  const candidates = validatorsOf(call, name);
  return sendTransaction(call, async (account, reader) => {
    const { validator } = await furthestOf(candidates, reader.chain);
    const { node, key, proof } = await validator.ask('chain.possession', { account });
    await check(reader, (await reader.entry(validatorKey(account)))?.key, key);
    return { type: 'register', node, key, possession: proof };
  });
}

export const register = (call: Call, name: string): Promise<Shown> =>
  sendRegistration(call, name, (_, registeredKey, key) => {
    // A repeated command finds its own key.
    if (registeredKey === undefined || registeredKey === key) return;
    const advice = 'To give it the key of this node instead, use `orrery chain key replace`';
    throw new ChainFailed('declined', 'alreadyRegistered', `the account has registered another key. ${advice}`);
  });

/** `orrery chain key replace`: the sender's stake votes with the key that a node has now. */
export async function replaceKey(call: Call, name: string): Promise<Shown> {
  let isOwnKey = false;
  const shown = await sendRegistration(call, name, async (reader, registeredKey, key) => {
    isOwnKey = registeredKey === key;
    if (registeredKey === undefined) {
      const advice = "name the wallet that owns the validator's stake, or use `orrery chain register`";
      throw new ChainFailed('declined', 'notRegistered', `the account has no vote key to replace: ${advice}`);
    }
    const { rules = 1 } = (await reader.need(chainKey)).entry;
    if (rules >= replacingRules) return;
    const advice = `upgrade every validator, and pass the proposal ledgerRules=${unseatingRules}`;
    const problem = `this chain has ledger rules ${rules}, under which a vote key cannot be replaced`;
    throw new ChainFailed('declined', 'alreadyRegistered', `${problem}: ${advice}`);
  }).catch((error: unknown) => {
    // The check cannot refuse the account's own key, because a repeated command finds it too, and must succeed.
    const isTaken = error instanceof ChainFailed && error.kind === 'declined' && error.reason === 'keyTaken';
    if (!isTaken || !isOwnKey) throw error;
    const advice = 'To replace it, first give the node a new key, or name another node';
    throw new ChainFailed(
      'declined',
      'keyTaken',
      `the key of ${name} is this account's vote key already. ${advice}`,
      error.facts,
    );
  });
  const election = await readerOf(call)
    .then(async (reader) => [`The next election is at block ${await reader.nextElection()}.`])
    .catch(ignoreChainFailure);
  const next =
    'The old key votes until the next election. `orrery chain validators` shows whether the new key is elected.';
  return { ...shown, lines: [...shown.lines, next, ...(election ?? [])] };
}

export const propose = (call: Call, title: string, changes: readonly string[]): Promise<Shown> =>
  sendAction(call, { type: 'propose', ...motionOf(title, changes) });

export function vote(call: Call, proposal: string, written: string): Promise<Shown> {
  const choice = choices.find((one) => one === written);
  if (choice === undefined) throw new CommandRefused(`a vote is one of: ${choices.join(', ')}`);
  return sendAction(call, { type: 'vote', proposal: idOf(proposal, 'proposal'), choice });
}
