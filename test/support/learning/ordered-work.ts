/** Scenarios in which a requester orders a model from providers or from owners of data. */

const market = {
  name: 'orders',
  simplex: { steadyBlocks: true },
  chain: { statusEvery: '250ms' },
  network: { profile: 'lan' },
  ledger: { balance: 100_000_000, market: { rules: 4, segments: 2, samples: 2, beaconMembers: 2 } },
  market: { jobs: 0, workerStake: 1_000_000 },
  limits: { virtualTime: '2m', afterCalls: '100ms' },
};

/** A job on train.csv and test.csv. It ends with a call of `market.model`. */
export const orderJob = (table: object, post: { readonly providers?: number; readonly [key: string]: unknown }) => ({
  ...market,
  nodes: { validator: 1, requester: 1, provider: post.providers ?? 1, auditor: 2 },
  requesters: { tables: { own: { dataset: 'csv:train.csv', testData: 'test.csv', ...table } } },
  operate: [
    { at: '1s', name: 'market.post', input: { name: 'own', table: 'own', queue: true, ...post }, expect: 'answered' },
    { at: { observe: 'job-concluded' }, name: 'market.model', input: { job: 'own' } },
  ],
  expect: [{ sometimes: 'job-drafted' }],
});

/** An ε at which the noise is negligible. */
export const withoutNoise = { epsilon: 100_000 };

/** A lease of one product for each of these CSV texts, scored on test.csv. Each row is a person. */
export function orderLease(tables: readonly string[], shape: object, training: object, after = '2s') {
  const products = tables.map((_, place) => `p${place}`);
  const offers = products.flatMap((product, place) => {
    const node = `owner-0${place}`;
    const lines = tables[place]!.trim().split('\n');
    const rows = lines.map((line, row) => `${row === 0 ? 'subject' : `s${row}`},${line}`).join('\n');
    const madeUp = { purpose: 'triage', until: '2100-01-01T00:00:00Z' };
    const input = { product, rows, madeUp, epsilon: 1_000_000, shape: JSON.stringify(shape) };
    const offer = { product, price: 100, roundsMin: 1, epsilonMax: withoutNoise.epsilon };
    return [
      { at: '100ms', node, name: 'market.enrol', input, expect: 'answered' },
      { node, name: 'market.offer', input: offer, expect: 'answered' },
    ];
  });
  const [product, ...moreProducts] = products;
  const end = moreProducts.length === 0 ? 'data-lease-ended' : 'joint-training-ended';
  return {
    ...market,
    nodes: { validator: 1, requester: 1, owner: tables.length },
    requesters: { leaseTestData: 'test.csv' },
    operate: [
      ...offers,
      {
        at: { observe: 'product-offered', after },
        name: 'market.lease',
        input: { product, moreProducts, training },
        expect: 'answered',
      },
      { at: { observe: end }, name: 'market.leases' },
    ],
    expect: [{ sometimes: 'data-lease-requested' }],
  };
}
