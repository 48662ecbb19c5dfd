/** Two clinics train and sell PyTorch models from the package, while a patient withdraws and is erased. */
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { readSafetensors } from '../../../src/ml/models/safetensors-reader.ts';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { needs, python } from '../../support/python.ts';
import { machines, startHub } from './hub.ts';
import { epsilonsOfOpacus } from './opacus.ts';
import { prepareWarmUsers, type User } from './user.ts';

const createUser = prepareWarmUsers();

const clinics = ['north', 'east'];
const [rounds, samplingRate, stepsOfRound] = [3, 0.5, 2];
const shape = { label: 'outcome', classes: ['well', 'ill'], columns: { pulse: { mean: 80, deviation: 12 } } };
const chaos = { until: '3s', strikes: '2..4', lasting: '50ms..1s', swarm: '0%' };

/** Patients have one to twenty visits, and the ill ones a high pulse. Ada has twenty, at the first clinic. */
function visitsAt(clinic: string, patients = 50): string {
  const rows = Array.from({ length: patients }, (_, patient) =>
    Array.from({ length: patient < 20 ? patient + 1 : 1 }, (_row, visit) =>
      [`${clinic}${patient}`, ...(patient % 2 === 0 ? [65 + (visit % 9), 'well'] : [95 - (visit % 9), 'ill'])].join(),
    ),
  );
  const ofAda = Array<string>(clinic === 'north' ? 20 : 0).fill('ada,190,ill');
  return ['subject,pulse,outcome', ...rows.flat(), ...ofAda].join('\n');
}

/** Gives the trainer's command. */
function installTrainer(user: User): string {
  user.write('train.py', readFileSync(join(import.meta.dirname, 'clinics.py'), 'utf8'));
  return `${python} ${join(user.folder, 'train.py')} ${join(user.folder, 'notes')}`;
}

/** Writes a clinic's rows and consents, and gives the flags that enrol them. Ada signs her own. */
async function collectConsents(user: User, clinic: string, product: string, folder: string): Promise<string> {
  const terms = `--purpose triage --data-product ${product} --from 2020-01-01 --until 2090-01-01`;
  mkdirSync(join(user.folder, clinic));
  user.write(`${clinic}.csv`, visitsAt(clinic));
  await user.run(`privacy consent --subjects ${clinic}.csv ${terms} --out ${clinic}/all.jsonl`);
  if (clinic === 'north') {
    await user.run('privacy key ada.pem');
    await user.run(`privacy consent ada --key ada.pem --site ${folder} ${terms} --out north/ada.json`);
  }
  return `--rows ${clinic}.csv --consent ${clinic}`;
}

type Training = Readonly<Record<'round' | 'rows' | 'given' | 'taken', number>>;

const readTrainings = (user: User): Training[] =>
  user
    .read('notes/trainings.jsonl')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));

/** Erases Ada while a trainer has her rows. Gives a function that reads the trainings since then. */
async function eraseInSecondRound(user: User, folder: string): Promise<() => Training[]> {
  await user.run('privacy withdraw north/ada.json --key ada.pem --out withdrawal.json');
  const ofAda = () => readTrainings(user).filter(({ given }) => given > 0);
  await vi.waitFor(() => expect(ofAda().at(-1)).toMatchObject({ round: 2, given: 20 }), patiently);
  // A step takes all her visits, or none.
  for (const { taken } of ofAda()) expect(taken % 20).toBe(0);

  const before = readTrainings(user).length;
  expect(await user.run(`privacy delete ada ${folder} --withdrawal withdrawal.json`)).toContain('destroyed');
  return () => readTrainings(user).slice(before);
}

/** Compares each artifact's ε with that of Opacus for so many rounds. */
function expectEpsilonsOfOpacus(user: User, roundsByFile: Readonly<Record<string, number>>): void {
  const artifacts = Object.keys(roundsByFile).map((file) => JSON.parse(user.read(file)));
  const histories = Object.values(roundsByFile).map(
    (paid, at) => [artifacts[at].noiseMultiplier, samplingRate, paid * stepsOfRound] as const,
  );
  const epsilons = epsilonsOfOpacus(histories, 0.002);
  for (const [at, artifact] of artifacts.entries()) {
    expect(artifact).toMatchObject({ private: true, samplingRate, guarantees: [{ unit: 'person' }] });
    expect(Math.abs(artifact.epsilon / epsilons[at]! - 1)).toBeLessThan(0.01);
  }
}

