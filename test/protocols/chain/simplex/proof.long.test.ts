/**
 * The larger checks of examples/simplex.ts. docs/reference/systems/chain.md has the command that visits three views
 * whole.
 */
import { expect, it } from 'vitest';
import { checkSimplex, simplexModel } from '../../../support/checker/simplex-check.ts';

it('two views are safe with the whole memory of each validator in the state', () => {
  expect(checkSimplex({ states: 'whole' })).toEqual({ outcome: 'pass', unique: 921_892 });
});

it('the model of votes reaches every combination of votes that the whole model reaches, with honest leaders', () => {
  const votesReached = (states: string): Set<string> => {
    const model = simplexModel({ states, byzantineLeads: 3 });
    const reached = new Map(model.init().map((state) => [String(state), state]));
    for (const state of reached.values()) {
      for (const action of model.actions(state)) {
        const next = model.next(state, action)!;
        if (!reached.has(String(next))) reached.set(String(next), next);
      }
    }
    const texts = Array.from(reached.values(), (state) => Object.values(model.describe!(state)).join('|'));
    return new Set(texts.map((text) => text.replaceAll(/in view \d: /gu, '')));
  };
  const [whole, votes] = [votesReached('whole'), votesReached('votes')];
  expect(whole.size).toBeGreaterThan(1_000);
  expect([...whole].filter((one) => !votes.has(one))).toEqual([]);
});

it('the first million states of three views are safe', () => {
  expect(checkSimplex({ views: 3 }, 1_000_000)).toEqual({ outcome: 'bounded', unique: 1_000_000 });
});
