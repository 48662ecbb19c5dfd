/** A validator's key is replaced on a running chain, by the commands of docs/operate/runbook.md. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { derivedSecret, identityIn } from '../../../../src/apps/chain/cli/wallets.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import { followHead, type Head } from '../../../../src/protocols/chain/heads.ts';
import { headerDigest } from '../../../../src/protocols/chain/ledger/blocks.ts';
import { schemeOf } from '../../../../src/protocols/chain/simplex/signatures.ts';
import { ballotBytes, bitmapOf, type ValidatorSet } from '../../../../src/protocols/chain/simplex/votes.ts';
import { commandsOf, sectionOf } from '../../../assets/operator/manual.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { DeployedChain } from './deployed-chain.ts';
import { command, readJson, type Json } from './served-ledger.ts';

const [first, robbed, third, restored] = ['validator-00', 'validator-01', 'validator-02', 'validator-03'] as const;
const [removal, deployment, replacement, listing] = commandsOf('runbook', sectionOf('A lost or stolen validator key'));
/** The words after `orrery chain`, without `--net net`. */
const chainWordsOf = (line: readonly string[]): string[] => line.slice(2, -2);

const settings = [
  'simplex.delta=500ms',
  'simplex.emptyBlockAfter=200ms',
  'chain.statusEvery=300ms',
  'ledger.epochBlocks=5',
  'ledger.timelockBlocks=1',
  // Under the first rules, no vote key can be replaced.
  'ledger.rules=1',
].flatMap((one) => ['--set', one]);

async function adoptRules2(network: DeployedChain): Promise<void> {
  const order = network.file('rules.json');
  await network.until(['council', 'schedule', order, 'Keys', 'ledgerRules=2']);
  for (const member of 'abc') await network.chain('council', 'sign', order, '--from', `council-${member}`);
  await network.until(['council', 'send', order, '--from', 'alice', '--nonce', '0']);
  await network.until(['parameters'], (json) => (json['parameters'] as unknown as Json)['ledgerRules'] === '2');
}

/** What a light client with this checkpoint says of a head that the first three seats have signed with these secrets. */
function judgeHead(checkpoint: string, secrets: readonly Uint8Array[]): string {
  const { chain, set, height, digest } = readJson(checkpoint) as unknown as Head['header'] &
    Json & { set: ValidatorSet };
  const scheme = schemeOf(primitivesNode, 'ed25519');
  const header = {
    height: height + 1,
    epoch: set.epoch,
    view: 9,
    parent: digest!,
    body: digest!,
    state: digest!,
    next: null,
  };
  const ballot = { vote: 'finalize', epoch: set.epoch, view: 9, parent: 8, digest: headerDigest(header) } as const;
  const signatures = secrets.map((secret) => scheme.sign(secret, ballotBytes(chain!, ballot)));
  const certificate = { ballot, signers: bitmapOf(set, [0, 1, 2]), signatures };
  const followed = followHead(scheme, chain!, set, { header, certificate, next: null });
  return typeof followed === 'string' ? followed : 'believed';
}

test('a chain of rules 1 adopts rules 2, and a validator replaces its key while another is restored', async () => {
  const network = new DeployedChain();
  const { file, chain, folder } = network;
  const founding = ['init', '--account', 'alice', '--account', 'bob', ...settings];
  await chain(...founding);
  await network.deploy();
  network.startHere(first, robbed, third);
  network.start(restored);
  const replace = [...chainWordsOf(replacement!), '--nonce', '0'];
  expect(await network.until(replace, undefined, 20)).toMatchObject({
    message: expect.stringContaining('ledgerRules=3'),
  });
  await adoptRules2(network);
  expect(await network.until(replace, ({ reason }) => reason === 'keyTaken', 20)).toBeDefined();
  // One that has started late skips two views, for which it needs a quorum of the others.
  for (const node of [first, robbed, third, restored]) await network.untilStanding(node, 'voting');
  const backup = join(temporaryFolder(), 'backup');
  expect((await command(['backup', folder, '--node', restored, '--out', backup])).exitCode).toBe(0);

  const voteSecretOf = (node: string): Uint8Array => derivedSecret(node, identityIn(file('keys'), node), 'vote');
  const stolen = voteSecretOf(robbed);
  await network.stop(robbed);
  for (const path of removal!.slice(1)) rmSync(file(path.replace('net/', '')));
  expect(deployment!.slice(1, 3)).toEqual(['deploy', 'net/chain.yaml']);
  await network.deploy();
  network.startHere(robbed);
  for (const node of [first, third, restored]) {
    await (node === restored ? network.kill(node) : network.stop(node));
    network.startHere(node);
    await network.until(['status', '--node', node]);
  }
  await network.untilStanding(robbed, 'following');
  expect(await network.until(['register', robbed, '--from', robbed], undefined, 20)).toMatchObject({
    reason: 'alreadyRegistered',
  });
  expect(await network.until(['key', 'replace', robbed, '--from', 'bob'], undefined, 20)).toMatchObject({
    reason: 'notRegistered',
  });
  await network.until(replace);
  await network.untilStanding(robbed, 'voting');
  await network.until(replace);

  // Without the fourth validator, every block needs the new key.
  const genesis = ['--checkpoint', file('genesis.json')];
  await network.stop(restored);
  await network.until(['transfer', 'bob', '5', '--from', 'alice', '--nonce', '1', ...genesis]);
  rmSync(network.dataOf(restored), { recursive: true });
  expect((await command(['restore', backup, folder, '--node', restored])).exitCode).toBe(0);
  network.startHere(restored);
  await network.untilStanding(restored, 'voting');
  // Now the restored validator must count the new key.
  await network.stop(first);
  await network.until(['transfer', 'bob', '5', '--from', 'alice', '--nonce', '2', '--node', restored, ...genesis]);
  const { validators } = await network.until([...chainWordsOf(listing!), '--node', restored, ...genesis]);
  expect(validators).toMatchObject(Array.from({ length: 4 }, () => ({ standing: 'member', bonded: '10000' })));

  // A light client that has followed the handover from the genesis.
  const checkpoint = file('now.json');
  await network.until(['checkpoint', checkpoint, '--node', restored, ...genesis]);
  const signedWith = (secret: Uint8Array): Uint8Array[] => [voteSecretOf(first), secret, voteSecretOf(third)];
  expect(judgeHead(file('genesis.json'), signedWith(stolen))).toBe('believed');
  expect(judgeHead(checkpoint, signedWith(stolen))).toBe('badCertificate');
  expect(judgeHead(checkpoint, signedWith(voteSecretOf(robbed)))).toBe('believed');

  // An open chain writes its new keys into genesis.json in this way.
  expect((await chain('init', file('chain.yaml'))).json).toMatchObject({ chain: readJson(checkpoint)['chain'] });
});
