/** A sponsor and a contributor against a peer that cheats. Their tasks run for real, on the quadratic model. */
import { expect, test } from 'vitest';
import { contributor } from '../../../../src/actors/chain/contributor.ts';
import { sponsor } from '../../../../src/actors/chain/sponsor.ts';
import type { BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { bytesOfFloats } from '../../../../src/ml/floats.ts';
import { quadraticSamplesPerWorker as samples } from '../../../../src/ml/models/quadratic.ts';
import { entryAt, roundKey } from '../../../../src/protocols/chain/ledger/entries.ts';
import { transactionId } from '../../../../src/protocols/chain/ledger/transactions.ts';
import { keyOf, Stage } from './stage.ts';

const sections = { chainTraining: { model: 'bowl', dimensions: 4, rounds: 2, roundTimeout: '2s' } };
const vector = ({ client }: Stage, ...values: number[]): BlobRef =>
  client.blobs.put(bytesOfFloats(Float32Array.from(values)));

function work(stage: Stage): Stage {
  const { client } = stage;
  for (let due = client.waiting.tasks[0]; due !== undefined; due = client.waiting.tasks[0]) {
    const { task, input } = due;
    const context = {
      read: (ref: BlobRef) => client.blobs.find(ref)!,
      write: (bytes: Uint8Array) => client.blobs.put(bytes),
    };
    stage.act(() => client.computed(task, client.role.tasks.find(({ name }) => name === task)!.run(input, context)));
  }
  return stage;
}

test('a sponsor pays only for an update that the chain names, that it has, and that is sound', () => {
  const stage = work(new Stage(sections, sponsor, { sponsor: 1, contributor: 5 }).begin()).run(2);
  const [job, base] = [transactionId(stage.chain.included[0]!), stage.of('model-current')[0]!['model'] as string];
  const [sound, other, broken] = [vector(stage, 1, 0, 0, 0), vector(stage, 2, 0, 0, 0), vector(stage, NaN, 0, 0, 0)];
  const offers = [
    [sound, sound, samples],
    [sound, other, samples],
    [broken, broken, samples],
    [other, other, samples + 1],
  ] as const;
  const named = offers.map(([onChain, update, claimed], index) => {
    stage.hear(`contributor-0${index}`, { kind: 'UpdateGiven', round: 1, update });
    const action = { type: 'contribute', job, round: 1, base, update: onChain.blob, samples: claimed } as const;
    return stage.chain.transaction(`contributor-0${index}`, action);
  });
  stage.hear('contributor-04', { kind: 'UpdateGiven', round: 1, update: other });
  stage.hear('contributor-04', { kind: 'UpdateGiven', round: 1, update: vector(stage, 1) });
  stage.hear('light-client-00', { kind: 'UpdateGiven', round: 1, update: other });
  work(stage.block(named).run(3));
  // The order is signed, and the model is on disk.
  stage.act((client) => client.restart()).run(3);
  expect(stage.rejected).toEqual(['wrongSizeUpdate', 'notContributor']);
  expect(stage.of('update-declined').map(({ contributor: node }) => node)).toEqual([
    'contributor-03',
    'contributor-02',
  ]);
  const round = entryAt(stage.chain.ledger.state, roundKey(job, 1))!;
  expect(round.contributors).toEqual([{ account: keyOf('contributor-00'), update: sound.blob, samples, pay: 1_000 }]);
  stage.hear('contributor-01', { kind: 'ModelWanted', model: round.model });
  expect(stage.sent.at(-1)).toMatchObject({ to: 'contributor-01', message: { weights: { blob: round.model } } });
});

test("a contributor trains only on the model of its sponsor's job, and makes the same update after a restart", () => {
  const stage = work(new Stage(sections, contributor, { sponsor: 1, contributor: 1 }).begin());
  const [weights, other] = [vector(stage, 1, 2, 3, 4), vector(stage, 0, 0, 0, 0)];
  const post = (name: string, { blob: model }: BlobRef) =>
    stage.chain.transaction(name, { type: 'post-job', model, rounds: 1, reward: 5, deadline: 99 });
  const [own, foreign] = [post('sponsor-00', weights), post('validator-00', other)];
  const offer = (job: typeof own, given: BlobRef): Stage =>
    work(
      stage
        .hear('sponsor-00', { kind: 'JobNamed', job: transactionId(job) })
        .hear('sponsor-00', { kind: 'ModelGiven', weights: given }),
    );
  stage.block([own, foreign]);
  offer(foreign, other);
  offer(own, other);
  expect([stage.rejected, stage.of('update-trained')]).toEqual([['notCurrentModel', 'notCurrentModel'], []]);
  offer(own, weights);
  work(stage.act((client) => client.restart()));
  offer(own, weights).run(3);
  const [first, second] = stage.of('update-trained');
  expect([second, first!['base']]).toEqual([first, weights.blob]);
  expect(stage.chain.included.slice(2).map(({ action }) => action)).toMatchObject([
    { type: 'contribute', update: first!['update'] },
  ]);
  expect(stage.of('order-refused')).toEqual([]);
});
