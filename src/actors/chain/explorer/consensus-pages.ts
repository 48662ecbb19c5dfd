/** The pages of the block tree, of one view with its votes, and of validator sets. */
import type { ViewCell, ViewPage, ViewTable } from '../../../authoring/actors/system-view.ts';
import { readIntegerField, readTextField } from '../../../authoring/actors/view-fields.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import { groupDigits } from '../../../kernel/text/plain-words.ts';
import { voteKinds } from '../../../protocols/chain/simplex/votes.ts';
import { fateTones, isNullified } from './block-tree.ts';
import {
  accountCell,
  amountCell,
  digestCell,
  heightCell,
  momentCell,
  nodeCell,
  viewCell,
  type Chain,
} from './cells.ts';
import type { SeenBlock, SeenMember, SeenView, SeenVote } from './history.ts';
import { eventsTable, transactionsTable } from './ledger-pages.ts';

const powerOf = (members: readonly SeenMember[]): number => members.reduce((sum, { power }) => sum + power, 0);
const epochCell = (epoch: number): ViewCell => ({ text: `epoch ${epoch}`, page: `epoch/${epoch}` });

const blockColumns = ['height', 'fate', 'digest', 'proposer', 'extends view', 'transactions', 'proposed', 'final'];

function blockRow(chain: Chain, view: SeenView, block: SeenBlock): ViewCell[] {
  const { digest, parent, proposal } = block;
  const fate = chain.tree.fateOf(view, block);
  const final = chain.history.finals.get(digest);
  const counted = final?.first ?? proposal;
  return [
    chain.tree.heightOf(block) ?? '',
    { text: fate, tone: fateTones[fate] },
    digestCell(digest),
    nodeCell(chain, proposal?.node ?? view.entered?.leader ?? ''),
    parent > 0 ? viewCell({ epoch: view.epoch, view: parent }) : parent === 0 ? 'start of epoch' : '',
    counted === undefined ? '' : readIntegerField(counted.data, 'transactions'),
    momentCell(proposal),
    momentCell(final?.first),
  ];
}

export function blocksPage(chain: Chain): ViewPage {
  const { tree, history } = chain;
  const blocks = tree.views.flatMap((view) =>
    [...view.blocks.values()].map((block) => ({ view, block, fate: tree.fateOf(view, block) })),
  );
  const tableOf = (title: string, some: typeof blocks): ViewTable => ({
    title,
    columns: ['view', ...blockColumns],
    rows: some.map(({ view, block }) => [viewCell(view), ...blockRow(chain, view, block)]),
  });
  const forks = blocks.filter(({ view, fate }) => fate === 'abandoned' || fate === 'conflict' || view.blocks.size > 1);
  const nullified = tree.views.filter(isNullified);
  return {
    title: 'Blocks',
    lead: 'View 2.7 is the seventh of epoch 2. A notarized block becomes final, or the chain abandons it. Select a box to see its votes.',
    facts: [
      ['final height', tree.newest?.height ?? 0],
      ['epochs', history.epochs.size],
      ['views', tree.views.length],
      ['nullified views', nullified.length],
      ['abandoned blocks', blocks.filter(({ fate }) => fate === 'abandoned').length],
      ['double votes', history.doubleVotes.size],
    ],
    graph: tree.graphAround(forks[0]?.view ?? nullified[0]),
    tables: [
      tableOf('Forks', forks),
      tableOf(
        'Final blocks',
        blocks.filter(({ fate }) => fate === 'final' || fate === 'conflict'),
      ),
      {
        title: 'Nullified views',
        columns: ['view', 'leader', 'proposals', 'entered', 'nullified'],
        rows: nullified.map((view) => [
          viewCell(view),
          nodeCell(chain, view.entered?.leader ?? ''),
          view.blocks.size,
          momentCell(view.entered),
          momentCell(view.certificates.find(({ vote }) => vote === 'nullify')),
        ]),
      },
    ],
  };
}

