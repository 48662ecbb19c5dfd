/** `orrery privacy access`. */
import { statSync } from 'node:fs';
import { expect, test } from 'vitest';
import { PrivateProject } from '../../../../support/learning/private-project.ts';
import { checkWith } from '../../../../support/platform.ts';

const access = 'privacy access ada clinic.yaml nodes/worker-00';

async function enrolled(): Promise<PrivateProject> {
  const project = new PrivateProject();
  const rows = [
    'ada,Ada L.,31,70,1.7,north,low',
    'bo,Bo D.,62,81,1.8,south,low',
    'ada,Ada L.,0,-72.25,1.615,west,high',
  ];
  project.write('rows.csv', ['subject,name,age,pulse,height,site,label', ...rows].join('\n'));
  await project.consent('ada bo');
  await project.output('privacy enrol clinic.yaml nodes/worker-00 --consent consents.jsonl --rows rows.csv');
  return project;
}

test('a person gets their rows as they were enrolled, without unused columns or rows of others', async () => {
  const project = await enrolled();
  await project.output(`${access} --out ada.json`);
  const { dataProducts } = JSON.parse(project.read('ada.json'));
  expect(dataProducts).toMatchObject([
    { state: 'valid', consent: { subject: 'ada' }, budget: { spent: 0 }, isDeleted: false },
  ]);
  expect(dataProducts[0].rows).toEqual([
    { age: 31, pulse: 70, height: 1.7, site: 'north', label: 'low' },
    { age: 0, pulse: -72.25, height: 1.615, site: 'west', label: 'high' },
  ]);
  checkWith('fileModes', () => expect(statSync(project.path('ada.json')).mode & 0o777).toBe(0o600));
  expect(await project.refusal(`${access} --out ada.json`)).toContain('ada.json');
  expect(await project.refusal(access.replace('ada', 'Ada'))).toContain('holds nothing about Ada');
});

test('rows are handed out after a revocation; after a deletion only consent and budget remain', async () => {
  const project = await enrolled();
  const after = async (verb: string): Promise<unknown> => {
    await project.output(`privacy ${verb} ada nodes/worker-00`);
    return JSON.parse(await project.output(access)).dataProducts;
  };
  expect(await after('revoke')).toMatchObject([{ state: 'revoked', isDeleted: false, rows: [{}, {}] }]);
  expect(await after('delete')).toMatchObject([
    { consent: { subject: 'ada' }, budget: { state: 'intact' }, isDeleted: true, rows: [] },
  ]);
});
