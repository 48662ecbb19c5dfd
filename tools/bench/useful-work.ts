/**
 * What the proof of useful work costs over a whole job under the default parameters, and what the job learns.
 *
 * The job trains 784-64-10 for 1,024 steps in batches of 128: 16 passes over 8,192 digits. The baseline is the faster
 * of the virtual machine and the float kernels. Every lease is really audited here, and the audits are then weighted by
 * their rate. All times are processor time of one thread, summed over sponsor, worker, auditors and one validator.
 */
import assert from 'node:assert/strict';
import { drawDigits } from '../../src/ml/data/digits.ts';
import { firstWeights } from '../../src/ml/models/first-weights.ts';
import { networkOf } from '../../src/ml/models/network.ts';
import { evaluateNetwork } from '../../src/ml/training/evaluation.ts';
import { trainNetwork } from '../../src/ml/training/training.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { deterrenceOf } from '../../src/protocols/market/economy/deterrence.ts';
import { marketParameterRules, type MarketParameters } from '../../src/protocols/market/parameters.ts';
import { stepsFor } from '../../src/protocols/market/pricing/prices.ts';
import { checkSegment, openSegment } from '../../src/protocols/market/work-proof/audits.ts';
import { checkpointProof, isCheckpoint, rootOfCheckpoints } from '../../src/protocols/market/work-proof/commitments.ts';
import { ticketDigest } from '../../src/protocols/market/work-proof/difficulty.ts';
import { challengeOf, checkedProduct } from '../../src/protocols/market/work-proof/freivalds.ts';
import { accuracyOf, makeJob, type Job } from '../../src/protocols/market/work-proof/kinds.ts';
import { refereeStep, witnessOf } from '../../src/protocols/market/work-proof/referee.ts';
import { segmentOf, stateDigest, termsOf, type Span } from '../../src/protocols/market/work-proof/terms.ts';
import { checkpointsOf, stateAfter } from '../../src/protocols/market/work-proof/training.ts';
import type { Figure } from './figure.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

const model = { name: 'mlp', inputs: 784, hidden: 64, classes: 10 } as const;
const [batch, steps, epochs, rate] = [128, bySize(1024, 64), bySize(16, 4), 0.1];
const parameters = Object.fromEntries(
  Object.entries(marketParameterRules).map(([name, { usual }]) => [name, usual]),
) as MarketParameters;

/**
 * Milliseconds by activity. `data` is one party's digest of the data, and `opening` and `checking` are of audits of all
 * leases.
 */
type Costs = Record<'integers' | 'floats' | 'data' | 'commitments' | 'opening' | 'checking', number>;
type Row = readonly [what: string, unit: string, digits: number, value: number];

function timed<Result>(work: () => Result): [Result, number] {
  const before = process.threadCpuUsage();
  const result = work();
  const { user, system } = process.threadCpuUsage(before);
  return [result, (user + system) / 1000];
}

/** The clock may advance in ticks of some milliseconds, so short work is done `briefTimes` times. */
const briefTimes = bySize(40, 1);

function charged<Result>(costs: Costs, activity: keyof Costs, work: () => Result, times = 1): Result {
  const [results, ms] = timed(() => Array.from({ length: times }, work));
  costs[activity] += ms / times;
  return results[0]!;
}

function reveal(root: string, digests: readonly string[], index: number): void {
  assert(isCheckpoint(root, digests.length, index, digests[index]!, checkpointProof(digests, index)));
}

function commit(states: readonly Uint8Array[]): { root: string; digests: string[] } {
  const digests = states.map((state) => stateDigest(state, sha256Node));
  const root = rootOfCheckpoints(digests);
  reveal(root, digests, digests.length - 1);
  return { root, digests };
}

/** Trains, commits, reveals and audits one lease, and returns its result. */
function lease(costs: Costs, { work, state }: Job, span: Span): Uint8Array {
  const { segments, samples, panel } = parameters;
  const states = charged(costs, 'integers', () => checkpointsOf(work, state, span, segments));
  const { root, digests } = charged(costs, 'commitments', () => commit(states), briefTimes);
  for (let index = 0; index < Math.min(samples, states.length - 1); index += 1) {
    const segment = segmentOf(span, segments, index);
    const opening = charged(costs, 'opening', () => openSegment(work, states[index]!, segment));
    // The opening travels as a blob, which its sender and each receiver hash.
    charged(costs, 'opening', () => [
      reveal(root, digests, index),
      reveal(root, digests, index + 1),
      sha256Node(opening),
    ]);
    for (let seat = 0; seat < panel; seat += 1) {
      charged(costs, 'checking', () => {
        sha256Node(opening);
        assert.equal(
          checkSegment(work, opening, segment, digests[index]!, digests[index + 1]!, Uint8Array.of(seat), sha256Node),
          'sound',
        );
      });
    }
  }
  for (let seat = 0; seat < panel; seat += 1) charged(costs, 'checking', () => termsOf(work, sha256Node));
  return states.at(-1)!;
}

