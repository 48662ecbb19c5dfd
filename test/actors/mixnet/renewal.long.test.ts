/** Whole mixnets whose traffic is many times what one key accepts. */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { mixnetRun } from '../../support/networks/mixnet-runs.ts';
import { runInWorld } from '../../support/simulations/run-in-world.ts';

const busy = 'test/actors/mixnet/busy.yaml';
const tagsMax = 160;

it.each([[[]], [['mixnet.epoch=13s', 'mixnet.overlap=3s']]])('with %j, no honest packet is refused', async (set) => {
  const run = await mixnetRun(busy, 1, set);
  expect([run.warnings, run.broken, run.verdict.rejected]).toEqual([[], [], {}]);
  expect(run.of('mix-forwarded').filter(({ node }) => node === 'mix-01').length).toBeGreaterThan(3 * tagsMax);
  expect(run.of('mix-key-renewed').length).toBeGreaterThanOrEqual(10);
  expect(run.of('mix-message-answered')).toHaveLength(12);
});

it.each([
  [['mixnet.tagsMax=8'], 'tagsFull'],
  [['mixnet.queueMax=2'], 'mixFull'],
])('%j is warned of %s, which then happens', async (set, reason) => {
  const run = await mixnetRun(busy, 1, [...set, 'limits.virtualTime=15s']);
  expect(run.warnings).toEqual([expect.stringContaining(reason)]);
  expect(run.verdict.rejected).toHaveProperty(reason);
});

it('no packet is forwarded twice while keys are renewed, packets replayed and nodes killed', async () => {
  const set = ['mixnet.tagsMax=8', 'limits.virtualTime=20s'];
  const once = 'no mix forwards a packet twice';
  const forgetful = 'roles={ mix: ../test/actors/mixnet/planted/tags-in-memory.ts }';
  let renewals = 0;
  for (let seed = 1; seed <= 6; seed += 1) {
    const { broken, of } = await mixnetRun('scenarios/mixnet-chaos.yaml', seed, [...set, 'mixnet.epoch=15s']);
    expect(broken).not.toContain(once);
    renewals += of('mix-key-renewed').length;
  }
  expect(renewals).toBeGreaterThan(20);

  const renewing = ['mixnet.tagsMax=40', 'limits.virtualTime=16s'];
  expect((await mixnetRun('scenarios/mix-dies.yaml', 1, renewing)).broken).not.toContain(once);
  expect((await mixnetRun('scenarios/mix-dies.yaml', 1, [...renewing, forgetful])).broken).toContain(once);
});

it('a live mix forwards twice the limit of its first key, and refuses no packet', async () => {
  let forwarded = 0;
  let renewals = 0;
  // All nodes share one process, so a busy machine slows the senders as much as the news of a key.
  const { verdict } = await runInWorld(fileURLToPath(new URL('busy.yaml', import.meta.url)), {
    world: 'tcp',
    pack: 6,
    set: ['limits.virtualTime=400s'],
    until({ node, kind }) {
      if (node === 'mix-01' && kind === 'mix-forwarded') forwarded += 1;
      if (node === 'mix-01' && kind === 'mix-key-renewed') renewals += 1;
      return forwarded > 2 * tagsMax;
    },
  });
  expect(forwarded).toBeGreaterThan(2 * tagsMax);
  expect(renewals).toBeGreaterThanOrEqual(2);
  // On a busy machine a client retransmits a message, and then discards the second reply to it.
  expect(Object.keys(verdict.rejected).filter((reason) => reason !== 'spentReplyBlock')).toEqual([]);
});
