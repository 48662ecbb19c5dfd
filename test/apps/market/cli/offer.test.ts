/** What `orrery market offer` refuses before it enrols anybody. */
import { writeFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PartyNode } from '../../../../src/apps/market/cli/market/party.ts';
import { command } from '../../chain/cli/served-ledger.ts';
import { clinicFiles, consentLine } from './clinic-files.ts';

const subject = 'the-patient-0';
const past = { retention: { from: '2020-01-01T00:00:00Z', until: '2021-01-01T00:00:00Z' } };

test.each([
  ['does not match its hash', { consent: consentLine(subject, past).replace('2021-', '2091-') }],
  ['the retention has ended', { consent: consentLine(subject, past) }],
  ['has consents to scans', { consent: consentLine(subject, { dataProduct: 'scans' }) }],
  ['the first one covers triage', { consent: `${consentLine(subject)}\n${consentLine('bo', { purpose: 'adverts' })}` }],
  ['who gave no consent', { consent: consentLine('bo') }],
  ['rows:2: column "outcome" holds "fit"', { rows: `subject,pulse,outcome\n${subject},60,fit` }],
  ['which the shape has', { rows: `subject,age,outcome\n${subject},60,ill` }],
  ['shape:2', { shape: 'classes: 2\ncolums: { pulse: number }' }],
  ['say what is learned', { shape: 'columns: { pulse: number }' }],
  ['"patient_id" identifies persons', { shape: 'classes: 2\ncolumns: { patient_id: number }' }],
  ['"full_name" identifies persons', { shape: 'classes: 2\ncolumns: { full_name: [Ada Quist, Bo Lind] }' }],
  ['which the shape has', { shape: 'label: outcome\nclasses: 2\ncolumns: { patient_id: number }\nperson: off' }],
  [
    'did not consent',
    { rows: `subject,pulse,outcome,consent\n${subject},60,ill,yes\n${subject.toUpperCase()},61,ill,no` },
  ],
  ['name the features', { shape: 'classes: 2' }],
])('refuses its files: %s', async (why, replaced) => {
  const { flags, file } = clinicFiles(1, replaced);
  const { exitCode, words } = await command([
    'market',
    'offer',
    'vitals',
    ...flags,
    '--price',
    '1',
    '--net',
    file('none'),
  ]);
  expect([exitCode, words]).toEqual([2, expect.stringContaining(why)]);
});

test("a refusal in a column that only the owner's policy declares stops the enrolment", async () => {
  const offers = { products: [], consentColumns: { q7: { yes: ['A'], no: ['B'] } } };
  const asking = vi.spyOn(PartyNode.prototype, 'ask').mockResolvedValue(offers as never);
  onTestFinished(() => asking.mockRestore());
  const rows = `subject,pulse,outcome,q7\n${subject},60,ill,B\nthe-patient-1,90,well,A`;
  const { flags, folder, file } = clinicFiles(2, { rows });
  writeFileSync(file('compose.yaml'), 'services: { owner-00: { ports: ["127.0.0.1:0:7070"] } }');

  const { exitCode, words } = await command(['market', 'offer', 'vitals', ...flags, '--price', '1', '--net', folder]);
  expect([exitCode, words]).toEqual([2, expect.stringContaining(`"${subject}" did not consent`)]);
  expect(asking.mock.calls.map(([name]) => name)).toEqual(['market.offers']);
});
