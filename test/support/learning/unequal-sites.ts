/** Four sites of unequal sizes and populations, and the four ways in which they can train. */

export const ways = [
  { key: 'training', role: 'worker', servers: { bootstrap: 1, aggregator: 1, client: 1 } },
  { key: 'swarm', role: 'swarm-peer', servers: {} },
  { key: 'asynchronous', role: 'async-worker', servers: { 'parameter-server': 1 } },
  { key: 'gossip-averaging', role: 'gossip-learner', servers: {} },
] as const;
export type Way = (typeof ways)[number];

export const classes = ['low', 'high', 'rare'];
export const trainedRows = [60, 100, 200, 400];
export const heldOutRows = [60, 80, 100, 120];

export type Row = { readonly u: number; readonly v: number; readonly label: number; readonly amount: number };

/** Every twentieth row is of the rare class. All numbers are exact as float32. */
export function makeRows(site: number, part: 'train' | 'test'): Row[] {
  return Array.from({ length: (part === 'train' ? trainedRows : heldOutRows)[site]! }, (_, row) => {
    const spread = (factor: number): number => (((row * factor + 7 * site + part.length) % 67) - 33) / 32;
    const u = spread(29) + site / 4 - 0.5;
    const isRare = row % 20 === 0;
    const label = isRare ? 2 : Number(u + spread(11) / 2 > 0);
    return { u, v: spread(17) + (isRare ? 2 : 0), label, amount: u + spread(11) / 2 };
  });
}

export const writeTable = (rows: readonly Row[]): string =>
  ['u,v,kind,amount', ...rows.map(({ u, v, label, amount }) => [u, v, classes[label], amount].join())].join('\n');

const unscaled = { mean: 0, deviation: 1 };
const columns = { u: unscaled, v: unscaled };

export const classification = { dataset: 'sites', label: 'kind', sites: { columns, classes } };
export const regression = { dataset: 'sites', sites: { columns, targets: { amount: unscaled } } };
