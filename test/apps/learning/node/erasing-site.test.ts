/** An erasure of a person who is enrolled at a node that is also a site. */
import { expect, test } from 'vitest';
import { readErased } from '../../../../src/apps/learning/node/erased-persons.ts';
import { ErasingSite } from '../../../../src/apps/learning/node/erasing-site.ts';
import { PrivateProject } from '../../../support/learning/private-project.ts';

const enrolled = [{ dataProduct: 'training-data', isNew: true }];

async function eraseWith(files: Record<string, string>) {
  const project = new PrivateProject();
  const all = { 'site/ward.csv': 'patient,age\nada,31\nbo,62\n', 'data/kept': '', ...files };
  for (const [name, text] of Object.entries(all)) project.write(name, text);
  const folder = project.path('data');
  const loaded = { specification: { role: { protocols: [] } } };
  const site = new ErasingSite({ folder, configuration: { site: project.path('site') } } as never, loaded as never);
  const outcome = await site.operate('privacy.revoke', { subject: 'ada' }, async () => ({ result: enrolled }));
  return { outcome, folder };
}

const byPatient = { 'site/policy.yaml': 'person: patient\n' };

const unnamed = { 'site/ward.csv': 'patient_id,age\nADA,31\nbo,62\n' };

test.each([byPatient, unnamed])('with %j the person is erased in both places', async (files) => {
  const { outcome, folder } = await eraseWith(files);
  expect(outcome).toMatchObject({ result: [enrolled[0], { dataProduct: 'site' }] });
  expect(readErased(folder)).toEqual(['ada']);
});

test.each([
  [{ ...byPatient, 'data/erased-persons.json': '{' }, 'is damaged'],
  [{ 'site/policy.yaml': 'person: mrn\n' }, 'no table with the column "mrn"'],
])('with %j the node answers that only the enrolment has ended', async (files, cause) => {
  const { outcome } = await eraseWith(files);
  const message = expect.stringMatching(new RegExp(`enrolment has ended, but .* stay in use: .*${cause}`, 'u'));
  expect(outcome).toEqual({ declined: 'siteNotErased', message });
});

test('a site that names no persons does not fail the erasure of an enrolled one', async () => {
  expect((await eraseWith({ 'site/policy.yaml': 'person: off\n' })).outcome).toEqual({ result: enrolled });
});
