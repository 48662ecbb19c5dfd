/** An owner's acts and tasks, without a chain. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { defineAct, type ActContext } from '../../../../src/crypto/acts.ts';
import { Vault } from '../../../../src/crypto/vault.ts';
import { blobsForActs } from '../../../../src/host/vault-ports.ts';
import { encode, type Value, type ValueMap } from '../../../../src/kernel/codec.ts';
import { toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { BlobStore, type BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { runWithProgram, type ProgramCall } from '../../../../src/kernel/user-code/programs.ts';
import { signaturesOf } from '../../../../src/live/node/host/node-vault.ts';
import { readSafetensors } from '../../../../src/ml/models/safetensors-reader.ts';
import { writeSafetensors } from '../../../../src/ml/models/safetensors.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { openRound, surveyPersons, undoRound, type Cohort } from '../../../../src/protocols/market/home/acts.ts';
import { enrolPersons, type Enrolled } from '../../../../src/protocols/market/home/enrolment.ts';
import { planLeaseTask, type Plan } from '../../../../src/protocols/market/home/planning.ts';
import { whyLeaseIsDeclined } from '../../../../src/protocols/market/home/policy.ts';
import { trainRoundTask, type RoundResult } from '../../../../src/protocols/market/home/round.ts';
import { possessionOf, trainingDefaults } from '../../../../src/protocols/market/home/terms.ts';
import { epsilonOf, withCharge, type Charge } from '../../../../src/protocols/personal-data/budget.ts';
import { chargesMax, withBoundedCharge } from '../../../../src/protocols/personal-data/charges.ts';
import { grantConsent } from '../../../../src/protocols/personal-data/consent.ts';
import { revokeConsents } from '../../../../src/protocols/personal-data/revocation.ts';
import { signConsent } from '../../../../src/protocols/personal-data/signatures.ts';
import { accountsOf, entriesAfterRestore } from '../../../../src/protocols/personal-data/store.ts';
import { randomBytes } from '../../../support/random.ts';

const year = (number: number): string => `${number}-01-01T00:00:00Z`;
const consentOf = (subject: string, until = 2030, dataProduct = 'vitals') =>
  grantConsent({ subject, dataProduct, purpose: 'triage', retention: { from: year(2020), until: year(until) } });
const [ada, bo] = [consentOf('ada'), consentOf('bo')];
const shape = { classes: ['well', 'ill'], columns: { pulse: { mean: 80, deviation: 10 } } };
const usual = { shape, rows: 'subject,pulse,label\nada,60,well\nbo,100,ill\n', consents: [ada, bo] };

const secretOf = (number: number): Uint8Array => new Uint8Array(32).fill(number);
const signedFor = (site: number) =>
  signConsent(primitivesNode, secretOf(9), ada, toHex(primitivesNode.verifyingKey(secretOf(site))), year(2021));

const claimOf = (account: string, file: Uint8Array) => ({
  claim: { requester: 'requester', possession: possessionOf(account, file) },
});

/** A deployed owner. A refusal is thrown, after the vault has undone the act. */
class Clinic {
  readonly blobs = blobsForActs(new BlobStore(sha256Node));
  readonly home = { node: 'owner-00', at: year(2026), held: null as BlobRef | null };
  /** Of the open leases. */
  readonly cohorts: Record<string, Cohort> = {};
  #work: (vault: ActContext) => Value = () => null;
  readonly #act = defineAct('test/work', (_, vault) => this.#work(vault));
  readonly vault = new Vault(
    { name: 'owner', acts: [this.#act] },
    {
      primitives: { ...primitivesNode, isDeployed: true },
      signatures: signaturesOf('owner-00', { sign: () => secretOf(0), verify: () => false }, secretOf(1)),
      blobs: this.blobs,
      random: (bytes) => new Uint8Array(randomBytes(bytes)),
      write: () => undefined,
    },
  );

  run<Result extends Value>(work: (vault: ActContext) => Result): Result {
    this.#work = work;
    const event = this.vault.run({ type: 'vault', ticket: null, calls: [this.#act.call({})] });
    if (event.type === 'vaultRefused') throw new Error(event.reason);
    return event.results[0] as Result;
  }

  enrol(changes: object = {}): this {
    const given: Record<string, unknown> = { product: 'vitals', epsilon: 1e6, ...this.home, ...usual, ...changes };
    const input = { ...given, shape: JSON.stringify(given['shape']), consents: JSON.stringify(given['consents']) };
    const enrolled: Enrolled = this.run((vault) => {
      const hidden = Object.entries<unknown>(input).map(([key, value]) => {
        if (value === undefined || !['rows', 'encodedRows', 'consents'].includes(key)) return [key, value];
        vault.put(
          `private/${key}`,
          typeof value === 'string' ? new TextEncoder().encode(value) : encode(value as Value),
          'memory',
        );
        return [key, { private: `private/${key}` }];
      });
      return enrolPersons.run(Object.fromEntries(hidden), vault);
    });
    this.home.held = enrolled.held;
    return this;
  }

  product() {
    const input = { ...this.home, purposes: [], cohorts: this.cohorts };
    return this.run((vault) => surveyPersons.run(input, vault)).products[0]!;
  }

  /** Trains one round of one step with little noise. */
  train(changes: object, file?: Uint8Array, claimed: object = file ? claimOf('requester', file) : {}) {
    const stock = this.product().stock!;
    const { cohort } = stock;
    const training = { ...trainingDefaults, rounds: 1, samplingRate: 1, epsilon: 30, ...changes };
    const options = { models: {}, trainer: 'train', roundGflopMax: 1 };
    const start = file === undefined ? null : this.blobs.write(file);
    const plan = planLeaseTask.run({ training, start, ...claimed, stock, options }, this.blobs) as Plan;
    const { samplingRate, noiseMultiplier, steps } = plan.terms.privacy;
    const round = { lease: 'a'.repeat(64), round: 1, cohort, charge: { samplingRate, noiseMultiplier, steps } };
    const opened = this.run((vault) => openRound.run({ ...this.home, ...round }, vault));
    const input = { ...round, ...opened, training, plan, before: plan.first, encoding: cohort.encoding, atUs: 0 };
    const { model, artifact } = trainRoundTask.run(input, this.blobs) as RoundResult;
    const document = JSON.parse(new TextDecoder().decode(this.blobs.read(artifact)));
    return { file: this.blobs.read(model), ...readSafetensors(this.blobs.read(model)), artifact: document };
  }
}

describe('an enrolment', () => {
  test.each([
    ['invalidConsent', { consents: [ada, { ...bo, purpose: 'adverts' }] }],
    ['expired', { consents: [ada, consentOf('bo', 2025)] }],
    ['otherUse', { consents: [ada, consentOf('bo', 2030, 'scans')] }],
    ['otherSite', { consents: [signedFor(2), bo] }],
    ['rowsWithoutConsent', { consents: [ada] }],
    ['consentWithoutRows', { consents: [ada, bo, consentOf('cy')] }],
    ['madeUpConsents', { consents: undefined, madeUp: { purpose: 'triage', until: year(2030) } }],
    ['badShape', { shape: { columns: shape.columns } }],
    ['badShape', { shape: { ...shape, colour: 1 } }],
    ['noPersonColumn', { rows: 'resident,pulse,label\nada,60,well\n' }],
    ['noPersonColumn', { policy: { personsMin: 1, groupMin: 1, person: 'resident' } }],
    ['badRows', { rows: 'subject,pulse,label\nada,60,secret\n' }],
    ['badRows', { rows: undefined, encodedRows: [['ada', new Uint8Array(9)]] }],
  ])('is refused as %s, and stores nothing', (reason, changes) => {
    const clinic = new Clinic();
    expect(() => clinic.enrol(changes)).toThrow(new Error(reason));
    expect(clinic.vault.entries('disk')).toEqual([]);
  });

  test('takes a consent that is signed for its own node', () => {
    expect(new Clinic().enrol({ consents: [signedFor(1), bo] }).product().stock!.shape.persons).toBe(2);
  });

  test('is refused after a restore, even with later consents', () => {
    const clinic = new Clinic();
    const marks = Object.entries(entriesAfterRestore(year(1990)));
    clinic.run((vault) => {
      for (const [handle, value] of marks) vault.put(handle, value, 'disk');
      return null;
    });
    expect(() => clinic.enrol()).toThrow(new Error('restored'));
  });

  test('renews a consent without rows, mixes no shapes, and undoes no revocation', () => {
    const clinic = new Clinic().enrol().enrol({ rows: undefined, consents: [consentOf('bo', 2040)] });
    const other = { shape: { ...shape, columns: { pulse: 'number' } }, rows: 'subject,pulse,label\nada,60,well\n' };
    expect(() => clinic.enrol(other)).toThrow('otherShape');
    clinic.run((vault) => revokeConsents(vault, 'ada', null, year(2026)));
    expect(() => clinic.enrol()).toThrow('revoked');
    clinic.home.at = year(2035);
    expect(clinic.product()).toMatchObject({ stock: { shape: { persons: 1 } }, excluded: { deleted: 1 } });
  });
});

describe('charges', () => {
  const charge = { samplingRate: 0.5, noiseMultiplier: 4, steps: 2 };
  const chargesAt = ({ home }: Clinic, vault: ActContext) =>
    accountsOf(vault, home.node, home.at).map(({ charges }) => charges);

  function opened(clinic: Clinic, lease: string, round: number, changes: Partial<Charge> = {}) {
    const { cohort } = clinic.product().stock!;
    clinic.cohorts[lease] = cohort;
    const opening = { ...clinic.home, lease, round, cohort, charge: { ...charge, ...changes } };
    clinic.run((vault) => openRound.run(opening, vault));
    return opening;
  }

  test('of a round are taken back once, also after a revocation, and only from its persons', () => {
    const clinic = new Clinic().enrol();
    const [first, second] = [opened(clinic, 'a', 1), opened(clinic, 'a', 2)];
    clinic.enrol({ rows: 'subject,pulse,label\ncy,70,well\n', consents: [consentOf('cy')] });
    opened(clinic, 'b', 1);
    clinic.run((vault) => revokeConsents(vault, 'ada', null, year(2026)));
    const stepsAfter = (opening: typeof first) =>
      clinic.run((vault) => {
        undoRound.run({ ...opening, ...clinic.home }, vault);
        return chargesAt(clinic, vault).map(([one]) => one!.steps);
      });
    expect(stepsAfter(first)).toEqual([6, 6, 2]);
    expect(stepsAfter({ ...second, round: 3 })).toEqual([6, 6, 2]);
    expect(stepsAfter(second)).toEqual([4, 4, 2]);
    expect(stepsAfter(second)).toEqual([4, 4, 2]);
  });

  test('of leases with ever new settings stay few in the vault, and the last can be taken back', () => {
    const clinic = new Clinic().enrol();
    const openings = Array.from({ length: chargesMax + 3 }, (_, index) =>
      opened(clinic, `lease ${index}`, 1, { noiseMultiplier: 4 + index }),
    );
    const held = () => clinic.run((vault) => chargesAt(clinic, vault)[0]!);
    const steps = () => held().reduce((sum, one) => sum + one.steps, 0);
    expect([held().length, steps()]).toEqual([chargesMax, 2 * openings.length]);
    clinic.run((vault) => undoRound.run(openings.at(-1)!, vault));
    expect(steps()).toBe(2 * openings.length - 2);
  });

  test('that are joined never state less than was spent', async () => {
    const drawn = fc.record({
      samplingRate: fc.integer({ min: 1, max: 1_000 }).map((thousandths) => thousandths / 1_000),
      noiseMultiplier: fc.integer({ min: 2, max: 1_000 }),
      steps: fc.integer({ min: 1, max: 100 }),
    });
    const property = fc.property(fc.array(drawn, { minLength: 2 * chargesMax, maxLength: 3 * chargesMax }), (all) => {
      const joined = all.reduce(withBoundedCharge, []);
      expect(joined.length).toBeLessThanOrEqual(chargesMax);
      expect(epsilonOf(joined, 1e-5)).toBeGreaterThanOrEqual(epsilonOf(all.reduce(withCharge, []), 1e-5) - 1e-9);
    });
    await fc.assert(property, { numRuns: 3 });
  });

  test('of 200 usual leases are joined for less than 5 % more ε', () => {
    const all = Array.from({ length: 200 }, (_, index) => ({
      samplingRate: [0.01, 0.1, 1][index % 3]!,
      noiseMultiplier: 10 + ((index * 37) % 200) / 2,
      steps: 10,
    }));
    expect(epsilonOf(all.reduce(withBoundedCharge, []), 1e-5)).toBeLessThan(1.05 * epsilonOf(all, 1e-5));
  });
});

describe('a round', () => {
  const weightsOf = (value: number): Uint8Array =>
    writeSafetensors([
      { name: '0.bias', shape: [2], values: new Float32Array(2) },
      { name: '0.weight', shape: [2, 1], values: Float32Array.of(value, -value) },
    ]);
  const dense = { model: { layers: ['dense 2'] } };

  test('moves the given weights by the clipped gradient, with fresh noise', () => {
    const subjects = Array.from({ length: 100 }, (_, index) => `p${index}`);
    const rows = `subject,pulse,label\n${subjects.map((subject) => `${subject},100,ill\n`).join('')}`;
    const clinic = new Clinic().enrol({ rows, consents: subjects.map((subject) => consentOf(subject)) });
    const { tensors, artifact, file } = clinic.train(dense, weightsOf(0));
    // The input is 2, so the gradient is ±0.5 for the biases and ±1 for the weights.
    const expected = [-0.5, 0.5, -1, 1].map((value) => expect.closeTo((0.5 * value) / Math.sqrt(2.5), 1.5));
    expect(tensors.flatMap(({ values }) => [...values])).toEqual(expected);
    expect(artifact).toMatchObject({ private: true, firstWeights: 'given', epsilon: expect.closeTo(30, 0) });
    expect(clinic.train(dense, weightsOf(0)).file).not.toEqual(file);
    expect(clinic.train(dense, file).artifact.private).toBe(false);
  });

  test('does not fail on weights that overflow on a row', () => {
    expect(new Clinic().enrol().train(dense, weightsOf(3e38)).artifact.rounds).toBe(1);
  });

  const pixels = [...Array(256).keys()].join(',');
  const images = `subject,${pixels.replaceAll(/\d+/gu, 'p$&')},label\nada,${pixels},0\nbo,${pixels},1\n`;
  const numbers = {
    shape: { columns: shape.columns, targets: { days: 'number' } },
    rows: 'subject,pulse,days\nada,60,1\nbo,90,4\nbo,95,5\n',
  };

  test.each([
    ['mlp', {}, 4],
    ['cnn', { shape: { shape: [1, 16, 16], classes: 2, scaling: { mean: 0, deviation: 255 } }, rows: images }, 6],
    ['softmax', numbers, 2],
    [{ layers: ['dense 1'] }, numbers, 2],
  ])('trains %j', (model, changes, tensors) => {
    expect(new Clinic().enrol(changes).train({ model }).tensors).toHaveLength(tensors);
  });

  test.each([
    ['unfitModel', { model: 'cnn' }],
    ['unknownModel', { model: 'constructor' }],
    ['modelNotPrivate', { model: { layers: ['dense 2', 'batchnorm'] } }],
    ['tooMuchWork', { model: { layers: ['dense 3000', 'dense 3000', 'dense 2'] } }],
    ['tooMuchWork', { samplingRate: 0.001 }],
    ['epsilonTooLow', { epsilon: 0.001, localEpochs: 90 }],
  ])('is not planned: %s', (reason, changes) => {
    expect(() => new Clinic().enrol().train(changes)).toThrow(reason);
  });

  test('starts from no model that the owner holds and the requester only names', () => {
    const clinic = new Clinic().enrol();
    const { file } = clinic.train({});
    for (const claimed of [{}, claimOf('another', file), claimOf('requester', weightsOf(0))]) {
      expect(() => clinic.train({}, file, claimed)).toThrow('weightsNotHeld');
    }
    expect(clinic.train({}, file).artifact.firstWeights).toBe('given');
  });

  test('takes no weights of another model or of other classes', () => {
    const { file } = new Clinic().enrol().train({});
    expect(() => new Clinic().enrol().train(dense, file)).toThrow('unfitWeights');
    const turned = new Clinic().enrol({ shape: { ...shape, classes: ['ill', 'well'] } });
    expect(() => turned.train({}, file)).toThrow('other columns or classes');
  });

  test("needs a trainer that adds noise, and repeats nothing of a trainer's failure", () => {
    const sound: ProgramCall = (request) => {
      const { secret: _, ...privacy } = request().head['privacy'] as ValueMap;
      return { head: { tensors: [{ name: 'w', shape: [1] }], loss: 0.731, privacy }, body: new Uint8Array(4) };
    };
    const trainBy = (call: ProgramCall, changes = {}) =>
      runWithProgram(call, () => new Clinic().enrol(changes).train({ model: 'trainer' }));
    expect(JSON.stringify(trainBy(sound))).not.toContain('0.731');
    expect(JSON.stringify(trainBy(sound).artifact)).toContain('a crafted model');
    expect(JSON.stringify(new Clinic().enrol().train({}).artifact)).not.toContain('a crafted model');
    expect(() => trainBy(() => ({ head: {}, body: new Uint8Array(0) }))).toThrow('modelNotPrivate');
    const telling: ProgramCall = (request) =>
      request().head['call'] === 'train' ? { fault: 'saw 60' } : sound(request);
    expect(() => trainBy(telling)).toThrow(/^trainingFailed\D*$/u);
  });
});

test.each([
  ['svm.ts', true],
  ['./svm.ts', true],
  ['vm.ts', false],
])('a policy that lists %s allows the installed ../svm.ts: %s', (listed, isAllowed) => {
  const policy = { personsMin: 5, groupMin: 3, trainers: [listed] };
  const options = { models: { svm: '../svm.ts#0' }, roundGflopMax: 1, policy };
  expect(whyLeaseIsDeclined(options, { ...trainingDefaults, model: 'svm' }) === undefined).toBe(isAllowed);
});
