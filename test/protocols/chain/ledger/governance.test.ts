/** The life of a proposal, the attacks on it, and the council. */
import { describe, expect, test } from 'vitest';
import type { Unsigned } from '../../../../src/kernel/numbers/integers.ts';
import { parametersKey, proposalKey, stakeKey, supplyKey } from '../../../../src/protocols/chain/ledger/entries.ts';
import { councilPlaces, openProposalsMax } from '../../../../src/protocols/chain/ledger/governance.ts';
import { transactionId, type Action, type CouncilOrder } from '../../../../src/protocols/chain/ledger/transactions.ts';
import { digest, stake, TestChain, transfer, unstake, v0, v1, v2, v3 } from './test-chain.ts';

type Choice = Extract<Action, { type: 'vote' }>['choice'];

/** The four validators stake 10,000 each, so the quorum is 16,000. */
const quick = {
  votingBlocks: 10,
  lateQuorumBlocks: 4,
  timelockBlocks: 3,
  unbondingBlocks: 1,
  balances: { whale: 900_000 },
};

const motion = (parameter = 'minimumFee', value: Unsigned = 2) => ({
  title: 'A change',
  changes: [{ parameter, value }],
});
const propose = (...change: Parameters<typeof motion>): Action => ({ type: 'propose', ...motion(...change) });
const schedule = (...change: Parameters<typeof motion>): CouncilOrder => ({ type: 'schedule', ...motion(...change) });
const vote = (proposal: string, choice: Choice = 'for'): Action => ({ type: 'vote', proposal, choice });
const movesOf = (chain: TestChain) => chain.events('proposal-moved').map(({ height, to }) => `${height} ${to}`);

function voted(choices: readonly Choice[]): { chain: TestChain; id: string } {
  const chain = new TestChain(quick);
  const id = chain.send(v0, propose());
  chain.block(choices.map((choice, index) => chain.transaction([v0, v1, v2, v3][index]!, vote(id, choice))));
  return { chain, id };
}

describe('a proposal', () => {
  test('is voted on, waits in the timelock, and applies from the block after its execution', () => {
    const { chain, id } = voted(['for', 'for']);
    expect(chain.refusal(v1, vote(id, 'against'))).toBe('alreadyVoted');
    chain.until(10);
    chain.send(v2, vote(id, 'against'));
    expect([chain.refusal(v3, vote(id)), chain.refusal(v3, vote(digest('x')))]).toEqual([
      'votingClosed',
      'unknownProposal',
    ]);
    chain.until(13);
    chain.send(v3, transfer(v0, 1));
    expect(chain.refusal(v3, transfer(v0, 1))).toBe('feeTooLow');
    expect(movesOf(chain)).toEqual(['1 active', '11 queued', '14 executed']);
    expect(chain.events('parameter-changed')).toMatchObject([
      { height: 14, parameter: 'minimumFee', before: 1, value: 2 },
    ]);
  });

  test.each<[Choice[], string, number]>([
    [['for'], 'defeated', 0],
    [['for', 'abstain'], 'queued', 1_000],
    [['for', 'against'], 'defeated', 1_000],
    [['for', 'against', 'abstain'], 'defeated', 1_000],
    [['against', 'against'], 'defeated', 1_000],
  ])('with the votes %j is %s, and returns %i of its deposit', (choices, status, returned) => {
    const { chain, id } = voted(choices);
    chain.until(11);
    expect([chain.entry(proposalKey(id)).status, chain.events('lock-ended')]).toMatchObject([status, [{ returned }]]);
    expect(chain.entry(supplyKey).treasury).toBe(1_000 - returned);
  });

  test('changes only known parameters, within their ranges', () => {
    const chain = new TestChain(quick);
    const { changes } = motion();
    const cases: [Action, string][] = [
      [propose('constructor'), 'unknownParameter'],
      [propose('unbondingBlocks'), 'fixedParameter'],
      [propose('timelockBlocks', 0), 'outOfRange'],
      [propose('quorumBps', 10_001), 'outOfRange'],
      [propose('minimumFee', 5_000), 'outOfRange'],
      [{ type: 'propose', title: '', changes: [] }, 'noChanges'],
      [{ type: 'propose', title: '', changes: [...changes, ...changes] }, 'duplicateParameter'],
    ];
    expect(cases.map(([action]) => chain.refusal(v0, action))).toEqual(cases.map(([, reason]) => reason));
  });
});

