/** The invariants across the trainings of a network, on histories that are written by hand. */
import { expect, it } from 'vitest';
import { queueInvariants } from '../../../../src/protocols/learning/queue/invariants.ts';
import { findViolations, observed } from '../../../support/recorded-steps.ts';

const [runsOnce, spentOnce, trainsOnlyIfApproved] = queueInvariants;
const [site, otherSite] = ['steward-00', 'steward-01'];
const plays = (id: string, hasNeverRun: boolean, node = site) =>
  observed(node, 'queue-playing', { node, number: 1, id, hasNeverRun });
const sees = (state: string) => observed(site, 'queue-changed', { node: site, number: 1, id: 'a', state });
const restored = (node: string, lost = ['queue']) => observed(node, 'world-restored', { lost });

it.each([
  ['goes on after a restart', [sees('running'), plays('a', false)], []],
  ['begins at another site', [plays('a', true, otherSite)], []],
  ['begins as new again', [plays('a', true)], [1]],
  ['shares its number with another', [plays('b', true)], [1]],
  ['runs after its end', [sees('finished'), plays('a', false)], [2]],
  ['runs after its end and a restart', [sees('stopped'), restored(site, []), plays('a', false)], [3]],
  ['runs after its end was forgotten', [sees('finished'), restored(site), plays('a', false)], []],
  ['begins as new after the site lost its records', [restored(site), plays('a', true)], [2]],
  ['begins as new after the registrar lost its records', [restored('registrar-00'), plays('a', true)], [2]],
  ['begins as new after both lost their records', [restored('registrar-00'), restored(site), plays('a', true)], []],
])('a training that %s is judged by what its node could know', (_, later, violations) => {
  expect(findViolations(runsOnce, [plays('a', true), ...later])).toEqual(violations);
});

it("each charge must raise its own site's account", () => {
  const charge = (node, steps) => observed(node, 'queue-account-read', { steps });
  expect(
    findViolations(spentOnce, [
      charge(site, 5),
      charge(otherSite, 1),
      charge(site, 6),
      charge(site, 6),
      charge(site, 2),
    ]),
  ).toEqual([3, 4]);
});

const answers = (isApproved: boolean, node = site, id = 'a') =>
  observed(node, 'queue-owner-answered', { id, number: 1, isApproved });

it.each([
  ['an approval', [answers(true)], true, 0],
  ['no answer', [], true, 1],
  ['no answer, where none is needed', [], false, 0],
  ['an approval that was taken back', [answers(true), answers(false)], true, 1],
  ["another site's approval", [answers(true, otherSite)], true, 1],
  ['the approval of another training with the same number', [answers(true, site, 'b')], true, 1],
])('a site that begins after %s is judged by the last answer of its own owner', (_, earlier, needsApproval, count) => {
  const begins = observed(site, 'world-assigned', { assignment: { id: 'a', number: 1, needsApproval } });
  expect(findViolations(trainsOnlyIfApproved, [...earlier, begins])).toHaveLength(count);
});
