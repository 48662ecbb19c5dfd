/** A value is known by its job, and the lineage of a long run stays within its bound. */
import { expect, test } from 'vitest';
import { Lineage } from '../../../../src/protocols/learning/own-roles/lineage.ts';

function addJob(lineage, node, round, takes, gives) {
  const note = {
    tag: '',
    isOwn: true,
    settings: [],
    takes: takes.map(([slot, bytes]) => [slot, bytes, null, {}]),
    gives: [['result', gives]],
  };
  return lineage.add({ node, role: node.split('-')[0], honest: true }, { job: 'own', round, made: [] }, note);
}

test('equal results of two nodes are two values, and a repeated job is one job', () => {
  const lineage = new Lineage(100);
  const train = (node) => addJob(lineage, node, 1, [], 'equal');
  const [first, second] = [train('device-00'), train('device-01')];
  expect(train('device-00')).toBe(first);

  const parts = [0, 1].map(() => ['parts[]', 'equal']);
  const { reads } = addJob(lineage, 'server-00', 1, parts, 'sum');
  expect(reads.map(({ value }) => value.job.id).toSorted()).toEqual([first.id, second.id]);
});

test('sums of the same terms are one job in any order, and two jobs if their factors are exchanged', () => {
  const lineage = new Lineage(100);
  for (const bytes of ['a', 'b']) addJob(lineage, `device-0${bytes === 'a' ? 0 : 1}`, 1, [], bytes);
  const sum = (name, ...terms) => {
    const made = [{ name, terms: terms.map(([factor, bytes]) => [bytes, factor, null]), isTrained: false }];
    const note = { tag: '', isOwn: false, settings: [], takes: [], gives: [] };
    return lineage.add({ node: 'server-00', role: 'server', honest: true }, { job: 'sum', round: 1, made }, note);
  };
  const first = sum('c', [1, 'a'], [-1, 'b']);
  expect(sum('c', [-1, 'b'], [1, 'a'])).toBe(first);
  expect(sum('d', [-1, 'a'], [1, 'b'])).not.toBe(first);
});

test('of two attempts at a step that give equal bytes, the one that ran last has made them', () => {
  const lineage = new Lineage(100);
  for (const bytes of ['a', 'b']) addJob(lineage, `device-0${bytes === 'a' ? 0 : 1}`, 1, [], bytes);
  const attempt = (bytes) => addJob(lineage, 'server-00', 1, [['parts[]', bytes]], 'equal');
  const [first, second] = [attempt('a'), attempt('b')];
  expect(lineage.findLastMaker(first.results[0])).toBe(second);
  attempt('a');
  expect(lineage.findLastMaker(second.results[0])).toBe(first);
});

test('a long run forgets its early jobs, and keeps a value that is still read', () => {
  const lineage = new Lineage(1_000);
  addJob(lineage, 'server-00', 0, [], 'anchor');
  let last;
  for (let round = 1; round <= 10_000; round += 1) {
    const takes = [['anchor', 'anchor'], ...(round > 1 ? [['model', `model ${round - 1}`]] : [])];
    last = addJob(lineage, 'server-00', round, takes, `model ${round}`);
  }
  expect(lineage.listJobs().length).toBeLessThanOrEqual(250);
  expect(lineage.listValues('anchor')[0].readers.length).toBeLessThanOrEqual(250);
  expect([lineage.listValues('model 1'), last.hasUnknownInput]).toEqual([[], false]);
});
