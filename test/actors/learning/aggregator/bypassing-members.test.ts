/** A member probes a stranded node before it gives up its workers, and half of the members always serve. */
import { expect, test } from 'vitest';
import {
  bypassHandlers,
  bypassMember,
  handOverIfProbeUnanswered,
} from '../../../../src/actors/learning/aggregator/bypassing-members.ts';
import { Step } from '../../../../src/kernel/step.ts';
import { firstMember } from '../../../../src/protocols/learning/round-commit/committee.ts';

const members = ['aggregator-00', 'aggregator-01', 'aggregator-02'];
const [self, second, third] = members;
const { probeStrandedNode, endProbe, bypassDecliningMember } = bypassHandlers;

const makeFollower = () =>
  new Step({ agreement: firstMember(self, members, 0), bypassed: [], probe: null }, { mono: 0 });
const listBypassed = ({ state }) => state.bypassed.map(({ node }) => node);
const listSent = ({ commands }) => commands.flatMap(({ to, message }) => (message ? `${message.kind} ${to}` : []));

test.each([
  ['worker-00', 'worker-01', 5_000_000, true],
  ['worker-00', 'worker-01', 4_999_999, false],
  ['worker-00', 'worker-00', 5_000_000, false],
  ['client-00', 'worker-01', 5_000_000, false],
])(
  'after a probe of %s, an answer of %s and %i µs, the member gives up its workers: %s',
  (node, answering, mono, givesUp) => {
    const step = makeFollower();
    probeStrandedNode(step, { from: second, message: { node } });
    probeStrandedNode(step, { from: third, message: { node: 'worker-01' } });
    endProbe(step, { from: answering });
    step.stamp.mono = mono;
    handOverIfProbeUnanswered(step);
    const declined = givesUp ? [`ServingDeclined ${second}`, `ServingDeclined ${third}`] : [];
    expect([listSent(step), listBypassed(step)]).toEqual([[`ReachProbed ${node}`, ...declined], givesUp ? [self] : []]);
  },
);

test('only a member can report a stranded node or decline to serve', () => {
  const step = makeFollower();
  probeStrandedNode(step, { from: 'worker-00', message: { node: 'worker-00' } });
  bypassDecliningMember(step, { from: 'worker-00' });
  expect([listSent(step), listBypassed(step)]).toEqual([[], []]);
});

test('of three members one is bypassed at a time, and for at least 20 seconds', () => {
  const step = makeFollower();
  const results = [
    [second, 0],
    [third, 19_999_999],
    [third, 20_000_000],
  ].map(([node, mono]) => {
    step.stamp.mono = mono;
    return bypassMember(step, node);
  });
  expect([results, listBypassed(step)]).toEqual([[true, false, true], [third]]);
});
