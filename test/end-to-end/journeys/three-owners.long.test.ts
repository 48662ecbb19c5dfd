/** Three owners sell one model, from the package and with real processes on loopback. */
import { expect, test, vi } from 'vitest';
import { parse } from 'yaml';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { expectToRecogniseFruit, fruitTable } from './fruit.ts';
import { prepareWarmUsers, type User } from './user.ts';

const createUser = prepareWarmUsers();

const rounds = 8;
/** These nodes of the founder share a process. */
const machine = ['owner-00', 'owner-01', 'validator-00'];
const [grams, length] = [
  { mean: 120, deviation: 50 },
  { mean: 100, deviation: 60 },
];

/** Each farm lacks one kind of fruit, and declares its own order and scaling. The last is a stranger to the chain. */
const farms = [
  { name: 'north', at: '--party owner-00', price: 100, classes: ['apple', 'banana'], columns: { grams, length } },
  {
    name: 'east',
    at: '--party owner-01',
    price: 70,
    classes: ['plum', 'banana'],
    columns: { length, grams: { mean: 85, deviation: 35 } },
  },
  {
    name: 'south',
    at: '--net south',
    price: 50,
    classes: ['plum', 'apple'],
    columns: { grams, length: { mean: 60, deviation: 15 } },
  },
];

/** Repeats a command while a node does not answer in time. */
const persist = (user: User, line: string): Promise<string> =>
  vi.waitFor(() => user.run(line), { ...patiently, interval: 1_000 });

async function offer(
  user: User,
  farm: Omit<(typeof farms)[number], 'columns'> & { columns: object },
  header = 'grams,length',
) {
  const { name, at, price, classes, columns } = farm;
  const rows = fruitTable.split('\n').filter((row) => classes.some((kind) => row.endsWith(kind)));
  const table = [...rows, ...rows, ...rows].map((row, place) => [`${name}${place}`, row]);
  user.write(`${name}.csv`, [`subject,${header},kind`, ...table].join('\n'));
  user.write(`${name}.yaml`, { label: 'kind', classes, columns });

  const subjects = table.map(([subject]) => subject).join(' ');
  await user.run(
    `privacy consent ${subjects} --purpose sorting --data-product ${name} --until 2090-01-01 --out ${name}.jsonl`,
  );
  const files = `--rows ${name}.csv --consent ${name}.jsonl --shape ${name}.yaml`;
  await persist(user, `market offer ${name} ${files} --price ${price} --turn-blocks 10000 ${at}`);
}

/** Calls an operation of one of the founder's nodes. */
async function call(user: User, node: string, operation: string, input: object) {
  const isOnMachine = machine.includes(node);
  const { control } = parse(user.read(`chain/127.0.0.1/${isOnMachine ? machine[0] : node}/node.yaml`));
  const response = await fetch(
    `http://${control}${isOnMachine ? `/v1/nodes/${node}` : ''}/v1/operations/${operation}`,
    {
      method: 'POST',
      headers: { authorization: `Bearer ${user.read('chain/keys/control.token')}`, 'content-type': 'application/json' },
      body: JSON.stringify(input),
    },
  );
  return JSON.parse(await response.text()).result;
}

/** Checks every account against the genesis. `gains` has what each should have got, apart from fees. */
async function expectTokensToAddUp(user: User, stranger: string, gains: Record<string, number>): Promise<void> {
  const { keys, balances, minimumFee } = parse(user.read('chain/chain.yaml')).ledger;
  const entry = async (key: string) => (await call(user, 'validator-00', 'chain.prove', { key })).value;
  const supply = await entry('supply');

  let [total, fees] = [supply.staked + supply.treasury + supply.burned, 0];
  for (const name of [...Object.keys(balances), 'south']) {
    const account = keys[name]?.account ?? stranger;
    const { balance, nonce } = await entry(`account/${account}`);
    const { stake = 0, locked = 0 } = (await entry(`market/member/${account}`)) ?? {};
    total += balance + stake;
    fees += nonce * minimumFee;
    if (name === 'validator-00') continue;

    expect(balance + stake, name).toBe((balances[name] ?? 0) + (gains[name] ?? 0) - nonce * minimumFee);
    expect([stake > 0, locked], name).toEqual([/owner|south/u.test(name), 0]);
  }

  const earned = (await entry(`account/${keys['validator-00'].account}`)).balance - balances['validator-00'];
  expect(earned + supply.treasury + supply.burned).toBe(fees);
  // Nothing is missing, so nothing is left in escrow.
  expect(total).toBe(Object.values<number>(balances).reduce((sum, one) => sum + one, supply.staked));
}

