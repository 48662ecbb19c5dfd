/** Restores in the simulator: what each role's rule prevents, and that a plain copy of the old files does it. */
import { describe, expect, it } from 'vitest';
import type { Observation } from '../../../src/kernel/properties.ts';
import { verdictOf } from '../../support/simulations/shipped-scenarios.ts';

async function drill(name: string, ...set: readonly string[]) {
  const seen: Observation[] = [];
  const verdict = await verdictOf(`scenarios/${name}.yaml`, 1, 'surrogate', {
    set,
    onObservation: (one) => void seen.push(one),
  });
  const restoredAt = seen.findIndex(({ kind, data }) => kind === 'world-restored' && 'backup' in data);
  expect(restoredAt).toBeGreaterThan(0);
  const of = (kind: string, from: number, to?: number): Observation[] =>
    seen.slice(from, to).filter((one) => one.kind === kind);
  return {
    broken: verdict.findings.map(({ property }) => property),
    before: (kind: string) => of(kind, 0, restoredAt),
    after: (kind: string) => of(kind, restoredAt),
  };
}

const restoring = (at: string, age: string, words: string, ...others: readonly string[]): string =>
  `faults=[{ id: restore, at: ${at}, for: ${age}, restore: { ${words} } }, ${others.join(', ')}]`;
const numbers = (observations: readonly Observation[], field: string): number[] =>
  observations.map(({ data }) => data[field] as number);

describe('a committee', () => {
  it('loses an acknowledged entry if a member is restored by a plain copy', async () => {
    const { broken } = await drill('committee-drill', 'faults.0.restore.how=plainCopy', 'limits.virtualTime=14s');
    expect(broken).toContain('no acknowledged entry is lost');
  });

  it('is late if the outage lasts longer than the stated time', async () => {
    const { broken } = await drill('committee-drill', 'faults.0.restore.recoversWithin=2s');
    expect(broken).toEqual(['a restored member recovers in time']);
  });

  it('goes on from the newest entry of its backups after a total loss, and the loss is reported', async () => {
    const all = restoring(
      'round 4',
      '1s',
      'nodes: { bootstrap: all, aggregator: all, worker: all, client: all }, how: rewind',
    );
    const { broken, before, after } = await drill('committee-drill', all, 'training.rounds=12');
    const [closedBefore, closedAfter] = [
      numbers(before('round-closed'), 'round'),
      numbers(after('round-closed'), 'round'),
    ];
    expect(Math.max(...closedBefore)).toBeGreaterThan(4);
    expect(Math.max(...closedAfter)).toBe(12);
    expect(Math.min(...numbers(after('round-opened'), 'round'))).toBe(4);
    expect(broken).toContain('no acknowledged entry is lost');
  });
});

describe('a chain', () => {
  const onlyBlocks = ['expect=[{ always: no acknowledged block is lost }, { sometimes: vote-cast }]'];

  it('has a restored validator sign only in views above all that it used', async () => {
    const { broken, before, after } = await drill('chain-drill', ...onlyBlocks, 'limits.virtualTime=5s');
    const own = (observations: readonly Observation[]): Observation[] =>
      observations.filter(({ node }) => node === 'validator-01');
    const used = new Set(own(before('vote-cast')).map(({ data }) => JSON.stringify(data)));
    const fresh = own(after('vote-cast')).filter(({ data }) => !used.has(JSON.stringify(data)));
    expect(fresh.length).toBeGreaterThan(0);
    expect(Math.min(...numbers(fresh, 'view'))).toBeGreaterThan(Math.max(...numbers(own(before('vote-cast')), 'view')));
    expect(broken).toEqual([]);
  });

  const three = (how: string) =>
    drill(
      'chain-drill',
      'limits.virtualTime=5s',
      restoring(
        '500ms',
        '2s',
        `nodes: { validator: 0..2 }${how}`,
        '{ id: away, at: 2500ms, kill: { id: validator-03 } }',
      ),
    );

  it('forks if three validators are restored by a plain copy, and stands still if they are restored by the rule', async () => {
    const [copied, ruled] = [await three(', how: plainCopy'), await three('')];
    expect(copied.broken).toContain('one final block at each height');
    expect(ruled.broken).not.toContain('one final block at each height');
    expect(ruled.after('signing-resumed')).toEqual([]);
  });

  it('goes on after a rewind from the newest final block of any backup, also if the others are older', async () => {
    const late = '{ id: late, at: 1500ms, for: 1s, restore: { nodes: { id: validator-03 }, how: rewind, down: 1s } }';
    const all = restoring('500ms', '2s', 'nodes: { validator: 0..2 }, how: rewind', late);
    const { before, after } = await drill(
      'chain-drill',
      ...onlyBlocks,
      all,
      'simplex.emptyBlockAfter=50ms',
      'limits.virtualTime=6s',
    );
    const restored = numbers(after('chain-restored'), 'height');
    const point = Math.max(...restored);
    expect(Math.min(...restored)).toBeLessThan(point);
    const digests = new Map(before('block-finalized').map(({ data }) => [data['height'], data['digest']]));
    const again = after('block-finalized').filter(({ data }) => (data['height'] as number) <= point);
    expect(again.length).toBeGreaterThan(0);
    expect(again.map(({ data }) => data['digest'])).toEqual(again.map(({ data }) => digests.get(data['height'])));
    expect(Math.min(...numbers(after('block-proposed'), 'height'))).toBe(point + 1);
    expect(
      new Set(
        after('block-finalized')
          .filter(({ data }) => data['height'] === point + 2)
          .map(({ node }) => node),
      ).size,
    ).toBe(4);
    expect(after('double-vote-found')).toEqual([]);
  });
});

