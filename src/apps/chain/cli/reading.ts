/** The verbs that show a chain: `status`, `block`, `account`, `validators`, `parameters`, `proposal` and `model`. */
import { type Unsigned } from '../../../kernel/numbers/integers.ts';
import { alignRows } from '../../../kernel/text/aligned-lines.ts';
import { counted, printable } from '../../../kernel/text/plain-words.ts';
import {
  accountKey,
  candidatesKey,
  jobKey,
  openProposalsKey,
  parametersKey,
  proposalKey,
  reputationKey,
  roundKey,
  setKey,
  stakeKey,
  validatorKey,
  type ProposalEntry,
  type ValidatorEntry,
} from '../../../protocols/chain/ledger/entries.ts';
import { roundsKept } from '../../../protocols/chain/ledger/jobs.ts';
import { governedFields } from '../../../protocols/chain/ledger/parameters.ts';
import { decayed } from '../../../protocols/chain/ledger/reputation.ts';
import { transactionId, type Transaction } from '../../../protocols/chain/ledger/transactions.ts';
import type { Member } from '../../../protocols/chain/simplex/votes.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import { balancesIn } from './accounts.ts';
import { changeWords, countOf, decimal, idOf, isDigest, type Call } from './flags.ts';
import { completedId, idPrefixOf, jobsIn, summaryJson, summaryOfRounds, summaryRows } from './job-view.ts';
import type { AccountPart } from './module-view.ts';
import { standingOf, validatorsOf, type Standing, type Validator } from './nodes.ts';
import { ChainFailed, ignoreChainFailure, type Shown } from './outcomes.ts';
import { describePauses } from './pauses.ts';
import { openReader, readerOf, type Reader } from './reader.ts';
import { readState, readStateIfListed, type State } from './state.ts';
import { accountToRead } from './wallets.ts';

/** Undefined unless the validator proves that the member's account has replaced its vote key. */
async function describeReplacement(validator: Validator, member: Member): Promise<string | undefined> {
  const reader = await openReader([validator], undefined);
  const registered = await reader.entry(validatorKey(member.account));
  if (registered === null || registered.key === member.key) return undefined;
  return `${registered.node} votes with the new key from the next election, at block ${await reader.nextElection()}`;
}

/** A node that lacks the vote key of its seat follows the chain without a complaint. */
async function keyProblems(standing: Standing): Promise<string[]> {
  if (!('status' in standing) || standing.status.standing !== 'following') return [];
  const {
    validator,
    status: { node, epoch },
  } = standing;
  const { set } = await validator.ask('chain.checkpoint');
  const member = set.members.find((one) => one.node === node);
  if (set.epoch !== epoch || member === undefined) return [];

  const replacement = await describeReplacement(validator, member).catch(ignoreChainFailure);
  if (replacement !== undefined) return [`${node} is in the set under a vote key that is replaced: ${replacement}`];
  const advice = `if its former key is lost or stolen, run \`orrery chain key replace ${node}\`. Otherwise, deploy it with that key`;
  return [`${node} is in the set under another vote key, and cannot vote: ${advice}`];
}

/** A validator that began with an empty folder waits for a quorum of the others, which may never come. */
function suspensionProblems(standing: Standing): string[] {
  if (!('status' in standing) || standing.status.mayBeNew !== true) return [];
  const { node, height } = standing.status;
  const remedy = `set \`chain.neverVoted: { node: ${node}, height: ${height} }\`, and start it with an empty folder`;
  return [`${node} waits for a quorum of the other validators. If none can run, and it has never voted, ${remedy}`];
}