function overheadRows({ integers, floats, data, commitments, opening, checking }: Costs): Row[] {
  const { audited } = deterrenceOf(parameters);
  const share = (ms: number): number => (100 * ms) / Math.min(integers, floats);
  // The sponsor and the worker each hash the data.
  const checks = (auditRate: number, dataTimes = 1): number =>
    2 * data * dataTimes + commitments + auditRate * (opening + checking);
  return [
    ['training in integers', 'ms', 0, integers],
    ['training in floats', 'ms', 0, floats],
    ['overhead: all checks, of the faster training', '%', 2, share(checks(audited))],
    ['overhead: digests of the data', '%', 2, share(2 * data)],
    ['overhead: checkpoints and their root', '%', 2, share(commitments)],
    ['overhead: openings', '%', 2, share(audited * opening)],
    ['overhead: the panel', '%', 2, share(audited * checking)],
    ['overhead during probation', '%', 0, share(checks(1))],
    ['overhead if no batch is used twice, extrapolated', '%', 1, share(checks(audited, epochs))],
    ['usefulness: training, of all work', '%', 1, (100 * integers) / (integers + checks(audited))],
  ];
}

function partRows({ work, state }: Job): Row[] {
  const [tries, times] = [4000, bySize(200, 30)];
  const [terms, before, witness] = [
    termsOf(work, sha256Node),
    stateDigest(state),
    witnessOf(work, state, 0, sha256Node),
  ];
  const repeated = (count: number, once: (index: number) => unknown): number =>
    timed(() => Array.from({ length: count }, (_, index) => once(index)))[1] / count;
  const challenge = challengeOf(Uint8Array.of(1));
  let [multiplying, checking] = [0, 0];
  stateAfter(work, state, { first: 0, steps: 1 }, (product, multiply) => {
    const claim = new Uint8Array(multiply().slice().buffer);
    checking += repeated(times, () => assert(checkedProduct(product, claim, challenge) !== undefined));
    multiplying += repeated(times, multiply);
    return multiply();
  });
  return [
    ["Freivalds' check of a step's products, of computing them", '%', 0, (100 * checking) / multiplying],
    [
      "the referee's step, with the portable SHA-256",
      'ms',
      2,
      repeated(times, () => assert(refereeStep(terms, 0, before, witness))),
    ],
    ['one try of a ticket', 'µs', 1, 1000 * repeated(tries, (nonce) => ticketDigest(before, nonce))],
  ];
}

/** The first repetition only warms up. */
export function usefulWorkFigures(repeat: number): readonly Figure[] {
  assert(deterrenceOf(parameters).deters, 'the default parameters make cheating a loss');
  const { train, test } = drawDigits(1, (steps * batch) / epochs);
  const { work, state: first } = makeJob('mlp', { seed: 1, data: train, batch, hidden: model.hidden, rate });
  const leaseSteps = stepsFor(parameters.newcomerSpeed, work.stepGas, parameters);
  const options = { seed: 1, worker: 'worker-00', round: 1, epochs, batch, rate, momentum: 0 };
  const [network, start] = [networkOf(model), firstWeights(model, 1)];
  const repetitions = Array.from({ length: repeat + 1 }, (): Row[] => {
    const costs: Costs = { integers: 0, floats: 0, data: 0, commitments: 0, opening: 0, checking: 0 };
    const { weights } = charged(costs, 'floats', () => trainNetwork(network, start, train, options));
    charged(costs, 'data', () => termsOf(work, sha256Node), briefTimes);
    let state = first;
    for (let done = 0; done < steps; done += leaseSteps) {
      state = lease(costs, { work, state }, { first: done, steps: Math.min(leaseSteps, steps - done) });
    }
    return [
      ...overheadRows(costs),
      ['usefulness: accuracy before', '%', 1, 100 * accuracyOf(first, test)!],
      ['usefulness: accuracy after', '%', 1, 100 * accuracyOf(state, test)!],
      ['usefulness: accuracy after training in floats', '%', 1, 100 * evaluateNetwork(network, weights, test).accuracy],
      [
        "one auditor's check, of repeating the training",
        '%',
        0,
        (100 * costs.checking) / parameters.panel / costs.integers,
      ],
      ...partRows({ work, state }),
    ];
  }).slice(1);
  return repetitions[0]!.map(([what, unit, digits], row) => ({
    name: 'useful-work',
    what,
    unit,
    digits,
    spread: spreadOf(repetitions.map((rows) => rows[row]![3])),
  }));
}
