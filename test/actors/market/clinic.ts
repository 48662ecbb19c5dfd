/** The scenario and the calls of a clinic and a requester on one validator. */
export const shape = { label: 'outcome', classes: ['well', 'ill'], columns: { pulse: { mean: 80, deviation: 12 } } };
export const rows = 'subject,pulse,outcome\nadalind,61.234567,well\nbo,95,ill\ncy,70,well\ndi,99,ill\n';

export const enrolment = {
  product: 'vitals',
  shape: JSON.stringify(shape),
  rows,
  madeUp: { purpose: 'triage', until: '1971-01-01T00:00:00Z' },
};

export const offering = (changes: object = {}) => [
  { at: '200ms', name: 'market.enrol', input: { ...enrolment, ...changes } },
  { name: 'market.offer', input: { product: 'vitals', price: 100, roundsMin: 1, turnBlocks: 40 } },
];

export const shortTurns = { name: 'market.offer', input: { product: 'vitals', turnBlocks: 12 } };

export const lease = (training: object = {}, at: unknown = '1s', more: object = {}) => ({
  at,
  name: 'market.lease',
  input: { product: 'vitals', training: { rounds: 2, samplingRate: 1, ...training }, ...more },
});

export const inRound = (round: number) => ({ observe: 'lease-rows-opened', where: { round } });
export const afterEnd = { observe: 'data-lease-ended' };
export const revocation = (at: unknown) => ({ at, name: 'privacy.revoke', input: { subject: 'adalind' } });

export const clinic = {
  name: 'clinic',
  nodes: { validator: 1, requester: 1, owner: 1 },
  simplex: { steadyBlocks: true },
  chain: { statusEvery: '400ms' },
  network: { profile: 'lan' },
  ledger: { market: { rules: 2 } },
  market: { jobs: 0 },
};
