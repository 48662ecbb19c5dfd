/** `orrery privacy consent`: writes manifests. */
import { counted } from '../../../../kernel/text/plain-words.ts';
import { DatasetRefused } from '../../../../ml/data/dataset.ts';
import { primitivesNode } from '../../../../platform/primitives.ts';
import { grantConsent } from '../../../../protocols/personal-data/consent.ts';
import { signConsent } from '../../../../protocols/personal-data/signatures.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { readAnswers, type Answer, type ConsentColumns } from './consent-table.ts';
import { now, writeLines } from './document-files.ts';
import { nameOf, timeOf } from './flag-values.ts';
import { readSecret, siteKeyOf } from './signing.ts';

export interface ConsentFlags extends ConsentColumns {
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

/** The persons who consent, from the arguments or a file. */
function readPersons(
  subjects: readonly string[],
  flags: ConsentFlags,
  say: (line: string) => void,
): [string, Answer][] {
  const { subjects: file, subjectColumn, consentColumn, fromColumn, untilColumn } = flags;
  if ((file === undefined) === (subjects.length === 0)) refuse('name the persons either as arguments or by --subjects');
  if (file === undefined) {
    if (subjectColumn ?? consentColumn ?? fromColumn ?? untilColumn) refuse('a column needs a table: give --subjects');
    return Array.from(new Set(subjects), (subject) => [nameOf('A subject', subject), {}]);
  }
  try {
    const all = [...readAnswers(file, flags, say)];
    const agreeing = all.filter(([, { agrees }]) => agrees === true);
    say(`${file}: ${agreeing.length} of ${counted(all.length, 'person')} consented.`);
    return agreeing.length > 0 ? agreeing : refuse(`${file} has no consent, so nothing is written`);
  } catch (error) {
    // The table's reader finds the header by the subjects' column, which it calls the label.
    if (error instanceof DatasetRefused) refuse(error.message.replace('for the label', 'for --subject-column'));
    throw error;
  }
}

export function consent(subjects: readonly string[], flags: ConsentFlags, { terminal }: Surroundings): number {
  const { key, site } = flags;
  const at = now();
  const persons = readPersons(subjects, flags, terminal.words);
  if ((key === undefined) !== (site === undefined)) refuse('a signature is for one site: give both --key and --site');
  if (key !== undefined && persons.length > 1) refuse('a key belongs to one person: name only that one');
  // An old table that began now would undo the withdrawals since then.
  const start = flags.from ?? (flags.subjects === undefined ? at : undefined);
  const usual = { from: start && timeOf('--from', start), until: flags.until && timeOf('--until', flags.until) };
  const terms = {
    dataProduct: nameOf('--data-product', flags.dataProduct),
    purpose: nameOf('--purpose', flags.purpose),
  };
  const manifests = persons.map(([subject, { from = usual.from, until = usual.until }]) => {
    if (!from) refuse(`say when ${subject} consented: give --from, or a day in --from-column`);
    if (!until) refuse(`the consent of ${subject} needs an end: give --until, or a day in --until-column`);
    if (until <= from) {
      refuse(`${subject}: the consent would end at ${until}, and begins at ${from}: give a later --until`);
    }
    const granted = grantConsent({ subject, ...terms, retention: { from, until } });
    return key === undefined ? granted : signConsent(primitivesNode, readSecret(key), granted, siteKeyOf(site!), at);
  });
  const ends = manifests
    .map(({ retention }) => retention.until)
    .filter((until) => until <= at)
    .sort();
  const which = ends.length === manifests.length ? 'these' : `${ends.length} of these`;
  if (ends.length > 0) terminal.words(`warning: ${which} consents ended at ${ends.at(-1)}, so they allow no training.`);
  writeLines(
    manifests.map((manifest) => JSON.stringify(manifest)),
    flags.out,
    terminal,
  );
  return exitCodes.pass;
}
