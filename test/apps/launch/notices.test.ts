/** `orrery privacy notice` and `inventory`. */
import { expect, test } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { scenarioAt } from '../../../src/apps/launch/inventory.ts';
import { checkNotices } from '../../../src/apps/launch/notices.ts';
import { blocksOf } from '../../assets/operator/manual.ts';
import { writeCountingRole } from '../../end-to-end/scenario-files.ts';
import { PrivateProject } from '../../support/learning/private-project.ts';

const details = blocksOf('launch', 'yaml')[0]!;
const notice = 'privacy notice clinic.yaml --operator operator.yaml --json';

async function checked(project: PrivateProject, scenario: string = project.path('clinic.yaml')): Promise<string> {
  const { status, reasons } = await checkNotices(
    (await scenarioAt(scenario, [], systems)).scenario,
    project.path('notices'),
  );
  return `${status}: ${reasons.join('; ')}`;
}

test('a notice lists what the roles of the scenario store, and nothing of other roles', async () => {
  const project = new PrivateProject();
  project.write('operator.yaml', details);
  expect(JSON.parse(await project.output(notice))).toEqual({
    files: ['notices/privacy-notice.md', 'notices/terms.md'],
    unfilled: [],
  });
  const { entries } = JSON.parse(await project.output('privacy inventory clinic.yaml --json')) as {
    entries: Record<string, string>[];
  };
  for (const text of ['privacy-notice', 'terms'].map((name) => project.read(`notices/${name}.md`))) {
    for (const { holds, personal, inNotices = true } of entries) {
      expect(text.includes(holds!), holds).toBe(personal !== 'no' && inNotices);
    }
    for (const words of ['Example Ltd', 'not legal advice', 'The rows that each person gave', 'adds noise']) {
      expect(text).toContain(words);
    }
    expect(text).not.toMatch(/validator|chat|\{\{/u);
  }
  expect(await project.output('privacy inventory calm')).not.toContain('personal-rows');
  expect(await checked(project)).toMatch(/^passed/u);
  expect(await checked(project, 'calm')).toMatch(/^failed.*was not filled from what the nodes/u);
  expect(await project.refusal(notice)).toContain('give --replace');
});

test("the operator's text stays text", async () => {
  const project = new PrivateProject();
  project.write(
    'operator.yaml',
    JSON.stringify({ operator: '<b>A</b> & [B](x) `c` *d* {{law}} $&\n\n# E\u202E |', law: 'a law' }),
  );
  await project.output(notice);
  const escaped = String.raw`\<b\>A\</b\> \& \[B\](x) ${'\\`c\\`'} \*d\* \{\{law\}\} \$\& \# E${'\uFFFD'} \|`;
  expect(project.read('notices/terms.md')).toContain(`operated by ${escaped}, [TO FILL: address]`);
  project.write('operator.yaml', 'contakt: a');
  expect(await project.refusal(`${notice} --replace`)).toMatch(/operator\.yaml:1.*contact/su);
});

test('a blank detail and a role of the user are marked, and block a launch until they are filled', async () => {
  const project = new PrivateProject();
  writeCountingRole(project.folder, '1');
  project.write(
    'clinic.yaml',
    'name: own\nroles: { counting: ./counting.ts }\nnodes: { counting: 1 }\nexpect: [{ sometimes: said }]',
  );
  project.write('operator.yaml', details.replace('law: Ireland', 'law: " "'));
  expect(JSON.parse(await project.output(notice)).unfilled).toEqual(['roles.counting', 'law']);
  expect(await checked(project)).toMatch(/^failed.*unfilled fields: roles\.counting/u);
  project.write('operator.yaml', `${details}roles: { counting: Nothing. }`);
  await project.output(`${notice} --replace`);
  expect(await checked(project)).toMatch(/^passed/u);
});
