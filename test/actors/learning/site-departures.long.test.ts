/** A round that waits only for a departing site closes before the removal is committed. No invariant objects. */
import { expect, test } from 'vitest';
import { HospitalProject } from '../../support/learning/hospital-project.ts';

const last = { id: 'worker-03' };
const delay = { id: 'delay', at: { observe: 'worker-admitted' }, pause: last, for: '1s' };

async function expectDeparture(project: HospitalProject, findings: object[] = []): Promise<void> {
  const story = await project.simulate();
  expect(story.findings).toMatchObject(findings);
  expect(story.of('round-proposed')[0]).toMatchObject({ complete: true, updates: { length: 3 } });
  expect(story.of('worker-removed')[0]).toMatchObject({ worker: last.id });
}

const slowDisks = { disk: { save: '30ms' } };

test('the site is refused', async () => {
  const project = new HospitalProject({}, { ...slowDisks, faults: [delay] });
  project.write('sites/site-3/train.csv', 'other,columns\n1,2');
  await expectDeparture(project, [{ message: expect.stringContaining('no model has reached worker-03 (refused)') }]);
});

test('the site is removed from the roster', async () => {
  const removal = { id: 'removal', at: { observe: 'update-counted' }, leave: last, roster: true };
  // The exchange of keys for masks would wait out the delay, so that the site's update would not be late.
  const unmasked = { secureAggregation: 'off' };
  await expectDeparture(new HospitalProject(unmasked, { ...slowDisks, faults: [delay, removal] }));
});
