/** Each live node is told the faults that concern it, once and in order. */
import { expect, test } from 'vitest';
import { FaultsInForce } from '../../../../src/run/live/fault-injection/faults-in-force.ts';

const nodes = ['a-00', 'a-01'];

function start() {
  const engine = { rules: [], named: new Map(), cutBy: () => '' };
  const sent = [];
  return { engine, sent, faults: new FaultsInForce(engine, [], nodes, (node, order) => sent.push([node, order])) };
}

test('a node that starts gets every clock order and the faults that last, and later orders once it is up', () => {
  const { faults, sent } = start();
  const lasting = [
    { kind: 'clock', jumpUs: 1 },
    { kind: 'clock', jumpUs: 2 },
    { kind: 'disk', fault: 'full', disk: {} },
  ];
  for (const order of lasting) faults.put('a-00', order);
  for (const kind of ['disk', 'compute']) {
    for (const effect of [{}, null]) faults.put('a-00', { kind, fault: 'ended', [kind]: effect });
  }
  expect(faults.beginStart('a-00').orders.slice(1)).toEqual(lasting);

  sent.length = 0;
  const release = { kind: 'release', fault: 'held' };
  faults.release('held');
  expect(sent.splice(0)).toEqual([['a-01', release]]);
  faults.endStart('a-00');
  faults.put('a-00', lasting[0]);
  expect(sent).toEqual([
    ['a-00', release],
    ['a-00', lasting[0]],
  ]);
});

test('frame faults go only to the senders for which they have changed', () => {
  const { engine, faults, sent } = start();
  const listTold = (change) => {
    Object.assign(engine, change);
    faults.sendFrameFaults();
    return sent.splice(0).map(([node]) => node);
  };
  const cutBy = (fault) => (from) => (from === 'a-01' ? fault : '');
  expect(listTold({})).toEqual([]);
  expect(listTold({ rules: [{ from: new Set(['a-00']) }] })).toEqual(['a-00']);
  expect(listTold({ rules: [{ from: new Set(['a-00']) }] })).toEqual(['a-00']);
  expect(listTold({ named: new Map([['a-01#0 ping', 'lost']]) })).toEqual(['a-01']);
  expect(listTold({ cutBy: cutBy('one') })).toEqual(['a-01']);
  expect(listTold({ cutBy: cutBy('other') })).toEqual(['a-01']);
  expect(listTold({})).toEqual([]);
  expect(faults.beginStart('a-01').orders[0].faults.cuts).toEqual([['a-00', 'other']]);
});
