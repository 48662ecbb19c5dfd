/** Whole checks: verdicts of each kind of property, bounds, crashes, and what is refused. */
import { describe, expect, it } from 'vitest';
import { wholeExploration } from '../../src/checker/exploration.ts';
import { ModelCheck } from '../../src/checker/model-check.ts';
import type { Model } from '../../src/checker/model.ts';
import { judgePath } from '../../src/checker/path-verdicts.ts';
import { followPath, pathNumbers, pathText } from '../../src/checker/path.ts';
import { randomWalk } from '../../src/checker/random-walk.ts';
import { refusalsOf } from '../../src/checker/refusals.ts';

/** A token that goes round five places, and may fall off at the third. */
const token: Model<number, 'on' | 'off'> = {
  name: 'token',
  about: 'A token that goes round, and may fall off.',
  init: () => [0],
  actions: (state) => (state === 3 ? ['on', 'off'] : state === 9 ? [] : ['on']),
  next: (state, action) => (action === 'off' ? 9 : (state + 1) % 5),
  actionText: (action) => action,
  properties: [
    { name: 'stays on', kind: 'always', holds: (state) => state !== 9, because: (state) => `it lies at ${state}` },
    { name: 'comes to four', kind: 'sometimes', holds: (state) => state === 4 },
    { name: 'falls off', kind: 'eventually', holds: (state) => state === 9 },
  ],
};

const withProperties = (...names: readonly string[]): typeof token => ({
  ...token,
  properties: token.properties.filter(({ name }) => names.includes(name)),
});

function check<State>(
  model: Model<State, unknown>,
  options: Partial<typeof wholeExploration> = {},
  order: 'bfs' | 'dfs' = 'bfs',
) {
  const whole = new ModelCheck(model, order, { ...wholeExploration, ...options });
  while (!whole.advance(2));
  const verdicts = whole.verdicts().map(({ property, verdict, path, circleFrom, because }) => ({
    property,
    verdict,
    path: path === null ? null : pathText(path),
    circleFrom,
    because,
  }));
  return { outcome: whole.outcome(), verdicts, whole };
}

describe('a check', () => {
  it('ends at the first violation, with the path and the reason', () => {
    const { outcome, verdicts } = check(token);
    expect(outcome).toBe('fail');
    expect(verdicts).toEqual([
      { property: 'stays on', verdict: 'fails', path: '0/0/0/0/1', circleFrom: null, because: 'it lies at 9' },
      { property: 'comes to four', verdict: 'holds', path: '0/0/0/0/0', circleFrom: null, because: null },
      { property: 'falls off', verdict: 'open', path: null, circleFrom: null, because: null },
    ]);
  });

  it.each(['bfs', 'dfs'] as const)('finds the cycle on which a promise is never met, %s', (order) => {
    const { outcome, verdicts } = check(withProperties('falls off'), {}, order);
    expect({ outcome, verdicts }).toEqual({
      outcome: 'fail',
      verdicts: [
        {
          property: 'falls off',
          verdict: 'fails',
          path: '0/0/0/0/0/0',
          circleFrom: 0,
          because: 'after step 0 the path can repeat a cycle forever, and it never comes true',
        },
      ],
    });
  });

  it('passes when everything was visited, and fails for a witness that is nowhere', () => {
    expect(check(withProperties('comes to four')).outcome).toBe('pass');
    const nowhere: typeof token = {
      ...token,
      properties: [{ name: 'seven', kind: 'sometimes', holds: (state) => state === 7 }],
    };
    const { outcome, verdicts } = check(nowhere);
    expect([outcome, verdicts[0]?.verdict, verdicts[0]?.because]).toEqual([
      'fail',
      'fails',
      'it holds in no reachable state',
    ]);
  });

  it('is bounded when a bound leaves something open, and says of nothing that it holds', () => {
    const never: typeof token = {
      ...token,
      properties: [{ name: 'below ten', kind: 'always', holds: (state) => state < 10 }],
    };
    expect(check(never, { statesMax: 3 })).toMatchObject({ outcome: 'bounded', verdicts: [{ verdict: 'open' }] });
    expect(check(never, { depthMax: 2 })).toMatchObject({ outcome: 'bounded', verdicts: [{ verdict: 'open' }] });
    expect(check(never, { depthMax: 9 })).toMatchObject({ outcome: 'pass', verdicts: [{ verdict: 'holds' }] });
    expect(check(withProperties('falls off'), { depthMax: 2 })).toMatchObject({
      outcome: 'bounded',
      verdicts: [{ verdict: 'open' }],
    });
  });

  it('tells where a model threw', () => {
    const broken: typeof token = {
      ...token,
      properties: [],
      next: (state, action) => {
        if (state === 3) throw new RangeError('three is too much');
        return token.next(state, action);
      },
    };
    for (const order of ['bfs', 'dfs'] as const) {
      const { whole } = check(broken, {}, order);
      expect(String(whole.crash?.error)).toBe('RangeError: three is too much');
      expect(pathText(whole.crash!.path!)).toBe('0/0/0/0');
    }
  });
});