export async function status(call: Call): Promise<Shown> {
  const standings = await Promise.all(validatorsOf(call).map((validator) => standingOf(validator)));
  const answers = standings.flatMap((one) => ('status' in one ? [one.status] : []));
  const silent = standings.flatMap((one) => ('failure' in one ? [one.failure.message] : []));
  const conflicts = answers.flatMap((one, index) => {
    const other = answers
      .slice(0, index)
      .find(({ chain, height, digest }) => chain !== one.chain || (height === one.height && digest !== one.digest));
    if (other === undefined) return [];
    return [
      `${other.node} and ${one.node} have different ${other.chain === one.chain ? `blocks at height ${one.height}` : 'geneses'}`,
    ];
  });
  const stuck = answers.filter(({ standing }) => standing === 'halted' || standing === 'expired');
  const warnings = [...(await Promise.all(standings.map(keyProblems))), ...standings.map(suspensionProblems)].flat();
  for (const words of [...silent, ...conflicts, ...warnings]) call.terminal.words(words);
  const rows = answers.map(({ node, standing, height, digest, epoch, view, leader, mempool }) => [
    node,
    standing,
    height,
    digest.slice(0, 12),
    epoch,
    view,
    leader,
    mempool,
  ]);
  const [furthest] = answers.toSorted((a, b) => b.height - a.height);
  const lines =
    furthest === undefined
      ? []
      : [
          ...alignRows([['node', 'standing', 'height', 'block', 'epoch', 'view', 'leader', 'mempool'], ...rows]),
          ...describePauses(furthest),
          `Chain ${answers[0]!.chain}. Each row is the node's own word.`,
        ];
  const exitCode =
    conflicts.length + stuck.length > 0 ? exitCodes.fail : silent.length > 0 ? exitCodes.stalled : exitCodes.pass;
  return { json: { validators: answers, silent, conflicts, warnings }, lines, exitCode };
}

function shownTransaction(transaction: Transaction) {
  const { from, nonce, fee, action } = transaction;
  const amounts = {
    ...('amount' in action ? { amount: decimal(action.amount) } : {}),
    ...('reward' in action ? { reward: decimal(action.reward) } : {}),
  };
  return { id: transactionId(transaction), from, nonce, fee: decimal(fee), action: { ...action, ...amounts } };
}

export async function block(call: Call, written: string | undefined): Promise<Shown> {
  const asked = written === undefined ? undefined : countOf(written, 'the height', 1);
  const reader = await readerOf(call);
  const { node, height: newest, oldestBlock } = reader.status;
  const height = asked ?? Math.max(newest, 1);
  const {
    block: { header, transactions, evidence },
    digest,
  } = await reader.block(height).catch((error: unknown) => {
    if (!(error instanceof ChainFailed && error.kind === 'declined')) throw error;
    const has = oldestBlock === null ? 'no block' : `the blocks ${oldestBlock} to ${newest}`;
    throw new ChainFailed('declined', error.reason, `${node} has ${has}, and not block ${height}`);
  });
  const shown = transactions.map(shownTransaction);
  const { epoch, view, parent, state, next } = header;
  return reader.shown({ digest, header, transactions: shown, evidence }, [
    ...alignRows([
      ['block', `${height}, of epoch ${epoch} and view ${view}${next === null ? '' : '; it ends its epoch'}`],
      ['digest', digest],
      ['parent', parent],
      ['state', state],
      ['transactions', shown.length],
      ...evidence.map(({ key }) => ['double vote', `of the key ${key}`]),
    ]),
    ...shown.map(({ id, from, nonce, fee, action }) => {
      const what = `${action.type}${'amount' in action ? ` ${action.amount}` : ''}${'to' in action ? ` to ${action.to}` : ''}`;
      return `  ${id}\n    from ${from}, nonce ${nonce}, fee ${fee}\n    ${what}`;
    }),
  ]);
}

function sanctionOf({ isTombstoned, jailedUntil }: ValidatorEntry): string | undefined {
  return isTombstoned ? 'tombstoned' : jailedUntil === null ? undefined : `jailed until block ${jailedUntil}`;
}

/** The state has no list of an account's jobs and proposals, so all of it is read. */
function locksOf({ views }: Call, state: State | undefined, id: string): AccountPart {
  if (state === undefined) {
    return {
      json: { escrow: null, deposits: null },
      rows: [['in escrow', 'unknown: this validator lists no entries']],
    };
  }
  const { escrow, deposits } = balancesIn(state, views).of(id);
  const json = { escrow: String(escrow), deposits: String(deposits) };
  const rows = [
    ['in escrow', json.escrow],
    ['in deposits', json.deposits],
  ];
  return { json, rows: rows.filter(([, tokens]) => tokens !== '0') };
}

