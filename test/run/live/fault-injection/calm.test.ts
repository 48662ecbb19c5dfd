/** When the calls of a live run say that it is over. The clock is a fake one. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { LiveCalls } from '../../../../src/run/live/fault-injection/live-calls.ts';
import { createRegistry } from '../../../../src/scenario/registry.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

test.for([0, 3_000])('a run is over one calm second after a fault that ends at %i ms', (faultEndsMs) => {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const scenario = { seed: 1, salt: 0, nodes: {}, wrap: {}, faults: [], expect: [] };
  const network = {
    scenario,
    registry: createRegistry(systems),
    sections: {},
    peers: [],
    now: () => Date.now() * 1_000,
  };
  let overAtMs;
  const nodes = {
    isChanging: () => Date.now() <= faultEndsMs,
    idle: (isOver) => (overAtMs ??= isOver ? Date.now() : undefined),
    failed: expect.unreachable,
  };
  const plan = { written: [], workloads: [], endsAfterUs: 1_000_000 };
  const calls = new LiveCalls(plan, { network, place: temporaryFolder() }, nodes);
  calls.begin();
  vi.advanceTimersByTime(10_000);
  calls.close();

  // The run looks every 20 ms.
  expect(overAtMs).toBe(faultEndsMs + 1_020);
});
