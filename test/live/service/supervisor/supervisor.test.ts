/** The supervisor of one actor, with incarnations that begin and end when the test says so. */
import { expect, test } from 'vitest';
import type { LiveNode } from '../../../../src/live/node/host/live-node.ts';
import type { NodeEnd } from '../../../../src/live/service/node-end.ts';
import { Supervisor } from '../../../../src/live/service/supervisor/supervisor.ts';

/** Each incarnation answers any operation with its number. The one numbered `failing` cannot begin. */
function supervised(start: 'now' | 'stay' | 'demand', failing?: number) {
  const events: string[] = [];
  let lives = 0;
  const supervisor = new Supervisor({
    start,
    async begin(report) {
      const life = (lives += 1);
      if (life === failing) throw new Error('no port');
      events.push(`begin ${life}`);
      const node = { hasEnded: false, stop: () => end('stopped'), operate: () => ({ result: life }) };
      const end = (how: NodeEnd['how']): void => {
        node.hasEnded = true;
        report({ kind: 'ended', how, words: how });
      };
      return { life, end, node: node as unknown as LiveNode };
    },
    release: ({ life }) => void events.push(`release ${life}`),
  });
  const launch = () => supervisor.launch((words) => new Error(words));
  return { supervisor, events, launch, ask: () => supervisor.operate('life', {}, []) };
}

test('an operation during a restart goes to the next incarnation, which begins after the last is released', async () => {
  const { supervisor, events, launch, ask } = supervised('now');
  const { stop } = await launch();
  supervisor.restart();
  supervisor.restart();
  expect(await ask()).toEqual({ result: 2 });

  await stop();
  expect(events).toEqual(['begin 1', 'release 1', 'begin 2', 'release 2']);
  expect(await ask()).toEqual({ declined: 'nodeStopped' });
});

test('a restart that is asked for while an incarnation begins is not lost', async () => {
  const { supervisor, launch, ask } = supervised('now');
  const launched = launch();
  supervisor.restart();
  await launched;
  expect(await ask()).toEqual({ result: 2 });
});

test.each(['stay', 'demand'] as const)(
  'with %s, a resting actor is woken by start, and not by restart',
  async (start) => {
    const { supervisor, launch, ask } = supervised(start);
    const stopping = new AbortController();
    const ended = supervisor.run(stopping.signal);
    (await supervisor.running())?.end('finished');
    expect(await ask()).toEqual({ declined: 'nodeStopped' });

    supervisor.restart();
    expect(supervisor.phase).toBe('resting');
    supervisor.start();
    expect(await ask()).toEqual({ result: start === 'stay' ? 2 : 1 });
    stopping.abort();
    expect(await ended).toMatchObject({ how: 'stopped' });
    await expect(launch()).rejects.toThrow('runs once');
  },
);

test('a crash and a failed start reach the caller, and leave no operation waiting', async () => {
  await expect(supervised('now', 1).launch()).rejects.toThrow('no port');

  const later = supervised('now', 2);
  const { failure } = await later.launch();
  later.supervisor.restart();
  expect(await later.ask()).toEqual({ declined: 'nodeStopped' });
  await expect(failure).rejects.toThrow('no port');

  const crashing = supervised('stay');
  const launched = await crashing.launch();
  crashing.supervisor.current!.end('crashed');
  await expect(launched.failure).rejects.toThrow('crashed');
});
