/**
 * Proof by exhaustion for three members: every interleaving within bounds keeps every promise, with the
 * number of states told exactly. What an interleaving is made of stands in examples/round-commit.ts. The
 * larger bounds are in proof.long.test.ts. And the same checks find what is planted, by a shortest path.
 */
import { describe, expect, it } from 'vitest';
import { Fingerprints } from '../../../../src/checker/fingerprint.ts';
import { symmetryMistake } from '../../../../src/checker/symmetry-check.ts';
import {
  check,
  checkFrom,
  commitsAlone,
  committeeModel,
  countsEarlierTerms,
  figure8Led,
  freshCommittee,
  votesBeforeSaving,
} from '../../../support/committee/committee-proof.ts';

describe('every interleaving keeps every promise', () => {
  it('of one election from the first moment and one round, with late disks', () => {
    const found = check({ begins: 'fresh', disks: 'late', candidacies: 1, proposals: 1 });
    expect(found).toEqual({ outcome: 'pass', unique: 3_625, met: 10_663, depth: 22 });
  });

  it('of one more candidacy, a round, a crash and a cut', () => {
    const found = check({ terms: 2, candidacies: 1, proposals: 1, crashes: 1, cuts: 1 }, { symmetry: true });
    expect(found).toEqual({ outcome: 'pass', unique: 35_495, met: 104_162, depth: 20 });
  });

  it('of datagrams, with any candidacies in term 2 and a round', () => {
    const found = check({ network: 'datagrams', terms: 2, candidacies: 15, proposals: 1 }, { symmetry: true });
    expect(found).toEqual({ outcome: 'pass', unique: 18_277, met: 95_139, depth: 18 });
  });
});

describe('members that trade names', () => {
  it('leave as many states as there are different ones but for names', () => {
    const bounds = { begins: 'fresh', terms: 2, candidacies: 2 } as const;
    const model = committeeModel(bounds);
    const canonical = new Fingerprints(model, { withSymmetry: true });
    const [first] = model.init();
    const different = new Set<string>();
    const seen = new Set([String(first)]);
    const waiting = [first!];
    for (let state = waiting.pop(); state !== undefined; state = waiting.pop()) {
      canonical.take(state);
      different.add(`${canonical.high} ${canonical.low}`);
      const fresh = model
        .actions(state)
        .map((action) => model.next(state, action)!)
        .filter((next) => !seen.has(String(next)));
      for (const next of fresh) seen.add(String(next));
      waiting.push(...fresh);
    }
    const found = { plain: check(bounds).unique, symmetric: check(bounds, { symmetry: true }).unique };
    expect(found).toEqual({ plain: seen.size, symmetric: different.size });
    expect(found).toEqual({ plain: 5_602, symmetric: 941 });
  });

  it.each(['streams', 'datagrams'] as const)('do whatever they would do, on %s, with disks that forget', (network) => {
    const model = committeeModel({
      network,
      begins: 'fresh',
      disks: 'late',
      trustDisks: false,
      terms: 3,
      candidacies: 15,
      proposals: 2,
      crashes: 2,
      cuts: 1,
      heartbeats: 1,
    });
    expect(symmetryMistake(model, { walks: 6, stepsMax: 60, seed: 5 })).toBeNull();
  });
});

describe('a check finds', () => {
  it('a leader that decides without a majority', () => {
    const { violation } = check({ begins: 'fresh', candidacies: 1 }, { plant: commitsAlone });
    expect(violation).toEqual({
      property: 'a committed entry is on the disks of a majority',
      because: 'entry 1 of term 1 was decided without a majority',
      path: [
        'aggregator-00 stands for election',
        'aggregator-00 > aggregator-01 VoteRequested (term 1, lastIndex 0, lastTerm 0)',
        'aggregator-01 > aggregator-00 VoteAnswered (term 1, granted true)',
      ],
    });
  });

  it('a quorum of two of five', () => {
    const world = freshCommittee(5);
    for (const node of world.members) world.place(node, { quorum: 2 });
    const { violation } = checkFrom(world, { candidacies: 1, disks: 'late' }, (outcome) => outcome);
    expect(violation?.property).toBe('a leader has the votes of a majority');
    expect(violation?.path).toHaveLength(5);
  });

  it('a vote that leaves before it is on disk, when a crash comes before the disk has answered', () => {
    const { violation } = check({ terms: 2, candidacies: 2, crashes: 1 }, { plant: votesBeforeSaving });
    expect(violation).toEqual({
      property: 'one vote a term',
      because: 'aggregator-00 voted twice in term 2',
      path: [
        'aggregator-01 stands for election',
        'aggregator-01 > aggregator-00 VoteRequested (term 2, lastIndex 1, lastTerm 1), and crashes after 0 saves, and restarts',
        'aggregator-00 stands for election',
      ],
    });
  });

  it('the same vote, when the disk is late', () => {
    const { violation } = check({ disks: 'late', terms: 2, candidacies: 2, crashes: 1 }, { plant: votesBeforeSaving });
    expect(violation?.because).toBe('aggregator-00 voted twice in term 2');
    expect(violation?.path).toEqual([
      'aggregator-01 stands for election',
      'aggregator-01 has its oldest save on disk',
      'aggregator-01 > aggregator-00 VoteRequested (term 2, lastIndex 1, lastTerm 1)',
      'aggregator-00 crashes, keeping 0 of its saves, and restarts',
      'aggregator-00 stands for election',
      'aggregator-00 has its oldest save on disk',
    ]);
  });

  it('a leader that decides an entry of an earlier term by counting (Figure 8)', () => {
    const { violation } = checkFrom(figure8Led(), { disks: 'late', terms: 5, candidacies: 1 }, countsEarlierTerms);
    expect(violation?.property).toBe('one decree at each index');
    expect(violation?.because).toBe('aggregator-00 and aggregator-01 decided different commands at entry 2');
    expect(violation?.path).toHaveLength(15);
  });

  it('and nothing there in Raft as it is', () => {
    const found = checkFrom(figure8Led(), { disks: 'late', terms: 5, candidacies: 1 });
    expect(found).toEqual({ outcome: 'pass', unique: 18_198, met: 63_665, depth: 36 });
  });
});
