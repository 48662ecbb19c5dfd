/** Explains why a training has another name than its scenario. */
import { printable } from '../../../../kernel/text/plain-words.ts';
import { toAsciiName } from '../../../../scenario/name.ts';

/** One sentence if the registrar has added a number to the name in `scenario`, and none otherwise. */
export function explainRenaming(name: string, scenario: Readonly<Record<string, unknown>>): string[] {
  const written = scenario['name'];
  if (typeof written !== 'string' || !name.startsWith(`${toAsciiName(written)}-`)) return [];
  return [printable(`The name "${written}" was already taken, so this training is named "${name}".`)];
}
