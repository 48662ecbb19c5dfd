/** The local learner with a real vault and real tasks, without a protocol around it. */
import * as Schema from 'effect/Schema';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { learnerRole, learnerTasks } from '../../../../src/actors/learning/learner-role.ts';
import { standInPrimitives } from '../../../../src/crypto/stand-in-primitives.ts';
import { Vault } from '../../../../src/crypto/vault.ts';
import { blobsForActs } from '../../../../src/host/vault-ports.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import type { Command, ComputeCommand } from '../../../../src/kernel/contract.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { asItWas } from '../../../../src/kernel/storage/recovery.ts';
import { decodeDataset, encodeDataset, selectSamples } from '../../../../src/ml/data/dataset.ts';
import { defaultPolicy } from '../../../../src/ml/data/sites/site-policy.ts';
import { floatsOfBytes } from '../../../../src/ml/floats.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import type { TrainedUpdate } from '../../../../src/protocols/learning/learner/commands.ts';
import * as learner from '../../../../src/protocols/learning/learner/local-learner.ts';
import {
  learnerSection,
  modelLengthOf,
  localLearnerOptionFields,
  type LearnerOptions,
} from '../../../../src/protocols/learning/learner/options.ts';
import { decodeSection } from '../../../support/simulations/simulate.ts';

const blobs = new BlobStore(sha256Node);
const section = learnerSection({
  key: 'mine',
  about: '',
  role: 'pupil',
  schema: Schema.Struct(localLearnerOptionFields),
});

/** At δ = 0.00001 the Gaussian mechanism gives ε = 1.70 for three of these steps, and 1.99 for four. */
const privacy = { mechanism: 'dp-sgd', epsilon: 1.8, noiseMultiplier: 4, samplingRate: '100%' };
const words = { model: 'softmax', localSteps: 1, privacy };
const withPersons = decodeSection(section, words, { pupil: 1 }, blobs) as ValueMap & LearnerOptions;
const digits = decodeDataset(blobs.get(withPersons.train!), 'digits');
const shard = blobs.put(encodeDataset(selectSamples(digits, [...Array(12).keys()])));
const weights = blobs.put(new Uint8Array(4 * modelLengthOf(withPersons)));
const atSite = {
  consent: undefined,
  dataset: 'sites',
  sites: { format: 'images', samplesMax: 100 },
  site: { train: shard, test: shard, samples: 12, testSamples: 12 },
  policy: defaultPolicy,
};

class Pupil implements learner.LocalStep {
  readonly at = 1_800_000_000_000_000;
  readonly commands: Command[] = [];
  readonly state: learner.LocalStep['state'];
  readonly vault: Vault;

  constructor(changes: object) {
    let draws = 0;
    const random = (bytes: number) => sha256Node(Buffer.from(String((draws += 1)))).slice(0, bytes);
    const ports = { primitives: standInPrimitives, blobs: blobsForActs(blobs), random };
    this.vault = new Vault({ name: 'pupil', ...learnerRole('mine', asItWas) }, ports);
    this.state = { self: 'pupil-00', options: { ...withPersons, ...changes } };
    this.restart();
  }

  restart() {
    this.vault.crash();
    Object.assign(this.state, learner.startLearner({}, this.state.options));
    learner.handleLearnerEvent(this, { type: 'restored', records: {}, damaged: [] });
    this.serveVault();
  }

  serveVault(): learner.LearnerRefusal | undefined {
    const command = this.commands.at(-1);
    if (command?.type !== 'vault') return undefined;
    this.commands.pop();
    return learner.handleLearnerEvent(this, this.vault.run(command)) ?? this.serveVault();
  }

  runTask() {
    const { task, input } = this.commands.at(-1) as ComputeCommand;
    return learnerTasks.find(({ name }) => name === task)!.run(input, blobsForActs(blobs));
  }

  train(order: Partial<learner.LocalTrainingOrder> = {}): Partial<TrainedUpdate & learner.LearnerRefusal> {
    learner.requestTraining(this, 'key', { weights, shard, round: 1, ...order });
    return this.serveVault() ?? (this.runTask() as TrainedUpdate);
  }

  observed(kind: string): ValueMap[] {
    return this.commands.flatMap((command) =>
      command.type === 'record' && command.kind === kind ? [command.data] : [],
    );
  }
}

