/**
 * Stops a stored model that has a column about consent as a feature. Such a column chooses the rows and is no feature,
 * so the model fits no data that are read today. It may also have learned from persons who refused.
 */
import type { Encoding } from '../../../ml/data/encoding.ts';
import { quoted } from '../../../ml/data/table/values.ts';

/** The cause, and what to do if it is mistaken; undefined if no feature of the model is among `askingConsent`. */
export function describeConsentFeature(
  model: Encoding | undefined,
  askingConsent: readonly string[] = [],
): string | undefined {
  const feature = model?.columns?.find(({ column }) => askingConsent.includes(column));
  if (feature === undefined) return undefined;

  const name = quoted(feature.column);
  return (
    `has the column ${name} as a feature, and may have learned from persons who refused. That column asks for ` +
    `consent, so it only chooses the rows. If it means something else, write consentColumns: { ${name}: ignore } ` +
    'beside dataset'
  );
}
