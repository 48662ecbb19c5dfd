/** The export as lines of JSON: everything is there, and each step names the one that led to it. */
import { beforeAll, expect, it } from 'vitest';
import { exported, jsonLinesIn, recordStorm, stepsOf, type StepLine } from './exported.ts';

const recorded = await recordStorm();
let steps: readonly StepLine[];

beforeAll(async () => {
  steps = await stepsOf(recorded.folder);
});

it('has every step, hit and observation of the run, in order', async () => {
  const { verdict } = recorded.result;
  const lines = jsonLinesIn(await exported(recorded.folder, 'jsonl')) as Record<string, unknown>[];
  expect(lines[0]).toMatchObject({
    kind: 'run',
    format: 1,
    scenario: 'storm',
    seed: 1,
    world: 'sim',
    trace: verdict.trace,
  });
  expect(steps.length).toBe(verdict.events);
  expect(steps.filter(({ event }) => event.from !== undefined).length).toBe(verdict.messages);
  expect(steps.every(({ step }, index) => index === 0 || step > steps[index - 1]!.step)).toBe(true);
  for (const [fault, hits] of Object.entries(verdict.faultHits)) {
    expect(lines.filter((line) => line['kind'] === 'hit' && line['fault'] === fault).length, fault).toBe(hits);
  }
  const killed = lines.filter((line) => line['kind'] === 'observation' && line['observation'] === 'world-killed');
  expect(killed.map(({ node }) => node)).toContain('worker-07');
  expect(steps.flatMap(({ observations }) => observations).map(({ observation }) => observation)).toContain(
    'round-opened',
  );
});

it('names the step that sent a message, by the frame that brought the same content', () => {
  const frames = new Map(
    steps.flatMap(({ step, node, sent }) => sent.map((frame) => [frame.frame, { ...frame, step, node }] as const)),
  );
  const arrivals = steps.filter(({ event }) => event.from !== undefined);
  for (const { node, event, cause } of arrivals) {
    const frame = frames.get(cause?.frame ?? 0);
    expect({ from: frame?.node, to: frame?.to, message: frame?.message, step: frame?.step }).toEqual({
      from: event.from,
      to: node,
      message: event.message,
      step: cause?.step,
    });
  }
  expect(new Set(arrivals.map(({ cause }) => cause!.frame)).size).toBe(arrivals.length);
});

it('names the step that armed a timer, wrote or computed', () => {
  const byNumber = new Map(steps.map((step) => [step.step, step]));
  const waits = new Set<string>();
  for (const { node, event, cause } of steps) {
    if (cause === null || cause.waitedFor === 'message') continue;
    const asking = byNumber.get(cause.step)!;
    waits.add(cause.waitedFor);
    const commands = asking.commands.map((command) => (command.type === 'arm' ? command.event : command.type));
    const wanted = { timer: event.type, disk: 'save', computation: 'compute', start: asking.event.type }[
      cause.waitedFor
    ];
    expect({ node: asking.node, asked: [asking.event.type, ...commands] }).toEqual({
      node,
      asked: expect.arrayContaining([wanted]),
    });
  }
  const alone = new Set(steps.filter(({ cause }) => cause === null).map(({ event }) => event.type));
  expect([...alone].sort()).toEqual(['linkDown', 'linkUp', 'start']);
  expect([...waits].sort()).toEqual(['computation', 'disk', 'start', 'timer']);
});