/** A validator has one row for each block that it voted for. A Byzantine one may sign a vote without observing it. */
function votesTable(chain: Chain, { votes, certificates }: SeenView, members: readonly SeenMember[]): ViewTable {
  const nodes = new Set([...members.map(({ node }) => node), ...inIdOrder(votes.keys())]);
  const rows = [...nodes].flatMap((node) => {
    const index = members.findIndex((member) => member.node === node);
    const cast = votes.get(node) ?? [];
    const signed = certificates.filter(({ signers }) => signers.includes(index));
    const digests = new Set([...cast, ...signed].map(({ digest }) => digest).filter((digest) => digest !== ''));
    return (digests.size === 0 ? [''] : [...digests]).map((digest) => {
      const isOwn = (one: SeenVote): boolean => one.digest === digest || one.vote === 'nullify';
      const times = voteKinds.map((kind) => momentCell(cast.find((one) => one.vote === kind && isOwn(one))));
      const signerOf = signed
        .filter(isOwn)
        .map(({ vote }) => vote)
        .join(', ');
      return [nodeCell(chain, node), members[index]?.power ?? '', digestCell(digest), ...times, signerOf];
    });
  });
  return { title: 'Votes', columns: ['validator', 'power', 'block', ...voteKinds, 'signer of the certificates'], rows };
}

function doubleVotesTable(chain: Chain, only?: SeenView): ViewTable {
  const rows = [...chain.history.doubleVotes.values()].flatMap((found) => {
    const view = { epoch: readIntegerField(found.data, 'epoch'), view: readIntegerField(found.data, 'view') };
    if (only !== undefined && (only.epoch !== view.epoch || only.view !== view.view)) return [];
    return [[viewCell(view), nodeCell(chain, readTextField(found.data, 'accused')), found.node, momentCell(found)]];
  });
  return { title: 'Double votes', columns: ['view', 'validator', 'first found by', 'found'], rows };
}

export function oneViewPage(chain: Chain, view: SeenView): ViewPage {
  const { history, tree } = chain;
  const members = history.epochs.get(view.epoch)?.members ?? [];
  const blocks = [...view.blocks.values()];
  const final = blocks.map(({ digest }) => history.finals.get(digest)).find((one) => one?.view === view.view);
  const events = chain.events.filter(({ data }) => readIntegerField(data, 'height') === final?.height);
  const certificates = view.certificates.map((certificate) => {
    const signers = certificate.signers.flatMap((index) => members[index] ?? []);
    return [
      certificate.vote,
      digestCell(certificate.digest),
      { text: `${signers.length} of ${members.length}`, full: signers.map(({ node }) => node).join(', ') },
      `${groupDigits(powerOf(signers))} of ${groupDigits(powerOf(members))}`,
      momentCell(certificate),
      certificate.holders.size,
    ];
  });
  return {
    title: `View ${view.view} of epoch ${view.epoch}`,
    lead: 'A certificate needs more than two thirds of the power. Its signers here are those of the first copy that was accepted.',
    facts: [
      ['leader', nodeCell(chain, view.entered?.leader ?? '')],
      ['entered', momentCell(view.entered)],
      ['validators', epochCell(view.epoch)],
      ...(final === undefined
        ? []
        : ([
            ['state root', digestCell(readTextField(final.first.data, 'state'))],
            ['honest validators that finalized it', final.holders.size],
          ] as const)),
    ],
    graph: tree.graphAround(view),
    tables: [
      {
        title: 'Blocks of this view',
        columns: blockColumns,
        rows: blocks.map((block) => blockRow(chain, view, block)),
      },
      {
        title: 'Certificates',
        columns: ['vote', 'block', 'signers', 'power', 'first accepted', 'accepted by'],
        rows: certificates,
      },
      doubleVotesTable(chain, view),
      votesTable(chain, view, members),
      {
        title: 'Refused proposals',
        columns: ['validator', 'reason', 'refused'],
        rows: view.refusals.map((refusal) => [
          refusal.node,
          readTextField(refusal.data, 'reason'),
          momentCell(refusal),
        ]),
      },
      transactionsTable(chain, events),
      eventsTable(chain, events),
    ],
  };
}

