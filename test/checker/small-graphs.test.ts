/** The verdicts on paths, cycles and walks of models that are small graphs. */
import { expect, test } from 'vitest';
import { Discoveries } from '../../src/checker/discoveries.ts';
import { wholeExploration } from '../../src/checker/exploration.ts';
import { LivenessSearch } from '../../src/checker/liveness.ts';
import { judgePath } from '../../src/checker/path-verdicts.ts';
import { followPath } from '../../src/checker/path.ts';
import { reductionMistake } from '../../src/checker/reduction-check.ts';
import { DeepWalks } from '../../src/checker/walks/deep-walks.ts';
import { Outages } from '../../src/checker/walks/outages.ts';
import { Shortening } from '../../src/checker/walks/shorten.ts';
import { Instances, pathOfTrail } from '../../src/checker/walks/trail.ts';
import { Walker } from '../../src/checker/walks/walker.ts';
import { randomFraction } from '../support/random.ts';

/** `edges` has the successors of each state. */
const makeModel = (edges, properties, parts = {}) => ({
  name: 'graph',
  init: () => [0],
  actions: (state) => edges[state],
  next: (_, to) => to,
  actionText: (to) => `to ${to}`,
  properties,
  ...parts,
});
const makeProperty = (kind, states, name = kind) => ({ name, kind, holds: (state) => states.includes(state) });
const line = [[1], [2], []];

test.each([
  ['always', [0, 1, 2], 2, 'kept', null],
  ['always', [0, 2], 2, 'fails', 1],
  ['always', [1, 2], 2, 'fails', 0],
  ['sometimes', [0], 2, 'met', 0],
  ['sometimes', [], 2, 'unmet', null],
  ['eventually', [1], 2, 'met', 1],
  ['eventually', [], 1, 'unmet', null],
  ['eventually', [], 2, 'fails', 2],
])(
  'an %s that holds in %j is judged after %i steps of a line of three states as %s',
  (kind, states, steps, verdict, step) => {
    const model = makeModel(line, [makeProperty(kind, states)]);
    expect(judgePath(model, followPath(model, Array(steps + 1).fill(0)))).toMatchObject([{ verdict, step }]);
  },
);

test('each property is decided once, by its first violation or witness, also if one state decides several', () => {
  const properties = [
    makeProperty('sometimes', [0, 1], 'early'),
    makeProperty('always', [0]),
    makeProperty('sometimes', [1]),
    makeProperty('eventually', [1]),
  ];
  const discoveries = new Discoveries(makeModel(line, properties));
  const violations = [0, 1, 2].map((state) => {
    discoveries.judge(state, 10 + state);
    return discoveries.hasViolation;
  });
  expect(violations).toEqual([false, true, true]);
  expect(discoveries.found).toEqual([
    { property: 'early', kind: 'witness', state: 10 },
    { property: 'always', kind: 'violation', state: 11 },
    { property: 'sometimes', kind: 'witness', state: 11 },
  ]);
});

const below = (count) => Math.floor(randomFraction() * count);
const drawStates = (count) => Array.from({ length: count }, () => below(5));

function searchLiveness(model, options = {}) {
  const search = new LivenessSearch(model, { ...wholeExploration, stopAtViolation: false, ...options });
  search.advance(10_000);
  return search;
}

test('an eventually is broken exactly if a path avoids it to its end or into a cycle, and the reported path does', () => {
  const counts = new Set();
  for (let run = 0; run < 200; run += 1) {
    const edges = Array.from({ length: 5 }, () => drawStates(below(3)));
    const properties = ['a', 'b'].map((name) => makeProperty('eventually', drawStates(3), name));
    const firstStates = drawStates(2);
    const model = makeModel(edges, properties, { init: () => firstStates });
    // A path through six of the five states has a cycle.
    const avoids = (holds, state, left = 5) =>
      !holds(state) &&
      (left === 0 || edges[state].length === 0 || edges[state].some((next) => avoids(holds, next, left - 1)));
    const expected = properties.filter(({ holds }) => firstStates.some((state) => avoids(holds, state)));
    const { broken } = searchLiveness(model);
    expect(broken.map(({ property }) => property).sort()).toEqual(expected.map(({ name }) => name));
    for (const { property, path, circleFrom } of broken) {
      const { first, steps } = followPath(model, path);
      const states = [first, ...steps.map(({ state }) => state)];
      expect(states.some(properties.find(({ name }) => name === property).holds)).toBe(false);
      const isCycle = circleFrom < steps.length && states[circleFrom] === states.at(-1);
      expect(circleFrom === null ? edges[states.at(-1)].length === 0 : isCycle).toBe(true);
    }
    counts.add(broken.length);
  }
  expect(counts.size).toBe(3);
});

test.each([
  [{ depthMax: 1 }, 'depth-bound'],
  [{ depthMax: 2 }, 'complete'],
  [{ statesMax: 1 }, 'states-bound'],
  [{ statesMax: 2 }, 'complete'],
])('under the bound %j, the search for an eventually that is two steps away ends as %s', (options, end) => {
  expect(searchLiveness(makeModel(line, [makeProperty('eventually', [2])]), options)).toMatchObject({
    end,
    broken: [],
  });
});

