/** Which faults strike a frame that uses no link of its own, because it is local or carried. */
import { expect, it } from 'vitest';
import type { FrameRule } from '../../../../src/faults/rules.ts';
import { frameIdentityText } from '../../../../src/host/frames.ts';
import { noFrameFaults, type FrameFaults } from '../../../../src/live/node/host/orders.ts';
import { SenderPort } from '../../../../src/live/node/host/sender-port.ts';
import { LiveNode } from '../../../support/live/live-nodes.ts';

const frame = new LiveNode('peer-00').frame('peer-01', 'hello');
const rule: FrameRule = {
  fault: 'f',
  word: 1,
  from: new Set([frame.from]),
  to: new Set([frame.to]),
  link: { hold: true },
};

function passes(faults: Partial<FrameFaults>, isDirect: boolean, transport: 'stream' | 'datagram'): boolean {
  let hasLeft = false;
  const ignored = { refuse: () => {}, disconnect: () => {}, fate: () => {}, hit: () => {} };
  const launch = (): void => void (hasLeft = true);
  const world = { ...ignored, launch, now: () => 0, isConnected: () => true, isDirect: () => isDirect };
  const port = new SenderPort(world, { retransmitUs: 1_000, keepAliveUs: 1_000 });
  port.apply({ ...noFrameFaults, ...faults });
  port.send({ ...frame, transport });
  port.close();
  return hasLeft;
}

it.each<[string, Partial<FrameFaults>, boolean]>([
  ['a partition', { cuts: [[frame.to, 'f']] }, true],
  ['a fault of the link', { rules: [rule] }, true],
  ['the loss of the link', { rules: [{ ...rule, link: { loss: 1 } }] }, true],
  ['a fault of its kind of message', { rules: [{ ...rule, messages: [frame.kind] }] }, false],
  ['a fault that names it', { named: [[frameIdentityText(frame), { fault: 'f', verdict: { kind: 'drop' } }]] }, false],
])('%s strikes a frame on a link, and another one as in the simulator', (_, faults, isSpared) => {
  for (const transport of ['stream', 'datagram'] as const) {
    expect([passes(faults, true, transport), passes(faults, false, transport)]).toEqual([false, isSpared]);
  }
});
