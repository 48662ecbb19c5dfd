/**
 * What a checked world carries out, each by a role of a few lines whose states can be counted independently.
 * `describe` gives a state in words; the tests look at the charts' notes in it.
 */
import { describe, expect, it } from 'vitest';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import { nodesOf, type CheckedSystem } from '../../../src/checker/actors/system.ts';
import { choose, expand, uniform } from '../../../src/kernel/draws.ts';
import { satisfied, unmet, violated, type Property } from '../../../src/kernel/properties.ts';
import { actionsOf, exploreSystem } from './explored.ts';
import {
  asker,
  breaker,
  clockReader,
  drawer,
  keeper,
  maximum,
  noteProtocol,
  raiser,
  receiver,
  sender,
  waiter,
} from './small-roles.ts';

const alone = (role: RoleDefinition, more: Partial<CheckedSystem> = {}): CheckedSystem => ({
  nodes: nodesOf([{ role, count: 1 }]),
  network: 'unordered',
  ...more,
});
const pair = (from: RoleDefinition, to: RoleDefinition, more: Partial<CheckedSystem> = {}): CheckedSystem => ({
  nodes: nodesOf([
    { role: from, count: 1 },
    { role: to, count: 1 },
  ]),
  network: 'unordered',
  ...more,
});

/** What a node has noted in each state, each once. */
const notesOf = (system: CheckedSystem, node: string): readonly string[] =>
  [
    ...new Set(
      exploreSystem(system)
        .states()
        .map((state) => /"noted":\[(.*?)\]/u.exec(state[node]!)?.[1] ?? state[node]!),
    ),
  ].sort();

describe('draws', () => {
  it('are tried in every outcome, and a later one for each of an earlier', () => {
    const role = drawer((dice) => (choose(dice, 'coin', 2) === 0 ? 100 : choose(dice, 'die', 3)));
    expect(notesOf(alone(role), 'drawer-00')).toEqual(['0', '1', '100', '2']);
  });

  it('for one purpose of one input are one draw, as in a run', () => {
    const twice = drawer((dice) => 10 * choose(dice, 'coin', 2) + choose(dice, 'coin', 2));
    expect(notesOf(alone(twice), 'drawer-00')).toEqual(['0', '11']);
    const otherwise = drawer((dice) => choose(dice, 'coin', 2) + choose(dice, 'coin', 4));
    expect(() => exploreSystem(alone(otherwise))).toThrow(
      'of one input are correlated in a run: give each a purpose of its own',
    );
  });

  it('of one outcome only are no choice', () => {
    expect(exploreSystem(alone(drawer((dice) => choose(dice, 'nothing', 1)))).unique).toBe(1);
  });

  it('from a continuum stand for themselves by declared values', () => {
    const role = drawer((dice) => (uniform(dice, 'luck') < 0.5 ? 1 : 2));
    expect(notesOf(alone(role, { uniforms: { luck: [0, 0.9] } }), 'drawer-00')).toEqual(['1', '2']);
    expect(() => exploreSystem(alone(role))).toThrow("uniform(dice, 'luck') has more outcomes than can be tried");
  });

  it('of whole streams are refused', () => {
    expect(() => exploreSystem(alone(drawer((dice) => expand(dice, 'stream')(0))))).toThrow(
      'which cannot be enumerated: use choose',
    );
  });
});

describe('clocks', () => {
  it.each([false, true])('may not be read, in an event that was raised or not (%s)', (raised) => {
    expect(() => exploreSystem(alone(clockReader(false, raised)))).toThrow('reads `mono`, and a checker has no clocks');
  });

  it.each([false, true])('are 0 for a role that declares ticks (raised: %s)', (raised) => {
    expect(notesOf(alone(clockReader(true, raised)), 'clock-reader-00')).toEqual(['0']);
  });

  it('are handed on unread by a raised event', () => {
    expect(notesOf(alone(raiser()), 'raiser-00')).toEqual(['"again"']);
  });
});