/** A high pulse must raise the score of `ill` above that of `well`. */
function expectLearned(user: User, file: string): void {
  const { tensors, metadata } = readSafetensors(readFileSync(join(user.folder, file)));
  const { outputs } = JSON.parse(metadata['orrery.encoding']!);
  const { values } = tensors.find(({ name }) => name === 'weight')!;
  expect(values[outputs.indexOf('ill')]! - values[outputs.indexOf('well')]!).toBeGreaterThan(1);
}

test('learning: two clinics train on whole patients, and go on without an erased one (needs Opacus)', async (context) => {
  needs(context, 'opacus');
  const user = createUser();
  user.write('public.csv', visitsAt('public', 12).replaceAll(/^\w+,/gmu, ''));
  const privacy = { mechanism: 'dp-sgd', epsilon: 8, noiseMultiplier: 2, samplingRate: `${100 * samplingRate}%` };
  const common = { dataset: 'csv:public.csv', label: 'outcome', trainer: installTrainer(user), trainerTimeout: '10m' };
  const study = (words: object) => ({
    name: 'triage',
    nodes: { bootstrap: 1, aggregator: 1, worker: clinics.length, client: 1 },
    training: { ...common, rounds, localEpochs: 1, rate: 2, momentum: 0, privacy, ...words },
    expect: [{ eventually: 'training finished' }],
  });

  const withdrawals = [{ round: 2, persons: '1%', delete: true }];
  const rehearsal = study({ consent: { rowsPerPerson: 4, withdrawals } });
  user.write('rehearsal.yaml', {
    ...rehearsal,
    network: { profile: 'wan' },
    chaos: { ...chaos, atOnce: { worker: 1, aggregator: 1 }, kinds: ['kill', 'partition'] },
    expect: [...rehearsal.expect, { sometimes: 'rows-deleted' }],
  });
  await user.run('hunt rehearsal.yaml --seeds 1..1 --jobs 1 --run-seconds 500');

  mkdirSync(join(user.folder, 'notes'));
  const consent = { rows: 'enrolled', purpose: 'triage', dataProduct: 'visits' };
  user.write('study.yaml', {
    ...study({ consent, quorum: '100%', roundTimeout: 'off', joinTimeout: 'off' }),
    machines,
  });
  await user.run(`deploy study.yaml --target systemd --out net --port ${await freeRange(16)}`);
  user.write('net/127.0.0.1/public.csv', user.read('public.csv'));
  const folders = clinics.map((_, index) => `net/127.0.0.1/worker-0${index}/data`);
  for (const [index, folder] of folders.entries()) {
    await user.run(
      `privacy enrol study.yaml ${folder} ${await collectConsents(user, clinics[index]!, 'visits', folder)}`,
    );
  }
  const hub = await startHub(user);
  for (const index of clinics.keys()) {
    user.start(['node', '--config', `net/127.0.0.1/worker-0${index}/node.yaml`, '--trainer', common.trainer]);
  }

  const readLater = await eraseInSecondRound(user, folders[0]!);
  await hub.waitFor(/training-finished/u);
  expect(readLater().filter(({ given }) => given > 0)).toEqual([]);
  expect(readLater().filter(({ round }) => round === rounds)).toMatchObject(clinics.map(() => ({ rows: 240 })));

  process.kill(hub.pid);
  await hub.ended;
  await user.run('privacy model study.yaml net/127.0.0.1/aggregator-00/data');
  await user.run('privacy artifact study.yaml --model model.safetensors --out artifact.json');
  expect(await user.run('privacy verify artifact.json --model model.safetensors')).toContain('for a person');
  expectEpsilonsOfOpacus(user, { 'artifact.json': rounds });
  expectLearned(user, 'model.safetensors');

  const { persons } = await user.runForJson<{ persons: object[] }>(`privacy spent ${folders[0]}`);
  expect(persons.slice(0, 2)).toMatchObject([
    { subject: 'ada', consent: 'revoked', hasKey: false, charges: [{ steps: 2 * stepsOfRound }] },
    { subject: 'north0', spent: JSON.parse(user.read('artifact.json')).epsilon },
  ]);
});