describe('refusals', () => {
  const wish = { order: 'bfs', symmetry: false, reduction: false, hasDepthMax: false } as const;
  const declared: Model<number, 'on' | 'off'> = {
    ...withProperties('stays on'),
    symmetry: { nodes: 1, groups: [], renamed: (state) => state },
    reduction: { groups: [{ name: 'all', reads: [], writes: ['token'] }], groupOf: () => 0, awaits: () => ['token'] },
  };
  const promising = { ...declared, properties: token.properties };

  it.each([
    ['symmetry that is not declared', token, { ...wish, symmetry: true }, /declares no symmetry/u],
    ['a reduction that is not declared', token, { ...wish, reduction: true }, /declares no reduction/u],
    ['symmetry with a promise', promising, { ...wish, symmetry: true }, /"falls off".*leave out --symmetry/u],
    [
      'a reduction with a promise',
      promising,
      { ...wish, reduction: true },
      /"falls off" is never met: leave out --reduction/u,
    ],
    [
      'a reduction with a bound on the depth',
      declared,
      { ...wish, reduction: true, hasDepthMax: true },
      /longer paths/u,
    ],
    [
      'a reduction with bounds of the model',
      { ...declared, within: () => true },
      { ...wish, reduction: true },
      /may leave the bounds/u,
    ],
    [
      'a bound on the depth of paths taken one at a time',
      declared,
      { ...wish, order: 'dfs', hasDepthMax: true },
      /use --order bfs/u,
    ],
  ] as const)('name %s', (_, model, wished, words) => {
    const reasons = refusalsOf(model, wished);
    expect(reasons.filter((reason) => words.test(reason))).toHaveLength(1);
  });

  it('have nothing against what is sound', () => {
    expect(refusalsOf(declared, { ...wish, symmetry: true, reduction: true })).toEqual([]);
    expect(refusalsOf(promising, { ...wish, hasDepthMax: true })).toEqual([]);
  });
});

describe('paths', () => {
  it('are followed by their numbers, and refused in words', () => {
    const path = followPath(token, [0, 0, 0, 0, 1]);
    if ('refused' in path) throw new Error(path.refused);
    expect(pathText(path)).toBe('0/0/0/0/1');
    expect(judgePath(token, path)).toEqual([
      { property: 'stays on', kind: 'always', verdict: 'fails', step: 4, because: 'it lies at 9' },
      { property: 'comes to four', kind: 'sometimes', verdict: 'unmet', step: null, because: null },
      { property: 'falls off', kind: 'eventually', verdict: 'met', step: 4, because: null },
    ]);
    expect(followPath(token, [1])).toEqual({ refused: 'there is no initial state 1: token has 1' });
    expect(followPath(token, [0, 3])).toEqual({ refused: 'there is no action 3 at step 1: the state has 1' });
    expect([
      pathNumbers('/0/3/1'),
      pathNumbers('0/3/1/'),
      pathNumbers('/'),
      pathNumbers('0//1'),
      pathNumbers('a'),
    ]).toEqual([[0, 3, 1], [0, 3, 1], [], null, null]);
  });

  it.each([
    [[3, 4], '0/1'],
    [[4, 2], '1/0/1'],
    [[4, 5, 9], '2'],
  ])('name their initial state among %j, so that %s repeats the violation', (firstStates, text) => {
    // The token stops from the fourth place on, so only one initial state leads to a violation.
    const model = {
      ...withProperties('stays on'),
      init: () => firstStates,
      actions: (state: number) => (state >= 4 ? [] : token.actions(state)),
    };
    for (const order of ['bfs', 'dfs'] as const) {
      expect(check(model, {}, order).verdicts).toMatchObject([{ verdict: 'fails', path: text }]);
    }
    const path = followPath(model, pathNumbers(text)!);
    if ('refused' in path) throw new Error(path.refused);
    expect(judgePath(model, path)).toMatchObject([{ verdict: 'fails', because: 'it lies at 9' }]);
  });

  it('of one seed are one path, a longer one beginning with the shorter', () => {
    const [short, long] = [randomWalk(token, 3, 2), randomWalk(token, 3, 30)];
    expect(pathText(long).startsWith(pathText(short))).toBe(true);
    expect(new Set([1, 2, 3, 4, 5, 6].map((seed) => pathText(randomWalk(token, seed, 30)))).size).toBeGreaterThan(1);
    expect(followPath(token, pathNumbers(pathText(long))!)).toEqual(long);
  });
});
