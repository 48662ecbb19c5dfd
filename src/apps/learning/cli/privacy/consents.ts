/** `orrery privacy consent`: writes manifests. */
import { hash } from 'node:crypto';
import { DatasetRefused } from '../../../../ml/data/dataset.ts';
import { fewOf } from '../../../../ml/data/own-samples.ts';
import { primitivesNode } from '../../../../platform/primitives.ts';
import { grantConsent, makeConsentFormatter, type Consent } from '../../../../protocols/personal-data/consent.ts';
import { whyTooManyPersons } from '../../../../protocols/personal-data/screening.ts';
import { signConsent } from '../../../../protocols/personal-data/signatures.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { readConsenting, type Period, type TableFlags } from './consent-table.ts';
import { now, writeLines } from './document-files.ts';
import { nameOf, timeOf } from './flag-values.ts';
import { readSecret, siteKeyOf } from './signing.ts';

export interface ConsentFlags extends TableFlags {
  readonly subjects?: string;
  readonly key?: string;
  readonly site?: string;
  readonly until?: string;
  readonly from?: string;
  readonly purpose: string;
  readonly dataProduct: string;
  readonly out?: string;
}

function refuse(message: string): never {
  throw new CommandRefused(message);
}

const tableFlags = [
  'subjectColumn',
  'consentColumn',
  'withdrawalColumn',
  'fromColumn',
  'untilColumn',
  'ignoreColumn',
  'meansYes',
  'meansNo',
  'dateOrder',
] as const;

/** The persons who consent, from the arguments or a file. */
function readPersons(
  subjects: readonly string[],
  flags: ConsentFlags,
  say: (line: string) => void,
): Map<string, Period> {
  const { subjects: file } = flags;
  const hasTable = file !== undefined;
  const hasArguments = subjects.length > 0;
  if (hasTable === hasArguments) refuse('name the persons either as arguments or by --subjects');
  if (file === undefined) {
    if (tableFlags.some((flag) => flags[flag] !== undefined)) refuse('a column needs a table: give --subjects');
    return new Map(subjects.map((subject) => [nameOf('A subject', subject), {}]));
  }
  try {
    const agreeing = readConsenting(file, flags, say);
    return agreeing.size > 0 ? agreeing : refuse(`${file} has no consent, so nothing is written`);
  } catch (error) {
    // The table's reader finds the header by the subjects' column, which it calls the label.
    if (error instanceof DatasetRefused) refuse(error.message.replace('for the label', 'for --subject-column'));
    throw error;
  }
}

/** A column that no flag names may shorten a consent, but not prolong it. */
function chooseEnd(ofTable: string | undefined, ofFlag: string | undefined, flags: ConsentFlags): string | undefined {
  if (ofTable === undefined || !ofFlag) return ofTable ?? ofFlag;
  return flags.untilColumn !== undefined || ofTable < ofFlag ? ofTable : ofFlag;
}

export function consent(subjects: readonly string[], flags: ConsentFlags, { terminal }: Surroundings): number {
  const { key, site } = flags;
  const at = now();
  const persons = readPersons(subjects, flags, terminal.words);
  const signingFlags = [key, site].filter((flag) => flag !== undefined);
  if (signingFlags.length === 1) refuse('a signature is for one site: give both --key and --site');
  if (key !== undefined && persons.size > 1) refuse('a key belongs to one person: name only that one');
  // An old table that began now would undo the withdrawals since then.
  const start = flags.from ?? (flags.subjects === undefined ? at : undefined);
  const usual = { from: start && timeOf('--from', start), until: flags.until && timeOf('--until', flags.until) };
  const terms = {
    dataProduct: nameOf('--data-product', flags.dataProduct),
    purpose: nameOf('--purpose', flags.purpose),
  };
  const retentionOf = (period: Period): Period => ({
    from: period.from ?? usual.from,
    until: chooseEnd(period.until, usual.until, flags),
  });
  // Every consent is checked before the first is written.
  const lapsed: string[] = [];
  const ends: string[] = [];
  for (const [subject, period] of persons) {
    const { from, until } = retentionOf(period);
    if (!from) refuse(`say when ${subject} consented: give --from, or a day in --from-column`);
    if (!until) refuse(`the consent of ${subject} needs an end: give --until, or a day in --until-column`);
    const hasLapsed = period.until !== undefined && period.until <= at;
    if (until <= from && hasLapsed && period.from === undefined) {
      lapsed.push(subject);
      persons.delete(subject);
    } else if (until <= from) {
      refuse(`${subject}: the consent would end at ${until}, and begins at ${from}: give a later --until`);
    } else if (until <= at) ends.push(until);
  }
  const signer = key === undefined ? undefined : { secret: readSecret(key), site: siteKeyOf(site!) };
  if (lapsed.length > 0) {
    terminal.words(`warning: the consents of ${fewOf(lapsed)} ended before --from, and are left out.`);
  }
  if (persons.size === 0) refuse('all consents have ended, so nothing is written');
  const tooMany = whyTooManyPersons(persons.size);
  if (tooMany !== undefined) terminal.words(`warning: ${tooMany}: divide the table among several workers.`);
  ends.sort();
  const which = ends.length === persons.size ? 'these' : `${ends.length} of these`;
  const when = `${ends[0] === ends.at(-1) ? 'at' : 'by'} ${ends.at(-1)}`;
  if (ends.length > 0) terminal.words(`warning: ${which} consents ended ${when}, so they allow no training.`);

  const formatConsent = makeConsentFormatter(terms, (text) => hash('sha256', text, 'hex'));
  const lines = persons.entries().map(([subject, period]) => {
    const retention = retentionOf(period) as Consent['retention'];
    if (signer === undefined) return formatConsent(subject, retention);
    const granted = grantConsent({ subject, ...terms, retention });
    return JSON.stringify(signConsent(primitivesNode, signer.secret, granted, signer.site, at));
  });
  writeLines(lines, flags.out, terminal);
  return exitCodes.pass;
}
