import { expect, test, vi } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import type { SectionDefinition } from '../../src/authoring/protocols/define.ts';
import { BlobStore, type BlobRef } from '../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { SectionCache } from '../../src/scenario/section-cache.ts';
import { resolved } from './reading.ts';

const shipped = createRegistry(systems);
const text = 'name: cached\nnodes: { gossiper: 4 }\nexpect: [{ sometimes: gossiper-started }]\n';

function cacheOfGossip() {
  const prepare = vi.fn<NonNullable<SectionDefinition['prepare']>>((section, input) => ({
    ...section,
    data: input.write(Uint8Array.of(7)),
  }));
  const sections = new Map(shipped.sections).set('gossip', { ...shipped.sections.get('gossip')!, prepare });
  const usual = { seed: 1, sets: [] as string[], registry: { ...shipped, sections }, files: new Map() };
  const cache = new SectionCache();
  function run(changes: Partial<typeof usual> = {}) {
    const { seed, sets, registry, files } = { ...usual, ...changes };
    const blobs = new BlobStore(sha256Node);
    const scenario = resolved(text, sets, { seed }, shipped);
    const { gossip } = cache.prepare(scenario, registry, { files, gunzip: (bytes) => bytes }, blobs);
    return { gossip: gossip!, blobs: blobs.save(), data: blobs.get(gossip!['data'] as BlobRef) };
  }
  return { prepare, run, registry: usual.registry };
}

test('later seeds get the sections and blobs of the first, whatever a run did to its own', () => {
  const { prepare, run } = cacheOfGossip();
  const expected = cacheOfGossip().run();
  for (const seed of [1, 2, 3]) {
    const prepared = run({ seed });
    expect(prepared).toEqual(expected);
    Object.assign(prepared.gossip, { tellers: 99 });
  }
  expect(prepare).toHaveBeenCalledOnce();
});

test("what a user's task does to prepared data stays within its run", () => {
  const { run, registry } = cacheOfGossip();
  const withOwn = { ...registry, own: new Set(['mine']) };
  expect([1, 2, 3].map((seed) => run({ seed, registry: withOwn }).data[0]!++)).toEqual([7, 7, 7]);
});

test('other options, nodes, files or roles are prepared anew', () => {
  const { prepare, run, registry } = cacheOfGossip();
  const changes = [
    { sets: ['gossip.rumours=17'] },
    { sets: ['nodes.gossiper=5'] },
    { files: new Map() },
    { registry: { ...registry } },
  ];
  for (const change of changes) {
    run();
    run(change);
  }
  expect(prepare).toHaveBeenCalledTimes(2 * changes.length);
});
