/** The acts and tasks of a private training, in real vaults with real cryptography. */
import { describe, expect, test } from 'vitest';
import type { ActDefinition } from '../../../../src/crypto/acts.ts';
import { scenarioSignatures } from '../../../../src/crypto/scenario-keys.ts';
import { Vault } from '../../../../src/crypto/vault.ts';
import { blobsForActs } from '../../../../src/host/vault-ports.ts';
import type { Value, ValueMap } from '../../../../src/kernel/codec.ts';
import { BlobStore, type BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { decodeDataset, encodeDataset } from '../../../../src/ml/data/dataset.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../../src/ml/floats.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import {
  beginUnmasking,
  finishStep,
  inviteWorkers,
  leaderActs,
  type SumProgress,
} from '../../../../src/protocols/learning/private-training/leader-acts.ts';
import type { PrivacyOptions } from '../../../../src/protocols/learning/private-training/options.ts';
import {
  addMaskedTask,
  mergeTotalsTask,
  trainPrivatelyTask,
} from '../../../../src/protocols/learning/private-training/tasks.ts';
import {
  applyWithdrawals,
  checkRows,
  checkSum,
  maskUpdate,
  openShard,
  describeActRefusal,
  sealShard,
  workerActs,
} from '../../../../src/protocols/learning/private-training/worker-acts.ts';
import { answerSumRequest } from '../../../../src/protocols/learning/secure-sum/client.ts';
import { integersOfWords, viewAsWords } from '../../../../src/protocols/learning/secure-sum/words.ts';
import { personalHandles } from '../../../../src/protocols/personal-data/store.ts';
import { ids } from '../../../support/learning/training-stories.ts';
import { randomBytes } from '../../../support/random.ts';
import { holdsSecret } from '../../../support/values/secret-search.ts';

const store = new BlobStore(sha256Node);
const blobs = blobsForActs(store);

function vaultOf(node: string) {
  const vault = new Vault(
    { name: 'node', acts: [...workerActs, ...leaderActs] },
    {
      primitives: primitivesNode,
      blobs,
      signatures: scenarioSignatures(primitivesNode, node),
      random: (bytes) => new Uint8Array(randomBytes(bytes)),
    },
  );
  function call<Input extends ValueMap, Result extends Value>(act: ActDefinition<Input, Result>, input: Input): Result {
    const event = vault.run({ type: 'vault', ticket: null, calls: [act.call(input)] });
    if (event.type === 'vaultRefused') throw new Error(describeActRefusal(event.reason));
    return event.results[0] as Result;
  }
  return { vault, call };
}

const dimensions = 20_000;
const options = { protocol: 'secagg', threshold: 5, colluders: 1, groups: 1, stepTimeout: 1 } as const;
const basis = { round: 1, model: 'the model', broadcast: '' };
const dpFedAvg: PrivacyOptions = {
  mechanism: 'dp-fedavg',
  epsilon: 9,
  delta: 1e-5,
  clip: 2,
  noiseMultiplier: 3,
  samplingRate: 1,
  steps: 1,
};

/** Seven workers that have exchanged keys. */
function preparedSum(about: ValueMap = {}) {
  const [leader, workers] = [
    vaultOf('aggregator-00'),
    new Map(ids('worker', 7).map((worker) => [worker, vaultOf(worker)])),
  ];
  const length = dimensions + 1;
  function finish(begun: SumProgress, isWeighted: boolean): SumProgress {
    if (begun.kind !== 'serving') return begun;
    const { round, attempt, step, asked } = begun.serving;
    const answers = Object.fromEntries(
      Object.entries(asked).map(([self, body]) => {
        const request = { kind: 'SumAsked', round, attempt, step, body } as const;
        return [self, workers.get(self)!.call(answerSumRequest, { options, self, length, request }).body];
      }),
    );
    return finish(leader.call(finishStep, { options, serving: begun.serving, answers, isWeighted }), isWeighted);
  }
  const sum = {
    round: 1,
    attempt: 1,
    clients: [...workers.keys()],
    length,
    about: { model: basis.model, broadcast: '', ...about },
  };
  const { transcript } = finish(leader.call(inviteWorkers, { options, sum, rate: 1 }), true) as { transcript: BlobRef };
  const mask = (worker: string, delta: Float32Array, privacy: PrivacyOptions | null, addsWholeNoise = false) => ({
    worker,
    update: workers.get(worker)!.call(maskUpdate, {
      ...basis,
      update: store.put(bytesOfFloats(delta)),
      samples: 10,
      layout: { length: delta.length, wide: [] },
      privacy,
      addsWholeNoise,
    }),
  });
  const add = (updates: ReturnType<typeof mask>[]) =>
    (addMaskedTask.run({ options, transcript, updates }, blobs) as { sum: BlobRef }).sum;
  function merge(updates: ReturnType<typeof mask>[], clipping?: ValueMap) {
    const masked = {
      survivors: updates.map(({ worker }) => worker),
      parts: [add(updates.slice(0, 2)), add(updates.slice(2))],
    };
    const { totals } = finish(leader.call(beginUnmasking, { options, transcript, masked }), !clipping) as Extract<
      SumProgress,
      { kind: 'unmasked' }
    >;
    const input = {
      model: { name: 'bowl', dimensions },
      weights: store.put(new Uint8Array(4 * dimensions)),
      before: null,
      rule: { name: 'mean', byzantine: 0 },
      totals: totals.map(({ total }) => total),
      ...(clipping && { clipping }),
    };
    expect(mergeTotalsTask.work(input)).toBeGreaterThan(dimensions);
    const { weights, unclipped } = mergeTotalsTask.run(input, blobs) as { weights: BlobRef; unclipped?: number };
    return { mean: floatsOfBytes(store.get(weights)), unclipped };
  }
  return { workers, mask, add, merge };
}

