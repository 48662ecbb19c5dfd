import { describe, expect, it } from 'vitest';
import type { Value } from '../../../src/kernel/codec.ts';
import type { Observation, PropertyOutcome, Property } from '../../../src/kernel/properties.ts';
import { everybodyHears, heardOnceInOrder } from '../../../src/protocols/gossip/invariants.ts';
import { observed } from '../../support/simulations/observations.ts';

const heard = (sequence: number, node: string, number: number, teller = 'gossiper-00') =>
  observed(sequence, node, 'rumour-heard', { teller, number, by: 'passing' });
const started = (sequence: number, node: string) => observed(sequence, node, 'gossiper-started');
const killed = (sequence: number, node: string) =>
  observed(sequence, node, 'world-killed', { incarnation: 0, how: 'kill' });
const ended = observed(99, '', 'world-run-ended', { complete: true });

/** The last outcome after some observations. */
function lastOf<State extends Value>(
  property: Property<State>,
  ...observations: readonly Observation[]
): PropertyOutcome {
  const state = property.start();
  return observations.map((observation) => property.observe(state, observation)).at(-1)!;
}

describe('a node hears each rumour once, in order', () => {
  it('and a later life hears them anew', () => {
    const life = [started(1, 'gossiper-01'), heard(2, 'gossiper-01', 1), heard(3, 'gossiper-01', 2)];
    expect(lastOf(heardOnceInOrder, ...life).holds).toBe(true);
    expect(lastOf(heardOnceInOrder, ...life, started(4, 'gossiper-01'), heard(5, 'gossiper-01', 1)).holds).toBe(true);
  });

  it.each([
    ['twice', 1],
    ['too early', 3],
  ])('is broken by one that is heard %s', (_, number) => {
    const outcome = lastOf(
      heardOnceInOrder,
      started(1, 'gossiper-01'),
      heard(2, 'gossiper-01', 1),
      heard(3, 'gossiper-01', number),
    );
    const because = `gossiper-01 heard rumour ${number} of gossiper-00 where rumour 2 was due`;
    expect(outcome).toMatchObject({ applies: true, holds: false, because });
  });
});

describe('every rumour reaches every living node', () => {
  const first = [started(1, 'gossiper-00'), started(2, 'gossiper-01'), heard(3, 'gossiper-00', 1)];

  it('is decided at the end alone', () => {
    expect(lastOf(everybodyHears, ...first, heard(4, 'gossiper-01', 1)).applies).toBe(false);
    expect(lastOf(everybodyHears, ...first, heard(4, 'gossiper-01', 1), ended)).toMatchObject({
      applies: true,
      holds: true,
    });
  });

  it('names somebody who has not heard one', () => {
    const outcome = lastOf(everybodyHears, ...first, ended);
    expect(outcome).toMatchObject({ holds: false, because: '1 living nodes have not heard rumour 1 of gossiper-00' });
    expect(outcome.facts![0]!.words).toBe('gossiper-01 had heard 0 rumours of gossiper-00');
  });

  it('lets all rumours be lost only if every living node has restarted', () => {
    const holdsAfter = (...later: Observation[]) => lastOf(everybodyHears, ...first, ...later, ended).holds;
    const one = [killed(4, 'gossiper-00'), started(5, 'gossiper-00')];
    const both = [...one, killed(6, 'gossiper-01'), started(7, 'gossiper-01')];
    expect(holdsAfter(...both)).toBe(true);
    expect(holdsAfter(...one, killed(6, 'gossiper-01'))).toBe(true);
    expect(holdsAfter(...one)).toBe(false);
    expect(holdsAfter(killed(4, 'gossiper-00'), killed(5, 'gossiper-01'))).toBe(false);
    expect(holdsAfter(...both, heard(8, 'gossiper-01', 1))).toBe(false);
  });

  it('asks nothing of the dead, and nothing about what died with them', () => {
    expect(lastOf(everybodyHears, ...first, killed(4, 'gossiper-01'), ended).holds).toBe(true);
    const survivor = [heard(4, 'gossiper-01', 1, 'gossiper-02'), killed(5, 'gossiper-00'), ended];
    expect(lastOf(everybodyHears, ...first, ...survivor).holds).toBe(true);
    const lost = lastOf(everybodyHears, ...first, killed(4, 'gossiper-00'), ended);
    expect(lost).toMatchObject({ holds: false, because: 'no living node has heard a rumour' });
  });
});
