/**
 * MOON: Q. Li, B. He and D. Song, "Model-Contrastive Federated Learning", CVPR 2021. A device adds a contrastive term to
 * its loss. That term pulls the features of its model towards those of the shared model, and away from those of the
 * device's own previous model. The server averages as in FedAvg.
 *
 * Unlike in the paper, the features are the hidden layer of `mlp`, without a projection head. The server asks every
 * device in every round, and goes on without those that are late.
 */
import * as tf from '@tensorflow/tfjs-core';
import { Count, Duration, protocol, role, Schema, withDefault, type NodeId } from 'orrery';
import { deliver, learning, merge, Vector, type MergePart, type Named } from 'orrery/ml';
import { tfjsJobs } from 'orrery/tfjs';

const job = await tfjsJobs();

function applyLayer(weights: Named<tf.Tensor>, name: string, x: tf.Tensor): tf.Tensor {
  const rows = tf.reshape(x, [x.shape[0]!, -1]);
  return tf.add(tf.matMul(rows, weights[`${name}.weight`]!, false, true), weights[`${name}.bias`]!);
}

const embed = (weights: Named<tf.Tensor>, x: tf.Tensor) => tf.relu(applyLayer(weights, 'layer1', x));

/** Scales each row to the length 1. The small constant keeps a row of zeros finite. */
const normalise = (z: tf.Tensor) => tf.mul(z, tf.rsqrt(tf.add(tf.sum(tf.square(z), 1, true), 1e-12)));

const contrast = job('contrasted', {
  on: 'train',
  takes: { weights: Vector, previous: Vector, mu: Schema.Finite, temperature: Schema.Finite },
  gives: { weights: Vector, loss: Schema.Finite },
  run: ({ weights: shared, previous, mu, temperature }, { minimize, outputs }) =>
    minimize(shared, (weights, { x, y }) => {
      const z = embed(weights, x);
      const compareWith = (other: Named<tf.Tensor>) =>
        tf.div(tf.sum(tf.mul(normalise(z), normalise(embed(other, x))), 1), temperature);
      // This is the cross-entropy of choosing the shared model among the two, which is equation 3 of the paper.
      const contrastive = tf.mean(tf.softplus(tf.sub(compareWith(previous), compareWith(shared))));
      const supervised = tf.losses.softmaxCrossEntropy(tf.oneHot(y, outputs), applyLayer(weights, 'layer2', z));
      return tf.add(supervised, tf.mul(contrastive, mu));
    }),
});

const messages = protocol('moon', {
  messages: { Train: { round: Count, weights: Vector }, Model: { round: Count, weights: Vector, samples: Count } },
  options: {
    mu: withDefault(Schema.Finite, 1),
    temperature: withDefault(Schema.Finite.check(Schema.isGreaterThan(0)), 0.5),
    wait: withDefault(Duration, '1s'),
  },
});
const moon = learning(messages, { learners: 'device', models: 'Model', jobs: [contrast] });

export const device = role('device', {
  protocol: moon,
  knows: ['server'],
  disk: { previous: null as Vector | null },
  state: { previous: null as Vector | null },
  start: (node, { previous }) => node.set({ previous }),
  on: {
    Train({ round, weights }, node) {
      const { mu, temperature } = node.options;
      // Without a previous model, both comparisons are equal, and the contrastive term has no gradient.
      contrast(node, { round, weights, previous: node.state.previous ?? weights, mu, temperature });
    },
    contrasted({ round, weights }, node) {
      const { samples } = node.options.training;
      node.set({ previous: weights });
      node.save({ previous: weights }).thenSend(node.known.server, 'Model', { round, weights, samples });
    },
  },
});

type Model = { round: number; weights: Vector };

export const server = role('server', {
  protocol: moon,
  knows: ['device'],
  concludes: true,
  state: { last: null as Model | null, openRound: null as number | null, models: new Map<NodeId, MergePart>() },
  start: (node, { delivered }) => deliver(node, delivered),
  on: {
    delivered({ round, weights }, node) {
      if (round >= node.options.training.rounds) return node.finish();
      node.set({ last: { round, weights }, openRound: round + 1, models: new Map() });
      node.send(node.known.device, 'Train', { round: round + 1, weights });
      node.after(node.options.wait, 'close');
    },
    Model({ round, weights, samples }, node) {
      if (round !== node.state.openRound) return node.reject('staleModel');
      node.draft.models.set(node.from, { from: node.from, weights, samples });
      if (node.state.models.size === node.known.device.length) node.after('0ms', 'close');
    },
    merged: ({ round, weights }, node) => deliver(node, { round, weights }),
    // Too few devices have answered, so the round begins again.
    jobFailed: (_, node) => deliver(node, node.state.last!),
  },
  timers: {
    close(node) {
      const { last, openRound, models } = node.state;
      node.set({ openRound: null });
      merge(node, { round: openRound!, weights: last!.weights, updates: models.values() });
    },
  },
});