describe('the network', () => {
  it('delivers in any order: every ordered choice of three frames is a state', () => {
    // 1 + 3 + 3·2 + 3·2·1.
    expect(exploreSystem(pair(sender(3), receiver())).unique).toBe(16);
  });

  it('keeps the order of a pair where it is told to', () => {
    expect(exploreSystem(pair(sender(3), receiver(), { network: 'ordered' })).unique).toBe(4);
  });

  it('delivers again and again where it is told to', () => {
    const within: CheckedSystem['within'] = (view) =>
      (view.chart('receiver-00')!.context['noted'] as unknown[]).length <= 2;
    // Words of at most two letters over an alphabet of three.
    expect(exploreSystem(pair(sender(3), receiver(), { network: 'unordered-duplicating', within })).unique).toBe(
      1 + 3 + 9,
    );
  });

  it('leaves a frame in flight whose delivery changes nothing', () => {
    // Of 1, 2, 3 only records are noted; what is left over stays.
    expect(notesOf(pair(sender(3), maximum()), 'receiver-00')).toEqual(['', '1', '2', '3']);
    expect(exploreSystem(pair(sender(3), maximum())).unique).toBe(1 + 3 + 3 + 1);
  });

  it('moves on behind a frame whose delivery changes nothing, where order is kept', () => {
    const states = exploreSystem({ ...pair(sender(2), maximum(), { network: 'ordered' }) }).states();
    expect(states.at(-1)!['to receiver-00']).toBe('');
  });

  it('loses and doubles within budgets', () => {
    const once = exploreSystem(pair(sender(1), receiver(), { budgets: { losses: 1 } }));
    expect(once.unique).toBe(3);
    expect(notesOf(pair(sender(1), receiver(), { budgets: { duplications: 1 } }), 'receiver-00')).toEqual([
      '',
      '1',
      '1,1',
    ]);
  });

  it('loses and doubles nothing on a stream', () => {
    expect(() => exploreSystem(pair(sender(1), receiver(), { network: 'ordered', budgets: { losses: 1 } }))).toThrow(
      'the budget of losses is for an unordered network, and this one is ordered',
    );
  });

  it('is cut and heals within a budget, and a cut holds back what crosses it', () => {
    const cut = exploreSystem(pair(sender(1), receiver(), { budgets: { partitions: 1 } }));
    // Whole, cut or healed, before and after the delivery; but nothing is delivered while cut.
    expect(cut.unique).toBe(6);
    expect(cut.generated - 1).toBe(6);
  });
});

describe('timers', () => {
  it('fire in any order, and one that is off never does', () => {
    const states = exploreSystem(alone(waiter()))
      .states()
      .map((state) => state['waiter-00']!.split(' ')[0]);
    expect(states.sort()).toEqual(['early', 'late', 'waiting']);
  });

  it('fire as often as a budget allows', () => {
    expect(exploreSystem(alone(waiter(), { budgets: { firings: 0 } })).unique).toBe(1);
    expect(exploreSystem(alone(waiter(), { budgets: { firings: 1 } })).unique).toBe(3);
  });
});

describe('a disk', () => {
  it('answers in the order of the saves', () => {
    expect(notesOf(alone(keeper()), 'keeper-00')).toEqual(['"found "', '"found ","a"', '"found ","a","b"']);
  });

  it('keeps any prefix of the unanswered saves in a crash, and a restart finds it', () => {
    const found = notesOf(alone(keeper(), { budgets: { crashes: 1 } }), 'keeper-00').filter(
      (notes) => !notes.includes(','),
    );
    expect(found.filter((notes) => notes.startsWith('"found'))).toEqual(['"found "', '"found a"', '"found ab"']);
  });

  it('forgets nothing that it has acknowledged', () => {
    const states = exploreSystem(alone(keeper(), { budgets: { crashes: 1 } })).states();
    // Once both answers were given, a crash leaves both records.
    const acknowledged = states.filter((state) => state['keeper-00']!.includes('"a","b"'));
    expect(acknowledged.length).toBeGreaterThan(0);
    for (const state of acknowledged) expect(state['keeper-00']).toContain('disk {"a":1,"b":2}');
  });
});

