import { describe, expect, it } from 'vitest';
import type { Observation } from '../../../../src/kernel/properties.ts';
import { allReduceMessages } from '../../../../src/protocols/swarm/all-reduce/messages.ts';
import type { Reduced } from '../../../../src/protocols/swarm/all-reduce/session.ts';
import { verdictOf } from '../../../support/simulations/shipped-scenarios.ts';

const cheap = ['swarm.model=bowl', 'swarm.dimensions=120', 'swarm.rounds=2'];

async function run(name: string, ...set: readonly string[]) {
  const ends: Reduced[] = [];
  const onObservation = ({ kind, honest, data }: Observation): void => {
    if (kind === 'all-reduce-ended' && honest) ends.push(data as Reduced);
  };
  const { findings } = await verdictOf(`scenarios/${name}.yaml`, 1, 'trained', { set, onObservation });
  return { findings: findings.map(({ property }) => property), ends };
}

describe('swarm-peer', () => {
  it('finds the corrupt parts of a ring, and then names the culprit', async () => {
    const { ends } = await run('liar-in-the-ring', ...cheap, 'swarm.rounds=5');
    expect(ends[0]).toMatchObject({ corrupt: [0, 1, 2, 3, 4], invalid: [] });
    const offences = new Set(ends.flatMap(({ invalid }) => invalid.map(({ node, reason }) => `${node} ${reason}`)));
    expect([...offences]).toEqual(['swarm-peer-03 failedCrossCheck']);
  });

  it.each([
    ['ring', 'silent-reducer', { lostLength: 20, silent: [expect.any(String)], invalid: [] }],
    ['ring', 'silent-sender', { lostLength: 0, silent: [expect.any(String)], invalid: [] }],
    ['butterfly', 'wrong-part-length', { lost: [expect.any(Number)], invalid: [{ reason: 'wrongPartLength' }] }],
  ])('goes on in a %s with a %s', async (topology, adversary, expected) => {
    const { findings, ends } = await run(
      'silent-reducer',
      ...cheap,
      `swarm.topology=${topology}`,
      `wrap.swarm-peer.as=${adversary}`,
    );
    expect(ends.slice(0, 5)).toMatchObject(Array.from({ length: 5 }, () => expected));
    expect(findings).not.toContain('the swarm finished');
  });

  it('loses the parts of honest reducers if the slack is below the latency', async () => {
    expect((await run('silent-reducer', ...cheap, 'swarm.slack=1ms')).findings).toContain(
      'no part of an honest reducer is lost',
    );
  });

  it('fetches no blob that is larger than a part can be', () => {
    const limits = allReduceMessages.flatMap(
      ({ largestBlob }) => largestBlob?.({ swarm: { allReduce: { length: 100 } } }) ?? [],
    );
    expect(limits).toEqual([816, 816, 816, 16_384]);
  });
});
