/** Consents that their persons sign, and those from a table. */
import { mkdirSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openIdentity } from '../../../../../src/live/node/storage/identity.ts';
import { withHash } from '../../../../../src/protocols/personal-data/documents.ts';
import { PrivateProject } from '../../../../support/learning/private-project.ts';

const site = 'nodes/worker-00';
const times = '--from 2020-01-01 --until 2999-01-01';
const enrol = (folder = site): string => `privacy enrol clinic.yaml ${folder} --consent given --rows rows.csv`;

class Signing extends PrivateProject {
  /** Both persons of the table have an unsigned manifest, and ada has a signed one. */
  static async begin(): Promise<Signing> {
    vi.setSystemTime('2030-01-01');
    onTestFinished(() => void vi.useRealTimers());
    const project = new Signing();
    mkdirSync(project.path('nodes/worker-01'));
    for (const folder of [site, 'nodes/worker-01']) openIdentity(project.path(folder), {}, { hasLived: false });
    for (const name of ['ada', 'eve']) await project.output(`privacy key ${name}.pem`);
    project.write('given/all.jsonl', await project.output(`privacy consent --subjects rows.csv ${times}`));
    await project.sign('ada');
    return project;
  }

  async sign(key: string, flags = times): Promise<void> {
    this.write('given/ada.json', await this.output(`privacy consent ada --key ${key}.pem --site ${site} ${flags}`));
  }

  /** Changes a manifest as a forger would, with a fitting hash. */
  forge(file: string, pattern: RegExp, text: string): void {
    this.write(file, JSON.stringify(withHash(JSON.parse(this.read(file).replace(pattern, text)))));
  }
}