describe('a task', () => {
  it('gives each of its declared answers', () => {
    const computes: CheckedSystem['computes'] = {
      add: (input) => [{ result: (input as number) + 1 }, { failed: 'noRoom' }],
    };
    expect(notesOf(alone(asker(), { computes }), 'asker-00')).toEqual(['', '"noRoom"', '21']);
  });

  it('without declared answers is refused', () => {
    expect(() => exploreSystem(alone(asker()))).toThrow('the task add has no declared answers');
  });
});

describe('properties', () => {
  const inOrder: Property<{ last: number }> = {
    name: 'numbers are noted in order',
    kind: 'always',
    watches: ['noted'],
    start: () => ({ last: 0 }),
    observe(state, { data }) {
      const number = data['number'] as number;
      const late = number < state.last;
      state.last = number;
      return late ? violated(`${number} came late`) : satisfied;
    },
  };
  const threeNoted: Property<null> = {
    name: 'three is noted',
    kind: 'sometimes',
    watches: ['noted'],
    start: () => null,
    observe: (_, { data }) => (data['number'] === 3 ? satisfied : unmet),
  };

  it('fold over what nodes record, and the shortest way to a violation is found', () => {
    const explored = exploreSystem(pair(sender(2), receiver(), { properties: [inOrder] }));
    expect(explored.end).toBe('violation');
    expect(actionsOf(explored, inOrder.name)).toEqual([
      'sender-00 → receiver-00: Note number=2',
      'sender-00 → receiver-00: Note number=1',
    ]);
  });

  it('hold where the network keeps order', () => {
    const explored = exploreSystem(
      pair(sender(3), receiver(), { properties: [inOrder, threeNoted], network: 'ordered' }),
    );
    expect(explored.end).toBe('complete');
    expect(actionsOf(explored, threeNoted.name)).toHaveLength(3);
  });

  it('may look at single states', () => {
    const empty: CheckedSystem['predicates'] = [
      {
        name: 'something is in flight',
        kind: 'always',
        holds: (view) => view.frames().length > 0,
      },
    ];
    expect(
      actionsOf(exploreSystem(pair(sender(2), receiver(), { predicates: empty })), 'something is in flight'),
    ).toHaveLength(2);
  });

  it('are refused where they watch what is never told', () => {
    const properties = [{ ...threeNoted, watches: ['noted', 'world-restored'] }];
    expect(() => exploreSystem(pair(sender(1), receiver(), { properties }))).toThrow(
      '"three is noted" watches world-restored',
    );
  });

  it('are refused where a kind is misspelt, in a property or by a role', () => {
    const misspelt = [{ ...threeNoted, watches: ['noetd'] }];
    const words = '"three is noted" watches "noetd", which no role declares under "records"; did you mean "noted"?';
    expect(() => exploreSystem(pair(sender(1), receiver(), { properties: misspelt }))).toThrow(words);
    const [from, to] = [sender(1), receiver()].map((role) => ({
      ...role,
      protocols: [{ ...noteProtocol, records: {} }],
    }));
    const recorded = 'the role receiver records "noted", which it does not declare, and "noetd" is waited for';
    expect(() => exploreSystem(pair(from!, to!, { properties: misspelt }))).toThrow(recorded);
    expect(() => exploreSystem(pair(from!, to!, { properties: [threeNoted] }))).not.toThrow();
  });

  it('have a companion that finds errors of a role', () => {
    const explored = exploreSystem(pair(sender(2), breaker()));
    const path = explored.found.get('no step ends in an error')!;
    const broken = explored.model.properties.find(({ name }) => name === 'no step ends in an error')!;
    expect(path.steps).toHaveLength(1);
    expect(broken.because!(path.steps[0]!.state)).toContain('two is too much');
  });
});
