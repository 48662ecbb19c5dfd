/** `orrery chain init` and wallets: secrets are private and never replaced, and the result can be deployed. */
import { chmodSync, existsSync, globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { systems } from '../../../../src/actors/systems.ts';
import { firstCheckpointOf, planIn } from '../../../../src/apps/chain/cli/init.ts';
import { loadScenario } from '../../../../src/scenario/load.ts';
import { sectionOf } from '../../../protocols/chain/ledger/test-chain.ts';
import { checkWith } from '../../../support/platform.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { command, readJson } from './served-ledger.ts';

function network() {
  const folder = temporaryFolder();
  const chain = (...words: readonly string[]) => command(['chain', ...words, '--json'], { ORRERY_CHAIN: folder });
  const secrets = (): Record<string, string> =>
    Object.fromEntries(
      globSync('{keys,wallets}/*', { cwd: folder }).map((name) => [name, readFileSync(join(folder, name), 'utf8')]),
    );
  return { folder, chain, secrets, file: (name: string) => join(folder, name) };
}

it('makes private secrets once, shows none, and never replaces a chain', async () => {
  const { chain, secrets, file } = network();
  const made = await chain('init', '--validators', '2', '--account', 'alice=7');
  const before = secrets();
  expect(made.json['wallets']).toEqual([
    'alice',
    ...[...'abcde'].map((letter) => `council-${letter}`),
    'validator-00',
    'validator-01',
  ]);
  checkWith('fileModes', () => {
    for (const name of Object.keys(before)) expect(statSync(file(name)).mode & 0o777, name).toBe(0o600);
  });
  const { secret } = readJson(file('wallets/alice.wallet'));
  const scenario = readFileSync(file('chain.yaml'), 'utf8');
  expect(made.out + made.words + scenario).not.toContain(secret);
  expect(readFileSync(file('.gitignore'), 'utf8')).toContain('*.wallet');
  expect((await chain('init', '--validators', '2', '--account', 'alice=7')).json).toEqual(made.json);
  expect(await chain('init', '--validators', '2')).toMatchObject({
    exitCode: 2,
    words: expect.stringContaining('holds another chain'),
  });
  expect((await chain('key', 'new', 'alice')).words).toContain('exists already');
  expect([secrets(), readFileSync(file('chain.yaml'), 'utf8')]).toEqual([before, scenario]);
  // A node that is added later leaves the genesis as it is.
  expect((await chain('init', file('chain.yaml'), '--validators', '3')).json['chain']).toBe(made.json['chain']);
});

it('founds a chain whose vote keys can be replaced, and leaves one with the first rules as it is', async () => {
  const rulesIn = ({ file }: ReturnType<typeof network>): unknown =>
    (parse(readFileSync(file('chain.yaml'), 'utf8')) as { ledger: { rules: number } }).ledger.rules;
  const [fresh, earlier] = [network(), network()];
  expect((await fresh.chain('init', '--validators', '1')).words).not.toContain('cannot be replaced');
  expect(rulesIn(fresh)).toBe(3);

  const made = await earlier.chain('init', '--validators', '1', '--set', 'ledger.rules=1');
  expect(made.words).toContain('cannot be replaced');
  expect((await earlier.chain('init', '--validators', '1')).json).toEqual(made.json);
  expect(rulesIn(earlier)).toBe(1);
});

/** Founds the market of a user's scenario, which names no rules. */
async function foundOwnMarket(market: object, ...flags: string[]) {
  const [founded, source] = [network(), join(temporaryFolder(), 'own.yaml')];
  const expected = [{ sometimes: 'member-joined' }];
  writeFileSync(source, JSON.stringify({ name: 'own', nodes: { validator: 1 }, ledger: { market }, expect: expected }));
  const made = await founded.chain('init', source, ...flags);
  expect(made.exitCode, made.words).toBe(0);
  const words = parse(readFileSync(founded.file('chain.yaml'), 'utf8')) as {
    ledger: { rules?: number; market: { rules?: number } };
  };
  return { ...founded, source, words, digest: made.json['chain'] };
}

it("gives a user's scenario the newest rules, and writes them out", async () => {
  const { words } = await foundOwnMarket({});
  expect(words.ledger).toMatchObject({ rules: 3, market: { rules: 5, auditRateBps: 1_000 } });
  expect(words).not.toHaveProperty('edition');
});

// Only the first rules allow fewer samples than segments.
it.each([{}, { segments: 9, auditRateBps: 100 }])(
  'keeps a market %j that was founded under the first rules',
  async (market) => {
    const firstRules = ['--set', 'ledger.rules=1', '--set', 'ledger.market.rules=1'];
    const { chain, file, source, words, digest } = await foundOwnMarket(market, ...firstRules);
    expect((await chain('init', source)).json['chain']).toBe(digest);
    expect((await chain('init', source, '--set', 'ledger.rules=2')).exitCode).toBe(2);

    // A stored chain.yaml may name neither rules nor an edition.
    delete words.ledger.rules;
    delete words.ledger.market.rules;
    writeFileSync(file('chain.yaml'), JSON.stringify(words));
    const loaded = await loadScenario({ file: file('chain.yaml'), overrides: [], systems });
    expect(loaded.kind === 'loaded' && firstCheckpointOf(planIn(loaded)).chain).toBe(digest);
  },
);

it('writes every default into the files of a new market, which has the newest rules', async () => {
  const { chain, file } = network();
  const made = await chain('init', '--market', '--validators', '1');

  const { ledger } = parse(readFileSync(file('chain.yaml'), 'utf8')) as { ledger: object };
  expect(ledger).toEqual(sectionOf(ledger));
  expect(ledger).toMatchObject({ minimumFee: 1, market: { rules: 5, witnessBytesMax: 1_048_576, panel: 2 } });
  expect(readJson(file('genesis.json'))).toMatchObject({ network: { ledger } });
  expect((await chain('init', file('chain.yaml'))).json['chain']).toBe(made.json['chain']);
});

it.each(['requester', 'provider'])('founds a market with no %s of its own', async (role) => {
  const { chain, file } = network();
  const made = await chain('init', '--market', '--validators', '1', '--set', `nodes.${role}=0`);
  expect(made.exitCode, made.words).toBe(0);
  expect(readFileSync(file('chain.yaml'), 'utf8').includes('tuning: matched')).toBe(role !== 'requester');
});

it('keeps the accounts that a scenario gives, and derives those of other nodes', async () => {
  const [{ chain, file }, source] = [network(), join(temporaryFolder(), 'own.yaml')];
  const account = 'ab'.repeat(32);
  writeFileSync(
    source,
    JSON.stringify({
      name: 'own',
      nodes: { validator: 1, 'light-client': 1 },
      expect: [{ sometimes: 'a transfer was finalized' }],
      ledger: { signatures: 'bls', keys: { 'validator-00': { account } } },
    }),
  );
  const { json } = await chain('init', source);
  expect(json['accounts']).toMatchObject({ 'validator-00': account, 'light-client-00': expect.any(String) });
  expect(globSync('wallets/*-00.wallet', { cwd: file('.') })).toEqual([]);
  const key = expect.stringMatching(/^[\da-f]{96}$/u);
  expect(readJson(file('genesis.json'))).toMatchObject({ signatures: 'bls', set: { members: [{ account, key }] } });
});

it.each([
  [['--validators', '0'], 'from 1 to 128'],
  [['--account', 'Alice'], 'lower-case'],
  [['--set', 'ledger.supply=5'], 'add up to'],
  [['calm'], 'has no validators'],
])('init %j is refused before anything is written', async (words, why) => {
  const { chain, file } = network();
  expect(await chain('init', ...words)).toMatchObject({ exitCode: 2, json: { message: expect.stringContaining(why) } });
  expect(existsSync(file('keys'))).toBe(false);
});

it('a wallet that is damaged or open to others is refused without being quoted', async () => {
  const { chain, file } = network();
  const { account } = (await chain('key', 'new', 'carol')).json;
  expect((await chain('key', 'show', file('wallets/carol.wallet'))).json).toMatchObject({ account });
  const path = file('wallets/carol.wallet');
  const [text, secret] = [readFileSync(path, 'utf8'), readJson(path)['secret']! as string];
  for (const damaged of [
    text.replace(secret, `${secret}0`),
    text.replace(account!, '0'.repeat(64)),
    text.slice(0, -4),
  ]) {
    writeFileSync(path, damaged);
    const { exitCode, words, out } = await chain('key', 'show', 'carol');
    expect([exitCode, (words + out).includes(secret.slice(0, 8))]).toEqual([2, false]);
  }
  writeFileSync(path, text);
  await checkWith('fileModes', async () => {
    chmodSync(path, 0o644);
    expect((await chain('key', 'show', 'carol')).words).toContain('chmod 600');
  });
});

it('every target of deploy gives validators a token and a control server', async () => {
  const { chain, file, folder } = network();
  await chain('init');
  expect((await chain('status')).words).toContain('first run `orrery deploy');
  const deploy = async (target: string, ...words: readonly string[]): Promise<number> =>
    (await command(['deploy', file('chain.yaml'), '--target', target, '--out', folder, ...words])).exitCode;
  const yamlOf = (name: string): unknown => parse(readFileSync(file(name), 'utf8'), { merge: true });
  expect(await deploy('systemd', '--port', '5001', '--host', 'a.example.org', '--host', 'b.example.org')).toBe(0);
  expect(yamlOf('b.example.org/validator-03/node.yaml')).toMatchObject({
    control: '127.0.0.1:5004',
    tokenFile: '../control.token',
  });
  checkWith('fileModes', () => expect(statSync(file('b.example.org/control.token')).mode & 0o777).toBe(0o600));
  expect((await chain('start')).words).toContain('several hosts');
  expect(await deploy('compose')).toBe(0);
  expect(yamlOf('compose.yaml')).toMatchObject({ services: { 'validator-03': { ports: ['127.0.0.1:7073:7070'] } } });
  expect(await deploy('kubernetes')).toBe(0);
  expect(yamlOf('disruption-budget.yaml')).toMatchObject({
    metadata: { name: 'chain-validator' },
    spec: { maxUnavailable: 1 },
  });
});

it('gives the parties of a market their keys and balances, and refuses a market in which cheating pays', async () => {
  const { chain, file } = network();
  const refused = await chain('init', 'lazy-workers', '--set', 'ledger.market.stakeBps=1');
  expect([refused.exitCode, existsSync(file('keys'))]).toEqual([2, false]);
  const { json } = await chain('init', 'lazy-workers');
  const {
    ledger: { keys, balances },
  } = parse(readFileSync(file('chain.yaml'), 'utf8'));
  for (const node of ['requester-02', 'provider-03', 'auditor-02']) {
    expect([keys[node], balances[node]], node).toEqual([
      { account: expect.stringMatching(/^[\da-f]{64}$/u) },
      1_000_000,
    ]);
    expect(json['accounts']).toHaveProperty(node, keys[node].account);
  }
});

it.each([
  [['ledger.market={}'], true, /now has `simplex.steadyBlocks: true`/u],
  [['ledger.market={}', 'simplex.steadyBlocks=false'], false, /so any sender can shorten/u],
  [[], undefined, /^$/u],
])('with %j, steadyBlocks is %s', async (changes, steadyBlocks, note) => {
  const { chain, file } = network();
  const { words } = await chain('init', '--validators', '1', ...changes.flatMap((change) => ['--set', change]));
  expect(parse(readFileSync(file('chain.yaml'), 'utf8')).simplex).toEqual({
    delta: '1s',
    emptyBlockAfter: '500ms',
    steadyBlocks,
  });
  expect(words).toMatch(note);
});