test.each([
  [/2999/u, '2998'],
  [/"training"/u, '"marketing"'],
  [/training-data/u, 'scans'],
  [/(?<="at":")2030/u, '2031'],
  [/(?<="site":")\w{8}/u, '00000000'],
  [/(?<="key":")\w{8}/u, '00000000'],
  [/(?<="signature":")\w{8}/u, '00000000'],
])('a consent with a change of %s is named and not used', async (pattern, text) => {
  const project = await Signing.begin();
  project.forge('given/ada.json', pattern, text);
  expect(await project.refusal('privacy verify given/ada.json')).toContain('has a wrong signature');
  expect((await project.orrery(enrol())).stderr).toMatch(/"ada" is left out: given.ada.json has a wrong signature/u);
  expect(Object.keys(await project.accounts())).toEqual(['007']);
});

test('a signed consent shows its key, and holds at one site for one purpose', async () => {
  const project = await Signing.begin();
  const verify = async (name: string) =>
    `privacy verify given/ada.json --signer ${(await project.output(`privacy key ${name}.pem`)).trim()}`;
  expect(await project.output(await verify('ada'))).toContain(
    (await project.output(`privacy key --site ${site}`)).trim(),
  );
  expect(await project.refusal(await verify('eve'))).toContain('signed by another key');
  expect((await project.orrery(enrol('nodes/worker-01'))).stderr).toContain('is signed for another site');
  expect(Object.keys(await project.accounts('nodes/worker-01'))).toEqual(['007']);
  await project.sign('ada', `${times} --purpose marketing`);
  expect(await project.refusal(enrol())).toContain('another purpose');
});

test('only the person withdraws and consents again, and no old document counts twice', async () => {
  const project = await Signing.begin();
  const revoke = (file: string, subject = 'ada'): string => `privacy revoke ${subject} ${site} --withdrawal ${file}`;
  const later = '--from 2031-01-01 --until 2999-01-01';
  await project.output(enrol());
  const first = project.read('given/ada.json');
  vi.setSystemTime('2030-02-01');
  await project.output('privacy withdraw given/ada.json --key ada.pem --out no.json');
  expect(await project.output('privacy verify no.json')).toContain('2030-02-01T00:00:00Z is signed by that key');
  expect(await project.refusal('privacy withdraw given/ada.json --key eve.pem')).toContain('not signed with');
  project.write('early.json', project.read('no.json'));
  project.forge('early.json', /2030-02/u, '2030-01');
  expect(await project.refusal(revoke('early.json'))).toContain('wrong signature');
  await project.sign('eve');
  await project.output('privacy withdraw given/ada.json --key eve.pem --out eve.json');
  for (const line of [revoke('eve.json'), revoke('given/ada.json'), revoke('no.json', '007')]) {
    expect(await project.refusal(line)).toContain('is unchanged');
  }

  await project.sign('ada', later);
  await project.output(revoke('no.json'));
  const { dataProducts } = JSON.parse(await project.output(`privacy access ada clinic.yaml ${site}`));
  expect(dataProducts[0].consent).toEqual(JSON.parse(project.read('no.json')));
  expect(await project.refusal(enrol())).toContain('a later one with the same key');
  project.write('given/ada.json', first);
  expect(await project.refusal(enrol())).toContain('ada has revoked');

  vi.setSystemTime('2031-02-01');
  await project.consent('ada 007', later);
  await project.sign('eve', later);
  for (const line of [enrol(), enrol().replace('given', 'consents.jsonl')]) {
    expect(await project.refusal(line)).toContain('a later one with the same key');
  }
  await project.sign('ada', later);
  await project.output(enrol());
  expect(await project.refusal(revoke('no.json'))).toContain('older than the consent');
  expect((await project.accounts())['ada']!.consent).toBe('valid');
});

test.each(['2030-02-01', '2031-01-01'])(
  'a withdrawal ends a consent from %s that is not enrolled yet',
  async (from) => {
    const project = await Signing.begin();
    await project.output(enrol());
    await project.output(`privacy revoke ada ${site}`);
    vi.setSystemTime('2030-02-01');
    await project.sign('ada', `--from ${from} --until 2999-01-01`);
    vi.setSystemTime('2030-03-01');
    await project.output('privacy withdraw given/ada.json --key ada.pem --out no.json');
    await project.output(`privacy revoke ada ${site} --withdrawal no.json`);
    expect(await project.refusal(enrol())).toContain('revoked');
  },
);

test('a signature does not undo a later revocation of the unsigned consent', async () => {
  const project = await Signing.begin();
  await project.sign('ada', '--from 2031-01-01 --until 2999-01-01');
  await project.output(enrol().replace('given', 'given/all.jsonl'));
  await project.output(`privacy revoke ada ${site}`);
  expect(await project.refusal(enrol())).toContain('signed before');

  const { dataProducts } = JSON.parse(await project.output(`privacy access ada clinic.yaml ${site}`));
  project.write('given/revoked.json', JSON.stringify(dataProducts[0].consent));
  const { stderr } = await project.orrery(`${enrol()} --skip-unconsented`);
  expect(stderr).toMatch(/"ada" is left out: .* was revoked. An earlier enrolment stays in use/u);
});

const fromTable = `privacy consent --subjects table.csv ${times}`;

test.each([
  ['ada\n007\n', ''],
  ['\uFEFFSubject;\r\nada;\r\n\r\n007;\r\nada;', ''],
  ['Ward 3\n\nid;agreed\nada;WAHR\nbo;FALSCH\ncy;\n;ja\n007;1\nada;', ' --subject-column id --consent-column agreed'],
])('%j has the consents of ada and 007', async (table, flags) => {
  const project = new PrivateProject();
  project.write('table.csv', table);
  expect(await project.output(fromTable + flags)).toBe(await project.output(`privacy consent ada 007 ${times}`));
});

test.each([
  ['ada,yes,\nada,no,', 'table.csv:3: an earlier row of ada'],
  ['ada,perhaps,', '"perhaps" (1 person)'],
  ['ada,yes,01/02/2090', 'table.csv:2: "01/02/2090" could be either of two days'],
  ['1.2E+11,yes,', 'table.csv:2: the subject must be'],
])('the rows %j are refused', async (rows, words) => {
  const project = new PrivateProject();
  project.write('table.csv', `subject,agreed,end\n${rows}`);
  expect(await project.refusal(`${fromTable} --consent-column agreed --until-column end`)).toContain(words);
});

test('columns give each person their own times, and the rows of the others are left out on request', async () => {
  const project = new PrivateProject();
  project.write('table.csv', 'subject,agreed,start,end\nada,yes,2021/3/4 9:30,1.2.2090\n007,no,,');
  project.write(
    'given/all.json',
    await project.output(`${fromTable} --consent-column agreed --from-column start --until-column end`),
  );
  expect(JSON.parse(project.read('given/all.json')).retention).toEqual({
    from: '2021-03-04T09:30:00Z',
    until: '2090-02-01T00:00:00Z',
  });
  expect(await project.refusal(enrol())).toContain('--skip-unconsented');
  expect(await project.output(`${enrol()} --skip-unconsented`)).toContain('1 person with 2 new rows');
});

test.each([
  [',31,70,1.7,west,low', 'Rows that name no person are left out: 1, the first in line 3'],
  ['bo,,,,,', '"bo", who gave no consent'],
  ['bo,withheld,70,1.7,moon,low', '"bo", who gave no consent'],
])('the unconsented row %j is left out on request', async (row, words) => {
  const project = new PrivateProject();
  project.write('table.csv', 'subject\nada');
  project.write('given/all.json', await project.output(fromTable));
  project.write('mixed.csv', `subject,age,pulse,height,site,label\nada,31,70,1.7,west,low\n${row}`);
  const command = enrol().replace('rows.csv', 'mixed.csv');
  expect(await project.refusal(command)).toContain('--skip-unconsented');
  const { stdout, stderr } = await project.orrery(`${command} --skip-unconsented`);
  expect(stdout).toContain('1 person with 1 new row');
  expect(stderr).toContain(words);
});

test.each(['revoke', 'delete'])('after a %s, the old files enrol the other persons on request', async (verb) => {
  const project = await Signing.begin();
  await project.output(enrol());
  await project.output(`privacy ${verb} ada ${site}`);
  expect(await project.refusal(enrol())).toContain('--skip-unconsented');

  const { stdout, stderr } = await project.orrery(`${enrol()} --skip-unconsented`);
  expect(stdout).toContain('1 person with 1 new row');
  expect(stderr).toContain('"ada" is left out: this person has revoked');
  expect(await project.accounts(site)).toMatchObject({ ada: { consent: 'revoked', hasKey: verb === 'revoke' } });
});

test.each([
  ['ada,007', 'ada'],
  ['007', 'ada'],
  ['007', 'ADA'],
])('beside the manifests of %s, a no of the enrolled %s stops an enrolment', async (subjects, spelling) => {
  const project = new PrivateProject();
  project.write('given/all.json', await project.output(`privacy consent ada 007 ${times}`));
  await project.output(enrol());
  project.write('given/all.json', await project.output(`privacy consent ${subjects.replace(',', ' ')} ${times}`));
  const rows = [`${spelling},31,70,1.7,west,low,no`, '007,62,81,1.8,west,high,yes'];
  project.write('later.csv', ['subject,age,pulse,height,site,label,consent', ...rows].join('\n'));
  const command = `${enrol().replace('rows.csv', 'later.csv')} --skip-unconsented`;
  expect(await project.refusal(command)).toContain('later.csv says that "ada" no longer consents');

  await project.output(`privacy revoke ada ${site}`);
  expect(await project.output(command)).toContain('1 person with 1 new row');
});
