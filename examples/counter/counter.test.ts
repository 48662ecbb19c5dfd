/**
 * How to test a role of your own: the counter, by examples, by properties, against a model, and in
 * whole scenarios. docs/guides/testing.md tells what happens here. In an installed package the imports of
 * src/testing read `orrery/testing`.
 */
import { deepEqual } from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import {
  actorHarness,
  assertScenario,
  assertSearch,
  checkLinearizable,
  historyOf,
  messagesOf,
  modelTest,
  type HistoryEvent,
  type ModelStep,
} from 'orrery/testing';
import { afterAll, describe, expect, it } from 'vitest';
import { counter, counterClient, counterProtocol, hastyCounter } from './counter.ts';

const scenario = fileURLToPath(new URL('./counting.yaml', import.meta.url));
const increment = (life: number, request: number) => ({ kind: 'IncrementAsked', life, request });

describe('the counter, by example', () => {
  // docs: example
  it('answers once its disk has kept the count', () => {
    const actor = actorHarness(counter).hear('counter-client-00', increment(0, 1));
    expect(actor.sent).toEqual([]);
    expect(actor.saved().sent).toEqual([
      { to: 'counter-client-00', message: { kind: 'IncrementAnswered', life: 0, request: 1, total: 1 } },
    ]);
  });

  it('gives a repeated request its old answer, after a crash too', () => {
    const actor = actorHarness(counter).hear('counter-client-00', increment(0, 1)).saved().restart();
    actor.hear('counter-client-00', increment(0, 1));
    expect(actor.sent).toEqual([
      { to: 'counter-client-00', message: { kind: 'IncrementAnswered', life: 0, request: 1, total: 1 } },
    ]);
  });
  // docs: end
});

describe('the client, by property', () => {
  it('goes on at the one answer that it waits for, and at no other message', async () => {
    const others = fc.array(messagesOf(counterProtocol, { kinds: ['IncrementAnswered'] }), { maxLength: 5 });
    await fc.assert(
      fc.property(others, fc.nat(), (answers, seed) => {
        const sections = { counter: { increments: 2 } };
        const client = actorHarness(counterClient, { seed, nodes: { counter: 1 }, sections });
        for (const answer of answers) {
          const awaited = answer['life'] === 0 && answer['request'] === client.context['request'] && !client.finished;
          client.hear('counter-00', answer);
          expect(client.observed.some(({ kind }) => kind === 'increment-answered')).toBe(awaited);
        }
      }),
    );
  });
});

/** What a counter is, without crashes, disks and messages: a number, and what each client was last told. */
interface CounterModel {
  total: number;
  readonly told: Map<string, { request: number; total: number }>;
}

const answered = (request: number, total: number) => ({ kind: 'IncrementAnswered', life: 0, request, total });
const clients = fc.constantFrom('counter-client-00', 'counter-client-01');

const asksForOneMore = clients.map((client): ModelStep<CounterModel> => ({
  words: `${client} asks for one more`,
  take: (model, actor) => {
    const request = (model.told.get(client)?.request ?? 0) + 1;
    model.total += 1;
    model.told.set(client, { request, total: model.total });
    actor.hear(client, increment(0, request)).saved();
    deepEqual(actor.sent, [{ to: client, message: answered(request, model.total) }]);
  },
}));

const asksAgain = clients.map((client): ModelStep<CounterModel> => ({
  words: `${client} asks again`,
  possible: (model) => model.told.has(client),
  take: (model, actor) => {
    const told = model.told.get(client)!;
    actor.hear(client, increment(0, told.request));
    deepEqual(actor.sent, [{ to: client, message: answered(told.request, told.total) }]);
  },
}));

const crashes = fc.constant<ModelStep<CounterModel>>({
  words: 'the counter crashes',
  take: (_, actor) => void actor.restart(),
});

describe('the counter, against a model', () => {
  it('counts as a plain number does, through crashes', () => {
    const model = (): CounterModel => ({ total: 0, told: new Map() });
    const steps = [asksForOneMore, asksAgain, crashes];
    expect(() => modelTest({ model, actor: () => actorHarness(counter), steps })).not.toThrow();
  });
});

/** What the run's records mean: a client invokes an increment, and is given the total after it. */
const counts = (observations: Parameters<typeof historyOf>[0]) =>
  historyOf(observations, ({ node, kind, data }): HistoryEvent<'increment', number> | undefined => {
    const client = `${node} in life ${String(data['life'])}`;
    if (kind === 'increment-asked') return { kind: 'invoke', client, operation: 'increment' };
    return kind === 'increment-answered' ? { kind: 'return', client, result: data['total'] as number } : undefined;
  });

const counting = {
  start: 0,
  apply: (total: number) => ({ state: total + 1, result: total + 1 }),
  key: String,
  sameResult: Object.is,
};

describe('counter and clients, in whole runs', () => {
  it('count linearizably under drawn seeds, losses and faults', async () => {
    await assertScenario(
      {
        scenario,
        settings: { 'network.loss': fc.integer({ min: 0, max: 20 }).map((percent) => `${percent}%`) },
        faults: { kinds: ['kill', 'powerOff', 'pause', 'partition', 'link'], untilMs: 2_000 },
        require: ({ observations }) => {
          const { verdict } = checkLinearizable(counts(observations), counting, { timeMsMax: 1_000 });
          expect(verdict).toBe('linearizable');
        },
      },
      { numRuns: 40 },
    );
  });
});

describe('the hasty counter and clients, in whole runs', () => {
  const keepIn = mkdtempSync(join(tmpdir(), 'counter-'));
  afterAll(() => rmSync(keepIn, { recursive: true }));

  // docs: hasty
  it('are found out when the counter answers before its disk has kept anything', async () => {
    const faults = { kinds: ['kill'] as const, untilMs: 2_000 };
    const failing = assertScenario({ scenario, roles: [hastyCounter], faults, keepIn }, { seed: 1 });
    await expect(failing).rejects.toThrow(/"each total is given once"/u);
    expect(readdirSync(keepIn)).toEqual([expect.stringMatching(/^counting-shrunk-[0-9a-f]{8}\.yaml$/u)]);
  });
  // docs: end
});

// docs: search
it('survives a guided search', async () => {
  await assertSearch(scenario, { runs: 100 });
});
// docs: end