/** Its one kill waits for the lease, since an earlier one could swallow a call. */
function rehearseLease(owner: object): object {
  const madeUp = { purpose: 'triage', until: '2100-01-01T00:00:00Z' };
  const offers = clinics.flatMap((product, index) => [
    {
      at: '100ms',
      node: `owner-0${index}`,
      name: 'market.enrol',
      input: { product, madeUp, shape: JSON.stringify(shape), rows: visitsAt(product, 6) },
    },
    { node: `owner-0${index}`, name: 'market.offer', input: { product, price: 10, roundsMin: 2, turnBlocks: 100 } },
  ]);
  const training = { model: 'trainer', rounds: 3, localEpochs: 1, samplingRate };
  return {
    name: 'sale',
    nodes: { validator: 1, requester: 1, owner: clinics.length },
    simplex: { steadyBlocks: true },
    ledger: { market: { rules: 4 } },
    market: { jobs: 0 },
    owner,
    operate: [
      ...offers,
      { at: '2s', name: 'market.lease', input: { product: 'north', moreProducts: clinics.slice(1), training } },
      {
        at: { observe: 'joint-round-merged' },
        node: 'owner-00',
        name: 'privacy.revoke',
        input: { subject: 'ada', delete: true },
      },
    ],
    faults: [{ id: 'crash', at: { observe: 'lease-round-trained' }, kill: 'observer', restart: '300ms' }],
    chaos: { ...chaos, until: '6s', atOnce: { owner: 1 }, kinds: ['partition', 'link'] },
    limits: { virtualTime: '30s' },
    expect: [
      { sometimes: 'a product left a joint lease' },
      { eventually: 'the last joint lease has merged all rounds' },
      { eventually: 'no money stays in escrow' },
    ],
  };
}

test('market: two clinics sell a model of whole patients, and none reads an erased one (needs Opacus)', async (context) => {
  needs(context, 'opacus');
  const user = createUser();
  const owner = { trainer: installTrainer(user), foreignWeights: true, score: 'on' };
  user.write('rehearsal.yaml', rehearseLease(owner));
  await user.run('hunt rehearsal.yaml --seeds 1..1 --jobs 1 --run-seconds 500');

  mkdirSync(join(user.folder, 'notes'));
  // The erasure ends a trainer, so the clinic that erases has a machine of its own.
  const others = 'machines=[[owner-01,requester-00,validator-00]]';
  await user.run(`chain init --market --validators 1 --set nodes.owner=${clinics.length} --set ${others}`);
  user.write('chain/chain.yaml', `${user.read('chain/chain.yaml')}\nowner: ${JSON.stringify(owner)}\n`);
  await user.start(`chain start validator-00 owner-00 --port ${await freeRange(24)}`).waitFor(/\/ip4\/\S+ --net/u);
  // A node may not answer in time.
  const persist = (line: string) => vi.waitFor(() => user.run(line), { ...patiently, interval: 1_000 });
  const north = 'chain/127.0.0.1/owner-00/data';
  user.write('shape.yaml', shape);
  const offers = clinics.map(async (clinic, index) => {
    const files = `${await collectConsents(user, clinic, clinic, north)} --shape shape.yaml`;
    await persist(
      `market offer ${clinic} ${files} --price 10 --rounds-min 2 --turn-blocks 10000 --party owner-0${index}`,
    );
  });
  await Promise.all(offers);

  const terms = `--model trainer --rounds ${rounds} --local-epochs 1 --sampling-rate ${samplingRate} --rate 2 --epsilon 4 --timeout 400`;
  await persist(`market lease ${clinics.join(' ')} ${terms} --name joint`);
  const readLater = await eraseInSecondRound(user, north);
  // The clinic goes on selling the rows of its other patients.
  await persist(`market lease north ${terms} --name later`);

  const fetch = (name: string) => persist(`market model ${name} --out ${name} --checkpoint chain/genesis.json`);
  expect(await fetch('joint')).toMatch(/north@\S+ left after round 1 \(consentRevoked/u);
  expect(await user.run('privacy verify joint --checkpoint chain/genesis.json')).not.toContain('Not private');
  expectLearned(user, 'joint/model.safetensors');

  await fetch('later');
  expect(readLater().filter(({ given }) => given > 0)).toEqual([]);
  expect(readLater().filter(({ round }) => round === rounds)).toHaveLength(2);
  expect(JSON.parse(user.read('later/metrics.json')).evaluation).toHaveProperty('accuracy');
  expectEpsilonsOfOpacus(user, {
    'joint/lease-1/artifact.json': 1,
    'joint/lease-2/artifact.json': rounds,
    'later/artifact.json': rounds,
  });
});
