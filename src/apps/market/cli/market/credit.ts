/** `orrery market credit`: a provider names the validator for which its audited work earns turns as proposer. */
import { setKey, turnsKey, validatorKey } from '../../../../protocols/chain/ledger/entries.ts';
import { memberKey } from '../../../../protocols/market/entries.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import type { Call } from '../../../chain/cli/flags.ts';
import { ChainFailed, type Shown } from '../../../chain/cli/outcomes.ts';
import type { Reader } from '../../../chain/cli/reader.ts';
import { sendTransaction } from '../../../chain/cli/sending.ts';
import { accountToRead } from '../../../chain/cli/wallets.ts';

const listing = '`orrery chain validators` lists them';

/** Validators declare their own nodes, so several may have one name. */
async function validatorNamed(call: Call, reader: Reader, name: string): Promise<string> {
  const named = (await reader.need(setKey)).entry.members.filter(({ node }) => node === name);
  if (named.length > 1) {
    throw new CommandRefused(`several validators are named ${name}, so give an account: ${listing}`);
  }
  const account = named[0]?.account ?? accountToRead(name, call);
  if ((await reader.entry(validatorKey(account))) !== null) return account;
  throw new ChainFailed('declined', 'notRegistered', `${account} is no validator: ${listing}`);
}

export const credit = (call: Call, name: string): Promise<Shown> =>
  sendTransaction(call, async (from, reader) => {
    if (((await reader.entry(turnsKey))?.workBps ?? 0) === 0) {
      const message = 'work earns no turns on this chain: that needs `ledger.turns` in its genesis';
      throw new ChainFailed('declined', 'workEarnsNoTurns', message);
    }
    if ((await reader.entry(memberKey(from)))?.role !== 'worker') {
      throw new ChainFailed(
        'declined',
        'notWorker',
        `${from} has not joined as a provider: wait for that, or change --from`,
      );
    }
    return { type: 'market', call: { type: 'credit', validator: await validatorNamed(call, reader, name) } };
  });
