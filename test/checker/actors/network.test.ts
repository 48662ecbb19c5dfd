/** What each kind of network may deliver, lose and keep. */
import { protocol, role, Schema } from 'orrery';
import { expect, test } from 'vitest';
import { FrameTable, Inboxes } from '../../../src/checker/actors/network.ts';

const fields = { n: Schema.Int };
const peer = role('peer', {
  protocol: [
    protocol('log', { transport: 'stream', messages: { Entry: fields } }),
    protocol('beats', { transport: 'datagram', messages: { Beat: fields } }),
  ],
});

/** The frames to node 2, each as its sender, its sender's incarnation, its kind and its number. */
const written = {
  a1: [0, 0, 'Entry', 1],
  a2: [0, 0, 'Entry', 2],
  restarted: [0, 1, 'Entry', 3],
  b1: [1, 0, 'Entry', 1],
  x: [0, 0, 'Beat', 1],
  y: [0, 0, 'Beat', 2],
};

function makeInbox(kind, sent) {
  const nodes = [0, 1, 2].map((place) => ({ id: `peer-0${place}`, role: peer }));
  const frames = new FrameTable({ nodes }, false, kind === 'by protocol');
  const inboxes = new Inboxes(kind === 'by protocol' ? 'ordered' : kind, frames);
  const numbers = Object.fromEntries(
    Object.entries(written).map(([name, [from, incarnation, type, n]]) => [
      name,
      frames.sent(from, incarnation, 'peer-02', { kind: type, n }),
    ]),
  );
  const describe = (list) =>
    list
      .map((frame) => Object.keys(numbers).find((name) => numbers[name] === frame))
      .toSorted()
      .join(' ');
  return {
    inboxes,
    numbers,
    describe,
    inbox: sent.split(' ').reduce((inbox, name) => inboxes.with(inbox, numbers[name]), 0),
  };
}

test.each([
  ['ordered', 'a2 b1'],
  ['unordered', 'a1 a2 b1 x y'],
  ['unordered-duplicating', 'a1 a2 b1 x y'],
  ['by protocol', 'a2 b1 x y'],
])('a network that is %s may deliver %s next', (kind, next) => {
  const { inboxes, inbox, describe } = makeInbox(kind, 'a2 b1 x a1 y x');
  expect(describe(inboxes.deliverable(inbox))).toBe(next);
});

test.each([
  ['unordered', 'a1 a1 x', 'afterDelivery', 'a1', 'a1 x'],
  ['unordered-duplicating', 'a1 a1 x', 'afterDelivery', 'a1', 'a1 x'],
  ['unordered-duplicating', 'a1 a1 x', 'afterLoss', 'a1', 'x'],
  ['ordered', 'a1 restarted', 'afterDelivery', 'restarted', 'a1'],
  ['by protocol', 'a1 restarted restarted b1 x', 'afterDelivery', 'restarted', 'b1 restarted x'],
  ['by protocol', 'a1 a2 restarted', 'afterDelivery', 'a1', 'a2 restarted'],
  ['ordered', 'a1 a2 b1', 'afterLoss', 'a1', 'a2 b1'],
  ['by protocol', 'a1 a2 b1 x', 'afterLoss', 'a1', 'b1 x'],
  ['by protocol', 'a1 x y', 'afterLoss', 'x', 'a1 y'],
  ['ordered', 'a1 x', 'afterCrash', '', ''],
  ['unordered', 'a1 x', 'afterCrash', '', 'a1 x'],
  ['by protocol', 'a1 b1 x', 'afterCrash', '', 'x'],
])('a network that is %s and carries %s keeps the right frames %s %s', (kind, sent, change, name, left) => {
  const { inboxes, inbox, numbers, describe } = makeInbox(kind, sent);
  expect(describe(inboxes.framesOf(inboxes[change](inbox, numbers[name])))).toBe(left);
});
