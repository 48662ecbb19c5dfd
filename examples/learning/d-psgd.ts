/**
 * Decentralized parallel SGD on a ring (X. Lian et al., "Can Decentralized Algorithms Outperform Centralized
 * Algorithms?", NeurIPS 2017), as a chart. As the paper allows, a peer first trains and then averages with its neighbours.
 */
import {
  always,
  chart,
  Count,
  Duration,
  NodeId,
  protocol,
  Schema,
  withDefault,
  type EventOf,
  type StepOf,
} from 'orrery';
import { deliver, fit, learning, merge, Vector } from 'orrery/ml';

const messages = protocol('ring', {
  messages: { Model: { round: Count, weights: Vector } },
  keys: { Model: ['round'] },
  observations: { mixed: { round: Count, peers: Schema.Array(NodeId) } },
  options: { wait: withDefault(Duration, '2s') },
});
const ring = learning(messages, { learners: 'member', models: 'Model' });

const mixesItself = always('a peer mixes its own model with at most two others', {
  protocol: ring,
  on: { mixed: ({ peers }, { node }) => peers.includes(node) && peers.length <= 3 },
});

type Heard = { from: NodeId; round: number; weights: Vector };
const parts = {
  protocol: ring,
  knows: ['member'] as const,
  context: { sides: [] as NodeId[], round: 0, weights: null as Vector | null, heard: [] as Heard[] },
};
type Step = StepOf<typeof parts>;

function resume(step: Step, { records }: EventOf<typeof parts, 'restored'>): void {
  const { member: all } = step.known;
  const sides = [-1, 1].map((offset) => all.at((all.indexOf(step.self) + offset) % all.length)!);
  step.set({ sides: [...new Set(sides)].filter((side) => side !== step.self), ...records.delivered });
}

function hear(step: Step, { from, message: { round, weights } }: EventOf<typeof parts, 'Model'>): void {
  const { sides, heard } = step.state;
  if (!sides.includes(from)) return step.reject('foreignMember', from);
  const others = heard.filter((one) => one.from !== from || one.round !== round);
  step.set({ heard: [...others, { from, round, weights }] });
}

export const member = chart('member', {
  ...parts,
  concludes: true,
  properties: [mixesItself],
  delays: { wait: ({ context }) => context.options.wait },
  initial: 'starting',
  on: { Model: { actions: hear } },
  states: {
    starting: { on: { restored: { target: 'delivering', actions: resume } } },
    delivering: {
      entry: (step) => deliver(step, { round: step.state.round, weights: step.state.weights! }),
      on: {
        delivered: [
          { guard: ({ context, event }) => event.round >= context.options.training.rounds, target: 'done' },
          { target: 'training', actions: (step, { round, weights }) => fit(step, { round: round + 1, weights }) },
        ],
      },
    },
    training: {
      on: {
        fitted: {
          target: 'waiting',
          actions(step, { round, weights }) {
            step.set({ round, weights, heard: step.state.heard.filter((one) => one.round >= round) });
            step.send(step.state.sides, { kind: 'Model', round, weights });
          },
        },
      },
    },
    // A neighbour that is ahead has passed this round, so the peer does not wait for it.
    waiting: {
      always: {
        guard: ({ context: { sides, heard, round } }) =>
          sides.every((side) => heard.some((one) => one.from === side && one.round >= round)),
        target: 'mixing',
      },
      after: { wait: 'mixing' },
    },
    mixing: {
      entry(step) {
        const { round, weights, heard } = step.state;
        const updates = [{ from: step.self, weights: weights! }, ...heard.filter((one) => one.round === round)];
        merge(step, { round, weights: weights!, updates });
      },
      on: {
        merged: {
          target: 'delivering',
          actions(step, { round, weights, counted }) {
            step.set({ weights });
            step.observe('mixed', { round, peers: counted });
          },
        },
        jobFailed: 'delivering', // A robust rule lacks a neighbour's model, so the peer keeps its own.
      },
    },
    done: { type: 'final' },
  },
});
