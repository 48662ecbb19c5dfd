/** What nodes conclude from each other's counts and units. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Value } from '../../../../src/kernel/codec.ts';
import {
  chargedSiteAccount,
  siteAccountHandle,
  type SiteAccount,
} from '../../../../src/protocols/learning/private-training/site-budget.ts';
import {
  addCharge,
  addStatement,
  addUnit,
  findUnit,
  startSpending,
} from '../../../../src/protocols/learning/private-training/spending.ts';

test('all nodes count each round of a site once, however often it is reset or heard', () => {
  const property = fc.property(fc.array(fc.constantFrom('pay', 'reset', 'reconnect')), (events) => {
    let [site, server, client] = [startSpending(''), startSpending(''), startSpending('')];
    for (const [at, event] of events.entries()) {
      if (event === 'pay') site = addCharge(site);
      if (event === 'reset') site = startSpending(String(at));
      server = addStatement(server, 'worker-00', site.stated);
      site = addStatement(site, 'aggregator-00', server.stated);
      client = addStatement(client, 'aggregator-00', server.stated);
    }
    const paid = events.filter((event) => event === 'pay').length;
    expect([site, server, client].map(({ stated }) => stated.mostPaid)).toEqual([paid, paid, paid]);
  });
  fc.assert(property);
});

test('one site without persons, or of an earlier Orrery, makes the row the unit for good', () => {
  const ofPersons = addUnit(startSpending(''), 'person');
  for (const heard of [addUnit(ofPersons, 'row').stated, undefined, { ...ofPersons.stated, paid: -1 }]) {
    const mixed = addStatement(ofPersons, 'swarm-peer-01', heard);
    expect(addStatement(mixed, 'swarm-peer-01', ofPersons.stated).stated.unit).toBe('row');
  }
  expect(addStatement(ofPersons, 'bootstrap-00', undefined).stated.unit).toBe('person');

  const named = { policy: { person: 'id' } };
  const units = [named, {}, { site: { refused: 'no' } }].map((other) => findUnit({ ofNodes: { named, other } }));
  expect(units).toEqual(['person', 'row', 'person']);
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
