/** The model `secure-sum` on the path of a server that keeps to the protocol. */
import { expect, it } from 'vitest';
import { model } from '../../../../src/apps/learning/models/secure-sum.ts';
import { seatsIn } from '../../../../src/apps/learning/models/secure-sum/clients.ts';

it('an honest sum keeps every property, and breaks one only if an update was in an earlier sum', () => {
  const built = model.build({ protocol: 'secagg', clients: 3, colluders: 0, threshold: 3, sums: 1, bug: 'none' });
  const listFailing = (state) => built.properties.filter(({ holds }) => !holds(state)).map(({ name }) => name);
  let [state] = built.init();
  expect(listFailing(state)).toEqual(['a sum is unmasked']);
  for (let seat = 0; seat < 3; seat += 1) {
    for (const words of ['gets the shares of {0, 1, 2}', 'masks', 'signs the survivors {0, 1, 2}', 'the server']) {
      state = built.actions(state).find(({ text }) => text.includes(words)).to;
    }
  }
  expect(built.describe(state)).toMatchObject({ revealed: '{0, 1, 2}', unmasked: '{0, 1, 2}' });
  expect([listFailing(state), built.actions(state)]).toEqual([[], []]);
  expect(listFailing({ ...state, summed: 0b010 })).toEqual(['no update is in two unmasked sums']);
  expect(seatsIn(0b10110)).toEqual([1, 2, 4]);
});
