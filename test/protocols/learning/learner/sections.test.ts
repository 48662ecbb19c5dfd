/** The keys for sites and privacy in the sections of local steps, and what a node states of its finished model. */
import * as Schema from 'effect/Schema';
import { describe, expect, test } from 'vitest';
import type { NodeProvenance } from '../../../../src/authoring/protocols/results/provenance.ts';
import type { Value, ValueMap } from '../../../../src/kernel/codec.ts';
import type { RecordCommand } from '../../../../src/kernel/contract.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { asynchronousSection } from '../../../../src/protocols/asynchronous/options.ts';
import { localLearnerOutcome, observeFinalModel } from '../../../../src/protocols/learning/learner/delivery.ts';
import { startLearner } from '../../../../src/protocols/learning/learner/local-learner.ts';
import type { LearnerOptions } from '../../../../src/protocols/learning/learner/options.ts';
import { recomputeEpsilon } from '../../../../src/protocols/learning/private-training/artifact-steps.ts';
import type { Artifact } from '../../../../src/protocols/learning/private-training/artifact.ts';
import { openLearner } from '../../../../src/protocols/learning/training/restart.ts';
import { faultOfCount } from '../../../../src/protocols/learning/training/site-options.ts';
import { epsilonOf } from '../../../../src/protocols/personal-data/budget.ts';
import { gossipAveragingSection } from '../../../../src/protocols/swarm/gossip-averaging/options.ts';
import { swarmSection } from '../../../../src/protocols/swarm/options.ts';
import { decodeSection } from '../../../support/simulations/simulate.ts';

const blobs = new BlobStore(sha256Node);
const shape = { columns: { age: 'number' }, classes: 2 };
const atSites = { dataset: 'sites', model: 'softmax', label: 'outcome', sites: shape, rounds: 6, localSteps: 2 };
const privacy = { mechanism: 'dp-sgd', epsilon: 2, noiseMultiplier: 10, samplingRate: '100%' };
const costOf = (steps: number, noiseMultiplier = 10) => epsilonOf([{ samplingRate: 1, noiseMultiplier, steps }], 1e-5);

const prepareIn = (section: typeof swarmSection, role: string, words: object) =>
  decodeSection(section, words, { [role]: 3, 'parameter-server': 1 }, blobs) as ValueMap & LearnerOptions;
const prepareSwarm = (words: object) => prepareIn(swarmSection, 'swarm-peer', { ...atSites, ...words });

describe.for([
  ['swarm-peer', swarmSection],
  ['async-worker', asynchronousSection],
  ['gossip-learner', gossipAveragingSection],
] as const)('the section of %s', ([role, section]) => {
  const { key } = section;
  const prepare = (words: object) => prepareIn(section, role, words);
  const decode = (words: object) => Schema.decodeUnknownSync(section.schema)({ ...atSites, ...words }) as ValueMap;

  test('plans the least noise with which the budget lasts', () => {
    const { noiseMultiplier: _, ...budget } = privacy;
    const planned = prepare({ ...atSites, privacy: budget });
    expect(planned.privacy!.steps).toBe(2);
    expect(costOf(2 * planned.plannedTrainings!, planned.privacy!.noiseMultiplier)).toBeCloseTo(2, 1);
  });

  test('refuses what needs federated rounds, with a remedy', () => {
    const remedy = 'use the section training';
    expect(() => prepare({ ...atSites, secureAggregation: {} })).toThrow(remedy);
    expect(() => prepare({ ...atSites, privacy: { ...privacy, mechanism: 'dp-fedavg' } })).toThrow(remedy);
    const flower = section.program!(decode({ trainer: 'flower:app:app' }))!;
    expect(() => flower.opening({ files: new Map(), gunzip: (bytes) => bytes })).toThrow(remedy);
  });

  test('gives `privacy enrol` no limit of a weight to warn of, unless the scenario declares one', () => {
    const weightsWith = (consent: object) =>
      prepare({ dataset: 'digits', consent: { rows: 'enrolled', ...consent } }).enrolledWeights;
    const rowsAt = { [`${role}-00`]: 10, [`${role}-01`]: 20, [`${role}-02`]: 30 };
    expect(weightsWith({})).toBeUndefined();
    expect(weightsWith({ rowsAt })).toMatchObject({ rowsMax: rowsAt });
  });

  test('names itself and its role', () => {
    const withdrawals = [{ round: 1, workers: ['worker-00'] }];
    expect(() => prepare({ model: 'bowl', consent: { withdrawals } })).toThrow(`expected ${role}-00 to ${role}-02`);
    expect(() => prepare({ dataset: 'sites' })).toThrow(`write ${key}.sites`);
    expect(faultOfCount(1e9, prepare(atSites).sites!)).toContain(`${key}.sites.samplesMax`);
    expect(section.undeployable!(decode({ privacy, siteMetrics: 'shared' }), {})).toContain(`${key}.siteMetrics`);
    expect(section.advise!(decode({ privacy }), {}).join()).toContain(`${key}.privacy adds no noise to metrics`);
    expect(section.program!(decode({ trainer: 'train', sites: {} }))!.sites!.role).toBe(role);
  });

  test('declines a summary that protects less than the scenario', () => {
    const prepared = prepare({ ...atSites, privacy });
    const { contradictedKey } = section.summaryFor!(decode({ privacy }), `${role}-00`, {})!;
    expect(contradictedKey!(prepared, {})).toBeUndefined();

    const weaker = {
      privacy: { ...prepared.privacy, steps: 1 },
      localSteps: 50,
      siteMetrics: 'shared',
      consent: { rows: 'dealt' },
      dataset: 'digits',
      sites: undefined,
    };
    for (const [name, value] of Object.entries(weaker)) {
      expect(contradictedKey!({ ...prepared, [name]: value } as ValueMap, {})).toBe(name);
    }
  });
});

