/** Each site's share in the report of a Flower project. */
import { expect, test } from 'vitest';
import { flower } from '../../../src/actors/flower/system.ts';
import { recordsOf } from '../../../src/report/table.ts';
import { planSiteShares } from '../../../src/report/training-charts.ts';

/** The percentages of three nodes, after these replies. */
function listShares(replies: readonly (readonly [node: number, type: string, code: number | null])[]): unknown[] {
  const reader = flower.report!.read();
  const observe = (node: string, kind: string, data: object) => reader.observation({ node, kind, data } as never);
  for (const [place, [index, type, code]] of replies.entries()) {
    const [node, id] = [`supernode-0${index}`, String(place)];
    // A restart loses no count.
    for (const started of [0, 1, 2]) observe(`supernode-0${started}`, 'flower-node-started', {});
    observe(node, 'flower-pulled', { id, type });
    observe('superlink-00', 'flower-replied', { id, node, code });
  }
  const { tables } = planSiteShares({ faults: [], siteUpdates: [reader.tables()['siteUpdates']] } as never);
  return recordsOf(tables['sites']!).map(({ percent }) => percent);
}

test('only replies to training count, and a site without any has a share of 0', () => {
  const others = [
    [2, 'train', 2],
    [2, 'evaluate', null],
  ] as const;
  const updates = [0, 0, 0].map((node) => [node, 'train', null] as const);
  expect(listShares([...updates, [1, 'train.head', null], ...others])).toEqual([75, 25, 0]);
  expect(listShares(others)).toEqual([]);
});
