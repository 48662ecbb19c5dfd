/**
 * Writes plain values as YAML that is printable even where they are not: the one way from Orrery to a file in YAML that
 * keeps texts of users.
 */
import { Document, isDocument, visit } from 'yaml';
import { escapedIn, isPrintable } from '../../kernel/text/plain-words.ts';

/** The text of a value, or of a document whose style was chosen already. It reads back to the same values. */
export function yamlText(content: unknown): string {
  const document = isDocument(content) ? content : new Document(content, { aliasDuplicateObjects: false });
  visit(document, {
    Scalar(_key, scalar) {
      if (typeof scalar.value === 'string' && needsEscapes(scalar.value)) scalar.type = 'QUOTE_DOUBLE';
    },
  });
  // Where yaml 2.9.1 spreads a quoted text over several lines, it turns a line of one space into a backslash.
  return escapedIn(document.toString({ lineWidth: 0, doubleQuotedMinMultiLineLength: Infinity }));
}

/** Other texts of several lines may become blocks. yaml 2.9.1 reads a block of white space back without its spaces. */
function needsEscapes(text: string): boolean {
  return !isPrintable(text.replaceAll('\n', '')) || /^[ \n]+$/u.test(text);
}
