/** Reads show only what a certificate and a Merkle proof vouch for, and say against what. */
import { writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { prove, rootOf, withChanges } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import { accountOf } from '../../../support/chain/validator-cluster.ts';
import { readJson, ServedLedger } from './served-ledger.ts';

/** A chain with a checkpoint at block 1, and a change of the set in block 4. */
async function afterHandover(...set: readonly string[]) {
  const served = await ServedLedger.open('epochBlocks=4', ...set);
  const trusted = ['--checkpoint', served.file('first.json')] as const;
  await served.chain('checkpoint', trusted[1]);
  await served.chain('stake', '700', '--from', 'validator-01');
  served.finalize(3);
  expect(served.tip.header.epoch).toBe(1);
  return { served, trusted };
}

it('a read follows handovers from the checkpoint, and names what it trusted', async () => {
  const { served, trusted } = await afterHandover();
  expect((await served.chain('account', 'bob', ...trusted)).json).toMatchObject({
    balance: '500',
    height: 5,
    verified: { against: 'checkpoint', height: 1 },
  });
  expect((await served.inWords('account', 'bob')).out).toContain(
    'only against the validator set that validator-00 itself names',
  );
  expect((await served.chain('account', '0'.repeat(64), ...trusted)).json).toMatchObject({
    exists: false,
    balance: '0',
  });
  expect((await served.chain('validators', ...trusted)).json).toMatchObject({
    epoch: 1,
    validators: [{ power: 10_000 }, { node: 'validator-01', power: 10_700, standing: 'member' }, {}, {}],
  });
  // By the node's own word, a block of the epoch before is verified through its descendants.
  for (const flags of [trusted, []]) {
    expect((await served.chain('block', '2', ...flags)).json).toMatchObject({
      transactions: [{ action: { type: 'stake', amount: '700' } }],
    });
  }
  expect(await served.chain('block', '9')).toMatchObject({ exitCode: 20, json: { reason: 'notFinal' } });
});

it('an account is shown as of one block, although stake is bonded while it is read', async () => {
  const served = await ServedLedger.open();
  served.isLive = false;
  await served.chain('stake', '100', '--from', 'bob', '--no-wait');
  const finalizeAfter = <Result>(result: Result): Result => {
    served.finalize();
    return result;
  };
  served.forgeries = { 'chain.prove': finalizeAfter, 'chain.entries': finalizeAfter };
  const { out } = await served.inWords('account', 'bob');
  const tokens = [...out.matchAll(/^(?:balance|bonded) +(\d+)$/gmu)].map(([, amount]) => Number(amount));
  expect([[500], [399, 100]]).toContainEqual(tokens);
  expect(out).toMatch(/As of block \d/u);
});

it('every forged answer is refused with its reason', async () => {
  const { served, trusted } = await afterHandover();
  const { state, set, digest } = served.tip;
  const rich = { balance: 9_999, nonce: 0, last: null };
  const withRich = (key: string) => {
    const forged = withChanges(state, [[key, rich]]);
    return { key, value: rich, proof: prove(forged, key), header: { ...served.tip.header, state: rootOf(forged) } };
  };
  const account = ['prove', 'account/bob', served.file('proof.json')];
  const cases: [reason: string, verb: string[], forgeries: ServedLedger['forgeries']][] = [
    ['badProof', account, { 'chain.prove': (real) => ({ ...real, value: rich }) }],
    ['badProof', account, { 'chain.prove': (real) => ({ ...real, value: null }) }],
    ['otherKey', account, { 'chain.prove': (real) => ({ ...real, key: 'x', value: null, proof: prove(state, 'x') }) }],
    ['badCertificate', account, { 'chain.prove': (real) => ({ ...real, ...withRich(real.key) }) }],
    [
      'badCertificate',
      account,
      { 'chain.prove': (real) => ({ ...real, certificate: served.certificateOf(set, digest, 1, [0, 1]) }) },
    ],
    [
      'badHandover',
      account,
      { 'chain.handover': (real) => ({ ...real, next: { ...set, members: set.members.slice(0, 1) } }) },
    ],
    ['otherChain', account, { 'chain.status': (real) => ({ ...real, chain: digest }) }],
    [
      'badBlock',
      ['block', '2'],
      { 'chain.block': (real) => ({ ...real, block: { ...real.block, transactions: [] } }) },
    ],
    [
      'badBlock',
      ['block', '2'],
      { 'chain.block': () => ({ block: served.finals[2]!.block, certificate: served.finals[2]!.certificate }) },
    ],
    [
      'badBlock',
      ['block', '2'],
      {
        'chain.block': (real) =>
          real.block.header.height > 2
            ? real
            : { block: { ...real.block, header: { ...real.block.header, state: digest } }, certificate: null },
      },
    ],
  ];
  for (const [reason, verb, forgeries] of cases) {
    served.forgeries = forgeries;
    expect(await served.chain(...verb, ...trusted), reason).toMatchObject({
      exitCode: 20,
      json: { error: 'notVerified', reason },
    });
  }
  served.forgeries = { 'chain.prove': () => ({ header: 1 }), 'chain.entries': () => ({}) };
  expect(await served.chain('account', 'bob')).toMatchObject({ exitCode: 22, json: { reason: 'notValidator' } });
});

it('a checkpoint expires after the unbonding period, unless it is renewed from itself in time', async () => {
  const { served, trusted } = await afterHandover('unbondingBlocks=6');
  const renewed = served.file('second.json');
  expect((await served.chain('checkpoint', renewed, ...trusted)).json).toMatchObject({ height: 5, expiresAt: 11 });
  served.finalize();
  expect((await served.chain('parameters', ...trusted)).json).toMatchObject({ parameters: { unbondingBlocks: '6' } });
  served.finalize();
  expect(await served.chain('parameters', ...trusted)).toMatchObject({ exitCode: 20, json: { reason: 'expired' } });
  expect((await served.chain('parameters', '--checkpoint', renewed)).exitCode).toBe(0);
});

it('a proof verifies without a node, and a changed one does not', async () => {
  const { served, trusted } = await afterHandover();
  const file = served.file('proof.json');
  await served.chain('prove', 'account/bob', file);
  const verify = (checkpoint = trusted[1]) => served.offline('verify', file, '--checkpoint', checkpoint, '--json');
  expect(await verify()).toMatchObject({ exitCode: 0, json: { value: { balance: 500 }, height: 5 } });
  expect((await verify(served.file('genesis.json'))).json).toMatchObject({ reason: 'otherChain' });
  const proof = readJson(file);
  const changes = [
    [{ value: { balance: 501, nonce: 0, last: null } }, 20, 'does not have that entry'],
    [{ handovers: [] }, 20, 'lacks the handover'],
    [{ value: '\ud800' }, 20, 'does not have that entry'],
    [{ version: 2 }, 2, 'has version 2'],
    [{ header: {} }, 2, 'damaged proof file'],
    [{ format: 'orrery-chain-order' }, 2, 'is no proof file'],
  ] as const;
  for (const [change, exitCode, words] of changes) {
    writeFileSync(file, JSON.stringify({ ...proof, ...change }));
    expect(await verify()).toMatchObject({ exitCode, words: expect.stringContaining(words) });
  }
  // As PowerShell saves it.
  writeFileSync(file, `\ufeff${JSON.stringify(proof, null, 2).replaceAll('\n', '\r\n')}`, 'utf16le');
  expect((await verify()).exitCode).toBe(0);
});

it('status names a member that runs with another identity, before and after its key is replaced', async () => {
  const served = await ServedLedger.open('epochBlocks=50');
  expect((await served.chain('status')).json).toMatchObject({ warnings: [] });
  served.forgeries = { 'chain.status': (real) => ({ ...real, standing: 'following' }) };
  expect((await served.chain('status')).words).toMatch(/under another vote key.*chain key replace validator-00/u);

  const replace = () => served.inWords('key', 'replace', served.address, '--from', 'validator-00');
  expect(await replace()).toMatchObject({ exitCode: 20, words: expect.stringContaining("this account's vote key") });
  served.voteSecret = new Uint8Array(32).fill(7);
  expect((await replace()).out).toContain('The next election is at block 50.');
  expect((await served.chain('status')).words).toContain('with the new key from the next election, at block 50');
});

it('status names the key that lets a suspended validator sign, only if that validator may be new', async () => {
  const served = await ServedLedger.open();
  served.forgeries['chain.status'] = (status) => ({ ...status, standing: 'suspended' });
  expect((await served.chain('status')).json).toMatchObject({ warnings: [] });
  served.forgeries['chain.status'] = (status) => ({ ...status, standing: 'suspended', mayBeNew: true });
  expect((await served.chain('status')).words).toContain('`chain.neverVoted: { node: validator-00, height: 1 }`');
});

it('a transfer whose fee does not cover its room is refused, with the fee that does', async () => {
  const served = await ServedLedger.open();
  const last = served.finals.pop()!;
  const padding = Array.from({ length: 600 }, (_, index) => [`padding/${index}`, new Uint8Array(8_000)] as const);
  served.finals.push({ ...last, ledger: { ...last.ledger, state: withChanges(last.ledger.state, padding) } });
  served.finalize();
  const pay = (...flags: string[]) => served.inWords('transfer', accountOf('carol'), '1', '--from', 'alice', ...flags);
  const refused = await pay();
  expect(refused).toMatchObject({ exitCode: 20, words: expect.stringContaining('roomUnpaid') });
  const [, fee] = /add --fee (\d+)/u.exec(refused.words)!;
  expect((await pay('--fee', fee!)).exitCode).toBe(0);
});