export async function account(call: Call, name: string): Promise<Shown> {
  const id = accountToRead(name, call);
  const reader = await readerOf(call);
  const state = await readStateIfListed(reader);
  // Single proofs may be of different blocks, and would count tokens twice that have moved between them.
  const entries = state ?? reader;
  const entry = await entries.entry(accountKey(id));
  const stake = await entries.entry(stakeKey(id));
  const registered = await entries.entry(validatorKey(id));
  const earned = await entries.entry(reputationKey(id));
  const scoreRules = earned && (await entries.entry(parametersKey));
  const reputation = earned && scoreRules && decayed(earned, Math.max(entries.clock, earned.at), scoreRules).score;
  const balance = decimal(entry?.balance ?? 0);
  const nonce = entry?.nonce ?? 0;
  const bonded = decimal(stake?.bonded ?? 0);
  const unbonding = (stake?.unbonding ?? []).map(({ amount, until }) => ({ amount: decimal(amount), until }));
  const validator = registered && {
    node: registered.node,
    key: registered.key,
    jailedUntil: registered.jailedUntil,
    isTombstoned: registered.isTombstoned,
  };
  const last = nonce === 0 ? null : entry!.last;
  const answers = await Promise.all(call.views.map((view) => view.account(entries, id)));
  const parts = [locksOf(call, state, id), ...answers.filter((part) => part !== undefined)];
  const json = {
    account: id,
    exists: entry !== null,
    balance,
    nonce,
    last,
    bonded,
    unbonding,
    validator,
    reputation,
    ...Object.fromEntries(parts.flatMap((part) => Object.entries(part.json))),
  };
  return reader.shown(
    json,
    alignRows([
      ['account', id],
      ['balance', entry === null ? '0 (the chain has no such account)' : balance],
      ['next nonce', nonce],
      ...(stake === null ? [] : [['bonded', bonded]]),
      ...unbonding.map(({ amount, until }) => [
        'unbonding',
        `${amount} ${until === null ? 'from the next election on' : `until block ${until}`}`,
      ]),
      ...(registered === null
        ? []
        : [['validator', [registered.node, sanctionOf(registered)].filter(Boolean).join(', ')]]),
      ...parts.flatMap(({ rows }) => rows),
      ...(reputation === null ? [] : [['reputation', reputation]]),
    ]),
  );
}

export async function validators(call: Call): Promise<Shown> {
  const reader = await readerOf(call);
  const {
    entry: { epoch, members, turns },
  } = await reader.need(setKey);
  const { entry: candidates } = await reader.need(candidatesKey);
  const listed = [];
  for (const id of new Set([...members.map((member) => member.account), ...candidates])) {
    const { entry } = await reader.need(validatorKey(id));
    const seat = members.findIndex((member) => member.account === id);
    const power = members[seat]?.power ?? 0;
    const bonded = decimal((await reader.entry(stakeKey(id)))?.bonded ?? 0);
    const standing = sanctionOf(entry) ?? (power === 0 ? 'candidate' : candidates.includes(id) ? 'member' : 'leaving');
    const { node, key } = members[seat] ?? entry;
    listed.push({
      node,
      standing,
      power,
      ...(turns && { turnsBps: turns[seat] ?? 0 }),
      bonded,
      missed: entry.turns.replaceAll('.', '').length,
      account: id,
      key,
      ...(key !== entry.key && { next: { node: entry.node, key: entry.key } }),
    });
  }
  const rows = listed.map((one) => [
    one.node,
    one.standing,
    one.power,
    ...(one.turnsBps === undefined ? [] : [`${one.turnsBps / 100} %`]),
    one.bonded,
    one.missed,
    one.account,
  ]);
  return reader.shown({ epoch, validators: listed }, [
    `Epoch ${epoch} has ${counted(members.length, 'validator')}.`,
    ...alignRows([
      ['node', 'standing', 'power', ...(turns ? ['turns'] : []), 'bonded', 'missed turns', 'account'],
      ...rows,
    ]),
    ...listed.flatMap(({ node, next }) =>
      next ? [`The old key of ${node} votes until the next election, and then the new key of ${next.node}.`] : [],
    ),
  ]);
}

export async function parameters(call: Call): Promise<Shown> {
  const reader = await readerOf(call);
  const { entry } = await reader.need(parametersKey);
  const rows: [name: string, value: string, about: string][] = [];
  for (const [name, { key, field, unset, about }] of governedFields) {
    const values: Readonly<Record<string, Unsigned>> | null = key === parametersKey ? entry : await reader.entry(key);
    const value = values?.[field] ?? unset;
    if (value !== undefined) rows.push([name, decimal(value), about]);
  }
  return reader.shown({ parameters: Object.fromEntries(rows.map(([name, value]) => [name, value])) }, alignRows(rows));
}

