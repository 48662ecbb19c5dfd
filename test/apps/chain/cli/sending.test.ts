/** Verbs that send: they wait for a proof, can be repeated, and carry governance through. */
import { copyFileSync, globSync, writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { readWallet } from '../../../../src/apps/chain/cli/wallets.ts';
import { nonceOf } from '../../../../src/protocols/chain/ledger/execution.ts';
import { prove, valueAt } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import { bytesToSign, transactionId, type Action } from '../../../../src/protocols/chain/ledger/transactions.ts';
import { readJson, ServedLedger } from './served-ledger.ts';

const pay = ['transfer', 'bob', '100', '--from', 'alice'];

it('after a time-out the printed flags repeat a transfer without doubling it', async () => {
  const served = await ServedLedger.open();
  served.isLive = false;
  const late = await served.chain(...pay, '--timeout', '0');
  expect(late).toMatchObject({ exitCode: 22, json: { error: 'pending', nonce: 0, fee: '1' } });
  expect(late.words).toContain('no quorum');
  const again = /Sending \w+ with (--nonce \d+ --fee \d+)/u.exec(late.words)![1]!.split(' ');
  expect((await served.chain(...pay, ...again, '--no-wait')).json).toMatchObject({
    status: 'submitted',
    id: late.json['id'],
  });
  served.finalize();
  served.isLive = true;
  const final = { exitCode: 0, json: { status: 'final', id: late.json['id'] } };
  expect(await served.chain(...pay, ...again)).toMatchObject(final);
  expect(await served.chain('transfer', 'bob', '7', '--from', 'alice', ...again)).toMatchObject({
    exitCode: 20,
    json: { reason: 'nonceUsed' },
  });
  // Once the account has moved on, only the blocks say which transaction took the nonce.
  await served.chain('transfer', 'bob', '1', '--from', 'alice');
  expect(await served.chain(...pay, ...again)).toMatchObject(final);
  served.oldestBlock = 3;
  expect(await served.chain(...pay, ...again)).toMatchObject({ exitCode: 22, json: { reason: 'pruned' } });
  expect((await served.chain('account', 'bob')).json).toMatchObject({ balance: '601' });
});

it.each([
  { meanwhile: 'nothing happens', isFinalized: false, others: 0 },
  { meanwhile: 'it becomes final', isFinalized: true, others: 0 },
  { meanwhile: 'it becomes final, and the account moves on', isFinalized: true, others: 2 },
])('a transfer that is repeated after a time-out is paid once if $meanwhile', async ({ isFinalized, others }) => {
  const served = await ServedLedger.open();
  served.isLive = false;
  const late = await served.chain(...pay, '--timeout', '0');
  expect(late.exitCode).toBe(22);
  if (isFinalized) served.finalize();
  else served.mempool.length = 0;
  served.isLive = true;
  for (let sent = 0; sent < others; sent += 1) await served.chain('stake', '1', '--from', 'alice');

  expect(await served.chain(...pay)).toMatchObject({ exitCode: 0, json: { status: 'final', id: late.json['id'] } });
  expect((await served.chain('account', 'bob')).json).toMatchObject({ balance: '600' });

  // The sender knows the outcome now, so the same words mean a further transfer.
  await served.chain(...pay);
  expect((await served.chain('account', 'bob')).json).toMatchObject({ balance: '700' });
});

it('of two equal transfers that run side by side, only one reports success', async () => {
  const served = await ServedLedger.open();
  served.isLive = false;
  const submitted = Promise.withResolvers<void>();
  served.forgeries['chain.submit'] = () => submitted.resolve();
  const first = served.chain(...pay, '--timeout', '500');
  await submitted.promise;
  const second = await served.chain(...pay, '--no-wait');
  served.finalize();

  expect([second, await first]).toMatchObject([{ exitCode: 0 }, { exitCode: 20, json: { reason: 'duplicate' } }]);
  expect((await served.chain('account', 'bob')).json).toMatchObject({ balance: '600' });
});

it.each(['waits', 'becomes final'])('a transfer fails if an equal one with its nonce %s', async (fate) => {
  const served = await ServedLedger.open();
  served.isLive = false;
  await served.chain(...pay, '--no-wait');
  if (fate === 'becomes final') {
    served.forgeries['chain.prove'] = ({ key }) => void (key.startsWith('account/') && served.finalize());
  }
  const second = await served.chain(...pay, '--no-wait');
  expect(second).toMatchObject({ exitCode: 20, words: expect.stringContaining('add --nonce 1') });

  served.finalize();
  served.isLive = true;
  await served.chain(...pay, '--nonce', '1');
  expect((await served.chain('account', 'bob')).json).toMatchObject({ balance: '700' });
});

it.each(['waits', 'becomes final'])('a later transfer pays after one failed as a duplicate that %s', async (fate) => {
  const served = await ServedLedger.open();
  served.isLive = false;
  await served.chain(...pay, '--no-wait');
  if (fate === 'becomes final') {
    served.forgeries['chain.prove'] = ({ key }) => void (key.startsWith('account/') && served.finalize());
  }
  expect(await served.chain(...pay, '--no-wait')).toMatchObject({ json: { reason: 'duplicate' } });

  served.forgeries = {};
  served.finalize();
  served.isLive = true;
  expect(await served.chain(...pay)).toMatchObject({ exitCode: 0, json: { nonce: 1 } });
  expect((await served.chain('account', 'bob')).json).toMatchObject({ balance: '700' });
});

it.each(['is killed', 'times out'])('a transfer that %s after its twin failed is paid once', async (end) => {
  const served = await ServedLedger.open();
  served.isLive = false;
  const findFile = () => globSync(served.file('**/*.unconfirmed'))[0];
  const [submitted, twinEnded] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let overtaking: Promise<unknown> | undefined;
  // The twin begins first, but the other command is the first to submit.
  served.forgeries['chain.prove'] = async () => {
    if (findFile() === undefined || overtaking !== undefined) return;
    overtaking = served.chain(...pay, '--timeout', '0');
    await submitted.promise;
  };
  served.forgeries['chain.submit'] = () => {
    submitted.resolve();
    return twinEnded.promise;
  };
  expect(await served.chain(...pay)).toMatchObject({ json: { reason: 'duplicate' } });
  copyFileSync(findFile()!, served.file('at-the-kill'));
  twinEnded.resolve();
  expect(await overtaking).toMatchObject({ exitCode: 22 });
  if (end === 'is killed') copyFileSync(served.file('at-the-kill'), findFile()!);

  served.forgeries = {};
  served.finalize();
  served.isLive = true;
  expect(await served.chain(...pay)).toMatchObject({ exitCode: 0, json: { nonce: 0 } });
  expect((await served.chain('account', 'bob')).json).toMatchObject({ balance: '600' });
});

it('a repeated transfer takes a new nonce only if another action has taken the earlier one', async () => {
  const served = await ServedLedger.open();
  served.isLive = false;
  await served.chain(...pay, '--timeout', '0');
  served.mempool.length = 0;
  served.isLive = true;
  await served.chain('stake', '1', '--from', 'alice');
  expect(await served.chain(...pay)).toMatchObject({ exitCode: 0, json: { nonce: 1 } });

  served.isLive = false;
  await served.chain(...pay, '--timeout', '0');
  served.finalize();
  expect(await served.chain(...pay, '--fee', '9')).toMatchObject({ exitCode: 20, json: { reason: 'nonceUsed' } });
  expect((await served.chain('account', 'bob')).json).toMatchObject({ balance: '700' });
});

it('a transfer to digits that no wallet can have is refused before anything is sent', async () => {
  const served = await ServedLedger.open();
  // RFC 8032, test 1, and the same key with its first digit mistyped.
  const account = 'd75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a';
  const mistyped = await served.chain('transfer', `c${account.slice(1)}`, '5', '--from', 'alice');
  expect(mistyped).toMatchObject({ exitCode: 2, words: expect.stringContaining('check its digits') });
  expect(await served.chain('transfer', account, '5', '--from', 'alice')).toMatchObject({ json: { nonce: 0 } });
});

it('a transaction that stays pending is submitted again after every ten polls', async () => {
  const served = await ServedLedger.open();
  served.isLive = false;
  const pollsAfter: number[] = [];
  served.forgeries['chain.submit'] = (result) => {
    if (pollsAfter.push(0) === 3) served.finalize();
    else served.mempool.length = 0;
    return result;
  };
  served.forgeries['chain.prove'] = (result) => {
    if (pollsAfter.length > 0) pollsAfter.push(pollsAfter.pop()! + 1);
    return result;
  };
  expect(await served.chain(...pay, '--timeout', '500')).toMatchObject({ exitCode: 0, json: { status: 'final' } });
  expect(pollsAfter.slice(0, -1)).toEqual([10, 10]);
});

it('a validator that claims a high block and shows an old state gets no transfer reported twice, and renews no checkpoint', async () => {
  const served = await ServedLedger.open();
  const mine = served.file('mine.json');
  await served.chain('checkpoint', mine);
  await served.chain(...pay);
  const {
    block: { header },
    certificate,
    ledger: { state },
  } = served.finals[0]!;
  served.forgeries['chain.prove'] = ({ key }) => ({
    header,
    certificate,
    key,
    value: valueAt(state, key) ?? null,
    proof: prove(state, key),
  });
  const behind = { exitCode: 22, json: { error: 'unavailable', reason: 'behind' } };
  expect(await served.chain(...pay, '--checkpoint', mine, '--timeout', '0')).toMatchObject(behind);
  served.forgeries['chain.status'] = (status) => ({ ...status, height: 1 });
  expect(await served.chain('checkpoint', mine, '--checkpoint', mine)).toMatchObject(behind);
});

it('a refusal says why, and wide amounts stay exact', async () => {
  const wide = 2n ** 200n + 1n;
  const served = await ServedLedger.open(`balances.alice="${2n ** 201n}"`);
  expect(await served.chain('transfer', 'alice', '500', '--from', 'bob')).toMatchObject({
    exitCode: 20,
    json: { error: 'declined', reason: 'insufficientFunds' },
    words: expect.stringContaining('the fee'),
  });
  expect((await served.chain('prove', 'acount/bob', served.file('proof.json'))).exitCode).toBe(2);
  expect((await served.chain('unjail', '--from', 'validator-00')).json).toMatchObject({ reason: 'notJailed' });
  for (const amount of ['1.5', '1,000', '1e3', '', `${2n ** 256n}`]) {
    expect((await served.chain('transfer', 'bob', amount, '--from', 'alice')).exitCode, amount).toBe(2);
  }
  expect((await served.chain('transfer', 'bbo', '1', '--from', 'alice')).words).toContain('bbo.wallet does not exist');
  await served.chain('stake', `${wide}`, '--from', 'alice', '--no-wait');
  await served.chain('unstake', '1_000', '--from', 'alice', '--no-wait');
  expect((await served.chain('account', 'alice')).json).toMatchObject({
    bonded: `${wide - 1_000n}`,
    unbonding: [{ amount: '1000' }],
  });
  writeFileSync(served.file('token'), 'another-token-altogether');
  expect(await served.chain(...pay)).toMatchObject({ exitCode: 2, words: expect.stringContaining('--token-file') });
});

it('a proposal is voted on and takes effect', async () => {
  const served = await ServedLedger.open('votingBlocks=3', 'lateQuorumBlocks=0', 'timelockBlocks=1');
  expect((await served.chain('propose', 'Fees', 'minimumFe=2', '--from', 'validator-00')).words).toContain(
    'did you mean minimumFee?',
  );
  const { id } = (await served.chain('propose', 'Fees', 'minimumFee=2', '--from', 'validator-00')).json;
  for (const voter of ['validator-00', 'validator-01']) {
    await served.chain('vote', id!, 'for', '--from', voter, '--no-wait');
  }
  expect((await served.chain('proposal')).json).toMatchObject({
    proposals: [{ id, status: 'active', poll: { for: '20000' } }],
  });
  served.finalize(2);
  expect((await served.inWords('proposal', id!)).out).toMatch(/^status +executed$/mu);
  expect((await served.chain(...pay, '--no-wait')).json).toMatchObject({ fee: '2' });
});

it('councillors sign copies of an order without a network, and any account sends them', async () => {
  const served = await ServedLedger.open();
  const [first, second, third] = ['a.json', 'b.json', 'c.json'].map(served.file) as [string, string, string];
  await served.chain('council', 'schedule', first, 'Jail', 'jailBlocks=9');
  copyFileSync(first, second);
  for (const [file, member] of [
    [first, 'a'],
    [first, 'b'],
    [second, 'b'],
    [second, 'e'],
  ] as const) {
    expect((await served.offline('council', 'sign', file, '--from', `council-${member}`)).out).toContain(
      'schedule jailBlocks=9',
    );
  }
  const send = (...files: readonly string[]) =>
    served.chain('council', 'send', ...files, '--from', 'alice', '--nonce', '0');
  copyFileSync(first, third);
  await served.offline('council', 'sign', third, '--from', 'bob');
  expect(await send(third)).toMatchObject({
    json: { reason: 'tooFewApprovals' },
    words: expect.stringContaining('is no member'),
  });
  writeFileSync(third, JSON.stringify({ ...readJson(first), nonce: 1 }));
  expect((await served.offline('council', 'sign', third, '--from', 'council-c')).words).toContain(
    'the file was changed',
  );
  const { id } = (await send(first, second)).json;
  expect((await send(second, first)).json).toMatchObject({ id, status: 'final' });

  const orders = [
    ['cancel', id!],
    ['members', '1', 'alice', 'bob'],
  ];
  for (const [index, [verb, ...words]] of orders.entries()) {
    const file = served.file(`order-${index}.json`);
    await served.chain('council', verb!, file, ...words);
    for (const member of 'abc') await served.offline('council', 'sign', file, '--from', `council-${member}`);
    expect((await served.chain('council', 'send', file, first, '--from', 'bob')).words).toContain('different orders');
    await served.chain('council', 'send', file, '--from', 'bob', '--no-wait');
  }
  expect((await served.chain('proposal', id!)).json).toMatchObject({
    proposals: [{ status: 'cancelled', changes: { jailBlocks: '9' } }],
  });
  expect((await served.chain('council', 'show')).json).toMatchObject({
    threshold: 1,
    nonce: 3,
    members: { length: 2 },
  });
});

it('the model of a job comes with those who earned it', async () => {
  const served = await ServedLedger.open();
  const execute = (name: string, action: Action): { id: string; from: string } => {
    const { account: from, sign } = readWallet(served.file(`wallets/${name}.wallet`));
    const unsigned = { from, nonce: nonceOf(served.tip, from), fee: 1, action };
    served.mempool.push({ ...unsigned, signature: sign(bytesToSign(served.id, unsigned)) });
    served.finalize();
    return { id: transactionId(unsigned), from };
  };
  const [base, update, model] = ['a', 'b', 'c'].map((digit) => digit.repeat(64)) as [string, string, string];
  const { id: job } = execute('alice', { type: 'post-job', model: base, rounds: 2, reward: 90, deadline: 99 });
  expect((await served.chain('model', job)).json).toMatchObject({ model: base, round: null, escrow: '180' });
  const { from: account } = execute('bob', { type: 'contribute', job, round: 1, base, update, samples: 5 });
  execute('alice', { type: 'close-round', job, round: 1, model, accepted: [account] });
  expect((await served.chain('model', job)).json).toMatchObject({
    model,
    round: { number: 1, contributors: [{ account, pay: '90' }] },
  });
  expect((await served.inWords('model', job)).out).toMatch(new RegExp(`^${account} +5 +90$`, 'mu'));
  expect((await served.chain('account', 'bob')).json).toMatchObject({ balance: '589', reputation: expect.any(Number) });
  expect((await served.chain('model', job, '--round', '2')).json).toMatchObject({ reason: 'unknownRound' });
  expect((await served.chain('model', base)).json).toMatchObject({ reason: 'unknownJob' });
});
