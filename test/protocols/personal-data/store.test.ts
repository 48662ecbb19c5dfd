import { expect, test } from 'vitest';
import type { ActContext } from '../../../src/crypto/acts.ts';
import { encode, type Value } from '../../../src/kernel/codec.ts';
import { primitivesNode } from '../../../src/platform/primitives.ts';
import { openPersons, storeCharges } from '../../../src/protocols/learning/learner/persons.ts';
import { boundWords, epsilonOf, withCharge, type Budget } from '../../../src/protocols/personal-data/budget.ts';
import { grantConsent } from '../../../src/protocols/personal-data/consent.ts';
import {
  accountsOf,
  chargedBudget,
  deleteExpired,
  deletePerson,
  enrolledPersons,
  enrolPerson,
  hasPersonalData,
  openRows,
  personalHandles,
  readSealedRows,
  revokePerson,
  sealRows,
  writeSealedRows,
} from '../../../src/protocols/personal-data/store.ts';
import { randomBytes } from '../../support/random.ts';

const node = 'worker-00';
const [ada, bo] = [
  { subject: 'ada', dataProduct: 'scans' },
  { subject: 'bo', dataProduct: 'scans' },
];
const year = (number: number): string => `${number}-01-01T00:00:00Z`;
const consentOf = (person: typeof ada, from = 2020, until = 2030) =>
  grantConsent({ ...person, purpose: 'triage', retention: { from: year(from), until: year(until) } });
const use = { dataProduct: 'scans', purpose: 'triage', at: year(2026) };
const limit = { epsilon: 3, delta: 1e-5 };
const charge = { samplingRate: 1, noiseMultiplier: 2, steps: 1 };
const rows = Uint8Array.of(1, 2, 3);

function enrolled(worker: string = node): ActContext {
  const entries = new Map<string, Value>();
  const vault = {
    primitives: primitivesNode,
    random: (bytes: number) => new Uint8Array(randomBytes(bytes)),
    get: (handle: string) => entries.get(handle),
    put: (handle: string, value: Value) => void entries.set(handle, value),
    forget: (handle: string) => void entries.delete(handle),
    list: (prefix: string) => [...entries.keys()].filter((handle) => handle.startsWith(prefix)).sort(),
  } as unknown as ActContext;
  for (const person of [ada, bo]) enrolPerson(vault, worker, consentOf(person), limit);
  return vault;
}

function pay(vault: ActContext): string {
  const budget = chargedBudget(vault, node, ada, charge, limit);
  if (typeof budget !== 'string') vault.put(personalHandles.budget(ada), budget, 'disk');
  return typeof budget === 'string' ? budget : 'paid';
}

/** A vault in which an earlier version enrolled Ada under two spellings. `train` gives the subjects of one round. */
function enrolTwice() {
  const vault = enrolled();
  const shouted = { ...ada, subject: 'ADA' };
  enrolPerson(vault, node, consentOf(shouted), limit);
  const sealed = [shouted, ada, bo].map((person) => sealRows(vault, person, rows)!);
  function train(cost: { charge: typeof charge; limit: typeof limit } | null): string[] {
    const { opened } = openPersons(vault, sealed, { ...use, node, takes: () => true, cost });
    storeCharges(vault, opened);
    return opened.map(({ person }) => person.subject);
  }
  return { vault, train };
}

test('two stored spellings of an id share one budget, which keeps what each has spent', () => {
  const { vault, train } = enrolTwice();
  pay(vault);
  expect([train({ charge, limit }), train({ charge, limit })]).toEqual([['ADA', 'bo'], ['bo']]);
});

test('a stored revocation under one spelling holds for the other', () => {
  const { vault, train } = enrolTwice();
  expect(train(null)).toEqual(['ADA', 'ada', 'bo']);
  revokePerson(vault, ada, year(2025));
  expect(train(null)).toEqual(['bo']);
});

test('a budget pays until the next charge would exceed it, and nothing refunds it', () => {
  const vault = enrolled();
  expect([pay(vault), pay(vault), pay(vault)]).toEqual(['paid', 'paid', 'spentBudget']);
  enrolPerson(vault, node, consentOf(ada), { epsilon: 100, delta: 1e-5 });
  deletePerson(vault, 'ada', year(2025));
  enrolPerson(vault, node, consentOf(ada, 2026), { epsilon: 100, delta: 1e-5 });
  expect(chargedBudget(vault, node, ada, charge, { epsilon: 100, delta: 1e-5 })).toBe('spentBudget');
  expect(accountsOf(vault, node, use.at)).toMatchObject([
    {
      subject: 'ada',
      consent: 'valid',
      budget: 'intact',
      limit,
      spent: expect.closeTo(2.943, 2),
      charges: [{ steps: 2 }],
    },
    { subject: 'bo', spent: 0 },
  ]);
});

test("a training's limit binds beside the person's own", () => {
  expect(chargedBudget(enrolled(), node, ada, charge, { epsilon: 1, delta: 1e-5 })).toBe('spentBudget');
});

