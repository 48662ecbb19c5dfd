import { describe, expect, it } from 'vitest';
import { counter, counterClient, counterProtocol } from '../../examples/counter/counter.ts';
import { worker } from '../../src/actors/learning/worker.ts';
import {
  act,
  compute,
  observe,
  roleSetup,
  save,
  send,
  type IssuedCommand,
  type RoleEvent,
} from '../../src/authoring/actors/define.ts';
import { choose } from '../../src/kernel/draws.ts';
import { actorHarness } from '../../src/testing/actor-harness.ts';
import { literalText } from '../../src/testing/input-script.ts';
import { roleOf } from '../support/actors/planted-role.ts';

const client = 'counter-client-00';
const asked = (request: number, life = 0) => ({ kind: 'IncrementAsked', life, request });
const answered = (request: number, total: number) => ({ kind: 'IncrementAnswered', life: 0, request, total });
const startClient = (options = {}) => actorHarness(counterClient, { nodes: { counter: 1 }, ...options });

describe('an actor in the hands of a test', () => {
  it('has been started and told what it restored', () => {
    const actor = startClient();
    expect(actor.self).toBe(client);
    expect(actor.isIn('waiting')).toBe(true);
    expect(actor.sent).toEqual([{ to: 'counter-00', message: asked(1) }]);
    expect(actor.observed).toEqual([{ kind: 'increment-asked', data: { life: 0, request: 1 } }]);
  });

  it('is configured as a scenario would', () => {
    expect(startClient({ sections: { counter: { repeatAfter: '2s' } } }).timers[0]!.dueMono).toBe(2_000_000);
    expect(() => startClient({ sections: { counter: { repeatAfter: '2 parsecs' } } })).toThrow(
      /Expected a duration .*repeatAfter/su,
    );
    expect(() => startClient({ sections: { ring: {} } })).toThrow(
      'the role counter-client has no section "ring"; it has counter',
    );
    const nodes = { worker: 4, bootstrap: 1, aggregator: 1, client: 1 };
    const trainer = actorHarness(worker, { nodes, sections: { training: { model: 'bowl' } } });
    expect(trainer.sent.length).toBeGreaterThan(0);
  });

  it('never hears what its host refuses', () => {
    const actor = actorHarness(counter);
    const before = actor.snapshot;
    actor.hear(client, asked(-1)).hear(client, { kind: 'Nonsense' });
    expect(actor.refusals).toEqual([`IncrementAsked from ${client}: schema`, `Nonsense from ${client}: unknownKind`]);
    expect(actor.snapshot).toEqual(before);
    expect(actor.commands).toEqual([]);
  });

  it('waits for a disk that keeps, fails, or forgets in a crash', () => {
    const actor = actorHarness(counter).hear(client, asked(1));
    expect(actor.waiting.saves.map(({ key }) => key)).toEqual(['count']);
    expect(actor.saveFailed('diskFull').sent).toEqual([]);
    actor.hear(client, asked(1)).saved();
    expect(actor.sent).toEqual([{ to: client, message: answered(1, 1) }]);
    expect(actor.stored['count']).toMatchObject({ total: 1 });
    expect(() => actor.saved()).toThrow('no save waits for an answer');
    actor.hear(client, asked(2)).hear('counter-client-01', asked(1)).restart(1);
    expect(actor.context['total']).toBe(2);
    expect(actor.waiting.saves).toEqual([]);
  });

  it('lets timers fire by name, and by time in their order', () => {
    const actor = startClient();
    expect(actor.fire('repeatAfter').observed).toEqual([{ kind: 'increment-repeated', data: { life: 0, request: 1 } }]);
    expect(actor.pass(299).commands).toEqual([]);
    expect(actor.pass(601).sent).toHaveLength(3);
    expect(() => actor.fire('lunch')).toThrow(/0 armed timers are called "lunch"; armed are .*repeatAfter/u);
    actor.hear('counter-00', answered(1, 1)).hear('counter-00', answered(2, 2)).hear('counter-00', answered(3, 3));
    expect(actor.finished).toBe(true);
    expect(actor.timers).toEqual([]);
  });

  it('is given dice that follow from the seed and from what the input is', () => {
    const chart = roleSetup<{ rolled: readonly number[] }, RoleEvent>().createMachine({
      context: { rolled: [] },
      initial: 'rolling',
      states: {
        rolling: {
          on: {
            linkUp: {
              actions: act<{ rolled: readonly number[] }, RoleEvent>(({ context, event }) => ({
                context: { rolled: [...context.rolled, choose(event.dice, 'die', 1_000_000)] },
              })),
            },
          },
        },
      },
    });
    const gambler = roleOf(chart, { name: 'gambler', protocols: [counterProtocol] });
    const rolls = (seed: number, peers: readonly string[]) =>
      peers.reduce((actor, peer) => actor.tell({ type: 'linkUp', peer }), actorHarness(gambler, { seed })).context[
        'rolled'
      ];
    expect(rolls(7, ['a-00', 'a-00'])).toEqual(rolls(7, ['a-00', 'a-00']));
    expect(rolls(7, ['a-00'])).not.toEqual(rolls(8, ['a-00']));
    expect(new Set(rolls(7, ['a-00', 'a-00', 'a-00']) as number[]).size).toBe(3);
  });

  it('answers tasks, and finds state outside of the snapshot', () => {
    let outside = 0;
    const issue = (commands: (event: Record<string, unknown>) => readonly IssuedCommand[]) =>
      act<object, RoleEvent>(({ event }) => ({ commands: commands(event as unknown as Record<string, unknown>) }));
    const chart = roleSetup<object, RoleEvent>().createMachine({
      context: {},
      initial: 'idle',
      states: {
        idle: {
          on: {
            linkUp: { actions: issue(() => [compute('sum', 'k', [1, 2]), save('a', 1), send('b-00', asked(1))]) },
            computed: { actions: issue(({ result }) => [observe('sum', { is: result as number })]) },
            computeFailed: { actions: issue(({ key }) => [observe('failed', { key: key as string })]) },
            linkDown: { actions: issue(() => [observe('outside', { count: (outside += 1) })]) },
          },
        },
      },
    });
    const actor = actorHarness(roleOf(chart, { name: 'adder', protocols: [counterProtocol] })).tell({
      type: 'linkUp',
      peer: 'b-00',
    });
    expect(actor.commands.map(({ type }) => type)).toEqual(['compute', 'save', 'send']);
    expect(actor.computed('sum', 3).observed).toEqual([{ kind: 'sum', data: { is: 3 } }]);
    actor.tell({ type: 'linkUp', peer: 'b-00' });
    expect(actor.computeFailed('sum', 'tired').observed).toEqual([{ kind: 'failed', data: { key: 'k' } }]);
    expect(() => actor.tell({ type: 'linkDown', peer: 'b-00', reason: 'gone' })).toThrow(
      /keeps state outside its snapshot/u,
    );
  });

  it('prints what was done to it, to be pasted', () => {
    const actor = startClient({ seed: 3 }).fire('repeatAfter').hear('counter-00', answered(1, 1)).pass(20).restart();
    expect(actor.script).toBe(
      [
        'const actor = actorHarness(counterClient, { nodes: { counter: 1 }, seed: 3 });',
        "actor.fire('repeatAfter');",
        "actor.hear('counter-00', { kind: 'IncrementAnswered', life: 0, request: 1, total: 1 });",
        'actor.pass(20);',
        'actor.restart(0);',
      ].join('\n'),
    );
  });
});

describe('a value as an expression', () => {
  it('means the same value', () => {
    const value = {
      'round-1': [1, -0, Number.NaN, Infinity, null, true],
      text: 'it\'s "so"\n\\',
      bytes: new Uint8Array([0, 255]),
      empty: {},
      none: [],
    };
    expect(new Function(`return (${literalText(value)})`)()).toEqual(value);
    expect(literalText(5n)).toBe('5n');
  });
});
