/** The queue and the stack of an exploration give back every state, however few they hold. */
import { expect, test } from 'vitest';
import { DepthFirstStack } from '../../src/checker/depth-first-stack.ts';
import { frontierOf } from '../../src/checker/frontier.ts';

const range = (length) => Array.from({ length }, (_, index) => index);

/** Adds two states for each that it takes, and then takes the rest. */
function passThrough(frontier, states) {
  const taken = [];
  for (const [number, state] of states.entries()) {
    frontier.add(state);
    if (number % 2 === 1) taken.push(frontier.take(taken.length));
  }
  while (taken.length < states.length) taken.push(frontier.take(taken.length));
  return taken;
}

test('a frontier of objects keeps its order across blocks, and rebuilds only what it could not hold', () => {
  const states = range(9_000);
  const roomy = frontierOf({}, 4_501, () => -1);
  expect([passThrough(roomy, states).join(), roomy.remade]).toEqual([states.join(), 0]);
  const tight = frontierOf({}, 4_500, (number) => number);
  expect([passThrough(tight, states).join(), tight.remade]).toEqual([states.join(), 1]);
});

test('a frontier of words keeps states that fill a block exactly, or are larger than one', () => {
  const model = {
    fingerprint(state, words) {
      for (const word of [state.length, ...state]) words.word(word);
    },
    restore: (words) => range(words.word()).map(() => words.word()),
  };
  // A block has 4,096 words, and a state of N items takes N + 2.
  const states = [2_046, 2_046, 2_046, 2_047, 0, 5_000, 1].map((length, number) =>
    range(length).map((item) => item + number),
  );
  expect(
    JSON.stringify(
      passThrough(
        frontierOf(model, 1, () => []),
        states,
      ),
    ),
  ).toBe(JSON.stringify(states));
});

test.each([1, 2, 3, 100])('a stack that holds %i states visits a whole tree in order', (heldMax) => {
  const model = { actions: (path) => (path.length < 5 ? ['a', 'b'] : []), next: (path, action) => path + action };
  const listTree = (path) => [path, ...model.actions(path).flatMap((action) => listTree(path + action))];
  const stack = new DepthFirstStack(model, heldMax);
  const visited = [''];
  stack.push('', 0, -1, 0);
  for (let frame = stack.top(); frame !== null; frame = stack.top()) {
    const { state, actions } = frame.held;
    expect([
      stack
        .actions()
        .map((action) => 'ab'[action])
        .join(''),
      stack.placeOf(frame.number),
    ]).toEqual([state, state.length]);
    if (frame.taken === actions.length) stack.pop();
    else {
      const next = model.next(state, actions[frame.taken]);
      stack.push(next, visited.push(next) - 1, frame.taken, 0);
      frame.taken += 1;
    }
  }
  expect(visited).toEqual(listTree(''));
});
