/**
 * The log for ShiViz, read as its documentation says: by the expression in the first line, with clocks that
 * begin at 1, count up by 1, and know exactly what can have been known.
 */
import { beforeAll, expect, it } from 'vitest';
import { exported, recordStorm, stepsOf, type StepLine } from './exported.ts';

interface LogEvent {
  readonly host: string;
  readonly clock: Readonly<Record<string, number>>;
  readonly event: string;
}

const { folder } = await recordStorm();
let log: readonly LogEvent[];

function eventsOf(text: string): LogEvent[] {
  const [expression, delimiter, ...rest] = text.split('\n');
  expect(delimiter).toBe('');
  return [...rest.join('\n').matchAll(new RegExp(expression!, 'gu'))].map(({ groups }) => ({
    host: groups!['host']!,
    event: groups!['event']!,
    clock: JSON.parse(groups!['clock']!) as Record<string, number>,
  }));
}

beforeAll(async () => {
  log = eventsOf((await exported(folder, 'shiviz')).toString('utf8'));
});

it('has an event a step, and each host counts its own from 1', async () => {
  const steps = await stepsOf(folder);
  expect(log.map(({ host }) => host)).toEqual(steps.map(({ node }) => node));
  const counts = new Map<string, number>();
  for (const { host, clock } of log) {
    counts.set(host, (counts.get(host) ?? 0) + 1);
    expect(clock[host]).toBe(counts.get(host));
  }
});

it('knows of each host as many events as lie in the past of an event, and not one more', async () => {
  const steps = await stepsOf(folder);
  const parents = parentsOf(steps);
  for (let place = steps.length - 1; place > 0; place -= 97) {
    const past = new Set([place]);
    for (const one of past) for (const parent of parents[one]!) past.add(parent);
    const known: Record<string, number> = {};
    for (const one of past) known[log[one]!.host] = (known[log[one]!.host] ?? 0) + 1;
    expect(log[place]!.clock).toEqual(known);
  }
});

/** By their places: the step of the same node before each one, and the one that sent its message. */
function parentsOf(steps: readonly StepLine[]): number[][] {
  const places = new Map(steps.map(({ step }, place) => [step, place]));
  const latest = new Map<string, number>();
  return steps.map(({ node, cause }, place) => {
    const before = latest.get(node);
    latest.set(node, place);
    const sender = cause?.waitedFor === 'message' ? [places.get(cause.step)!] : [];
    return before === undefined ? sender : [before, ...sender];
  });
}
