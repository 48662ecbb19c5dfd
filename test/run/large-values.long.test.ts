/** Runs with large values in every world, and the tools that read their folders. */
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { ValueMap } from '../../src/kernel/codec.ts';
import { payloads } from '../support/actors/large-roles.ts';
import { command } from '../support/live/live-run.ts';
import { endOf, runInWorld } from '../support/simulations/run-in-world.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

it.each(['sim', 'memory', 'tcp'] as const)(
  'in the world %s they arrive in order, are stored once, and replay',
  async (world) => {
    const place = temporaryFolder();
    const [file, roles] = [join(place, 'parcels.yaml'), join(import.meta.dirname, '../support/actors/large-roles.ts')];
    const scenario = {
      name: 'parcels',
      roles: { giver: roles, taker: roles },
      nodes: { giver: 1, taker: 1 },
    };
    writeFileSync(file, JSON.stringify({ ...scenario, expect: [{ sometimes: 'got' }] }));
    const got: ValueMap[] = [];
    const result = await runInWorld(file, {
      world,
      pack: 5,
      place,
      until({ kind, data }) {
        if (kind === 'got') got.push(data);
        return false;
      },
    });
    expect(endOf(result)).toBe('pass');
    expect(got).toEqual(Array.from({ length: 2 * payloads.length }, (_, n) => ({ n, isIntact: true })));
    // The payloads have 1.3 MB, and each is sent twice and received twice.
    for (const name of ['trace', 'journal.jsonl']) expect(statSync(join(place, 'run', name)).size).toBeLessThan(2e6);
    expect(await command('replay', join(place, 'run'))).toMatchObject({ exitCode: 0 });
  },
);
