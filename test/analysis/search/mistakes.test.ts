/** Branches keep the checks of a cold run, so a search finds mistakes that a role makes only after a fault. */
import { Count, protocol, role, type NodeOf } from 'orrery';
import { expect, test } from 'vitest';
import { GuidedSearch } from '../../../src/analysis/search/search.ts';
import { subjectOfText } from './subject.ts';

const parts = {
  protocol: protocol('beats', { messages: { Beat: { n: Count } }, observations: { heard: { n: Count } } }),
  knows: ['peer'] as const,
  state: { beats: [0] },
};
type Act = (node: NodeOf<typeof parts>) => void;

/** Without `chaos`, the first run has no faults. The next ones begin at checkpoints. */
const text = 'name: beats\nnodes: { peer: 2 }\nlimits: { virtualTime: 2s }\nexpect: [sometimes: heard]';
const runsMax = 12;

async function searchWith(afterRestart: Act) {
  const peer = role('peer', {
    ...parts,
    start(node) {
      if (node.incarnation > 0) afterRestart(node);
      node.every('400ms', 'beat');
    },
    timers: { beat: (node) => node.send(node.known.peer, 'Beat', { n: 1 }) },
    on: { Beat: (beat, node) => node.observe('heard', beat) },
  });
  const search = await GuidedSearch.open(await subjectOfText(text, [peer]), { seed: 1, lane: 0 });
  let find;
  while (find === undefined && search.runs < runsMax) find = await search.advance(1);
  return { finding: find?.finding, seeds: search.tally().strategies['seeds']!.runs };
}

test.each<[string, Act]>([
  ['the field "n" of the message Beat is wrong', (node) => node.send(node.self, 'Beat', { n: -1 })],
  ['the field "n" of the observation "heard" is wrong', (node) => node.observe('heard', { n: -1 })],
  ['cannot be changed in place', (node) => void (node.state.beats as number[]).push(1)],
])('a run from a checkpoint finds: %s', async (words, mistake) => {
  const finding = { class: 'crash', message: expect.stringContaining(words) };
  expect(await searchWith(mistake)).toMatchObject({ finding, seeds: 1 });
});

test('a sound message after a restart is no find', async () => {
  const { finding } = await searchWith((node) => node.send(node.self, 'Beat', { n: 0 }));
  expect(finding).toBeUndefined();
});
