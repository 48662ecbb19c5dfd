/** YAML for programs that do not read YAML 1.2. */
import { Document, visit } from 'yaml';
import { yamlText } from '../scenario/text/yaml-text.ts';

const ambiguous = /^(?:[-+]?\.?[\d_]|(?:y|n|yes|no|on|off)$)/iu;

/**
 * Quotes every text that another reader could take for a number, a date or a truth value. Kubernetes reads `on` and
 * `no` as YAML 1.1 does, and Go's readers take more forms for numbers than either version has, such as `0O17` and
 * `0b-1`.
 */
export function portableText(document: Document): string {
  visit(document, {
    Scalar(_key, scalar) {
      if (typeof scalar.value === 'string' && ambiguous.test(scalar.value)) scalar.type = 'QUOTE_DOUBLE';
    },
  });
  return yamlText(document);
}

export const portableYaml = (object: unknown): string =>
  portableText(new Document(object, { aliasDuplicateObjects: false }));