describe.each([
  ['a site', atSite],
  ['persons', {}],
])('the budget of %s', (_, options) => {
  test('pays for exactly the steps that are taken, across restarts, each time with other noise', async () => {
    const orders = fc.array(fc.record({ localSteps: fc.integer({ min: 1, max: 2 }), restarts: fc.boolean() }));
    const property = fc.property(orders, (all) => {
      const pupil = new Pupil(options);
      const updates = new Set();
      let taken = 0;
      for (const { localSteps, restarts } of all) {
        const { update, reason } = pupil.train({ overrides: { localSteps } });
        const isAffordable = taken + localSteps <= 3;
        expect(reason).toBe(isAffordable ? undefined : 'the privacy budget is spent, so nothing is released');
        const refused = [{ kind: 'release-refused' }, { kind: 'site-left' }];
        const last = isAffordable ? [{ input: { privacy: { steps: localSteps } } }] : refused;
        expect(pupil.commands.slice(-last.length)).toMatchObject(last);
        expect(updates).not.toContain(update?.blob);
        if (update !== undefined) {
          updates.add(update.blob);
          taken += localSteps;
        }
        if (restarts) pupil.restart();
        expect(pupil.state.local!.stepsCharged).toBe(taken);
      }
    });
    await fc.assert(property, { numRuns: 10 });
  });

  test('begins no task if the disk does not take the charge', () => {
    const pupil = new Pupil(options);
    learner.requestTraining(pupil, 'key', { weights, shard, round: 1 });
    const { ticket } = pupil.commands.pop() as Command & { type: 'vault' };
    const refusal = learner.handleLearnerEvent(pupil, { type: 'vaultRefused', ticket, call: -1, reason: 'diskFull' });
    expect(refusal).toMatchObject({ key: 'key', isFinal: false });
    expect(pupil.commands.map(({ type }) => type)).toEqual(['record']);
  });
});

test('DP-SGD without noise and clipping is gradient descent on all rows, with the momentum carried over', () => {
  function secondUpdate(changes: object): Float32Array {
    const pupil = new Pupil({ ...atSite, ...changes });
    const { optimizerState } = pupil.train({ optimizerState: null });
    return floatsOfBytes(blobs.get(pupil.train({ optimizerState: optimizerState! }).update!));
  }
  const plain = secondUpdate({ privacy: undefined, batch: 12 });
  const mocked = secondUpdate({ privacy: { ...withPersons.privacy, mock: true, clip: 200 }, batch: 3 });
  expect(Math.max(...plain)).toBeGreaterThan(0.01);
  expect(Math.max(...plain.map((value, index) => Math.abs(value - mocked[index]!)))).toBeLessThan(1e-4);
});

test('a withdrawn consent holds after a restart, also for an earlier round', () => {
  const withdrawals = [{ round: 2, persons: 0.25, delete: false }];
  const pupil = new Pupil({ consent: { ...withPersons.consent, withdrawals } });
  expect([1, 2].map((round) => pupil.train({ round }).samples)).toEqual([12, 9]);
  pupil.restart();
  expect(pupil.train({ round: 1 }).samples).toBe(9);
});

test('only an unfinished training is repeated for free, once, and without those who have withdrawn since', () => {
  const withdrawals = [{ round: 2, persons: 0.25, delete: false }];
  const pupil = new Pupil({ consent: { ...withPersons.consent, withdrawals } });
  const erased = { revocations: [], places: [], isErased: true };
  const erase = () => learner.handleLearnerEvent(pupil, { type: 'vaultDone', ticket: 'revoke 1', results: [erased] });
  pupil.train();
  erase();
  expect(pupil.train({ round: 2 }).samples).toBe(9);
  pupil.train({ round: 2 });
  erase();
  learner.checkUpdate(pupil, { samples: 9 });
  erase();
  pupil.train({ round: 3 });
  expect(pupil.observed('rows-opened').map(({ isCharged }) => isCharged)).toEqual([true, false, true, true]);
  expect(pupil.state.local!.stepsCharged).toBe(3);
});

test('no scenario makes an update of fewer rows than the policy allows', () => {
  const pupil = new Pupil({ ...atSite, privacy: undefined, batch: 1 });
  pupil.train();
  expect(pupil.commands.at(-1)).toMatchObject({ input: { batch: 9, steps: 1 } });
  expect([4, 5, 101].map((samples) => learner.checkUpdate(pupil, { samples })?.isFinal)).toEqual([
    true,
    undefined,
    true,
  ]);
});

test.each([
  [{}, []],
  [{ privacy: undefined }, ['accuracy', 'loss']],
  [{ privacy: undefined, policy: { ...defaultPolicy, metrics: ['loss'] } }, ['loss']],
])('the owner sees all figures, and only allowed ones leave (%#)', (changes, leaving) => {
  const pupil = new Pupil({ ...atSite, ...changes });
  learner.requestEvaluation(pupil, 'key', { round: 1, weights });
  const { test: sent = {} } = learner.finishEvaluation(pupil, { round: 1, weights, to: 'pupil-01' }, pupil.runTask());
  expect(pupil.observed('site-evaluated')).toMatchObject([{ figures: { loss: expect.closeTo(Math.log(10), 5) } }]);
  expect(['accuracy', 'loss'].filter((name) => name in sent)).toEqual(leaving);
  expect(pupil.observed('site-released').flatMap(({ figures }) => Object.keys(figures!).sort())).toEqual(leaving);
});

test.each([
  ['rowsMin', 17],
  ['batchMin', 9],
])('a site raises the batch until it has enough persons (%s)', (key, batch) => {
  const pupil = new Pupil({ ...atSite, privacy: undefined, batch: 1, site: { ...atSite.site, [key]: 9 } });
  pupil.train();
  expect(pupil.commands.at(-1)).toMatchObject({ input: { batch } });
});