test('a synchronous round is charged as one step', () => {
  expect(prepareSwarm({ method: 'synchronous', privacy }).privacy!.steps).toBe(1);
});

describe('the artifact of a node that has paid for 8 steps', () => {
  function artifactAfterHearing(stepsCharged: number): Artifact {
    const options = prepareSwarm({ privacy });
    const local = { ...startLearner({}, options).local!, stepsCharged: 8 };
    const received = observeFinalModel(
      { options, local },
      { round: 6, weights: blobs.put(new Uint8Array(16)), stepsCharged },
    ).at(-1);
    const { delivery, artifact } = localLearnerOutcome('swarm');
    const mostOfOneNode = delivery!.roundsBegun((received as RecordCommand).data, options);
    const run = { job: 'job', modelDigest: '0'.repeat(64), round: 6, mostOfOneNode, isSimulated: false, atUs: 0 };
    return artifact!.make(options, run).document as Artifact;
  }

  test.for([
    ['repeated work', 14, 14],
    ['its own steps, if it hears of fewer', 0, 8],
    ['what the budget allows, if it hears an absurd count', Number.MAX_SAFE_INTEGER, 24],
  ] as const)('counts %s', ([, heard, steps]) => {
    const artifact = artifactAfterHearing(heard);
    expect(artifact).toMatchObject({ private: true, epsilon: costOf(steps) });
    expect(recomputeEpsilon(artifact)).toMatchObject({ kind: 'confirmed', steps });
    expect(JSON.stringify(artifact)).not.toContain('aggregator');
    expect(costOf(26)).toBeGreaterThan(privacy.epsilon);
  });
});

describe('a deployed node', () => {
  const open = (words: object, records: ValueMap = {}, stored?: Value) =>
    openLearner({ role: 'swarm-peer', section: prepareSwarm(words), shared: blobs, blobs, records, stored });
  const start = (words: object) => open(words) as NodeProvenance;
  const others = [{}, { privacy: { ...privacy, noiseMultiplier: 9 } }];

  test('exchanges nothing with a peer that has other noise', () => {
    const accepts = (own: object, other: object) =>
      start(own).hear('swarm-peer-01', start(other).statement()).isAccepted;
    expect(accepts({ privacy }, { privacy })).toBe(true);
    for (const other of others) {
      expect([accepts({ privacy }, other), accepts(other, { privacy })]).toEqual([false, false]);
    }
  });

  test('continues its records only under the noise that made them', () => {
    const records = { share: 1 };
    expect(open({ privacy, rounds: 9 }, records, start({ privacy }).stored())).toBeTypeOf('object');
    for (const other of others) {
      const stored = start(other).stored();
      expect(open({ privacy }, records, stored)).toMatch(/its training began with .*orrery privacy reset/u);
      expect(open({ privacy }, { 'personal-rows': 1 }, stored)).toBeTypeOf('object');
    }
  });
});

test('by default, no two groups of sites can train side by side', () => {
  const minGroupOf = (siteCount: number, written: object = {}): unknown => {
    const words = { ...atSites, ...written };
    const section = Schema.decodeUnknownSync(swarmSection.schema)(words) as ValueMap;
    const peers = Array.from({ length: siteCount }, (_, index) => `swarm-peer-0${index}`);
    const isWritten = (path: readonly unknown[]): boolean => String(path[1]) in words;
    const input = { isWritten, nodes: new Map([['swarm-peer', peers]]), bandwidthBitsPerSecond: 1e9 };
    return swarmSection.withDefaults!(section, input as never)['minGroup'];
  };
  expect([2, 3, 4, 5, 8].map((siteCount) => minGroupOf(siteCount))).toEqual([2, 2, 3, 3, 5]);
  expect([{ rate: 0.1 }, { method: 'synchronous' }, { minGroup: 2 }].map((one) => minGroupOf(8, one))).toEqual([
    5, 5, 2,
  ]);
});
