/** The example of docs/systems/peers/work.md on two live peers. Its shard needs a bundle of the full size. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Training } from '../../../src/apps/peers/views.ts';
import { blocksOf } from '../../docs/pages.ts';
import { eventually, livePeer } from './live-peers.ts';

const manual = readFileSync(new URL('../../../docs/systems/peers/work.md', import.meta.url), 'utf8');

test.each(['hardened', 'compatible'])(
  'a training with the handshake %s outlasts a restart of its coordinator',
  async (handshake) => {
    const peers = { alice: await livePeer(), bob: await livePeer() };
    for (const peer of Object.values(peers)) await peer.ask('encryption set --handshake', handshake);
    // Alice dials, because she comes back on another port.
    await peers.alice.ask('key-exchange start --peer bob', peers.bob.invitation);
    await peers.bob.ask('key-exchange accept --name alice', peers.alice.fingerprint);
    await eventually(() => peers.alice.ask('key-exchange start --peer bob')).toMatchObject({ status: 'connected' });
    for (const [, name, line] of blocksOf(manual, 'console')[0]!.matchAll(/^(alice|bob)\$ orrery peer (.+)/gmu)) {
      await peers[name as 'alice'].ask(line!);
    }
    await eventually(async () => (await peers.alice.ask<Training>('training status')).round).toBeGreaterThan(1);
    await peers.alice.stop();
    const alice = await livePeer(peers.alice.folder);
    await eventually(() => alice.ask('training status')).toMatchObject({ phase: 'finished', problem: null });
    const { curve } = await alice.ask<Training>('training status');
    expect(curve.map(({ round }) => round)).toEqual([...Array(21).keys()]);
    expect(curve.at(-1)!.accuracy).toBeGreaterThan(0.85);
  },
);