/** Each action switches a lamp on, but lamp 3 needs lamp 1, and lamp 5 is outside the bounds. A state is a bit set. */
const makeLamps = (property) => ({
  ...makeModel([], [makeProperty('always', []), property]),
  actions: (state) => [0, 1, 2, 3, 4, 5].filter((lamp) => lamp !== 3 || (state & 0b10) !== 0),
  next: (state, lamp) => ((state >> lamp) & 1 ? null : state | (1 << lamp)),
  within: (state) => state < 0b10_0000,
});

test.each(['always', 'sometimes'])(
  'a walk takes every step that it can, and its shortest trail still decides an %s',
  (kind) => {
    const model = makeLamps({
      name: 'lamps',
      kind,
      holds: (state) => ((state & 0b1100) === 0b1100) === (kind === 'sometimes'),
    });
    const listLamps = (trail) =>
      pathOfTrail(model, trail)
        .steps.map(({ action }) => action)
        .sort();
    for (let run = 0; run < 20; run += 1) {
      const walker = new Walker(model, 0, new Outages(randomFraction), randomFraction);
      expect(Array.from({ length: 6 }, () => walker.step())).toEqual([true, true, true, true, true, false]);
      const trail = { firstIndex: 0, marks: walker.marks };
      expect([walker.state, listLamps(trail)]).toEqual([0b1_1111, [0, 1, 2, 3, 4]]);
      const shortening = new Shortening(new Instances(() => model), 1, trail);
      Array.from(shortening.attempts());
      expect(listLamps(shortening.trail)).toEqual([1, 2, 3]);
    }
  },
);

function walkAll(model, depthMax = 80) {
  const walks = new DeepWalks(() => model, { order: 'random', seed: 1, walksMax: 20, depthMax });
  while (!walks.advance());
  return walks;
}

test.each([
  ['always', [0, 1, 2], 80, null],
  ['always', [1, 2], 80, 0],
  ['always', [0, 1], 80, 2],
  ['always', [0, 1], 1, null],
  ['sometimes', [], 80, null],
  ['eventually', [1], 80, null],
  ['eventually', [], 80, 2],
  ['eventually', [], 1, null],
])(
  'on a line of three states, an %s that holds in %j fails walks of up to %i steps after %s steps',
  (kind, states, depthMax, failedAfter) => {
    expect(walkAll(makeModel(line, [makeProperty(kind, states)]), depthMax)).toMatchObject({
      failedAfter,
      crash: null,
      walks: failedAfter === null ? 20 : 1,
    });
  },
);

test('walks begin in every initial state within the bounds, keep the shortest witness, and report what a model throws', () => {
  const properties = [makeProperty('always', [0, 1, 2]), makeProperty('sometimes', [2])];
  const { found } = walkAll(
    makeModel([...line, []], properties, { init: () => [3, 0, 1], within: (state) => state < 3 }),
  );
  expect([...found]).toMatchObject([[1, { firstIndex: 2, marks: { length: 1 } }]]);
  expect(walkAll(makeModel([[1]], properties)).crash).toMatchObject({ error: expect.any(TypeError) });
});

/** Two actions that are declared independent, and that each happen once. A state lists the actions so far. */
function findReductionMistake({ isPossible = () => true, keepsOrder = false, properties = [], awaits = () => [] }) {
  const names = ['a', 'b'];
  const model = makeModel([], properties, {
    init: () => [''],
    actions: (state) => names.filter((name) => !state.includes(name) && isPossible(name, state)),
    next: (state, name) => (keepsOrder || name === 'b' ? state + name : name + state),
    reduction: {
      groups: names.map((name) => ({ name, reads: [], writes: [name] })),
      groupOf: (name) => names.indexOf(name),
      awaits,
    },
  });
  return reductionMistake(model, { walks: 8, stepsMax: 2, seed: 1 }) ?? 'sound';
}

const follows = (name, state) => name === 'a' || state === 'a';
const readsB = (reads) => [{ name: 'done', kind: 'sometimes', reads, holds: (state) => state.includes('b') }];

test.each([
  [{}, 'sound'],
  [{ keepsOrder: true }, 'different states'],
  [{ isPossible: (name, state) => name === 'a' || state === '' }, 'one disables the other'],
  [{ isPossible: (_, state) => state === '' }, 'one disables the other'],
  [{ isPossible: follows }, 'possible, and changes nothing'],
  [{ isPossible: follows, awaits: () => ['a'] }, 'sound'],
  [{ properties: readsB(['a']) }, 'changes whether it holds'],
  [{ properties: readsB(['a', 'b']) }, 'sound'],
])('a reduction that could hide a violation is found out, and a sound one is not (case %#)', (parts, words) => {
  expect(findReductionMistake(parts)).toContain(words);
});
