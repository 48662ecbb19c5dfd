/** Which files count as a site's policy, which as a misnamed one, and which as the user's other data. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { RawSitePolicy } from '../../src/protocols/learning/training/site-policy.ts';
import { readSitePolicy } from '../../src/scenario/site-policy-file.ts';
import { skipWithout } from '../support/platform.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const text = '# Of the ward\n---\npersonsMin: 9\n';

async function personsMinWith(files: Readonly<Record<string, string>>): Promise<unknown> {
  const folder = temporaryFolder();
  for (const [name, content] of Object.entries({ 'site/rows.csv': '', ...files })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return (await readSitePolicy({ site: join(folder, 'site') }, RawSitePolicy))?.policy['personsMin'];
}

test.for([
  'Policy.yaml',
  'POLICY.YML',
  'policy.yaml.txt',
  'policy.yaml.yaml',
  'policy.yaml ',
  'policy.yaml.bak',
  'policy.yaml~',
  '.policy.yaml',
  'policy',
  'policy.txt',
  'policy.json',
  'policy.ymal',
  'policy_yaml',
  'policies.yaml',
  'polcy.yaml',
  'site-policy.yaml',
  'policy (1).yaml',
  'policy - Copy.yaml',
])('%j is refused by its name, in the site and beside it', async (name) => {
  skipWithout('linux');
  await expect(personsMinWith({ [name]: text })).rejects.toThrow(`${name} would be ignored`);
  await expect(personsMinWith({ [`site/${name}`]: text, 'policy.yaml': '{}' })).rejects.toThrow(`site/${name} would`);
});

test.for([
  ['policies.csv', 'person,premium\nada,3'],
  ['policy.csv', 'person,premium\nada,3'],
  ['policy/rows.csv', ''],
  ['policy.json', '{ "Statement": [] }'],
  ['policy.txt', 'Visitors must sign in.'],
  ['policies.yaml', 'name: policies\ncolumns: [premium]'],
  ['network-policy.yaml', 'kind: NetworkPolicy'],
  ['policy.yaml.example', text],
] as const)('%s is no policy', async ([name, content]) => {
  expect(await personsMinWith({ [name]: content, [`site/${name}`]: content })).toBeUndefined();
});

test('policy.yml is read, and so is a policy beside its backup', async () => {
  expect(await personsMinWith({ 'policy.yml': text })).toBe(9);
  expect(await personsMinWith({ 'policy.yaml': text, 'policy.yaml.bak': '{}' })).toBe(9);
});

test.for(['policy.yml', 'policy.yaml.txt'])('policy.yaml does not silently win over %s', async (name) => {
  await expect(personsMinWith({ 'policy.yaml': '{}', [name]: text })).rejects.toThrow(`policy.yaml and ${name}`);
});

test('the default policy is written as {} or whole comments, and not as half of one', async () => {
  expect(await personsMinWith({ 'policy.yaml': '# The defaults.\n' })).toBe(5);
  expect(await personsMinWith({ 'policy.yaml': '{}' })).toBe(5);
  await expect(personsMinWith({ 'policy.yaml': '# Of the wa' })).rejects.toThrow('has no keys');
});