describe('attacks', () => {
  test('stake that is bought in the block of a proposal, or later, has no vote', () => {
    const chain = new TestChain(quick);
    const proposal = chain.transaction(v0, propose());
    const id = transactionId(proposal);
    const flash = [stake(500_000), propose()].map((action, ahead) => chain.transaction('whale', action, ahead));
    expect(chain.block([...flash, proposal]).refused).toMatchObject([{ reason: 'belowThreshold' }]);
    chain.send('whale', stake(1_000));
    expect(chain.refusal('whale', vote(id))).toBe('noVotingStake');
    expect(chain.entry(proposalKey(id)).poll).toMatchObject({ snapshot: 0, quorum: 16_000 });
  });

  test('stake that moves to another account votes once, and its history stays short', () => {
    const chain = new TestChain({ ...quick, votingBlocks: 20 });
    chain.send('whale', stake(800_000));
    const id = chain.send(v0, propose());
    chain.send('whale', unstake(800_000));
    chain.block();
    chain.send('whale', transfer('friend', 800_001));
    chain.send('friend', stake(799_000));
    for (let change = 0; change < 5; change += 1) chain.send('whale', stake(1));
    chain.send('whale', vote(id));
    expect([chain.events('proposal-voted')[0]!.weight, chain.refusal('friend', vote(id))]).toEqual([
      800_000,
      'noVotingStake',
    ]);
    expect(chain.entry(stakeKey(digest('whale'))).past).toHaveLength(2);
  });

  test('a quorum in the last block leaves time to answer, once', () => {
    const chain = new TestChain({ ...quick, stakes: { [v0]: 25_000 } });
    const id = chain.send(v0, propose());
    chain.until(10);
    chain.send(v0, vote(id));
    chain.until(14);
    chain.block([v1, v2, v3].map((node) => chain.transaction(node, vote(id, 'against'))));
    expect(chain.events('proposal-extended')).toMatchObject([{ height: 11, before: 11, deadline: 15 }]);
    expect(movesOf(chain)).toEqual(['1 active', '15 defeated']);
  });

  test('spam needs stake and deposits, is bounded, and cannot block the council', () => {
    const chain = new TestChain(
      { ...quick, timelockBlocks: 50, feeTreasuryBps: 0 },
      { validator: openProposalsMax + 1 },
    );
    expect(chain.refusal('whale', propose())).toBe('belowThreshold');
    chain.send(v0, propose());
    expect(chain.refusal(v0, propose('jailBlocks'))).toBe('alreadyProposing');
    const { refused } = chain.block(chain.nodes.slice(1).map((node) => chain.transaction(node, propose())));
    expect(refused).toMatchObject([{ reason: 'tooManyProposals' }]);
    for (let place = 0; place < councilPlaces; place += 1) chain.send(v0, chain.council(schedule()));
    expect(chain.refusal(v0, chain.council(schedule()))).toBe('tooManyProposals');
    chain.until(12);
    expect(chain.entry(supplyKey).treasury).toBe(openProposalsMax * 1_000);
  });

  test('a copy that runs ahead of a proposal takes neither its id nor its votes', () => {
    const chain = new TestChain(quick);
    const [copy, original] = [chain.transaction(v3, propose()), chain.transaction(v0, propose())];
    chain.block([copy, original, chain.transaction(v1, vote(transactionId(original)))]);
    expect([copy, original].map((one) => chain.entry(proposalKey(transactionId(one))))).toMatchObject([
      { proposer: digest(v3), poll: { for: 0 } },
      { proposer: digest(v0), poll: { for: 10_000 } },
    ]);
  });

  test('the council cannot bypass the timelock, and a shorter one does not hurry what is queued', () => {
    const chain = new TestChain(quick);
    chain.send(v0, chain.council(schedule('timelockBlocks', 1)));
    chain.until(3);
    chain.send(v0, chain.council(schedule()));
    chain.until(6);
    expect(chain.entry(parametersKey)).toMatchObject({ timelockBlocks: 1, minimumFee: 1 });
    chain.block();
    expect(movesOf(chain)).toEqual(['1 queued', '4 queued', '4 executed', '7 executed']);
  });

  test('a lower quorum does not pass an older proposal', () => {
    const { chain, id } = voted(['for']);
    chain.send(v0, chain.council(schedule('quorumBps', 1)));
    chain.until(11);
    expect([chain.entry(parametersKey).quorumBps, chain.entry(proposalKey(id)).status]).toEqual([1, 'defeated']);
  });
});

describe('the council', () => {
  test('cancels a proposal only while it is queued', () => {
    const { chain, id } = voted(['for', 'for']);
    const cancel = (proposal = id): Action => chain.council({ type: 'cancel', proposal });
    expect([chain.refusal(v0, cancel()), chain.refusal(v0, cancel(digest('x')))]).toEqual([
      'notQueued',
      'unknownProposal',
    ]);
    chain.until(13);
    chain.send(v0, cancel());
    chain.until(16);
    expect([movesOf(chain).at(-1), chain.entry(parametersKey).minimumFee]).toEqual(['14 cancelled', 1]);
    expect(chain.refusal(v0, cancel())).toBe('notQueued');
  });

  test('needs three different members and its current nonce', () => {
    const chain = new TestChain(quick);
    expect(['ab', 'aba', 'abz', 'ace'].map((signers) => chain.refusal(v0, chain.council(schedule(), signers)))).toEqual(
      ['tooFewApprovals', 'duplicateSigner', 'notCouncillor', undefined],
    );
    expect(chain.refusal(v0, chain.council(schedule('unbondingBlocks')))).toBe('fixedParameter');
    const order = chain.council(schedule());
    chain.send(v0, order);
    expect(chain.refusal(v1, order)).toBe('wrongCouncilNonce');
  });

  test('changes its members, but never to an unreachable threshold', () => {
    const chain = new TestChain(quick);
    const members = (letters: string, threshold: number): Action =>
      chain.council({
        type: 'set-members',
        members: letters.split('').map((one) => digest(`council-${one}`)),
        threshold,
      });
    expect([members('ab', 3), members('ab', 0), members('aab', 3)].map((action) => chain.refusal(v0, action))).toEqual([
      'unreachableThreshold',
      'unreachableThreshold',
      'duplicateMember',
    ]);
    const signedEarlier = chain.council(schedule(), 'abc', 1);
    chain.send(v0, members('bcz', 2));
    expect([chain.refusal(v0, signedEarlier), chain.refusal(v0, chain.council(schedule(), 'bz'))]).toEqual([
      'notCouncillor',
      undefined,
    ]);
  });
});
