/** In a simulation, the processes of a packed program end when no node that has called them may still use them. */

import { expect, test, vi } from 'vitest';
import { ProgramRunner } from '../../src/compute/program-runner.ts';
import { askProgram } from '../../src/kernel/user-code/programs.ts';

function simulate(isPacked: boolean) {
  const pool = {
    isLive: false,
    call: () => Promise.resolve({ head: {}, body: new Uint8Array(0) }),
    release: vi.fn<() => void>(),
    stopIdle: vi.fn<() => void>(),
    stopSiteOf: vi.fn<(node: string) => void>(),
  };
  const definition = { key: 'bundle', isPacked, processes: 1, timeoutMs: 1_000 };
  const runner = new ProgramRunner({ definition, pool, digest: '' } as never).beside(() => ({}) as never)({} as never);
  const task = {
    name: 'train',
    version: 1,
    asksProgram: () => true,
    run: () => askProgram(() => ({ head: {}, body: [] })).head,
  };
  const train = (node: string, clears: number) => runner.begin(task as never, node, { node, clears } as never).ready();
  const clear = async (node: string) => {
    runner.clear!(node as never);
    await new Promise(setImmediate);
  };
  return { pool, train, clear };
}

test.each([
  [true, 1],
  [false, 0],
])('shared processes end with their last user if the program is packed: %s', async (isPacked, stops) => {
  const { pool, train, clear } = simulate(isPacked);
  await train('peer-00', 0);
  await train('peer-01', 0);
  await clear('peer-00');
  expect(pool.stopIdle).not.toHaveBeenCalled();
  await clear('peer-01');
  expect(pool.stopIdle).toHaveBeenCalledTimes(stops);
  expect(pool.stopSiteOf.mock.calls).toEqual(isPacked ? [] : [['peer-00'], ['peer-01']]);
});

test("a node's own process ends at once, and not at the node's next call", async () => {
  const { pool, train, clear } = simulate(true);
  await train('peer-00', 1);
  expect(pool.release).not.toHaveBeenCalled();
  await clear('peer-00');
  expect(pool.release).toHaveBeenCalledOnce();
});
