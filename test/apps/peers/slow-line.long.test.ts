/** Live peers at 100 kbit/s and 600 ms. One frame of their shard outlasts every time-out of the go-p2p network. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { eventually, introduce, livePeer } from './live-peers.ts';

const tickMs = 100;
const bytesPerTick = 1_250;
const latencyTicks = 6;

function relaySlowly(from: Socket, to: Socket): void {
  const underWay = Array<Buffer | null>(latencyTicks).fill(null);
  const timer = setInterval(() => {
    underWay.push(from.read(Math.min(bytesPerTick, from.readableLength)) as Buffer | null);
    const arrived = underWay.shift();
    if (arrived) to.write(arrived);
  }, tickMs);
  from.on('error', () => from.destroy());
  from.on('close', () => {
    clearInterval(timer);
    to.destroy();
  });
  onTestFinished(() => void from.destroy());
}

test('a shard of a whole bundle arrives, and its worker counts', async () => {
  const [alice, bob] = [await livePeer(), await livePeer()];
  const invitation = new URL(alice.invitation);
  const port = Number(invitation.port);
  let relayedBytes = (): number => 0;
  const line = createServer((near) => {
    const far = connect(port, '127.0.0.1');
    relayedBytes = () => near.bytesWritten;
    relaySlowly(near, far);
    relaySlowly(far, near);
  });
  await once(line.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void line.close());
  invitation.port = String((line.address() as AddressInfo).port);

  await introduce({ ...alice, invitation: invitation.href }, bob, 'bob');
  await bob.ask('work authorize alice');
  expect(await alice.ask('dataset distribute --samples 1400')).toMatchObject({ shards: [{ delivered: true }] });
  expect(relayedBytes()).toBeGreaterThan(700 * 28 * 28);
  await alice.ask('training start --rounds 1');
  await eventually(() => alice.ask('training status')).toMatchObject({ phase: 'finished', problem: null });
});
