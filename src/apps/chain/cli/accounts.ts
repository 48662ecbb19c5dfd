/** The accounts of a live chain: what each holds, and the names that the network's folder has for them. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import * as Schema from 'effect/Schema';
import { Balances } from '../../../actors/chain/explorer/balances.ts';
import { toBigInt } from '../../../kernel/numbers/integers.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { orRefuse } from '../../../platform/refused.ts';
import { readTextFile } from '../../../platform/text-file.ts';
import { accountKey, jobKey, proposalKey, stakeKey } from '../../../protocols/chain/ledger/entries.ts';
import { problemText } from '../../../scenario/problems.ts';
import { nodeAt, parseSource, plainValue } from '../../../scenario/text/source.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { folderOf, type Call } from './flags.ts';
import type { ModuleView } from './module-view.ts';
import type { State } from './state.ts';
import { readWallet } from './wallets.ts';

export function balancesIn(state: State, views: readonly ModuleView[]): Balances {
  const balances = new Balances();
  for (const [account, { balance }] of state.under(accountKey(''))) balances.of(account).free = toBigInt(balance);
  for (const [account, { bonded, unbonding }] of state.under(stakeKey(''))) {
    balances.of(account).bonded = toBigInt(bonded);
    for (const { amount } of unbonding) balances.of(account).unbonding += toBigInt(amount);
  }
  for (const [, { sponsor, escrow }] of state.under(jobKey(''))) balances.of(sponsor).escrow += toBigInt(escrow);
  for (const [, { proposer, deposit }] of state.under(proposalKey(''))) {
    if (deposit !== 0) balances.of(proposer).deposits += toBigInt(deposit);
  }
  for (const view of views) view.addLocks(state, balances);
  return balances;
}

type Named = readonly [account: string, name: string];

const areKeys = Schema.is(Schema.Record(Schema.String, Schema.Struct({ account: Schema.String })));

function namesInScenario(file: string): Named[] {
  if (!existsSync(file)) return [];
  const text = readTextFile(file);
  const parsed = parseSource(text, file);
  if (parsed.kind === 'broken') throw new CommandRefused(problemText(parsed.problem));
  const given = nodeAt(parsed.root, ['ledger', 'keys']);
  const keys: unknown = given && plainValue(given);
  return areKeys(keys) ? Object.entries(keys).map(([name, { account }]) => [account.toLowerCase(), name]) : [];
}

function namesOfWallets(folder: string, { terminal }: Call): Named[] {
  const files = existsSync(folder) ? orRefuse('read', folder, () => readdirSync(folder)) : [];
  return files
    .filter((file) => file.endsWith('.wallet'))
    .flatMap((file): Named[] => {
      try {
        return [[readWallet(join(folder, file)).account, basename(file, '.wallet')]];
      } catch (error) {
        if (!(error instanceof CommandRefused)) throw error;
        terminal.words(`A wallet is left out: ${error.message}`);
        return [];
      }
    });
}

/** Maps each known account to the name of its wallet, or to its name in the genesis. */
export function localNamesOf(call: Call): ReadonlyMap<string, string> {
  const folder = folderOf(call);
  const named = [...namesInScenario(join(folder, 'chain.yaml')), ...namesOfWallets(join(folder, 'wallets'), call)];
  return new Map(named.map(([account, name]) => [account, printable(name)]));
}