/** What the nodes did as leaders of these views. */
function leadersOf({ tree }: Chain, views: readonly SeenView[]): (node: NodeId) => number[] {
  const byLeader = Map.groupBy(views, ({ entered }) => entered?.leader);
  const isFinal = (view: SeenView): boolean =>
    [...view.blocks.values()].some((block) => tree.fateOf(view, block) === 'final');
  return (node) => {
    const led = byLeader.get(node) ?? [];
    return [led.length, led.filter(isFinal).length, led.filter(isNullified).length];
  };
}

const leaderColumns = ['views led', 'of them final', 'nullified'];

export function validatorsPage(chain: Chain): ViewPage {
  const { history, tree, events } = chain;
  const epochs = [...history.epochs.values()].toSorted((a, b) => a.epoch - b.epoch);
  const nodesOf = (members: readonly SeenMember[]): Set<NodeId> => new Set(members.map(({ node }) => node));
  const powers = new Map(epochs.at(-1)?.members.map(({ node, power }) => [node, power]));
  const led = leadersOf(chain, tree.views);
  const nodes = inIdOrder(new Set([...nodesOf(epochs.flatMap(({ members }) => members)), ...history.heights.keys()]));
  const slashings = events
    .filter(({ kind }) => kind === 'validator-slashed')
    .map(({ data, ...moment }) => [
      heightCell(chain, readIntegerField(data, 'height')),
      nodeCell(chain, readTextField(data, 'node')),
      accountCell(chain, readTextField(data, 'account')),
      readTextField(data, 'offence'),
      epochCell(readIntegerField(data, 'epoch')),
      amountCell(data['amount']),
      momentCell(moment),
    ]);
  return {
    title: 'Validators',
    lead: 'The validator set is fixed within an epoch. The last block of an epoch names the next set.',
    facts: [
      ['in the last set', powers.size],
      ['epochs', epochs.length],
      ['slashings', slashings.length],
    ],
    tables: [
      {
        title: 'Slashings',
        columns: ['block', 'validator', 'account', 'offence', 'in', 'amount', 'final'],
        rows: slashings,
      },
      {
        title: 'Validators',
        columns: ['validator', 'last power', ...leaderColumns, 'final height'],
        rows: nodes.map((node) => [
          nodeCell(chain, node),
          powers.get(node) ?? 0,
          ...led(node),
          history.heights.get(node) ?? '',
        ]),
      },
      {
        title: 'Validator sets',
        columns: ['epoch', 'members', 'power', 'joined', 'left', 'entered'],
        rows: epochs.map(({ epoch, members, entered }, index) => {
          const now = nodesOf(members);
          const before = nodesOf(epochs[index - 1]?.members ?? members);
          const joined = [...now].filter((node) => !before.has(node));
          const left = [...before].filter((node) => !now.has(node));
          return [
            epochCell(epoch),
            members.length,
            powerOf(members),
            joined.join(', '),
            left.join(', '),
            momentCell(entered),
          ];
        }),
      },
      doubleVotesTable(chain),
    ],
  };
}

export function epochPage(chain: Chain, epoch: number): ViewPage | undefined {
  const set = chain.history.epochs.get(epoch);
  if (set === undefined) return undefined;
  const views = chain.tree.views.filter((view) => view.epoch === epoch);
  const led = leadersOf(chain, views);
  return {
    title: `Epoch ${epoch}`,
    lead: 'Its members lead the views in turns.',
    facts: [
      ['members', set.members.length],
      ['power', powerOf(set.members)],
      ['views', views.length],
      ['entered', momentCell(set.entered)],
    ],
    graph: chain.tree.graphAround(views[0] ?? chain.tree.views.at(-1)),
    tables: [
      {
        title: 'Members',
        columns: ['validator', 'power', ...leaderColumns],
        rows: set.members.map(({ node, power }) => [nodeCell(chain, node), power, ...led(node)]),
      },
    ],
  };
}
