/** The sketch of a failure. */
import { expect, test } from 'vitest';
import { sketchStory } from '../../../src/analysis/results/story.ts';

const fact = { at: 5, sequence: 1, node: 'a-00', words: 'the fact' };
const faults = [1, 20].map((beginUs) => ({ id: `at-${beginUs}`, words: 'kill', beginUs, hits: 1, nodes: ['a-00'] }));

test.each([
  [fact, 'the fact'],
  [{ ...fact, at: 1.5 }, 'the message'],
  [{ at: 5 }, 'the message'],
])('with the fact %j, it has the earlier fault and %s', (given, words) => {
  const finding = { class: 'fail', at: 9, event: 2, node: 'a-00', message: 'the message', facts: [given] };
  expect(sketchStory({ findings: [finding], world: 'sim' } as never, faults)).toMatchObject({
    faults: [{ id: 'at-1', need: 'untested' }],
    steps: [{ kind: 'fault' }, { words }],
  });
});
