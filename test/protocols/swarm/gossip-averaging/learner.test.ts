/** Learners with the real tasks, stepped by a test: consensus under compression and loss, and bad input. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { gossipLearner } from '../../../../src/actors/swarm/gossip-learner.ts';
import { runTask } from '../../../../src/compute/inline-runner.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { makeNodeId } from '../../../../src/kernel/ids.ts';
import { Step } from '../../../../src/kernel/step.ts';
import { BlobStore, type BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../../src/ml/floats.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import {
  takeTaskResult,
  endWait,
  firstLearner,
  hearNeighbour,
  restoreLearner,
  takeTaskRefusal,
  type Learner,
} from '../../../../src/protocols/swarm/gossip-averaging/learner.ts';
import type { Mixed } from '../../../../src/protocols/swarm/gossip-averaging/mixing.ts';
import { gossipAveragingSection, gossipOptionsOf } from '../../../../src/protocols/swarm/gossip-averaging/options.ts';
import type {
  GossipAveragingMessage,
  ModelGossiped,
} from '../../../../src/protocols/swarm/gossip-averaging/protocol.ts';
import { degreeOf, neighboursOf } from '../../../../src/protocols/swarm/gossip-averaging/topology.ts';
import { decodeSection } from '../../../support/simulations/simulate.ts';

const role = 'gossip-learner';
const dimensions = 20;
type Sent = { readonly from: string; readonly to: string; readonly message: GossipAveragingMessage };

function stepped(handle, learner: Learner, ...rest) {
  const step = new Step({ ...learner }, {});
  handle(step, ...rest);
  return step;
}

/** Four nodes in a ring. Training is replaced by `updateOf`, and the nodes begin with different models. */
class Ring {
  readonly blobs = new BlobStore(sha256Node);
  readonly learners = new Map<string, Learner>();
  readonly told: string[] = [];
  readonly #queue: Sent[] = [];
  readonly #saved = new Map<string, ValueMap>();
  readonly #own = new Map<string, BlobRef>();
  readonly #copies: [name: string, copy: BlobRef | string][] = [];

  readonly updateOf = (index: number, round: number): number[] =>
    Array.from({ length: dimensions }, (_, place) =>
      round === 1 ? ((7 * index + 3 * place * (index + 1)) % 11) - 5 : 0,
    );
  change: (sent: Sent) => GossipAveragingMessage | null = ({ message }) => message;
  spoils: (index: number, round: number) => boolean = () => false;

  vector(values: readonly number[]) {
    return this.blobs.put(bytesOfFloats(Float32Array.from(values)));
  }

  #take({ state: learner, commands }: ReturnType<typeof stepped>): void {
    const { self, round } = learner;
    this.learners.set(self, learner);
    for (const command of commands) {
      if (command.type === 'send') {
        this.#queue.push({ from: self, to: command.to, message: command.message as GossipAveragingMessage });
      }
      if (command.type === 'record') {
        this.told.push(`${command.kind} ${String(command.data['words'] ?? command.data['reason'] ?? '')}`);
      }
      if (command.type === 'save') this.#saved.set(self, { [command.key]: command.value });
      if (command.type !== 'compute') continue;
      const index = Number(self.slice(-2));
      const update = this.updateOf(index, round).map((value) => (this.spoils(index, round) ? NaN : value));
      const task = gossipLearner.tasks.find(({ name }) => name === command.task)!;
      const answer =
        command.key === 'train'
          ? { result: { update: this.vector(update) } }
          : runTask(task, command.input, this.blobs);
      if (command.key === 'mix' && 'result' in answer) this.#noteCopies(learner, answer.result as Mixed);
      this.#take(
        'result' in answer
          ? stepped(takeTaskResult, learner, answer.result)
          : stepped(takeTaskRefusal, learner, answer.refused),
      );
    }
  }

  run(words: object): this {
    const all = { model: 'bowl', dimensions, evaluateEvery: 1_000, ...words };
    const section = decodeSection(gossipAveragingSection, all, { [role]: 4 }, this.blobs);
    const options = gossipOptionsOf({ 'gossip-averaging': section });
    for (const index of [0, 1, 2, 3]) {
      this.#take(stepped(restoreLearner, firstLearner(options, makeNodeId(role, index), 0), {}));
    }
    for (;;) {
      for (let sent = this.#queue.shift(); sent !== undefined; sent = this.#queue.shift()) {
        const message = this.change(sent);
        if (message !== null) this.#take(stepped(hearNeighbour, this.learners.get(sent.to)!, sent.from, message));
      }
      const waiting = [...this.learners.values()]
        .filter(({ phase }) => phase === 'wait')
        .sort((a, b) => a.round - b.round)[0];
      if (waiting === undefined) return this;
      this.#take(stepped(endWait, waiting));
    }
  }

  restart(node: string): void {
    const { options, incarnation } = this.learners.get(node)!;
    this.#take(stepped(restoreLearner, firstLearner(options, node, incarnation + 1), this.#saved.get(node) ?? {}));
  }

  #noteCopies({ self, name, mixed, links }: Learner, { own, copies }: Mixed): void {
    this.#own.set(`${self} ${name}`, own);
    for (const [place, node] of mixed.entries()) {
      this.#copies.push([`${node} ${links.find((link) => link.node === node)!.name}`, copies[place]!]);
    }
  }

  /**
   * Of the copies that were mixed, the share with the bits of their owner's public model. An owner may restart before
   * it has that.
   */
  exactShare(): number {
    const known = this.#copies.filter(([name]) => this.#own.has(name));
    return (
      known.filter(([name, copy]) => typeof copy === 'object' && copy.blob === this.#own.get(name)!.blob).length /
      known.length
    );
  }

  /** The largest difference between two of these nodes in a coordinate. It is about 10 after the first training. */
  spread(from = 0): number {
    const models = [...this.learners.values()]
      .slice(from)
      .map(({ weights }) => floatsOfBytes(this.blobs.get(weights!)));
    return Math.max(...models.flatMap((a) => models.flatMap((b) => [...a].map((value, place) => value - b[place]!))));
  }
}

