import { expect, it } from 'vitest';
import secureSum from '../../examples/secure-sum.ts';
import { search, type Values } from './secure-sum-search.ts';

it.each<[Values, number]>([
  [{}, 407_704],
  [{ colluders: 1 }, 25_670],
  [{ protocol: 'lightsecagg', colluders: 1 }, 25_670],
  [{ protocol: 'secagg+', clients: 5 }, 210_660],
  [{ protocol: 'lightsecagg', clients: 3 }, 11_114],
])('with %j all properties hold in %i states', (values, states) => {
  expect(search(values)).toEqual({ states, violated: [], isUnmasked: true });
});

it.each(['none', 'trusting'])(
  'the consistency round keeps the server from isolating one of five clients; bug: %s',
  (bug) => {
    const model = secureSum.build({ protocol: 'secagg', clients: 5, colluders: 0, threshold: 3, sums: 1, bug });
    // The victim 0 masks with 1 and 2 alone, and each of those is dead for three of the other clients.
    const lists = ['0, 1, 2', '0, 1, 3', '0, 2, 3', '0, 3, 4', '0, 3, 4'];
    const steps = lists.flatMap((list, seat) => [
      `shares of {${seat === 0 ? list : '0, 1, 2, 3, 4'}}`,
      'masks',
      `survivors {${list}}`,
      'the server',
    ]);
    const last = steps.reduce(
      (state, step) => model.actions(state).find(({ text }) => text.includes(step))!.to,
      model.init()[0]!,
    );
    expect(model.describe!(last)['unmasked']).toBe(bug === 'trusting' ? '{0}' : 'nothing');
  },
);
