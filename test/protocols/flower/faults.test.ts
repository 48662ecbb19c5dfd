/** What each fault means to a Flower app, and that each default check can fail. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { failureShape, isFoundAgain, shapeText } from '../../../src/judge/failure-shape.ts';
import { weakenedKind } from '../../../src/kernel/verdicts/notes.ts';
import { stopIdlePrograms } from '../../../src/platform/subprocesses/program-pool.ts';
import { runPlanted, useFlower, type Words } from '../../actors/flower/planted-runs.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

useFlower();

const one = { id: 'supernode-00' };
const all = { supernode: 'all' };
const midway = 'round 1 + 5s';
const crashes = (nodes: object) => ({ at: 'round 1', compute: { nodes, fail: '100%' }, for: '21s' });
const slows = (nodes: object, factor: number) => ({ at: '1s', slow: { nodes, factor }, for: '5s' });
const strike = (fault: object, flower: object = {}): Words => ({ faults: [{ id: 'fault', ...fault }], flower });
const planting = (bug: string) => ({ config: { bug } });

describe('the replies of a node, as error codes or as its count of calls', () => {
  test.each<[string, Words, (string | number)[]]>([
    ['no fault', {}, ['calls=1', 'calls=2']],
    ['a death', strike({ at: midway, kill: one }), [5]],
    ['a restart', strike({ at: 'round 2 + 5s', restart: one }, { config: { rounds: 3 } }), ['calls=1', 5, 'calls=1']],
    ['a late start', strike({ at: midway, join: one }), ['calls=1']],
    ['a crashed ClientApp', strike(crashes(one)), [8, 'calls=1']],
    ['a short partition', strike({ at: midway, partition: [one, 'rest'], for: '40s' }), ['calls=1', 'calls=2']],
    ['a pause beyond the heartbeat', strike({ at: midway, pause: one, for: '70s' }), [5]],
    ['a reply after the TTL', strike(slows(one, 3), { ttl: '50s' }), [3, 'calls=2']],
    ['a sleep beyond the TTL', { flower: { ttl: '50s', nodeConfig: { sleep: 40 } } }, [3, 3]],
    ['a death before the pull', strike({ at: '30s', kill: one }, { config: { 'pull-after': 100 } }), [5]],
    [
      'a return before the pull',
      strike({ at: midway, pause: one, for: '120s' }, { config: { 'pull-after': 100, rounds: 1 } }),
      [5, 'calls=1'],
    ],
  ])('%s', async (_title, words, replies) => {
    const { broken, repliesOf } = await runPlanted(words);
    expect([broken, repliesOf(one.id)]).toEqual([[], replies]);
  });
});

test.each([
  ['new', 2],
  ['kept', 1],
])('with ids: %s, a restarted node has had %i ids', async (ids, count) => {
  const { of } = await runPlanted(strike({ at: midway, restart: one }, { ids }));
  const seen = of('flower-node-online').flatMap(({ data }) => (data.node === one.id ? data.nodeId : []));
  expect([seen.length, new Set(seen).size]).toEqual([2, count]);
});

test('the files of a node outlast a restart', async () => {
  const flower = { config: { rounds: 3 }, nodeConfig: { log: 'calls.txt' } };
  const { of } = await runPlanted(strike({ at: 'round 2 + 5s', restart: one }, flower));
  expect(of('flower-replied').findLast(({ data }) => data.node === one.id)?.data.summary).toMatch(
    /calls=1, logged=2$/u,
  );
});

test.each([
  ['kill', 60],
  ['leave', 7],
])('after %s at 7 s, a node is offline at %i s', async (kind, seconds) => {
  const { of } = await runPlanted(strike({ at: '7s', [kind]: one }));
  expect(of('flower-node-offline').map(({ at }) => Math.floor(at / 1e6))).toEqual([seconds]);
});

test.each([1, 2, 3])('connections that break lose and repeat no message, seed %i', async (seed) => {
  const { broken, of } = await runPlanted({
    seed,
    ...strike({ at: '2s', link: { from: 'all', to: 'all', break: '20%' } }),
  });
  expect(broken).toEqual([]);
  expect(of('flower-pulled')).toHaveLength(6);
  expect(of('flower-replied').map(({ data }) => data.code)).toEqual(Array(6).fill(null));
});

test('the seed chooses the attack of a SuperNode, which begins in the round under from', async () => {
  const { of } = await runPlanted({ wrap: { supernode: { as: 'any', count: 1, from: 'round 2' } } });
  const hits = of('world-fault-hit');
  expect(hits.map(({ node }) => node)).toEqual([one.id]);
  expect(hits[0].at).toBeGreaterThan(of('flower-round-opened')[1].at);
});

describe('the default checks', () => {
  test.each([
    ['trusts replies', crashes(all), 'fail: the ServerApp raises no exception'],
    ['divides by zero', crashes(all), 'fail: weights stay finite'],
    ['waits for ids', { at: midway, restart: one }, 'stalled: the ServerApp ends'],
    ['client raises', crashes(one), 'fail: no ClientApp raises an exception'],
    ['exits', crashes(one), 'crash: Python answers'],
  ])('find the bug "%s", and pass its twin', async (bug, fault, finding) => {
    const limits = { virtualTime: '10m' };
    const nodes = { superlink: 1, supernode: 2 };
    expect((await runPlanted({ ...strike(fault, planting(bug)), limits, nodes })).broken).toContain(finding);
    expect((await runPlanted({ ...strike(fault), limits, nodes })).broken).toEqual([]);
  });

  test('do not pass an app that exchanges nothing', async () => {
    const { broken } = await runPlanted({ flower: { config: { rounds: 0 } } });
    expect(broken).toEqual(['vacuous: the app exchanges messages']);
  });

  test('allow NaN on request', async () => {
    const wrap = { supernode: { as: 'non-finite', count: 1 } };
    expect((await runPlanted({ wrap })).findings[0]!.message).toContain('flower.arraysMayBeNonFinite');
    expect((await runPlanted({ wrap, flower: { arraysMayBeNonFinite: true } })).broken).toEqual([]);
  });

  test('suffice beside an expect that has only an always', async () => {
    expect((await runPlanted({ expect: [{ always: 'weights stay finite' }] })).broken).toEqual([]);
  });

  test('let clients raise on request', async () => {
    const { broken, repliesOf } = await runPlanted({ flower: { ...planting('client raises'), clientsMayRaise: true } });
    expect([broken, repliesOf(one.id)]).toEqual([[], [2, 2]]);
  });

  test('report a ServerApp that another Python does not repeat', async () => {
    const { broken } = await runPlanted({ flower: planting('unrepeatable') }, ({ kind }) => {
      if (kind === 'flower-collected') void stopIdlePrograms();
    });
    expect(broken).toEqual(['nondeterministic: Python repeats itself', 'vacuous: the ServerApp ends']);
  });

  test('tell failures apart by their exceptions, and not by their faults', async () => {
    const find = async (fault: object) => (await runPlanted(strike(fault, planting('trusts replies')))).findings[0]!;
    const crashed = await find(crashes(all));
    const killed = await find({ at: midway, kill: all });
    const late = await find(slows(all, 200));

    expect(
      [crashed, killed, late].map((finding) => /\w+Error/u.exec(shapeText(failureShape(finding, [])))?.[0]),
    ).toEqual(['ValueError', 'ValueError', 'IndexError']);
    expect([isFoundAgain(crashed, killed), isFoundAgain(crashed, late)]).toEqual([true, false]);
  });
});

test('a node can leave between two queries of the ServerApp', async () => {
  const words = strike({ at: { observe: 'flower-collected' }, leave: one }, planting('asks twice'));
  const signatures: (string | undefined)[] = [];
  for (let seed = 1; seed <= 8; seed += 1) {
    signatures.push((await runPlanted({ ...words, seed })).findings[0]?.signature);
  }
  expect(new Set(signatures)).toEqual(new Set([undefined, expect.stringMatching(/^AssertionError at app.py/u)]));
});

test('another Python takes over a ServerApp from its packed history', async () => {
  const { broken, of } = await runPlanted({ flower: { config: { rounds: 36 } } }, ({ kind, data }) => {
    if (kind === 'flower-collected' && data['round'] === 35) void stopIdlePrograms();
  });
  expect(broken).toEqual([]);
  expect(of('flower-pushed').at(-1)?.data.summary).toMatch(/weight=80$/u);
});

test('metrics are measures', async () => {
  const project = fileURLToPath(new URL('../../actors/flower/projects/numpy', import.meta.url));
  const bounds = ['< 5', '< 0'].map((bound) => ({ eventually: { metrics: { 'central.loss': bound } } }));
  const { broken, of } = await runPlanted({ flower: { project }, expect: bounds });
  expect(broken).toEqual(['fail: eventually metrics.central.loss < 0']);
  expect(of('flower-round-closed').map(({ data }) => data.round)).toEqual([1, 2, 3]);
});

describe('Byzantine nodes', () => {
  const wrapping = (adversary: object): Words => ({ wrap: { supernode: { ids: ['supernode-02'], ...adversary } } });

  // The weight begins at 10. The honest updates are 1 and 2, and the third would be 3.
  test.each([
    [{ as: 'sign-flip', factor: 2 }, [9, 8]],
    [{ as: 'zero' }, [11, 12]],
    [{ as: 'ipm', factor: 6 }, [8, 6]],
    [{ as: 'mimic', victim: 1 }, [11.67, 13.33]],
    [{ as: 'stale-replay' }, [12, 13.33]],
    [{ as: 'silence' }, [11.5, 13]],
  ])('%o moves the mean to %j', async (adversary, weights) => {
    const { broken, of } = await runPlanted({ ...wrapping(adversary), flower: { config: { rounds: 3 } } });
    const sent = of('flower-pushed').map(({ data }) => Number(data.summary.split('=').at(-1)));
    expect([broken, sent]).toEqual([[], [10, ...weights]]);
  });

  test.each([
    ['trusts rows', [10, 10.5, 11], []],
    ['', [10, 11, 12], ['no rows']],
  ])('a lie about rows counts only where replies state them: %j', async (bug, weights, causes) => {
    const flower = { config: { rounds: 3, bug } };
    const { of } = await runPlanted({ ...wrapping({ as: 'zero', rowsFactor: 4 }), flower });
    expect(of('flower-pushed').map(({ data }) => Number(data.summary.split('=').at(-1)))).toEqual(weights);
    expect([...new Set(of(weakenedKind).map(({ data }) => data['cause']))]).toEqual(causes);
  });

  test.each([
    ['is dead', { kill: { ids: ['supernode-00'] } }, []],
    ['answers late', { pause: { ids: ['supernode-00'] }, for: '50s' }, ['partial knowledge']],
  ])('an attacker is weakened only by a reply that comes later: the node %s', async (_, fault, causes) => {
    const words = { ...wrapping({ as: 'ipm', patience: '5s' }), faults: [{ id: 'gone', at: midway, ...fault }] };
    const { of } = await runPlanted({ ...words, flower: { config: { rounds: 3 } } });
    expect([...new Set(of(weakenedKind).map(({ data }) => data['cause']))]).toEqual(causes);
  });

  test('an attack from a file sees the weights and the honest updates', async () => {
    const as = join(temporaryFolder(), 'mine.ts');
    writeFileSync(as, 'export default ({ weights, honest }) => weights.map((weight, at) => weight + honest[1][at]);');
    const { of } = await runPlanted({ ...wrapping({ as }), flower: { config: { rounds: 2 } } });
    expect(of('flower-pushed').map(({ data }) => Number(data.summary.split('=').at(-1)))).toEqual([10, 15]);
  });

  test('non-finite breaks a plain mean', async () => {
    expect((await runPlanted(wrapping({ as: 'non-finite' }))).broken).toEqual(['fail: weights stay finite']);
  });
});