const own = (vault: ActContext): Budget => vault.get(personalHandles.budget(ada)) as Budget;

test.each<[string, (vault: ActContext) => Value | undefined]>([
  ['missingBudget', () => undefined],
  ['damagedBudget', (vault) => ({ ...own(vault), charges: [] })],
  ['damagedBudget', (vault) => ({ ...own(vault), limit: { ...limit, epsilon: 1_000 } })],
  ['damagedBudget', () => null],
  ['damagedBudget', () => 'text'],
  ['foreignBudget', (vault) => vault.get(personalHandles.budget(bo))],
  ['foreignBudget', () => own(enrolled('worker-01'))],
])('%s releases nothing, also after enrolling again', (fault, replacement) => {
  const vault = enrolled();
  pay(vault);
  const record = replacement(vault);
  if (record === undefined) vault.forget(personalHandles.budget(ada));
  else vault.put(personalHandles.budget(ada), record, 'disk');
  enrolPerson(vault, node, consentOf(ada), limit);
  expect(pay(vault)).toBe(fault);
  expect(accountsOf(vault, node, use.at)[0]).toMatchObject({ budget: fault, limit: null, spent: null });
});

test('unequal charges are kept apart and cost more together; beyond the accountant they cost everything', () => {
  const charges = withCharge(withCharge([charge], { ...charge, noiseMultiplier: 3 }), charge);
  expect(charges).toEqual([
    { ...charge, steps: 2 },
    { ...charge, noiseMultiplier: 3 },
  ]);
  expect(epsilonOf(charges, 1e-5)).toBeGreaterThan(epsilonOf(charges.slice(0, 1), 1e-5));
  expect(epsilonOf([{ ...charge, steps: 1e9 }], 1e-5)).toBe(Infinity);
  expect([1.0001, 0.007, 4].map(boundWords)).toEqual(['ε ≤ 1.001', 'ε ≤ 0.007', 'ε ≤ 4']);
});

test('rows open only for their own person, under a standing consent and with the key', () => {
  const vault = enrolled();
  const [sealed] = readSealedRows(writeSealedRows([sealRows(vault, ada, rows)!]))!;
  expect([...openRows(vault, sealed!, use)]).toEqual([...rows]);
  expect(openRows(vault, { ...sealed!, ...bo }, use)).toBe('damagedRows');
  expect([revokePerson(vault, ada, use.at), revokePerson(vault, ada, use.at)]).toEqual([true, false]);
  expect(openRows(vault, sealed!, use)).toBe('revoked');
  expect([deletePerson(vault, 'ada', use.at), deletePerson(vault, 'ada', use.at)]).toEqual([true, false]);
  expect([openRows(vault, sealed!, use), sealRows(vault, ada, rows)]).toEqual(['deleted', undefined]);
  expect(accountsOf(vault, node, use.at)[0]).toMatchObject({ consent: 'revoked', hasKey: false });
  enrolPerson(vault, node, consentOf(ada, 2027), limit);
  expect(openRows(vault, sealed!, { ...use, at: year(2028) })).toBe('damagedRows');
});

test('a revoked consent cannot be enrolled again, even if it had not begun', () => {
  const vault = enrolled();
  enrolPerson(vault, node, consentOf(bo, 2028), limit);
  for (const person of [ada, bo]) revokePerson(vault, person, use.at);
  for (const consent of [consentOf(ada), consentOf(ada, 2021), consentOf(bo, 2028)]) {
    expect(() => enrolPerson(vault, node, consent, limit)).toThrow('revoked');
  }
  enrolPerson(vault, node, consentOf(ada, 2029), limit);
  expect(() => enrolPerson(vault, node, consentOf(ada), limit)).toThrow('revoked');
});

test('a key is destroyed when the last retention of its person ends', () => {
  const vault = enrolled();
  enrolPerson(vault, node, consentOf({ ...ada, dataProduct: 'notes' }, 2020, 2040), limit);
  expect(enrolledPersons(vault)).toHaveLength(3);
  expect([2029, 2030, 2040, 2041].map((now) => deleteExpired(vault, year(now)).has('ada'))).toEqual([
    false,
    false,
    true,
    false,
  ]);
});

test('a budget whose consent is lost is still listed', () => {
  const vault = enrolled();
  vault.forget(personalHandles.consent(ada));
  expect(accountsOf(vault, node, use.at)[0]).toMatchObject({
    subject: 'ada',
    consent: 'invalidConsent',
    until: null,
    budget: 'intact',
  });
});

test('damaged rows and later formats are not read', () => {
  for (const bytes of [
    rows,
    encode({ format: 2, rows: [] }),
    encode({ format: 1, rows: [null] }),
    encode({ format: 1, rows: [ada] }),
  ]) {
    expect(readSealedRows(bytes)).toBeUndefined();
  }
  const vault = enrolled();
  vault.put(personalHandles.format, 2, 'disk');
  expect(() => hasPersonalData(vault)).toThrow('laterFormat');
});