const filled = (value: number) => new Float32Array(dimensions).fill(value);
const rms = (values: Float32Array) => Math.sqrt(values.reduce((sum, value) => sum + value * value, 0) / values.length);

test("a site with its owner's limit adds the whole noise, although all others add none", () => {
  const { mask, merge } = preparedSum();
  const updates = ids('worker', 7).map((worker, index) =>
    mask(worker, filled(0), { ...dpFedAvg, mock: index > 0 }, true),
  );
  expect(rms(merge(updates, { clip: 2, expected: 6 }).mean)).toBeCloseTo((2 * 3) / 6, 1);
});

describe('masks', () => {
  test('stay on the part of each aggregator, and on the sum of all parts until the shares come', () => {
    const { mask, add, merge } = preparedSum();
    const updates = ids('worker', 7).map((worker, index) => mask(worker, filled(index), null));
    for (const part of [updates.slice(0, 2), updates.slice(2), updates]) {
      expect(integersOfWords(viewAsWords(store.get(add(part))))).toBeUndefined();
    }
    expect(merge(updates).mean).toEqual(filled(3));
  });

  test('are put on nothing that is not finite, on no update of another model, and on one update only', () => {
    const { workers, mask } = preparedSum();
    for (const privacy of [null, dpFedAvg]) {
      expect(() => mask('worker-00', filled(Number.NaN), privacy)).toThrow('not finite');
    }
    expect(() => mask('worker-00', new Float32Array(3), null)).toThrow('nothing is released');
    expect(() => workers.get('worker-00')!.call(checkSum, { ...basis, model: 'another' })).toThrow(
      'opened for another model',
    );
    expect(workers.get('worker-00')!.call(checkSum, basis)).toBeNull();
    mask('worker-00', filled(1), null);
    expect(() => mask('worker-00', filled(1), null)).toThrow('masked an update in this round already');
    expect(
      workers
        .get('worker-00')!
        .vault.entries('disk')
        .map(({ value }) => value),
    ).toEqual([1]);
  });
});

describe('DP-FedAvg', () => {
  test('has the whole noise in the smallest sum, even without that of a colluder', () => {
    const { mask, merge } = preparedSum();
    const updates = ids('worker', 5).map((worker, index) =>
      mask(worker, filled(0), { ...dpFedAvg, mock: index === 0 }),
    );
    // Noise multiplier × clip, with a standard error of 0.5 %.
    expect(rms(merge(updates, { clip: 2, expected: 1 }).mean) / 6).toBeCloseTo(1, 1);
  });

  test('clips to the announced norm, and counts the updates within it', () => {
    const { mask, merge } = preparedSum({ clip: 4 });
    const privacy = { ...dpFedAvg, mock: true, countShare: 0.5 };
    const updates = ids('worker', 7).map((worker, index) => mask(worker, filled(index < 2 ? 9 : 0), privacy));
    const { mean, unclipped } = merge(updates, { clip: 4, expected: 7, countShare: 0.5 });
    expect(rms(mean) * Math.sqrt(dimensions)).toBeCloseTo((2 * 4) / 7, 3);
    expect(unclipped).toBeCloseTo(5 / 7, 9);
    expect(() => preparedSum({ clip: 0 }).mask('worker-00', filled(0), privacy)).toThrow('malformed');
  });
});

