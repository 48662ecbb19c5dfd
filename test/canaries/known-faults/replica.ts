/** Executes the validator's blocks again, later and by its own clock. */
import { defineRole, observe } from '../../../src/authoring/actors/define.ts';
import type { Block, Ledger } from '../../../src/protocols/chain/ledger/blocks.ts';
import { buildBlock } from '../../../src/protocols/chain/ledger/execution.ts';
import { ledgerProtocol } from '../../../src/protocols/chain/ledger/protocol.ts';
import { chartOf } from '../stage.ts';
import { firstLedger } from './chain.ts';
import { partsWith } from './plants.ts';
import { knownFaultsProtocol, optionsOf } from './protocol.ts';

type Context = { readonly planted: string; readonly ledger: Ledger };

export default defineRole({
  name: 'replica',
  about: 'Executes the blocks of the validator.',
  protocols: [knownFaultsProtocol, ledgerProtocol],
  knows: ['validator'],
  tasks: [],
  machine: chartOf<Context>({
    start: (input) => ({ planted: optionsOf(input).planted, ledger: firstLedger(input) }),
    hear({ planted, ledger }, { type, message, at }) {
      if (type !== 'BlockBuilt') return {};
      const { header, transactions } = message['block'] as unknown as Block;
      // A replica that has restarted or missed a block does not catch up.
      if (header.parent !== ledger.digest) return {};
      const {
        executed: { events: _, ...next },
      } = buildBlock(ledger, header.view, transactions, [], partsWith(planted).rulesAt(at));
      const replayed = observe('block-replayed', {
        height: header.height,
        built: header.state,
        replayed: next.header.state,
      });
      return { context: { ledger: next }, commands: [replayed] };
    },
  }),
});
