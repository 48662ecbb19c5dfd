/** What `orrery privacy revoke` and `delete` tell the owner of a site, whose rows are in that owner's own files. */
import { printable } from '../../../../kernel/text/plain-words.ts';
import { fewOf } from '../../../../ml/data/own-samples.ts';
import type { Revocation } from '../../../../protocols/personal-data/revocation.ts';
import { erasedFileOf, type SiteLocation } from '../../node/erased-persons.ts';

const filesNamedMax = 20;

function listFiles(files: readonly string[]): string {
  const others = files.length - filesNamedMax;
  return files.slice(0, filesNamedMax).join(', ') + (others > 0 ? ` and ${others} more files` : '');
}

/** The lines that answer a request. `erasure` is undefined if the site has no rows of the person. */
export function describeSiteErasure(
  subject: string,
  folder: string,
  { site, isReadByTrainer }: SiteLocation,
  erasure: Revocation | undefined,
): string[] {
  if (erasure === undefined) return [printable(`${folder}: its site ${site} has no rows of ${subject}.`)];

  const { isNew, files = [], ids = [] } = erasure;
  const state = isNew ? 'is erased' : 'was already erased';
  const lines = [`${folder}: ${subject} ${state}, so no further training, evaluation or statistic uses the rows.`];
  const others = ids.filter((id) => id !== subject);
  if (others.length > 0) lines.push(`That includes the ids that differ only in spelling: ${fewOf(others)}.`);

  if (files.length === 0) lines.push(`The site's files in ${site} no longer hold the rows.`);
  else lines.push(`The rows are still in ${listFiles(files)}. Orrery changes no file of a site: remove them there.`);
  if (files.length > 0 && isReadByTrainer) {
    lines.push('The trainer reads those files itself, so the site takes no part until you do so and start it again.');
  }
  lines.push(`The id stays in ${erasedFileOf(folder)}, so that a later export cannot bring the rows back.`);
  return lines.map((line) => printable(line));
}