describe('personal rows', () => {
  const values = floatsOfBytes(new Uint8Array(randomBytes(4 * 5 * 4)).map((byte) => byte & 63));
  const data = { channels: 1, height: 1, width: 4, classes: 2, labels: Uint8Array.of(0, 1, 0, 1, 1), values };
  const privacy: PrivacyOptions = { ...dpFedAvg, mechanism: 'dp-sgd' };
  const consent = { purpose: 'training', dataProduct: 'rows', rows: 'dealt', rowsPerPerson: 2 } as const;
  const shard = store.put(encodeDataset(data));
  const person = (place: number) => ({ subject: `worker-00.person-${place}`, dataProduct: 'rows' });

  function holding(node = 'worker-00') {
    const worker = vaultOf(node);
    const terms = { node, consent, privacy, atUs: 0 };
    return { ...worker, terms, input: { ...terms, rows: worker.call(sealShard, { ...terms, shard }) } };
  }

  test('are sealed for each person, and open as they were', () => {
    const { call, input } = holding();
    expect(holdsSecret(Buffer.from(store.get(input.rows)), bytesOfFloats(values))).toBe(false);
    const opened = call(openShard, input);
    expect(opened).toMatchObject({ persons: [0, 1, 2], rowsOfPersons: [2, 2, 1] });
    expect(decodeDataset(store.get(opened.shard!), 'rows')).toEqual(data);
    // No digest in the journal follows from the rows alone.
    const again = call(openShard, input);
    expect(
      new Set([shard, opened.shard!, again.shard!, opened.entropy, again.entropy].map(({ blob }) => blob)).size,
    ).toBe(5);
  });

  test('of a deleted person do not come back with a second shard', () => {
    const { call, input, terms } = holding();
    const withdrawals = [{ round: 1, persons: 0.3, delete: true }];
    expect(call(applyWithdrawals, { ...input, consent: { ...consent, withdrawals }, round: 1 })).toEqual({
      revoked: [0],
      deleted: [0],
    });
    const opened = call(openShard, { ...input, rows: call(sealShard, { ...terms, shard }) });
    expect([...decodeDataset(store.get(opened.shard!), 'rows').labels]).toEqual([0, 1, 1]);
  });

  test.each([
    ['missing', () => undefined],
    ['damaged', (own: ValueMap) => ({ ...own, charges: [] })],
    ['belongs to another worker', (_: ValueMap, foreign: Value) => foreign],
  ])('are not used where the budget record is %s', (words, change) => {
    const [{ call, vault, input }, other] = [holding(), holding('worker-01')];
    call(openShard, input);
    const foreign = other.vault.get(personalHandles.budget({ ...person(0), subject: 'worker-01.person-0' }))!;
    const spoil = (place: number): void =>
      vault.load(
        vault.entries().flatMap((entry) => {
          const value =
            entry.handle === personalHandles.budget(person(place))
              ? change(entry.value as ValueMap, foreign)
              : entry.value;
          return value === undefined ? [] : [{ ...entry, value }];
        }),
      );
    spoil(1);
    expect(call(openShard, input).persons).toEqual([0, 2]);
    for (const place of [0, 2]) spoil(place);
    expect(() => call(checkRows, input)).toThrow(words);
  });

  test('are not used for another purpose, and damaged ones not at all', () => {
    const { call, input, terms } = holding();
    expect(() => call(openShard, { ...input, consent: { ...consent, purpose: 'advertising' } })).toThrow(
      'another purpose',
    );
    expect(() => call(openShard, { ...input, rows: shard })).toThrow('damaged');
    expect(() => call(sealShard, { ...terms, shard: input.rows })).toThrow('damaged');
  });

  test('of too many persons are not sealed', () => {
    const { call, terms } = holding();
    const many = store.put(
      encodeDataset({ ...data, width: 1, labels: new Uint8Array(40_001), values: new Float32Array(40_001) }),
    );
    expect(() => call(sealShard, { ...terms, shard: many })).toThrow('too many persons');
  });

  test('train by the seed of the vault', () => {
    const { call, input } = holding();
    const train = ({ rowsOfPersons, entropy }: ValueMap) => {
      const task = {
        model: {
          name: 'softmax',
          inputs: 4,
          classes: 2,
        },
        weights: store.put(new Uint8Array(40)),
        shard,
        seed: 1,
        worker: 'worker-00',
        round: 1,
        epochs: 1,
        batch: 1,
        rate: 0.1,
        momentum: 0,
        privacy: {
          clip: 1,
          noiseMultiplier: 1,
          samplingRate: 0.5,
          steps: 2,
          rowsOfPersons: rowsOfPersons!,
          entropy: entropy!,
        },
      };
      expect(trainPrivatelyTask.work(task)).toBeGreaterThan(0);
      return trainPrivatelyTask.run(task, blobs);
    };
    const opened = call(openShard, input);
    expect(train(opened)).toEqual(train(opened));
    expect(train(opened)).not.toEqual(train(call(openShard, input)));
    expect(() => train({ ...opened, rowsOfPersons: [1] })).toThrow('do not add up');
  });
});
