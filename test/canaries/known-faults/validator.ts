/** Builds the blocks of the real ledger from the calls of all participants, without consensus or signatures. */
import { defineRole, observe, send, type Effects, type IssuedCommand } from '../../../src/authoring/actors/define.ts';
import { choose, seedKey } from '../../../src/kernel/draws.ts';
import type { NodeId } from '../../../src/kernel/ids.ts';
import type { Micros } from '../../../src/kernel/time.ts';
import type { Ledger } from '../../../src/protocols/chain/ledger/blocks.ts';
import { entryAt, parametersKey } from '../../../src/protocols/chain/ledger/entries.ts';
import { buildBlock, nonceOf } from '../../../src/protocols/chain/ledger/execution.ts';
import { ledgerProtocol } from '../../../src/protocols/chain/ledger/protocol.ts';
import { transactionId } from '../../../src/protocols/chain/ledger/transactions.ts';
import { marketJobKey, marketKey, sponsorKey } from '../../../src/protocols/market/entries.ts';
import { marketProtocol } from '../../../src/protocols/market/protocol.ts';
import { chartOf, nodesOf } from '../stage.ts';
import { firstLedger, participantsOf } from './chain.ts';
import { Luck } from './luck.ts';
import { Turn, type Scene } from './participants.ts';
import { blockUs } from './parts.ts';
import { partsWith } from './plants.ts';
import { knownFaultsProtocol, optionsOf, type Options } from './protocol.ts';

type Context = {
  readonly options: Options;
  readonly replicas: readonly NodeId[];
  readonly seed: number;
  readonly ledger: Ledger;
};

const signature = new Uint8Array(64);
const auditBlocks = 5;

function nextBlock({ options, replicas, seed, ledger: parent }: Context, now: Micros): Effects<Context> {
  const [parts, participants, { state }] = [partsWith(options.planted), participantsOf(options), parent];
  const [height, luck, commands] = [parent.header.height + 1, new Luck(seedKey(seed, 0)), [] as IssuedCommand[]];
  const open = participants.flatMap(({ account, side }) =>
    side === 'sponsor' ? (entryAt(state, sponsorKey(account))?.jobs ?? []) : [],
  );
  const scene: Scene = {
    state,
    height,
    parts,
    luck,
    rules: parts.rulesAt(now),
    parameters: entryAt(state, marketKey)!,
    jobsMost: options.jobs,
    jobs: open.map((id) => entryAt(state, marketJobKey(id))!),
    report: (kind, data) => void commands.push(observe(kind, data)),
  };
  const fee = entryAt(state, parametersKey)!.minimumFee;
  const sent = participants
    .flatMap((one) =>
      [new Turn(scene, one).call() ?? []].flat().map((call) => ({
        type: call.type,
        place: luck.below(`${one.name} ${height}`, 1 << 30),
        transaction: {
          from: one.account,
          nonce: nonceOf(parent, one.account),
          fee,
          action: parts.actionOf(call),
          signature,
        },
      })),
    )
    .toSorted((a, b) => a.place - b.place);
  const { block, executed, refused } = buildBlock(
    parent,
    height,
    sent.map(({ transaction }) => transaction),
    [],
    scene.rules,
  );
  const { events, ...ledger } = executed;
  const audits = height % auditBlocks === 0 ? [parts.auditOf(ledger)] : [];
  for (const { kind, data } of [...events, ...audits]) commands.push(observe(kind, { ...data, height }));
  for (const { type, transaction } of sent) {
    const id = block.transactions.includes(transaction) ? null : transactionId(transaction);
    const refusal = id === null ? null : (refused.find((one) => one.id === id)?.reason ?? 'blockFull');
    scene.report('call-answered', { account: transaction.from, type, refusal, height });
  }
  return {
    context: { ledger },
    commands: [...commands, ...replicas.map((replica) => send(replica, { kind: 'BlockBuilt', block }))],
  };
}

export default defineRole({
  name: 'validator',
  about: 'Runs the ledger and random participants of its market.',
  protocols: [knownFaultsProtocol, ledgerProtocol, marketProtocol],
  knows: ['validator', 'replica'],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({
      options: optionsOf(input),
      replicas: nodesOf(input, 'replica'),
      seed: 0,
      ledger: firstLedger(input),
    }),
    hear({ options, ledger }, { type, dice }) {
      if (type !== 'restored') return {};
      const { reputationPeriodBlocks, reputationDecay, reputationTier } = entryAt(ledger.state, parametersKey)!;
      const described = {
        catalogue: partsWith(options.planted).catalogue,
        reputationPeriodBlocks,
        reputationDecay,
        reputationTier,
      };
      const commands = [observe('part-tried', {}), observe('chain-described', described)];
      return { context: { seed: choose(dice, 'workload', 0x7fff_ffff) }, commands };
    },
    tick: { everyMs: blockUs / 1_000, act: (context, { at }) => nextBlock(context, at) },
    done: ({ options, ledger }) => ledger.header.height >= options.blocks,
  }),
});