function shownProposal(id: string, { title, proposer, changes, status: stage, poll, executesAt }: ProposalEntry) {
  const votes = poll && {
    for: decimal(poll.for),
    against: decimal(poll.against),
    abstain: decimal(poll.abstain),
    quorum: decimal(poll.quorum),
    snapshot: poll.snapshot,
    deadline: poll.deadline,
  };
  const values = Object.fromEntries(changes.map(({ parameter, value }) => [parameter, decimal(value)]));
  const lines = alignRows([
    ['proposal', id],
    ['title', printable(title)],
    ['changes', changeWords(changes)],
    ['status', stage],
    ['proposer', proposer],
    ...(votes === null
      ? [['votes', 'none: the council scheduled it']]
      : [
          [
            'votes',
            `${votes.for} for, ${votes.against} against, ${votes.abstain} abstaining; the quorum is ${votes.quorum}`,
          ],
          ['deadline', `block ${votes.deadline}`],
        ]),
    ...(executesAt === null || stage === 'cancelled' ? [] : [['takes effect', `after block ${executesAt}`]]),
  ]);
  return { json: { id, title, proposer, changes: values, status: stage, poll: votes, executesAt }, lines };
}

export async function proposal(call: Call, written: string | undefined): Promise<Shown> {
  const asked = written === undefined ? undefined : idOf(written, 'proposal');
  const reader = await readerOf(call);
  const found = [];
  for (const id of asked === undefined ? (await reader.need(openProposalsKey)).entry : [asked]) {
    const entry = await reader.entry(proposalKey(id));
    if (entry === null) throw new ChainFailed('declined', 'unknownProposal', `the chain has no proposal ${id}`);
    found.push(shownProposal(id, entry));
  }
  const lines = found.length === 0 ? ['No proposal is active or queued.'] : found.flatMap((one) => [...one.lines, '']);
  return reader.shown({ proposals: found.map(({ json }) => json) }, lines);
}

async function modelOfModule(call: Call, reader: Reader, id: string, round: number | undefined): Promise<Shown> {
  const sentences = [`the chain has no job ${id}`];
  for (const view of call.views) {
    const answer = await view.model(reader, id, round);
    if ('json' in answer) return answer;
    if (answer.hint !== undefined) sentences.push(answer.hint);
  }
  throw new ChainFailed('declined', 'unknownJob', sentences.join('. '));
}

export async function model(call: Call, written: string): Promise<Shown> {
  const prefix = idPrefixOf(written);
  const asked = call.flags.round === undefined ? undefined : countOf(call.flags.round, '--round', 1);
  const reader = await readerOf(call);
  if (isDigest(prefix)) return shownJob(call, reader, prefix, asked);
  const ids = jobsIn(await readState(reader), call.views).map(({ job }) => job);
  return shownJob(call, reader, completedId(prefix, ids), asked);
}

/** A job of any kind. Of a job in rounds it shows the round `asked`, or else the last. */
export async function shownJob(call: Call, reader: Reader, id: string, asked?: number): Promise<Shown> {
  const job = await reader.entry(jobKey(id));
  if (job === null) return modelOfModule(call, reader, id, asked);
  const number = asked ?? job.round;
  const round = number === 0 ? null : await reader.entry(roundKey(id, number));
  if (round === null && number > 0) {
    const words = `there is no round ${number}: the job has closed ${job.round}, and the state keeps the last ${roundsKept}`;
    throw new ChainFailed('declined', 'unknownRound', words);
  }
  const contributors = (round?.contributors ?? []).map((one) => ({ ...one, pay: decimal(one.pay) }));
  const { status: stage, round: closed, rounds, deadline } = job;
  const summary = summaryOfRounds(id, job);
  const json = {
    ...summaryJson(summary),
    closed,
    rounds,
    deadline,
    reward: decimal(job.reward),
    round: round && { ...round, number, contributors },
  };
  const progress = `${stage}; ${closed} of ${counted(rounds, 'round')} closed`;
  const rows = summaryRows({ ...summary, status: progress });
  if (round === null) return reader.shown(json, alignRows(rows));
  rows.push(
    ['round', `${number}, closed in block ${round.height}`],
    ['its model', round.model],
    ['evidence', round.evidence],
  );
  const earners = contributors.map((one) => [one.account, one.samples, one.pay]);
  return reader.shown(json, [...alignRows(rows), ...alignRows([['contributor', 'samples', 'pay'], ...earners])]);
}