it('a plain copy gives spent budget back, and a restored worker spends none', async () => {
  const charges = async (how: string): Promise<number[]> => {
    const fault = restoring('round 1', '250ms', `nodes: { id: worker-00 }${how}`);
    const { before, after } = await drill('budget-runs-out', fault, 'nodes.worker=2', 'nodes.aggregator=1');
    return [before, after].map((span) => span('budget-charged').filter(({ node }) => node === 'worker-00').length);
  };
  // The budget lasts for three rounds.
  expect([await charges(', how: plainCopy'), await charges('')]).toEqual([
    [2, 3],
    [2, 0],
  ]);
});

it('a plain copy of a mix forwards a replayed packet, and a restored mix does not', async () => {
  const forwardsTwice = async (how: string): Promise<boolean> => {
    const { broken } = await drill(
      'mix-dies',
      restoring('1s', '3s', `nodes: { id: mix-01 }${how}`),
      'limits.virtualTime=8s',
    );
    return broken.includes('no mix forwards a packet twice');
  };
  expect([await forwardsTwice(', how: plainCopy'), await forwardsTwice('')]).toEqual([true, false]);
});

describe('a restored node goes back to its work', () => {
  const until = (end: string, seen: string): string => `expect=[{ eventually: ${end} }, { sometimes: ${seen} }]`;
  const training = { at: 'round 2', age: '300ms' };
  // The backup is two epochs old, and messages are written after the restore.
  const mixnet = (lasts: string) => ({
    scenario: 'mix-dies',
    at: '1s',
    age: '4s',
    set: [
      'mixnet.epoch=2s',
      'mixnet.overlap=1s',
      'mix-client={ messages: 2, writeEvery: 3s }',
      'nodes.mix-client=2',
      `limits.virtualTime=${lasts}`,
      until('every mixed message is answered', 'mix-key-erased'),
    ],
  });

  it.each([
    {
      node: 'swarm-peer-01',
      work: 'swarm-state-taken',
      scenario: 'silent-reducer',
      ...training,
      set: ['nodes.swarm-peer=3', 'swarm.localSteps=1', until('the swarm finished', 'swarm-state-taken')],
    },
    {
      node: 'gossip-learner-01',
      work: 'round-finished',
      scenario: 'byzantine-neighbour',
      ...training,
      set: ['gossip-averaging.rounds=15', 'expect=[{ sometimes: round-finished }]'],
    },
    {
      node: 'gossiper-05',
      work: 'rumour-heard',
      scenario: 'rumours',
      at: '1s',
      age: '1s',
      set: ['nodes.gossiper=8', until('every rumour reaches every living node', 'rumour-heard')],
    },
    {
      node: 'async-worker-01',
      work: 'result-submitted',
      scenario: 'half-of-them-slow',
      ...training,
      set: [
        'nodes.async-worker=3',
        'asynchronous.buffer=2',
        'asynchronous.localSteps=1',
        until('the last buffer was applied', 'result-submitted'),
      ],
    },
    {
      node: 'parameter-server-00',
      work: 'buffer-applied',
      scenario: 'half-of-them-slow',
      ...training,
      set: [
        'nodes.async-worker=3',
        'asynchronous.buffer=2',
        'asynchronous.localSteps=1',
        until('the last buffer was applied', 'buffer-applied'),
      ],
    },
    { node: 'mix-client-01', work: 'mix-key-erased', ...mixnet('10s') },
    { node: 'mix-directory-00', work: 'mix-epoch-began', ...mixnet('12s') },
  ])('$node', async ({ node, work, scenario, at, age, set }) => {
    const { broken, after } = await drill(scenario, restoring(at, age, `nodes: { id: ${node} }`), 'wrap={}', ...set);
    expect(broken).toEqual([]);
    expect(after(work).filter((one) => one.node === node)).not.toEqual([]);
  });
});
