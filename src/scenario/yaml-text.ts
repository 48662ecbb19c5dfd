/**
 * Writes plain values as YAML that is printable even where they are not: the one way from Orrery to a file in YAML that
 * keeps texts of users.
 */
import { Document, isDocument, visit } from 'yaml';
import { escapedIn, isPrintable } from '../kernel/plain-words.ts';

/** The text of a value, or of a document whose style was chosen already. It reads back to the same values. */
export function yamlText(content: unknown): string {
  const document = isDocument(content) ? content : new Document(content, { aliasDuplicateObjects: false });
  visit(document, {
    Scalar(_key, scalar) {
      // Only double quotes allow escapes. Multi-line text may be written as a block.
      if (typeof scalar.value === 'string' && !isPrintable(scalar.value.replaceAll('\n', ''))) scalar.type = 'QUOTE_DOUBLE';
    },
  });
  return escapedIn(document.toString({ lineWidth: 0 }));
}
