/**
 * A network of echoes stands for all others in the proof: whatever can come of messages that are lost,
 * late or cut off comes of them among echoes, too. Here that is tried where both can be explored whole
 * (in echoes.long.test.ts where that takes longer), and the bugs that other networks show are found.
 */
import { describe, expect, it } from 'vitest';
import type { CommitteeBounds } from '../../../../src/apps/learning/models/round-commit/actions.ts';
import type { Plant } from '../../../../src/apps/learning/models/round-commit/seat.ts';
import { symmetryMistake } from '../../../../src/checker/symmetry-check.ts';
import { outcomesBeside } from '../../../support/committee/committee-outcomes.ts';
import { check, committeeModel, commitsAlone, votesBeforeSaving } from '../../../support/committee/committee-proof.ts';

describe('all that can come of datagrams comes of echoes', () => {
  it.each<[string, Partial<CommitteeBounds>, ('fresh' | 'led')?]>([
    ['with a round', { candidacies: 1, proposals: 1 }],
    ['with a crash', { candidacies: 1, crashes: 1 }],
    ['with a first crash after which a member has no memory', { terms: 1, candidacies: 1, crashes: 1 }, 'fresh'],
  ])('%s', (_, bounds, begins) => {
    const { outcomes, missing } = outcomesBeside('datagrams', bounds, begins);
    expect(missing).toEqual([]);
    expect(outcomes).toBeGreaterThan(100);
  });
});

describe('among echoes a check finds', () => {
  it('a leader that decides without a majority', () => {
    const { violation } = check({ network: 'echoes', begins: 'fresh', candidacies: 1 }, { plant: commitsAlone });
    expect(violation?.property).toBe('a committed entry is on the disks of a majority');
    expect(violation?.path).toHaveLength(3);
  });

  it('a vote that leaves before it is on disk', () => {
    const { violation } = check(
      { network: 'echoes', terms: 2, candidacies: 2, crashes: 1 },
      { plant: votesBeforeSaving },
    );
    expect(violation?.because).toBe('aggregator-00 voted twice in term 2');
    expect(violation?.path).toHaveLength(3);
  });

  it('a candidate that takes a refusal for votes, though no refusal is ever on its way', () => {
    const takesAnything: Plant = (outcome, { standing, members: all }) => {
      const { state, commands } = outcome;
      const isUnmoved = standing === 'candidate' && state.standing === 'candidate' && commands.length === 0;
      return isUnmoved ? { ...outcome, state: { ...state, grantedBy: all } } : outcome;
    };
    expect(() => check({ network: 'echoes', terms: 2, candidacies: 2 }, { plant: takesAnything })).toThrow(
      'aggregator-01 in term 2 makes more of VoteAnswered of term 2 than can be left out',
    );
  });
});

it('disks that lose what they acknowledged are refused among echoes', () => {
  expect(() => committeeModel({ network: 'echoes', trustDisks: false })).toThrow(
    'is for disks that are prompt and keep',
  );
});

it('members that trade names do whatever they would do, among echoes', () => {
  const model = committeeModel({
    network: 'echoes',
    terms: 3,
    candidacies: 15,
    proposals: 2,
    crashes: 2,
    heartbeats: 1,
  });
  expect(symmetryMistake(model, { walks: 6, stepsMax: 60, seed: 5 })).toBeNull();
});
