/** Which comparison of a site a run keeps, if the site has reported several. */
import { expect, test } from 'vitest';
import type { Comparison } from '../../../../src/protocols/learning/learner/comparison-task.ts';
import { SiteResultsWatch } from '../../../../src/protocols/learning/result/site-results.ts';

const [older, newer] = [
  { round: 3, weights: 'a'.repeat(64) },
  { round: 6, weights: 'b'.repeat(64) },
];

const compared = (model: typeof older, loss = 0.25): Comparison => ({
  ...model,
  samples: 40,
  isRegression: false,
  figures: { federated: { loss }, alone: { loss: 0.75 } },
  joining: 'paid',
});
const missing = (model: typeof older, whyNot = 'it has restarted'): Comparison => ({ ...model, whyNot });

test.each<[string, Comparison, Comparison, 'first' | 'second']>([
  ['figures, and then none for the same model', compared(newer), missing(newer), 'first'],
  ['figures, and then none for a newer model', compared(older), missing(newer), 'second'],
  ['figures, and then others for the same model', compared(newer), compared(newer, 0.5), 'second'],
  ['figures, and then those of a newer model', compared(older), compared(newer, 0.5), 'second'],
  ['no figures, and then some', missing(newer), compared(newer), 'second'],
  ['no figures, for two reasons', missing(newer), missing(newer, 'it holds out no rows'), 'second'],
])('a run keeps the right comparison of a site that reports %s', (_, first, second, which) => {
  const watch = new SiteResultsWatch({});
  const report = (node: string, data: Comparison): void =>
    watch.observe({ kind: 'site-compared', node, data } as never);
  const ofOtherSite = missing(newer, 'it is too small');
  report('worker-00', first);
  report('worker-01', ofOtherSite);
  report('worker-00', second);

  const kept = { first, second }[which];
  const files = [...watch.makeFiles(undefined, () => undefined)];
  expect(files.map(([path, bytes]) => [path, JSON.parse(new TextDecoder().decode(bytes))])).toEqual([
    ['worker-00/comparison.json', { format: 1, summary: expect.any(String), ...kept }],
    ['worker-01/comparison.json', { format: 1, summary: expect.any(String), ...ofOtherSite }],
  ]);
  const shown = 'whyNot' in kept ? `because ${kept.whyNot}.` : String(kept.figures.federated['loss']);
  expect(watch.listLines().find((line) => line.includes('worker-00'))).toContain(shown);
});
