/** What a fault injector does when faults, starts and ends of nodes get into each other's way. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Fault, FaultEffect, Trigger } from '../../../../src/faults/faults.ts';
import { seedKey } from '../../../../src/kernel/draws.ts';
import type { NodeId } from '../../../../src/kernel/ids.ts';
import type { Standing } from '../../../../src/live/node/host/orders.ts';
import { FaultInjector } from '../../../../src/run/live/fault-injection/fault-injector.ts';
import type { Launcher } from '../../../../src/run/live/fault-injection/launcher.ts';

const node = 'worker-00';
const who = { kind: 'nodes', nodes: [node] } as const;

/** A fault at a number of milliseconds, or at an observation. */
function fault(id: string, when: number | string, effect: FaultEffect): Fault {
  const trigger: Trigger =
    typeof when === 'number'
      ? { kind: 'time', atUs: when * 1_000 }
      : { kind: 'record', record: when, where: {}, offsetUs: 0 };
  return { id, trigger, effect, drawn: false };
}

/**
 * Conducts one node, and perhaps a `mate` on its machine. They start at once unless the test has them wait; `said` has
 * what the launcher was told.
 */
class Rehearsal {
  readonly said: string[] = [];
  /** What the node was told that stands, when it started last. */
  standing: Standing | undefined;
  readonly injector: FaultInjector;
  /** What a start, or the death of the first node, waits for. */
  starting: Promise<void> = Promise.resolve();
  dying: Promise<void> = Promise.resolve();
  #lives = 0;
  readonly #nodes: readonly NodeId[];

