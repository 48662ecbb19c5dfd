/** What `orrery market offer` refuses before it asks a node. */
import { expect, test } from 'vitest';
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
