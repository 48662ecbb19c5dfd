/** Which rows `orrery deploy` gives to the nodes of a user's own roles. */
import { expect, it } from 'vitest';
import { makeDeployedShares } from '../../../../src/protocols/learning/own-roles/deployed-shares.ts';

it.each([
  ['clinic-00', false, true],
  ['clinic-01', true, true],
  ['server-00', true, true],
  ['relay-00', false, false],
])(
  'that %s gets the test rows and the root rows is %s, and no node gets all training rows',
  (node, isTester, callsProgram) => {
    const use = makeDeployedShares('clinic', ['server', 'clinic-01'], false).useOf(node);
    expect(['share', 'test', 'aggregate', 'train', 'ofNodes'].map((key) => use.blobsUnder.includes(key))).toEqual([
      true,
      isTester,
      isTester,
      false,
      false,
    ]);
    expect(use.callsProgram).toBe(callsProgram);
  },
);