  constructor(faults: readonly Fault[], mate?: NodeId) {
    this.#nodes = mate === undefined ? [node] : [node, mate];
    const machines = mate === undefined ? undefined : [this.#nodes];
    const now = (): number => Date.now() * 1_000;
    const options = { nodes: this.#nodes, concluding: [node], faults, root: seedKey(1, 0), now, note: () => {} };
    this.injector = new FaultInjector({ ...options, machines, launcher: this.#launcher() });
  }

  #launcher(): Launcher {
    const say =
      (what: string) =>
      (id: NodeId): void =>
        void this.said.push(`${what} ${id}`);
    return {
      start: async (id, standing) => {
        this.standing = standing;
        say('start')(id);
        await this.starting;
        this.injector.hear(id, { kind: 'started', incarnation: this.#lives++, addresses: [] });
      },
      kill: async (id) => {
        say('kill')(id);
        if (id === node) await this.dying;
      },
      order: (_id, order) =>
        void this.said.push(order.kind === 'frames' ? `${order.faults.rules.length} rules` : order.kind),
      pause: say('pause'),
      resume: say('resume'),
      stop: async () => {},
      close: async () => {},
    };
  }

  /** Begins the run, and forgets what was said up to then. */
  async begin(): Promise<void> {
    for (const id of this.#nodes) await this.injector.start(id);
    this.injector.begin();
    this.said.length = 0;
  }
}

const passes = (milliseconds: number): Promise<unknown> => vi.advanceTimersByTimeAsync(milliseconds);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('a node that dies while its run ends is not started again', async () => {
  const run = new Rehearsal([fault('fall', 10, { kind: 'kill', who, restartAfterUs: 5_000 })]);
  await run.begin();
  const { promise, resolve: isDead } = Promise.withResolvers<void>();
  run.dying = promise;
  await passes(10);
  run.injector.close();
  isDead();
  await passes(1_000);
  expect(run.said).toEqual(['kill worker-00']);
});

test('a node that had finished before it could be killed ends the run, and does not return', async () => {
  const run = new Rehearsal([fault('fall', 10, { kind: 'kill', who, restartAfterUs: 5_000 })]);
  await run.begin();
  const { promise, resolve: isDead } = Promise.withResolvers<void>();
  run.dying = promise;
  await passes(10);
  run.injector.hear(node, { kind: 'ended', how: 'finished', words: '' });
  isDead();
  await passes(1_000);
  expect(run.said).toEqual(['kill worker-00']);
  expect(await run.injector.ended).toEqual({ kind: 'concluded' });
});

test('a restart that another one overtook brings nobody back who was killed for good', async () => {
  const run = new Rehearsal([
    fault('fall', 10, { kind: 'kill', who, restartAfterUs: 50_000 }),
    fault('early', 20, { kind: 'restart', who }),
    fault('end', 40, { kind: 'kill', who }),
  ]);
  await run.begin();
  await passes(1_000);
  expect(run.said).toEqual(['kill worker-00', 'start worker-00', 'kill worker-00']);
  expect(await run.injector.ended).toEqual({ kind: 'concluded' });
});

test('what strikes a node that is starting strikes it as soon as it has, and the run can end', async () => {
  const run = new Rehearsal([
    fault('fall', 10, { kind: 'restart', who }),
    fault('nap', 20, { kind: 'pause', who, forUs: 10_000 }),
    fault('again', 20, { kind: 'restart', who }),
  ]);
  await run.begin();
  const { promise, resolve: isUp } = Promise.withResolvers<void>();
  run.starting = promise;
  await passes(100);
  isUp();
  await passes(10);
  run.injector.hear(node, { kind: 'ended', how: 'finished', words: '' });
  expect(run.said).toEqual(['kill worker-00', 'start worker-00', 'kill worker-00', 'start worker-00']);
  expect(await run.injector.ended).toEqual({ kind: 'concluded' });
});

test('of two pauses that overlap the later end counts', async () => {
  const pause = (forUs: number): FaultEffect => ({ kind: 'pause', who, forUs });
  const run = new Rehearsal([fault('short', 10, pause(20_000)), fault('long', 20, pause(50_000))]);
  await run.begin();
  await passes(60);
  expect(run.said).toEqual(['pause worker-00', 'pause worker-00']);
  await passes(20);
  expect(run.said.at(-1)).toBe('resume worker-00');
});

test('a fault that ends while a node starts is over for that node, too', async () => {
  const run = new Rehearsal([
    fault('gate', 10, { kind: 'gate', from: who, to: who, forUs: 50_000 }),
    fault('full', 10, { kind: 'disk', who, disk: { full: true }, forUs: 50_000 }),
    fault('fall', 20, { kind: 'restart', who }),
  ]);
  await run.begin();
  const { promise, resolve: isUp } = Promise.withResolvers<void>();
  run.starting = promise;
  await passes(100);
  run.said.length = 0;
  isUp();
  await passes(1);
  expect(run.said.sort()).toEqual(['0 rules', 'disk', 'release']);
});

test('when its run is over a node that stands still may go on, and nothing strikes it', async () => {
  const run = new Rehearsal([fault('dark', 'round-committed', { kind: 'powerOff', who })]);
  await run.begin();
  run.injector.close();
  run.injector.hear(node, { kind: 'observed', at: 0, record: 'round-committed', data: {}, awaits: 1 });
  expect(run.said).toEqual(['carryOn']);
});

test('a node that cannot start ends the run by its name', async () => {
  const run = new Rehearsal([]);
  run.starting = Promise.reject(new Error('its port is taken'));
  await run.injector.start(node);
  expect(await run.injector.ended).toEqual({ kind: 'crashed', node, words: 'its port is taken' });
});

test('a node that returns has the time that all faults gave its clock, whatever other faults have ended meanwhile', async () => {
  const run = new Rehearsal([
    fault('slow disk', 10, { kind: 'disk', who, disk: { slowFactor: 2 }, forUs: 20_000 }),
    fault('jump', 20, { kind: 'clock', who, clock: { jumpUs: 1_000_000 } }),
    fault('second jump', 40, { kind: 'clock', who, clock: { jumpUs: 5_000_000 } }),
    fault('fall', 50, { kind: 'kill', who, restartAfterUs: 5_000 }),
  ]);
  await run.begin();
  await passes(100);
  const clocks = run.standing!.orders.filter(({ kind }) => kind === 'clock');
  expect(clocks).toHaveLength(2);
});

test('the nodes of a machine return together, also if one takes longer to die', async () => {
  const run = new Rehearsal([fault('fall', 10, { kind: 'kill', who, restartAfterUs: 5_000 })], 'worker-01');
  await run.begin();
  const { promise, resolve: isDead } = Promise.withResolvers<void>();
  run.dying = promise;
  await passes(40);
  expect(run.said.splice(0)).toEqual(['kill worker-00', 'kill worker-01']);
  isDead();
  await passes(0);
  expect(run.said).toEqual(['start worker-00', 'start worker-01']);
});
