/** `orrery privacy consent`: writes manifests. */
import { grantConsent } from '../../../../protocols/personal-data/consent.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { now, writeLines } from './document-files.ts';
import { nameOf, timeOf } from './flag-values.ts';

export interface ConsentFlags {
  readonly until: string;
  readonly from?: string;
  readonly purpose: string;
  readonly dataProduct: string;
  readonly out?: string;
}

export function consent(subjects: readonly string[], flags: ConsentFlags, { terminal }: Surroundings): number {
  const [from, until] = [timeOf('--from', flags.from ?? now()), timeOf('--until', flags.until)];
  if (until <= from) {
    throw new CommandRefused(`the consent would end at ${until}, and begins at ${from}: give a later --until`);
  }
  if (until <= now()) terminal.words(`warning: these consents ended at ${until}, so they allow no training.`);
  const terms = {
    dataProduct: nameOf('--data-product', flags.dataProduct),
    purpose: nameOf('--purpose', flags.purpose),
  };
  const manifests = [...new Set(subjects)].map((subject) =>
    grantConsent({ subject: nameOf('A subject', subject), ...terms, retention: { from, until } }),
  );
  writeLines(
    manifests.map((manifest) => JSON.stringify(manifest)),
    flags.out,
    terminal,
  );
  return exitCodes.pass;
}
