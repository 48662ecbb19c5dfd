/** The accounts of the hunt, and the first ledger of its validator and its replicas. */
import { memoizeByText } from '../../../src/authoring/protocols/remembered.ts';
import type { StartInput } from '../../../src/kernel/contract.ts';
import { digestOf, type Ledger } from '../../../src/protocols/chain/ledger/blocks.ts';
import { genesisOf } from '../../../src/protocols/chain/ledger/genesis.ts';
import { ledgerOptionsOf } from '../../../src/protocols/chain/ledger/options.ts';
import { planOf } from '../../../src/protocols/chain/ledger/plan.ts';
import { nodesOf } from '../stage.ts';
import { optionsOf, type Options } from './protocol.ts';

export type Participant = {
  readonly name: string;
  readonly account: string;
  readonly side: 'sponsor' | 'worker' | 'auditor' | 'stranger';
};

const accountOf = memoizeByText(1_024, (name) => {
  const stranger = /^stranger-(?<index>\d+)$/u.exec(name)?.groups?.['index'];
  return stranger === undefined ? digestOf('known-faults', name) : 'f0123456789abcde'[Number(stranger)]!.repeat(64);
});

export const participantsOf = (options: Options): Participant[] =>
  (['sponsor', 'worker', 'auditor', 'stranger'] as const).flatMap((side) =>
    Array.from({ length: options[`${side}s`] }, (_, index) => `${side}-${index}`).map((name) => ({
      name,
      account: accountOf(name),
      side,
    })),
  );

export function firstLedger(input: StartInput): Ledger {
  const options = ledgerOptionsOf(input.config);
  const balances = Object.fromEntries(participantsOf(optionsOf(input)).map(({ name }) => [name, options.balance]));
  const plan = planOf({ ...options, balances }, { validator: nodesOf(input, 'validator').slice(0, 1) });
  return genesisOf(plan, { account: accountOf, vote: (name) => accountOf(`vote/${name}`) });
}
