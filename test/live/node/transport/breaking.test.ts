import { expect, it, onTestFinished } from 'vitest';
import { LiveNodes, secretOf } from '../../../support/live/live-nodes.ts';
import { RawPeer } from '../../../support/live/raw-peer.ts';

/**
 * A peer that stops reading and then breaks off in the very moment in which it reads again has ended
 * whole processes (js-libp2p issue 3512): libp2p went on writing in a microtask that nobody caught.
 * An error outside of every test fails the run, so that it is enough to be here at the end.
 */
it('survives peers that break off while they are full', async () => {
  const nodes = await LiveNodes.of('tcp', 2);
  const a = await nodes.start(0);
  const raw = await RawPeer.of(secretOf('peer-01'));
  onTestFinished(() => raw.stop());
  const { promise: isFull, resolve: full } = Promise.withResolvers<void>();
  const roundsMax = 20;
  let rounds = 0;
  await raw.node.handle('/orrery/echo/1', (stream, connection) => {
    stream.pause();
    // The window is full when as much has come as the sender may send without an answer.
    const look = setInterval(() => {
      if (stream.readBufferLength < 250_000) return;
      clearInterval(look);
      stream.resume();
      if (rounds % 2 === 0) connection.abort(new Error('in the middle of it'));
      else stream.abort(new Error('in the middle of it'));
      rounds += 1;
      if (rounds === roundsMax) full();
    }, 1);
  });
  const again = async (): Promise<void> => {
    for (let round = 0; round < roundsMax; round += 1) {
      const before = a.happened.length;
      const connection = await raw.connect(a.transport.addresses[0]!);
      const isClosed = new Promise((resolve) => connection.addEventListener('close', resolve));
      await a.until(() => a.happened.length > before);
      for (let index = 0; index < 40; index += 1) a.send('peer-01', 'x'.repeat(30_000));
      await a.until(() => a.happened.length > before + 1);
      await isClosed;
    }
  };
  await Promise.all([again(), isFull]);
  expect(new Set(a.happened)).toEqual(new Set(['up peer-01', 'down peer-01 reset']));
});
