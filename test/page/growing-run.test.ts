/** What the page makes of a run that goes on while somebody looks at it, or that another one takes the place of. */
import { signal } from '@preact/signals';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Client } from '../../page/state/client.ts';
import { EventLoader } from '../../page/state/event-on-page.ts';
import { Explorer } from '../../page/state/explorer.ts';
import { follow } from '../../page/state/following.ts';
import { eventsHeldMax, RunOnPage } from '../../page/state/run-on-page.ts';
import { noFilter } from '../../page/trace/event-filter.ts';
import { densityFor, eventColumnsFor, noCause } from '../../src/explorer/event-columns.ts';
import { syntheticSummary } from './synthetic-run.ts';

const name = 'synthetic/1.tmp';
const usBetween = 10;

/** A server with one run, which goes on: an event every ten microseconds. */
class GrowingRun extends Client {
  events = 100;
  /** How much later all of it happens: another run in the same place has another one. */
  delayUs = 0;
  /** Events that happen while an answer is on its way. */
  meanwhile = 0;
  refusal: string | undefined;
  readonly asked: string[] = [];

  override async json<Answer>(path: string): Promise<Answer> {
    this.asked.push(path);
    if (this.refusal !== undefined) throw new Error(this.refusal);
    const summary = { ...syntheticSummary(this.events, (this.events - 1) * usBetween), run: name, verdict: null };
    return (path.includes('/events/') ? { role: 'worker', atUs: 0 } : summary) as Answer;
  }

  override async bytes(path: string): Promise<ArrayBuffer> {
    if (this.refusal !== undefined) throw new Error(this.refusal);
    const wanted = new URL(path, 'http://page/').searchParams;
    if (path.includes('/density')) {
      return densityFor({
        fromUs: 0,
        toUs: Number(wanted.get('toUs')),
        nodes: 50,
        buckets: Number(wanted.get('buckets')),
      }).bytes.buffer;
    }
    const from = Number(wanted.get('from') ?? 0);
    const total = Math.max(0, this.events - from);
    const { bytes, columns } = eventColumnsFor(Math.min(total, eventsHeldMax), total);
    columns.event.forEach((_, place) => {
      columns.event[place] = from + place;
      columns.atUs[place] = (from + place) * usBetween + this.delayUs;
    });
    columns.cause.fill(noCause);
    this.events += this.meanwhile;
    return bytes.buffer;
  }
}

let served: GrowingRun;
let explorer: Explorer;

beforeEach(() => {
  served = new GrowingRun('');
  // Nothing is simulated here.
  explorer = new Explorer(served, {} as Explorer['simulator']);
});

afterEach(() => void vi.useRealTimers());

const open = (): Promise<RunOnPage> => RunOnPage.open(served.source, name, signal(noFilter));

it('an event is asked for once, however often its run grows', async () => {
  const run = (explorer.run.value = await open());
  const leave = new EventLoader(explorer).follow();
  explorer.select(run, 7);
  for (let growths = 0; growths < 3; growths += 1) {
    served.events += 10;
    await run.grow();
  }
  leave();
  expect(run.window.value.columns.count).toBe(130);
  expect(served.asked.filter((path) => path.endsWith('/events/7'))).toHaveLength(1);
});

it('a run with fewer events than before is another one, and is opened anew', async () => {
  const run = await open();
  served.events = 20;
  expect(await run.grow()).toBe(name);
  expect(run.window.value.columns.count).toBe(100);
});

it.each([100, 3 * eventsHeldMax])(
  'a run that has overtaken the one of %i events whose place it took is opened anew',
  async (events) => {
    served.events = events;
    const run = await open();
    served.events += 10;
    expect(await run.grow()).toBeUndefined();
    served.events += 10;
    served.delayUs = 1;
    expect(await run.grow()).toBe(name);
  },
);

it('what happened while events were on their way is not taken for held once the run is too long to be held whole', async () => {
  served.events = eventsHeldMax - 100;
  served.meanwhile = 10;
  const run = await open();
  const last = (eventsHeldMax - 101) * usBetween;
  served.events = eventsHeldMax + 100;
  await run.grow();
  expect(run.isWhole).toBe(false);
  expect(run.holds({ from: 0, to: last - 1 })).toBe(true);
  expect(run.holds({ from: 0, to: last + 5 * usBetween })).toBe(false);
});

it('that the server did not answer is said until it answers again', async () => {
  vi.useFakeTimers();
  const run = (explorer.run.value = await open());
  const following = follow(explorer, run);
  served.refusal = 'The server does not answer.';
  await vi.advanceTimersByTimeAsync(1_000);
  expect(explorer.error.value).toBe(served.refusal);
  served.refusal = undefined;
  await vi.advanceTimersByTimeAsync(10_000);
  expect(explorer.error.value).toBeUndefined();
  explorer.run.value = undefined;
  await vi.advanceTimersByTimeAsync(10_000);
  await following;
});
