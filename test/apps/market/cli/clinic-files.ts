/** The files of a clinic whose patients are ill if their pulse is high. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { grantConsent } from '../../../../src/protocols/personal-data/consent.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

export function consentLine(subject: string, changes: object = {}): string {
  const retention = { from: '2020-01-01T00:00:00Z', until: '2090-01-01T00:00:00Z' };
  return JSON.stringify(grantConsent({ subject, dataProduct: 'vitals', purpose: 'triage', retention, ...changes }));
}

export function clinicFiles(persons: number, replaced: Readonly<Record<string, string>> = {}) {
  const folder = temporaryFolder();
  const file = (name: string): string => join(folder, name);
  const subjects = Array.from({ length: persons }, (_, index) => `the-patient-${index}`);
  const rows = subjects.map((subject, index) => `${subject},${60 + (index % 40)},${index % 40 < 20 ? 'well' : 'ill'}`);
  const texts = {
    rows: ['subject,pulse,outcome', ...rows].join('\n'),
    consent: subjects.map((subject) => consentLine(subject)).join('\n'),
    shape: 'label: outcome\nclasses: [well, ill]\ncolumns: { pulse: { mean: 80, deviation: 12 } }\n',
    ...replaced,
  };
  for (const [name, text] of Object.entries(texts)) writeFileSync(file(name), text);
  return { folder, file, flags: ['rows', 'consent', 'shape'].flatMap((name) => [`--${name}`, file(name)]) };
}
