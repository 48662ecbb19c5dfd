import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { counter, hastyCounter } from '../../examples/counter/counter.ts';
import type { RoleDefinition } from '../../src/authoring/actors/define.ts';
import { actorHarness, type ActorHarness } from '../../src/testing/actor-harness.ts';
import { modelTest, type ModelStep } from '../../src/testing/model-test.ts';

interface Told {
  /** The largest total that any client was told. */
  promised: number;
  request: number;
}

const asks: fc.Arbitrary<ModelStep<Told>> = fc.boolean().map((disk) => ({
  words: disk ? 'asks, and the disk keeps' : 'asks',
  take: (model, actor) => {
    model.request += 1;
    actor.hear('counter-client-00', { kind: 'IncrementAsked', life: 0, request: model.request });
    note(model, actor);
    if (!disk) return;
    while (actor.waiting.saves.length > 0) note(model, actor.saved());
  },
}));
const restarts = fc.constant<ModelStep<Told>>({ words: 'crashes', take: (_, actor) => void actor.restart() });

function note(model: Told, actor: ActorHarness): void {
  for (const { message } of actor.sent) model.promised = Math.max(model.promised, message['total'] as number);
}

const keepsItsPromise = (role: RoleDefinition, parameters: fc.Parameters<unknown>, replayPath?: string) =>
  modelTest<Told>(
    {
      model: () => ({ promised: 0, request: 0 }),
      actor: () => actorHarness(role),
      steps: [asks, restarts],
      ...(replayPath === undefined ? {} : { replayPath }),
      agree: (model, actor) => {
        const total = actor.context['total'] as number;
        if (total < model.promised) throw new Error(`told ${model.promised} and counts ${total}`);
      },
    },
    parameters,
  );

/** A seed whose first failing sequence is no shortest one. */
const seed = 14;

describe('sequences of steps against a model', () => {
  it('pass where both agree', () => {
    expect(() => keepsItsPromise(counter, { numRuns: 60 })).not.toThrow();
  });

  it('end in the shortest sequence at which they do not, as inputs to paste', () => {
    const told = messageOf(() => keepsItsPromise(hastyCounter, { seed }));
    expect(told).toContain('told 1 and counts 0');
    expect(told).toMatch(/^steps: asks,crashes$/mu);
    expect(told).toContain(
      [
        'const actor = actorHarness(counter);',
        "actor.hear('counter-client-00', { kind: 'IncrementAsked', life: 0, request: 1 });",
        'actor.restart(0);',
      ].join('\n'),
    );
  });

  it('can be drawn again by what the failure says', () => {
    const told = messageOf(() => keepsItsPromise(hastyCounter, { seed }));
    expect(told).not.toContain('after 0 shrinks');
    const [, path, taken] =
      /again: \{ seed: 14, path: "([\d:]+)", endOnFailure: true \}, with replayPath: "(.+)" among/u.exec(told)!;
    const again = messageOf(() => keepsItsPromise(hastyCounter, { seed, path: path!, endOnFailure: true }, taken));
    expect(again).toContain('after 0 shrinks: told 1 and counts 0');
    expect(again).toMatch(/^steps: asks,crashes$/mu);
  });

  it('take only steps that are possible', () => {
    let taken = 0;
    const never: ModelStep<Told> = {
      words: 'never',
      possible: () => false,
      take: () => {
        taken += 1;
      },
    };
    const model = () => ({ promised: 0, request: 0 });
    modelTest<Told>({ model, actor: () => actorHarness(counter), steps: [fc.constant(never)] }, { numRuns: 20 });
    expect(taken).toBe(0);
  });

  it('fail where the two disagree before the first step', () => {
    const agree = () => {
      throw new Error('never alike');
    };
    expect(() =>
      modelTest<Told>({
        model: () => ({ promised: 0, request: 0 }),
        actor: () => actorHarness(counter),
        steps: [restarts],
        agree,
      }),
    ).toThrow(/never alike/u);
  });
});

function messageOf(run: () => void): string {
  try {
    run();
  } catch (error) {
    return (error as Error).message;
  }
  throw new Error('nothing was found');
}