test('market: three owners sell one model, one of them revokes, and all tokens add up', async () => {
  const user = createUser();
  await user.run(`chain init --market --validators 1 --set nodes.owner=2 --set machines=[[${machine.join()}]]`);
  const chain = user.start(`chain start validator-00 --port ${await freeRange(20)}`);
  const address = await chain.waitFor(/(\/ip4\/\S+) --net/u);
  const startRequester = () => user.start('node --config chain/127.0.0.1/requester-00/node.yaml');
  const requester = startRequester();

  const join = `market join chain/genesis.json ${address} --as owner --net south --listen /ip4/127.0.0.1/tcp/0`;
  user.start(`${join} --timeout 400`);
  await vi.waitFor(() => user.read('south/wallets/owner.wallet'), patiently);
  await user.run('chain transfer south/wallets/owner.wallet 5000 --from founder --timeout 400');
  await Promise.all(farms.map((farm) => offer(user, farm)));
  await offer(user, { ...farms[0]!, name: 'west', columns: { grams, width: length } }, 'grams,width');

  const lease = `market lease north east south west --rounds ${rounds} --epsilon 4 --rate 1 --name fruit --timeout 400`;
  const leasing = persist(user, lease);
  const progress = async () => (await call(user, 'requester-00', 'market.leases', {})).joint[0];
  await expect.poll(async () => (await progress()).done, { ...patiently, interval: 100 }).toBeGreaterThan(1);

  // No round ends while the requester is off, so the revocation falls into the training.
  process.kill(requester.pid);
  await requester.ended;
  await persist(user, 'privacy revoke south7 south/data');
  startRequester();
  expect(await leasing).toContain('west@owner-00 is left out (otherColumns');

  const fetched = await persist(user, 'market model fruit --out fruit --checkpoint chain/genesis.json');
  const left = Number(/south@\S+ left after round (\d) \(consentRevoked/u.exec(fetched)![1]);
  expect(left).toBeLessThan(rounds);
  expectToRecogniseFruit(user, 'fruit/model.safetensors');

  // None of these costs anything.
  const mistyped = await user.start('market lease north east suoth').ended;
  expect(mistyped).toMatchObject({ exitCode: 20, stderr: expect.stringContaining('no product is "suoth"') });
  expect(await persist(user, lease)).toContain('is not paid again');
  const continued = await user.start('market lease north east --start fruit/model.safetensors').ended;
  expect(continued).toMatchObject({ exitCode: 20, stderr: expect.stringContaining('would not be private') });

  await expectTokensToAddUp(user, JSON.parse(user.read('fruit/lease-3/lease.json')).value.owner, {
    founder: -5_000,
    'owner-00': 100 * rounds,
    'owner-01': 70 * rounds,
    south: 5_000 + 50 * left,
    'requester-00': -(170 * rounds + 50 * left),
  });

  process.kill(chain.pid);
  await chain.ended;
  const consents = farms.map(({ name }) => `--consent ${name}.jsonl`).join(' ');
  const verified = await user.run(`privacy verify fruit --checkpoint chain/genesis.json ${consents}`);
  expect(verified.match(/the files have all of them/gu)).toHaveLength(3);
  expect(verified).toMatch(new RegExp(`${left} rounds on 240 rows.*stopped \\(consentRevoked\\)`, 'u'));
  expect(verified).not.toContain('Not private');
});
