/**
 * The contract of Transport, Clock, Store and Compute, run by the simulator and by the live worlds.
 *
 * Each case is a scenario that a person can run as well: `orrery run test/contract/cases/break.yaml --world tcp`.
 * A fault that needs a connection waits for the first parcel, because a dial takes any time on a busy machine.
 * What it demands are the promises of its story (parcels.ts), so that one judge speaks for all worlds. Over TCP only
 * a few run here, in one process; the long tests run all of them there, with senders and receivers in different processes.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { endOf, runInWorld } from '../support/simulations/run-in-world.ts';
import { contractCases } from './contract-cases.ts';

/** Each story promises order, saves before sends and silent alarms; these break connections and nodes besides. */
const soonestOverTcp = new Set(['break', 'restart', 'datagram-duplicate']);

// Live cases mostly wait, in real time, and so pass the time together.
describe.concurrent.each(['sim', 'memory', 'tcp'] as const)('in the world %s', (world) => {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-contract-'));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  it.each(contractCases.filter(([name]) => world !== 'tcp' || soonestOverTcp.has(name)))('%s', async (name, file) => {
    expect(endOf(await runInWorld(file, { world, pack: 9, place: join(folder, name) }))).toBe('pass');
  });
});