const methods = ['off', 'int8', 'sign', 'ternary', 'qsgd', { name: 'top-k', keep: '25%' }];

it.each(methods)('with compression %j the models meet, although messages are lost', (compression) => {
  const ring = new Ring();
  ring.change = ({ from, message }) =>
    from.endsWith('1') && 'round' in message && [2, 5].includes(message.round) ? null : message;
  expect(ring.run({ compression, rounds: 60 }).spread()).toBeLessThan(0.001);
  expect(ring.told.includes('gossip-copy-lost ')).toBe(compression !== 'off');
  expect(ring.exactShare()).toBe(1);
});

it.each<[string, (ring: Ring) => Partial<ModelGossiped>, RegExp]>([
  ['off', (ring) => ({ whole: ring.vector([1, 2]) }), /its model has 8 bytes, but 80 are expected/u],
  ['off', () => ({ whole: null }), /no whole model/u],
  [
    'off',
    (ring) => ({ whole: ring.vector(Array<number>(dimensions).fill(NaN)) }),
    /the model of gossip-learner-00 holds NaN/u,
  ],
  ['off', (ring) => ({ whole: ring.vector(Array<number>(dimensions).fill(3e38)) }), /position of the model/u],
  ['int8', (ring) => ({ difference: ring.vector([1]) }), /its difference has 4 bytes, not/u],
])(
  'with compression %s a bad model is refused with its round, and the others meet (%#)',
  (compression, forged, words) => {
    const ring = new Ring();
    ring.change = ({ from, message }) =>
      from.endsWith('0') && 'round' in message ? { ...message, ...forged(ring), round: 900 } : message;
    expect(ring.run({ compression, rounds: 30 }).spread(1)).toBeLessThan(0.01);
    expect(ring.told.find((line) => line.startsWith('gossip-model-refused'))).toMatch(words);
    expect(ring.told).not.toContain('gossip-neighbour-late ');
  },
);

it.each(['off', 'sign'])(
  'with compression %s a neighbour that pushes every weight up moves the median a bounded way',
  (compression) => {
    const ring = new Ring();
    const forged = { whole: ring.vector(Array<number>(dimensions).fill(1e9)), difference: null };
    ring.change = ({ from, message }) =>
      from.endsWith('0') && 'round' in message ? { ...message, ...forged } : message;
    expect(
      ring.run({ compression, rounds: 60, topology: 'all', aggregate: 'median', byzantine: 1 }).spread(1),
    ).toBeLessThan(0.01);
    // Honest weights begin at 5 or less. Only the error of compression lets the rule pass that.
    const highest = Math.max(...floatsOfBytes(ring.blobs.get(ring.learners.get(`${role}-01`)!.weights!)));
    expect(highest).toBeLessThanOrEqual(compression === 'off' ? 5 : 15);
  },
);

it('copies stay exact through restarts and losses', async () => {
  const moments = fc.uniqueArray(fc.nat(100), { minLength: 1, maxLength: 6 });
  await fc.assert(
    fc.property(fc.constantFrom(...methods), moments, moments, fc.nat(2), (compression, restarts, losses, saves) => {
      const ring = new Ring();
      let count = -1;
      ring.change = ({ to, message }) => {
        count += 1;
        if (restarts.includes(count)) ring.restart(to);
        return losses.includes(count) ? null : message;
      };
      expect(ring.run({ compression, rounds: 30, saveEvery: [1, 3, 1_000][saves] }).exactShare()).toBe(1);
    }),
    { numRuns: 6 },
  );
});

it('training that gives NaN costs its round only', () => {
  const ring = new Ring();
  ring.spoils = (index, round) => index === 2 && round === 3;
  expect(ring.run({ rounds: 20 }).spread()).toBeLessThan(0.01);
  expect(ring.told.filter((line) => line.startsWith('task-failed'))).toEqual([
    expect.stringMatching(/the model after training holds NaN/u),
  ]);
});

it('one neighbour that claims a far round moves no node that tolerates one', () => {
  const ring = new Ring();
  ring.change = ({ from, message }) =>
    from.endsWith('0') && 'round' in message ? { ...message, round: 900 } : message;
  const { told, learners } = ring.run({ rounds: 20, aggregate: 'median', byzantine: 1 });
  expect(told.filter((line) => line.startsWith('round-finished'))).toHaveLength(80);
  const stranger = stepped(hearNeighbour, learners.get(`${role}-00`)!, `${role}-02`, { kind: 'WholeModelWanted' });
  expect(stranger.commands).toMatchObject([{ type: 'reject', reason: 'gossipNotNeighbour' }]);
});

it('every graph is symmetric, regular and connected', async () => {
  const sizes = [fc.integer({ min: 1, max: 20 }), fc.constantFrom(2, 4, 6, 8)] as const;
  await fc.assert(
    fc.property(fc.constantFrom('ring', 'random', 'all'), ...sizes, fc.nat(), (topology, count, neighbours, seed) => {
      const graph = { topology, neighbours, seed, learners: { role, count } };
      const reached = new Set([makeNodeId(role, 0)]);
      for (const node of reached) {
        const others = neighboursOf(graph, node);
        expect(new Set([node, ...others]).size).toBe(degreeOf(graph) + 1);
        expect(others.every((other) => neighboursOf(graph, other).includes(node))).toBe(true);
        for (const other of others) reached.add(other);
      }
      expect(reached.size).toBe(count);
    }),
    { numRuns: 40 },
  );
});
