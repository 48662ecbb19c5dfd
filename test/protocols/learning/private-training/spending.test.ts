/** What a site counts for its artifacts, and how counts and units are joined. */
import { expect, test } from 'vitest';
import type { AggregatorContext } from '../../../../src/actors/learning/aggregator/context.ts';
import { totalSpending } from '../../../../src/actors/learning/aggregator/contributions.ts';
import type { ActContext } from '../../../../src/crypto/acts.ts';
import type { Value } from '../../../../src/kernel/codec.ts';
import {
  chargedSiteAccount,
  resetSiteAccount,
  siteAccountHandle,
  type SiteAccount,
} from '../../../../src/protocols/learning/private-training/site-budget.ts';
import { joinSpending } from '../../../../src/protocols/learning/private-training/spending.ts';
import {
  countSpending,
  markCountAsReset,
  stepCountHandle,
} from '../../../../src/protocols/learning/private-training/step-count.ts';
import { applyWithdrawals } from '../../../../src/protocols/learning/private-training/worker-acts.ts';
import { entriesAfterRestore } from '../../../../src/protocols/personal-data/store.ts';

test.each([
  ['in mid-training', false, { round: 3 }, 8],
  ['in mid-training, at a peer that begins again', false, { round: 1 }, 8],
  ['of a finished training that then goes on', true, { round: 4 }, 8],
  ['with other noise in the same training', false, { round: 3, noiseMultiplier: 5 }, 8],
  ['between two trainings', true, { round: 1 }, 2],
  ['before a training with other noise', false, { round: 1, noiseMultiplier: 5 }, 2],
  ['before a training with another number', false, { round: 5, training: 2 }, 2],
])('after a reset %s, a site counts what may be of this training', (_, isFinished, next, stepsCharged) => {
  const entries = new Map<string, Value>();
  const vault = {
    get: (handle) => entries.get(handle),
    put: (handle, value, _keep) => void entries.set(handle, value),
  } as ActContext;
  const charge = { training: 1, steps: 2, noiseMultiplier: 3 };
  for (const round of [1, 2, 3]) countSpending.run({ ...charge, round }, vault);
  countSpending.run({ ...charge, steps: 0, isFinished }, vault);
  expect(markCountAsReset(vault)).toBe(isFinished ? 0 : 6);

  // What it released for single rows stays in the model.
  const others = stepsCharged === 2 ? { isByPerson: true, spansReset: false } : { spansReset: true };
  expect(countSpending.run({ ...charge, ...next, isByPerson: true }, vault)).toEqual({ stepsCharged, ...others });
});

test('a count that has only its training and its steps, as 0.5.0 stored it on dealt rows, goes on', () => {
  const entries = new Map<string, Value>([[stepCountHandle, { training: 1, steps: 6 }]]);
  const vault = {
    get: (handle) => entries.get(handle),
    put: (handle, value, _keep) => void entries.set(handle, value),
  } as ActContext;
  const charge = { training: 1, steps: 2, noiseMultiplier: 3, round: 4 };
  expect(countSpending.run(charge, vault)).toEqual({ stepsCharged: 8, spansReset: false });
});

test('any deletion of a person clears the tasks of the node', () => {
  const clears = (deleted: number[]) => applyWithdrawals.clearsCompute!({ revoked: [0], deleted }, { consent: {} });
  expect([clears([]), clears([0])]).toEqual([false, true]);
});

/** Charges rounds, loses those after the backup, and gives the counts of the rounds after the restore. */
function countAfterRestore(backedUp: number[], lost: number[], later: number[]): number[] {
  let entries = new Map<string, Value>();
  const vault = {
    get: (handle) => entries.get(handle),
    put: (handle, value, _keep) => void entries.set(handle, value),
  } as ActContext;
  // The budget lasts for five rounds.
  const noise = { clip: 1, noiseMultiplier: 9, samplingRate: 1, steps: 1 };
  const privacy = { mechanism: 'dp-sgd', epsilon: 1.01, delta: 1e-5, ...noise } as const;
  function charge(round: number): number {
    vault.put(siteAccountHandle, chargedSiteAccount(vault, { privacy, training: 1, epsilonMax: 'off' }), 'disk');
    const count = countSpending.run({ training: 1, steps: 1, noiseMultiplier: 9, round, privacy }, vault);
    return (count as { stepsCharged: number }).stepsCharged;
  }
  backedUp.forEach(charge);
  const backup = [...entries];
  lost.forEach(charge);
  expect(() => charge(9)).toThrow('spentBudget');
  entries = new Map([...backup, ...Object.entries(entriesAfterRestore('2030-01-01T00:00:00Z'))]);
  markCountAsReset(vault);
  resetSiteAccount(vault);
  return later.map(charge);
}

test('a restored site counts, once, all that it can have spent after its backup', () => {
  expect(countAfterRestore([], [1, 2, 2, 3, 3], [4, 5])).toEqual([6, 7]);
  expect(countAfterRestore([1], [2, 2, 3, 3], [4, 5])).toEqual([7, 8]);
  expect(countAfterRestore([1], [2, 2, 3, 3], [1, 2])).toEqual([7, 8]);
  expect(countAfterRestore([], [1, 2, 3, 4, 5], [1, 2])).toEqual([6, 7]);
});

test('one paying site without persons, or of an earlier Orrery, makes the row the unit', () => {
  const ofPersons = { stepsCharged: 4, isByPerson: true } as const;
  const joined = [ofPersons, undefined, { stepsCharged: 0 }, { stepsCharged: 6 }, {}].map((other) =>
    joinSpending([ofPersons, other]),
  );
  expect(joined).toEqual([ofPersons, ofPersons, ofPersons, { stepsCharged: 6 }, { stepsCharged: 4 }]);
});

test("after a skipped round of persons, a new leader's round of rows states the weaker unit", () => {
  const ledger = { round: 1, stepsCharged: 1, isByPerson: true };
  const leader = { ledger, options: { dataset: 'sites' }, spending: {} } as AggregatorContext;
  expect(totalSpending(leader, [])).toEqual({ stepsCharged: 1 });
});

test("a site's account holds for persons only if all its charges do", () => {
  const noise = { clip: 1, noiseMultiplier: 9, samplingRate: 1, steps: 1 };
  const use = {
    privacy: { mechanism: 'dp-sgd', epsilon: 9, delta: 1e-5, ...noise },
    training: 1,
    epsilonMax: null,
  } as const;
  function isByPerson(rounds: readonly boolean[]): boolean {
    let account: SiteAccount | undefined;
    const vault = { get: (handle: string): Value | undefined => (handle === siteAccountHandle ? account : undefined) };
    for (const namesPersons of rounds) {
      account = chargedSiteAccount(vault, { ...use, ...(namesPersons && { namesPersons }) });
    }
    return account!.isByPerson === true;
  }
  expect([isByPerson([true, true]), isByPerson([false, true]), isByPerson([true, false])]).toEqual([
    true,
    false,
    false,
  ]);
});
